package archiver

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const (
	// recentInterval is the time between two listings of the snapshots, and of the segments after the newest one.
	recentInterval = 10 * time.Minute
	// fullListInterval is the longest time between two listings of all segments.
	fullListInterval = 6 * time.Hour
	// Other timelines are listed more often just after startup, because a concurrent writer only shows once it has written again.
	minOthersInterval = 2 * time.Minute
	maxOthersInterval = time.Hour
)

// surveyor periodically works out what is restorable. It lists the store, because objects can vanish, and earlier archivers may have left
// gaps.
type surveyor struct {
	*Archiver
	own         archive.Survey
	earlier     map[string]*archive.Survey // the other timelines with the cluster's name
	otherWriter string
	orders      task.Orders // of the last survey
	stored      int64       // the last uploaded revision at that time

	startedAt, listedAt, recentAt, fullListAt, othersAt time.Time
}

func newSurveyor(a *Archiver) *surveyor {
	return &surveyor{Archiver: a, own: archive.Survey{Timeline: a.Timeline.ID}, startedAt: a.Now()}
}

func (s *surveyor) run(ctx context.Context) {
	for wait(ctx, s.Limits.Probe) {
		if f := s.status.read(); f.Stored != 0 && s.isDue(f) {
			s.retry(ctx, componentSurvey, func() error { return s.inStore(ctx, s.survey) })
		}
	}
}

func (s *surveyor) isDue(f status) bool {
	now := s.Now()
	ordersChanged := f.orders.Newest != s.orders.Newest || f.orders.Pruned != s.orders.Pruned ||
		!reflect.DeepEqual(f.orders.Reader, s.orders.Reader)
	// Poll for a needed snapshot with a growing interval.
	awaitsSnapshot := f.NeedsSnapshot != 0 && now.Sub(s.listedAt) >= min(now.Sub(s.recentAt)/10, s.Limits.Heartbeat)
	return !f.isSurveyed || ordersChanged || awaitsSnapshot || now.Sub(s.recentAt) >= recentInterval || s.areOthersDue()
}

func (s *surveyor) areOthersDue() bool {
	interval := min(max(s.othersAt.Sub(s.startedAt), minOthersInterval), maxOthersInterval)
	if s.otherWriter != "" {
		interval = min(interval, recentInterval)
	}
	return s.Now().Sub(s.othersAt) >= interval
}

func (s *surveyor) survey(ctx context.Context, in archive.Archive) error {
	before := s.status.read()
	in.Reader = before.orders.Reader
	s.invalidateStale(before)
	if err := s.own.Update(ctx, in); err != nil {
		s.reevaluate(in.Reader)
		return err
	}
	if s.areOthersDue() {
		if err := s.surveyOthers(ctx, in); err != nil {
			return err
		}
	}
	s.orders = before.orders
	s.stored = before.Stored
	s.listedAt = s.Now()
	coverage, keys := s.own.Coverage(before.Stored), s.neededKeys()
	s.status.update(func(f *status) {
		f.Surveyed = true
		f.isSurveyed = f.lastBreak == before.lastBreak
		f.setCoverage(coverage)
		f.Keys = keys
		f.OtherWriter = s.otherWriter
		f.Unlisted = ""
		if !s.own.HasBase(s.orders.Newest) {
			f.Unlisted = s.orders.Newest
		}
	})
	return nil
}

// reevaluate applies a changed Reader, such as a removed key, to the cached listing while the store is unreachable.
func (s *surveyor) reevaluate(reader task.Reader) {
	if s.stored == 0 || !s.own.ChangeReader(reader) {
		return
	}
	coverage := s.own.Coverage(s.stored)
	s.status.update(func(f *status) { f.setCoverage(coverage) })
}

func (f *status) setCoverage(p archive.Coverage) {
	f.Since = p.Since
	f.Gaps = gapsOf(p)
	f.NeedsSnapshot = p.NeedsSnapshot
}

// invalidateStale makes the next listing cover the segments that may have changed.
func (s *surveyor) invalidateStale(f status) {
	switch now := s.Now(); {
	case f.orders.Pruned != s.orders.Pruned, now.Sub(s.fullListAt) >= fullListInterval:
		s.own.InvalidateAll()
		s.fullListAt = now
		s.recentAt = now
	case !f.isSurveyed, f.orders.Newest != s.orders.Newest, now.Sub(s.recentAt) >= recentInterval:
		s.own.InvalidateRecent()
		s.recentAt = now
	}
}

func (s *surveyor) surveyOthers(ctx context.Context, in archive.Archive) error {
	all, err := in.Timelines(ctx)
	if err != nil {
		return err
	}
	earlier := map[string]*archive.Survey{}
	for _, o := range all {
		hasRecord := o.Name != "" // otherwise it may be ours, and its keys must stay listed
		isForeign := hasRecord && (o.Namespace != s.Timeline.Namespace || o.Name != s.Timeline.Name)
		if o.ID == s.Timeline.ID || isForeign || len(o.Bases) == 0 {
			continue
		}
		earlier[o.ID] = s.earlier[o.ID]
		if earlier[o.ID] == nil {
			earlier[o.ID] = &archive.Survey{Timeline: o.ID}
		}
		if err := earlier[o.ID].Update(ctx, in); err != nil {
			return err
		}
	}
	s.earlier = earlier
	s.othersAt = s.Now()
	s.otherWriter = ""
	if o, found := archive.ConcurrentWriter(all, s.Timeline.ID, s.Now()); found {
		s.otherWriter = fmt.Sprintf("timeline %s of %.128q with the UID %.36q", o.ID, o.Namespace+"/"+o.Name, o.UID)
	}
	return nil
}

// neededKeys names each key once, so that the list stays short however many timelines there are.
func (s *surveyor) neededKeys() (keys []v1alpha2.ArchiveKey) {
	surveys := []*archive.Survey{&s.own}
	for _, id := range slices.Sorted(maps.Keys(s.earlier)) {
		surveys = append(surveys, s.earlier[id])
	}
	for _, survey := range surveys {
		for _, key := range survey.NeededKeys() {
			if !slices.ContainsFunc(keys, func(k v1alpha2.ArchiveKey) bool { return k.PublicKey == string(key) }) {
				keys = append(keys, v1alpha2.ArchiveKey{PublicKey: string(key), Timeline: survey.Timeline})
			}
		}
	}
	return keys
}

func gapsOf(p archive.Coverage) (all []v1alpha2.ArchiveGap) {
	for _, g := range p.Gaps {
		gap := v1alpha2.ArchiveGap{After: g.After.API(), ResumedAt: g.ResumedAt}
		if g.ClosedBy != nil {
			gap.ClosedAt = &metav1.Time{Time: g.ClosedBy.Time}
		}
		all = append(all, gap)
	}
	return all
}
