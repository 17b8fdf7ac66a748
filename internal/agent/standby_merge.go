package agent

import (
	"context"
	"errors"
	"slices"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

// mergeJob merges the copy of a standby up to a point, while the standby goes on following. It writes the temporary file and a new
// snapshot on the volume. The copy changes only when keepMerged finds it done.
type mergeJob struct {
	point archive.Point
	stop  context.CancelFunc
	done  chan error
}

// keepMerged begins or finishes a merge. If the copy cannot be merged, it lets the bucket help.
func (s *standby) keepMerged(ctx context.Context) error {
	from, err := s.open(&s.kept)
	if err != nil {
		return err
	}
	repair := func() error { return s.reload(func() (restored, error) { return s.mergeCopy(ctx) }) }
	lacksKey := slices.ContainsFunc(s.kept.segments, func(segment archive.Segment) bool { return !from.Reader.Opens(string(segment.Key)) })
	switch job := s.merging; {
	case lacksKey:
		return repair()
	case job != nil && len(job.done) > 0:
		s.merging = nil
		job.stop()
		if <-job.done != nil {
			return repair()
		}
		return s.kept.rebase(job.point, restored{s.kept.Reached, s.kept.Plain})
	case job != nil, !s.kept.needsMerge():
	case s.Now().Before(s.nextReload):
		return s.failure
	default:
		s.startMerge(ctx, from)
	}
	return nil
}

func (s *standby) startMerge(ctx context.Context, from archive.Archive) {
	ctx, stop := context.WithCancel(ctx)
	p, base := s.kept.plan(), s.kept.snapshotOf(s.kept.Merged)
	job := &mergeJob{point: p.Point, stop: stop, done: make(chan error, 1)}
	s.merging = job
	go func() {
		err := s.merge(ctx, from, p, base)
		if err == nil {
			err = s.kept.store(s.temporary(), p.Point)
		}
		job.done <- err
	}()
}

// stopMerge gives a merge up. The next change of the copy deletes what it has left.
func (s *standby) stopMerge() {
	if job := s.merging; job != nil {
		job.stop()
		_ = <-job.done //nolint:staticcheck // its outcome does not matter
		s.merging = nil
	}
}

// mergeCopy writes the data of the copy to the temporary file. If the copy is damaged, or its key is gone, the bucket may still help.
func (s *standby) mergeCopy(ctx context.Context) (restored, error) {
	from, err := s.open(&s.kept)
	if err != nil {
		return restored{}, err
	}
	p := s.kept.plan()
	failure := s.merge(ctx, from, p, s.kept.snapshotOf(s.kept.Merged))
	if failure == nil {
		return restored{p.Point, s.kept.Plain}, nil
	}
	from.Folder = s.bucket
	if p, err = s.loadAtLeast(ctx, from, archive.Target{Timeline: p.Timeline}, p.Revision); err != nil {
		return restored{}, errors.Join(failure, err)
	}
	return restored{p.Point, from.PlainIn(p)}, nil
}
