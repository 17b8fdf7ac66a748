package backup

import (
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A schedule does not wait for its first run: it takes a first snapshot as soon as the cluster has data.

const (
	// EmptyRevision is the revision of an etcd cluster that has never had a key.
	EmptyRevision = 1
	// firstRetry is the time from a failed snapshot to another first one.
	firstRetry = 15 * time.Minute
)

// takeFirstSnapshot takes a snapshot if the schedule has none of the cluster's data, or only wrong ones.
// With continuous backup, takeBase does that.
func takeFirstSnapshot(s Schedule) (ScheduleDecision, bool) {
	canTake := s.takesRuns() && !s.ClusterPaused && !s.Obstacle.isBlocking() && s.CreateRefusal == ""
	if !canTake || !s.ClusterHasData || s.Continuous || len(s.activeInStore()) > 0 {
		return ScheduleDecision{}, false
	}
	// A lagging member may send an empty first snapshot. It counts, so that first snapshots never follow each other.
	hasData := func(o ScheduledSnapshot) bool {
		return o.OfCluster && !o.Mark.IsWrong() && !o.isMissing() && (o.Revision != EmptyRevision || o.First)
	}
	if slices.ContainsFunc(s.Snapshots, s.hasFailedRecently) || slices.ContainsFunc(s.Completed(), hasData) {
		return ScheduleDecision{}, false
	}
	return ScheduleDecision{Step: TakeFirstSnapshot{}, Reason: reasons.SnapshotCreated,
		Message: "taking a first snapshot: the cluster has data, and the schedule has no snapshot of it"}, true
}

// hasFailedRecently counts a wrong first snapshot as failed: the next one may be wrong too.
func (s Schedule) hasFailedRecently(o ScheduledSnapshot) bool {
	hasFailed := o.Failed || (o.First && o.Mark.IsWrong())
	return hasFailed && o.InStore && s.Now.Sub(o.EndedAt).Abs() < firstRetry
}

// withoutLoneFirsts returns the snapshots, except each first one that is the only complete snapshot of its cluster. Retention ignores
// those. So a cluster that was recreated by mistake expires no snapshot of its predecessor before the next run.
func (s Schedule) withoutLoneFirsts() []ScheduledSnapshot {
	hasOthers := map[string]bool{} // by cluster ID
	for _, o := range s.Completed() {
		hasOthers[o.ClusterID] = hasOthers[o.ClusterID] || !o.First
	}
	return slices.DeleteFunc(slices.Clone(s.Snapshots), func(o ScheduledSnapshot) bool { return o.First && !hasOthers[o.ClusterID] })
}

// nextSuccessDue returns when the snapshot after lastSuccess is due: at the next run, or earlier if a first snapshot is not complete.
func (s Schedule) nextSuccessDue(lastSuccess time.Time) time.Time {
	due := s.runAfter(lastSuccess)
	for _, o := range s.Snapshots {
		isMissing := o.First && !o.Complete && !o.Due.Before(lastSuccess.Truncate(time.Second))
		if isMissing && o.Due.Before(due) {
			due = o.Due
		}
	}
	return due
}
