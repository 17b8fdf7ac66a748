package agent

import (
	"context"
	"errors"
	"slices"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

// mergeJob merges the local copy's segments into a new snapshot in the background, while the standby keeps polling. The copy switches to
// that snapshot only when keepMerged sees the job finished.
type mergeJob struct {
	point archive.Point
	stop  context.CancelFunc
	done  chan error
}

// keepMerged starts or completes a background merge. If the local copy cannot be merged, it is reloaded from the bucket.
func (s *standby) keepMerged(ctx context.Context) error {
	from, err := s.open(&s.local)
	if err != nil {
		return err
	}
	repair := func() error { return s.reload(func() (restored, error) { return s.mergeCopy(ctx) }) }
	isUnreadable := func(segment archive.Segment) bool { return !from.Reader.CanDecrypt(string(segment.Key)) }
	lacksKey := slices.ContainsFunc(s.local.segments, isUnreadable)
	switch job := s.merging; {
	case lacksKey:
		return repair()
	case job != nil && len(job.done) > 0:
		s.merging = nil
		job.stop()
		if <-job.done != nil {
			return repair()
		}
		return s.local.rebase(job.point, restored{s.local.Reached, s.local.Plain})
	case job != nil, !s.local.needsMerge(): // still running, or not due
	case s.Now().Before(s.nextReload):
		return s.failure
	default:
		s.startMerge(ctx, from)
	}
	return nil
}

func (s *standby) startMerge(ctx context.Context, from archive.Archive) {
	ctx, stop := context.WithCancel(ctx)
	p, base := s.local.plan(), s.local.snapshotOf(s.local.Merged)
	job := &mergeJob{point: p.Point, stop: stop, done: make(chan error, 1)}
	s.merging = job
	go func() {
		err := s.merge(ctx, from, p, base)
		if err == nil {
			err = s.local.store(s.temporary(), p.Point)
		}
		job.done <- err
	}()
}

// stopMerge cancels a running merge. The next rebase deletes its leftovers.
func (s *standby) stopMerge() {
	if job := s.merging; job != nil {
		job.stop()
		_ = <-job.done //nolint:staticcheck // its outcome does not matter
		s.merging = nil
	}
}

// mergeCopy merges the local copy into the temporary file. If the copy is damaged, or its key is gone, it restores from the bucket instead.
func (s *standby) mergeCopy(ctx context.Context) (restored, error) {
	from, err := s.open(&s.local)
	if err != nil {
		return restored{}, err
	}
	p := s.local.plan()
	failure := s.merge(ctx, from, p, s.local.snapshotOf(s.local.Merged))
	if failure == nil {
		return restored{p.Point, s.local.Plain}, nil
	}
	from.Folder = s.bucket
	if p, err = s.loadAtLeast(ctx, from, archive.Target{Timeline: p.Timeline}, p.Revision); err != nil {
		return restored{}, errors.Join(failure, err)
	}
	return restored{p.Point, from.PlainIn(p)}, nil
}
