package agent

import (
	"context"
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// splitBrainInterval matches the heartbeat of an idle archiver.
const splitBrainInterval = 30 * time.Second

// detectSplitBrain reports whether the former primary of a promoted cluster still writes to its archive. It only lists objects, and needs
// no decryption key.
func (a *Agent) detectSplitBrain(ctx context.Context, t task.Task) error {
	if t.Archive == nil {
		return withReason(task.BadTask, fmt.Errorf("%w: the UID of the promoted cluster is missing", errTask))
	}
	folder, err := a.openReloading(task.FolderOf(t.Location))
	if err != nil {
		return err
	}
	var watch archive.Watch
	for ; ctx.Err() == nil; sleep(ctx, splitBrainInterval) {
		listing, cancel := context.WithTimeout(ctx, listTimeout)
		all, err := watch.Update(listing, archive.Archive{Folder: folder}, a.Now(), func(archive.TimelineSummary) bool { return true })
		cancel()
		state := latestActivity(all, t.Archive.ClusterUID, a.Now())
		if err != nil {
			state.Problem = errorMessage(task.Fetch, t.Location, "", err)
		}
		a.Progress.setSplitBrainDetector(&state)
	}
	return nil
}

// latestActivity returns the latest activity of any other cluster. A writing cluster wins over a paused one, which keeps renewing its end
// record.
func latestActivity(all []archive.TimelineSummary, ownUID string, now time.Time) (state task.SplitBrainDetectorState) {
	for _, o := range all {
		isWriting := o.IsWriting(now)
		wins := isWriting
		if isWriting == state.Writing {
			wins = state.End == nil || o.End.Time.After(state.End.Time.Time)
		}
		if o.UID != ownUID && wins {
			state = task.SplitBrainDetectorState{End: new(o.End.API()), Writing: isWriting}
		}
	}
	return state
}
