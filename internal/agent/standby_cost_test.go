package agent

import (
	"context"
	"fmt"
	"iter"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

// The sizes of S3's answers, with a prefix and revisions of ordinary lengths.
const (
	pageBytes, entryBytes, folderBytes = 500, 450, 110
	pageEntries                        = 1000
)

// oldBucket adds a year of hours before the real ones, each with 1,800 segments, and counts what listings would cost on S3.
type oldBucket struct {
	store.Folder
	before                 time.Time
	mu                     sync.Mutex // hours are listed in parallel
	pages, bytes, segments int
}

func (b *oldBucket) List(ctx context.Context, l store.Listing) iter.Seq2[store.Object, error] {
	return func(yield func(store.Object, error) bool) {
		b.mu.Lock()
		defer b.mu.Unlock()
		listed := 0
		send := func(o store.Object, err error) bool {
			listed++
			if b.bytes += folderBytes; !strings.HasSuffix(o.Name, "/") {
				b.bytes += entryBytes - folderBytes
				b.segments++
			}
			return o.Name <= l.After || yield(o, err)
		}
		for _, name := range b.past(l.Prefix) {
			if name > l.After || l.Hidden {
				send(store.Object{Name: name}, nil)
			}
		}
		asked := l
		if l.Hidden { // S3 has no start for listings of versions
			asked.After = ""
		}
		for o, err := range b.Folder.List(ctx, asked) {
			if !send(o, err) {
				break
			}
		}
		b.pages += 1 + listed/pageEntries
		b.bytes += pageBytes * (1 + listed/pageEntries)
	}
}

func (b *oldBucket) past(prefix string) (names []string) {
	const log, layout = "archive/a/log/", "2006-01-02T15/"
	hour, err := time.Parse(layout, strings.TrimPrefix(prefix, log))
	for at := b.before.AddDate(-1, 0, 0); prefix == log && at.Before(b.before); at = at.Add(time.Hour) {
		names = append(names, log+at.Format(layout))
	}
	for at := hour; err == nil && hour.Before(b.before) && at.Sub(hour) < time.Hour; at = at.Add(followInterval) {
		names = append(names, fmt.Sprintf("%s%s-1-1-a.seg.zst", prefix, at.Format("20060102T150405.000Z")))
	}
	return names
}

func standbyOfAnOldArchive(t *testing.T) (*standbyTest, *oldBucket) {
	s := newStandbyTest(t)
	bucket := &oldBucket{Folder: s.memory, before: s.primary.Now.Truncate(time.Hour)}
	s.standby.bucket, s.standby.local.Folder = bucket, bucket
	return s, bucket
}

// TestAStandbyListsLittle follows for twenty minutes across a full hour, which costs more than the average.
func TestAStandbyListsLittle(t *testing.T) {
	const measured, month = 20 * time.Minute, 30 * 24 * time.Hour
	for name, period := range map[string]time.Duration{"busy": 2 * time.Second, "slow": 10 * time.Second, "idle": 30 * time.Second} {
		s, bucket := standbyOfAnOldArchive(t)
		s.primary.Tick, s.primary.Now = 0, bucket.before.Add(50*time.Minute)
		s.write("recent")
		s.standby.followOnce(t.Context())
		s.standby.surveys.fullListAt = time.Time{}
		s.primary.Now = s.primary.Now.Add(surveyInterval)
		*bucket = oldBucket{Folder: s.memory, before: bucket.before}
		s.standby.followOnce(t.Context())
		dailyPages, dailyBytes := bucket.pages, bucket.bytes
		*bucket = oldBucket{Folder: s.memory, before: bucket.before}
		for end, flushed := s.primary.Now.Add(measured), s.primary.Now.Add(-period); s.primary.Now.Before(end); {
			if s.primary.Now.Sub(flushed) >= period {
				if flushed = s.primary.Now; name != "idle" {
					s.primary.Put("key", "value")
				}
				s.primary.Flush()
			}
			s.primary.Now = s.primary.Now.Add(s.standby.followOnce(t.Context()))
		}
		pages, bytes := bucket.pages*int(month/measured)+30*dailyPages, bucket.bytes*int(month/measured)+30*dailyBytes
		t.Logf("%s: %.2f million listings a month, with %.1f GB", name, float64(pages)/1e6, float64(bytes)/1e9)
		if pages > 1_500_000 || bytes > 5e9 || s.standby.local.Reached.Revision != s.primary.Revision {
			t.Errorf("%s: that is too much, or %s is not the end", name, s.standby.local.Reached)
		}
	}
}

func TestAGapDoesNotMakeAStandbyListTheWholeArchive(t *testing.T) {
	s, bucket := standbyOfAnOldArchive(t)
	s.write("sixth")
	s.makeGap()
	s.reaches(6, "gap")
	s.primary.Snapshot()
	s.reaches(8, "")
	if bucket.segments > 20_000 {
		t.Errorf("%d names were listed", bucket.segments)
	}
}

func TestAStandbyMakesUpForALongOutage(t *testing.T) {
	s := newStandbyTest(t)
	s.primary.Tick = time.Hour
	for range 5 {
		s.write("during the outage")
	}
	s.reaches(10, "")
}
