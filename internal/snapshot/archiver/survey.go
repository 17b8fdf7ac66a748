package archiver

import (
	"cmp"
	"context"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

const (
	// surveyInterval is the longest time between two listings of the snapshots.
	surveyInterval = 10 * time.Minute
	maxGaps        = 10
)

// surveyor finds out whether the stored changes can be restored. It asks the store, because gaps outlast the archiver that left them.
type surveyor struct {
	*Archiver
	bases    []archive.Base
	listedAt time.Time // of the bases
	judgedAt time.Time // when all segments were last listed
}

func (s *surveyor) run(ctx context.Context) {
	for wait(ctx, s.Limits.Probe) {
		f, pause := s.board.read(), surveyInterval
		if f.NeedsSnapshot != 0 { // the longer the snapshot takes, the less often
			pause = min(s.Now().Sub(s.judgedAt)/10, s.Limits.Heartbeat)
		}
		if f.Stored != 0 && (!f.isSurveyed || s.Now().Sub(s.listedAt) >= pause) {
			s.retry(ctx, ofBases, func() error { return s.inStore(ctx, s.survey) })
		}
	}
}

// survey lists the segments only if there is a new break in them, or if the snapshots have changed.
func (s *surveyor) survey(ctx context.Context, in archive.Archive) error {
	before := s.board.read()
	bases, err := in.Bases(ctx, s.Timeline.ID)
	s.listedAt = s.Now()
	if err != nil || before.isSurveyed && slices.EqualFunc(bases, s.bases, func(a, b archive.Base) bool { return a.Time.Equal(b.Time) }) {
		return err
	}
	h, err := in.History(ctx, s.Timeline.ID)
	if err != nil {
		return err
	}
	s.bases, s.judgedAt = bases, s.Now()
	s.board.change(func(f *facts) {
		f.Gaps, f.NeedsSnapshot, f.isSurveyed = newestGaps(h), neededRevision(h, before), f.lastBreak == before.lastBreak
		f.wasSurveyed = true
	})
	return nil
}

// neededRevision returns a revision from which the segments are complete, or 0 if a snapshot leads to their end.
func neededRevision(h archive.History, f facts) int64 {
	switch {
	case len(h.Windows) > 0 && h.Windows[len(h.Windows)-1].To.Revision >= f.Stored:
		return 0
	case len(h.Gaps) > 0:
		return h.Gaps[len(h.Gaps)-1].ResumedAt
	}
	return cmp.Or(f.lastBreak, f.Stored)
}

// newestGaps leaves out those before the oldest snapshot, where segments are being pruned.
func newestGaps(h archive.History) (all []v1alpha2.ArchiveGap) {
	for _, g := range h.Gaps {
		gap := v1alpha2.ArchiveGap{After: g.After.API(), ResumedAt: g.ResumedAt}
		if g.ClosedBy != nil {
			gap.ClosedAt = &metav1.Time{Time: g.ClosedBy.Time}
		}
		if len(h.Windows) > 0 && g.ResumedAt > h.Windows[0].From.Revision {
			all = append(all, gap)
		}
	}
	return all[max(0, len(all)-maxGaps):]
}
