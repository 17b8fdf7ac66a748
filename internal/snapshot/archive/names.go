package archive

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/revision"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

const (
	rootFolder    = "archive/"
	hourLayout    = "2006-01-02T15"
	timeLayout    = "20060102T150405.000Z"
	segmentSuffix = ".seg.zst"
)

// isTimelineID reports whether a text is a cluster ID in hexadecimal.
func isTimelineID(id string) bool {
	return id != "" && len(id) <= 16 && strings.Trim(id, "0123456789abcdef") == ""
}

func isRevision(number int64) bool { return 0 <= number && number <= revision.Max }

func parseRevision(text string) (int64, error) {
	number, err := strconv.ParseInt(text, 10, 64)
	if err == nil && !isRevision(number) {
		return 0, strconv.ErrRange
	}
	return number, err
}

func timelineName(id string) string { return rootFolder + id + "/timeline.json" }
func baseFolder(id string) string   { return rootFolder + id + "/base/" }
func logFolder(id string) string    { return rootFolder + id + "/log/" }

func hourFolder(id string, at time.Time) string {
	return logFolder(id) + at.UTC().Format(hourLayout) + "/"
}

// timePrefix returns the common name prefix of the segments with this timestamp.
func timePrefix(id string, at time.Time) string {
	return hourFolder(id, at) + at.UTC().Format(timeLayout)
}

func roundUp(t time.Time, unit time.Duration) time.Time { return t.Add(unit - 1).Truncate(unit).UTC() }

// Segment is the metadata encoded in a segment's object name:
//
//	archive/<timeline>/log/<hour>/<time>-<after>-<last>-<writer>[-gap][-auth][-end][-behind<lag>][-<key>].seg.zst[.age]
type Segment struct {
	store.Object
	Timeline string
	// The segment has the revisions from After+1 to Last. They are equal in a segment without changes.
	After, Last int64
	// Time is when the writer last knew of no revision newer than Last.
	Time   time.Time
	Behind time.Duration // the archiver's lag, in whole seconds: see Point.Behind
	Writer string
	// AfterGap: the writer has missed the revisions up to After. HasAuth: it has users and roles. End: the cluster has stopped at Last.
	AfterGap, HasAuth, End bool
	// Key is the key that the segment is encrypted for, or empty.
	Key encryption.KeyName
}

// Point returns the end of the segment.
func (s Segment) Point() Point {
	return Point{Timeline: s.Timeline, Revision: s.Last, Time: s.Time, Behind: s.Behind}
}

// ClockLowerBound returns a lower bound for the current time: the earlier of the archiver's and the store's timestamp.
func (s Segment) ClockLowerBound() time.Time {
	if s.Modified.Before(s.Time) {
		return s.Modified
	}
	return s.Time
}

// isAhead reports whether the archiver's clock was ahead: the segment's timestamp is well after its upload time in the store.
func (s Segment) isAhead() bool {
	return !s.Modified.IsZero() && s.Time.Sub(s.Modified) > overlapTolerance
}

func (s Segment) has(wanted int64) bool { return s.After < wanted && wanted <= s.Last }

func compareSegments(a, b Segment) int { return comparePoints(a.Point(), b.Point()) }

func (s Segment) name() string {
	name := fmt.Sprintf("%s-%d-%d-%s", timePrefix(s.Timeline, s.Time), s.After, s.Last, s.Writer)
	if s.AfterGap {
		name += "-gap"
	}
	if s.HasAuth {
		name += "-auth"
	}
	if s.End {
		name += "-end"
	}
	if s.Behind > 0 {
		name += "-behind" + s.Behind.String()
	}
	if s.Key != "" {
		return name + "-" + string(s.Key) + segmentSuffix + encryption.Suffix
	}
	return name + segmentSuffix
}

// ParseSegment reads the name of an object. It returns false if the object is not a segment.
func ParseSegment(o store.Object) (Segment, bool) {
	stem, isSegment := strings.CutSuffix(strings.TrimSuffix(o.Name, encryption.Suffix), segmentSuffix)
	folders := strings.Split(stem, "/")
	fields := strings.Split(folders[len(folders)-1], "-")
	if !isSegment || len(folders) != 5 || len(fields) < 4 {
		return Segment{}, false
	}
	at, errTime := time.Parse(timeLayout, fields[0])
	after, errAfter := parseRevision(fields[1])
	last, errLast := parseRevision(fields[2])
	marks := fields[4:] // a later version may add others
	s := Segment{
		Object: o, Timeline: folders[1], After: after, Last: last, Time: at, Writer: fields[3],
		AfterGap: slices.Contains(marks, "gap"), HasAuth: slices.Contains(marks, "auth"), End: slices.Contains(marks, "end"),
	}
	for _, mark := range marks {
		if duration, found := strings.CutPrefix(mark, "behind"); found {
			s.Behind, _ = time.ParseDuration(duration)
		}
	}
	if len(marks) > 0 && strings.HasSuffix(o.Name, encryption.Suffix) {
		s.Key = encryption.KeyName(marks[len(marks)-1])
	}
	return s, errors.Join(errTime, errAfter, errLast) == nil && after <= last && isTimelineID(s.Timeline)
}

// Base is a snapshot from which later points are restored.
type Base struct {
	Point
	Snapshot store.Object
}

// name returns the name of the base's record.
func (b Base) name() string {
	return fmt.Sprintf("%s%d-%s-%s.json", baseFolder(b.Timeline), b.Revision, b.Time.UTC().Format(timeLayout), b.Snapshot.Name)
}

var basePattern = regexp.MustCompile(`^archive/([0-9a-f]{1,16})/base/([1-9]\d*)-([0-9T.]+Z)-([^/]+)\.json$`)

func parseBase(o store.Object) (Base, bool) {
	fields := basePattern.FindStringSubmatch(o.Name)
	if fields == nil {
		return Base{}, false
	}
	number, errRevision := parseRevision(fields[2])
	at, errTime := time.Parse(timeLayout, fields[3])
	point := Point{Timeline: fields[1], Revision: number, Time: at}
	return Base{point, store.Object{Name: fields[4]}}, errRevision == nil && errTime == nil
}
