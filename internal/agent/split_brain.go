package agent

import (
	"context"
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// lookoutInterval matches the heartbeat of an idle archiver.
const lookoutInterval = 30 * time.Second

// lookOut reports whether the former primary of a promoted cluster still writes to its archive. It only lists objects, and needs no
// decryption key.
func (a *Agent) lookOut(ctx context.Context, t task.Task) error {
	if t.Archive == nil {
		return withReason(task.BadTask, fmt.Errorf("%w: the UID of the promoted cluster is missing", errTask))
	}
	folder, err := a.openLasting(task.FolderOf(t.Location))
	if err != nil {
		return err
	}
	var watch archive.Watch
	for ; ctx.Err() == nil; rest(ctx, lookoutInterval) {
		listing, cancel := context.WithTimeout(ctx, listTimeout)
		all, err := watch.Update(listing, archive.Archive{Folder: folder}, a.Now(), func(archive.Outline) bool { return true })
		cancel()
		state := lastSign(all, t.Archive.ClusterUID, a.Now())
		if err != nil {
			state.Problem = errorMessage(task.Fetch, t.Location, "", err)
		}
		a.Progress.setSplitBrainDetector(&state)
	}
	return nil
}

// lastSign returns the latest activity of any other cluster. A writing cluster wins over a paused one, which keeps renewing its end record.
func lastSign(all []archive.Outline, ownUID string, now time.Time) (state task.SplitBrainDetectorState) {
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
