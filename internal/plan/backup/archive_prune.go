package backup

import (
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

const (
	// pruneRetry is the time between two attempts to prune. The failed Pod stays meanwhile, for its container log.
	pruneRetry = 5 * time.Minute
	// erased is StartPruner.For of the final pruning, which deletes the rest of an archive after its last snapshot is gone.
	erased = "all"
)

// Pruner is the Pod that deletes old changes.
type Pruner struct {
	Name, For               string
	Age                     time.Duration
	Done, Running, Deleting bool
	Stuck                   bool   // it is stuck terminating, as on a dead node
	Problem                 string // why it has failed or does not start
}

// isPhasingOut reports whether the archive is to be deleted once its last snapshot is gone.
func (a Archive) isPhasingOut() bool {
	if a.Deleting {
		return a.Cascades
	}
	return !a.Continuous
}

func (a Archive) canPrune() bool { return !a.NoBucket && a.PrefixConflict == "" }

// IsOver reports whether the archive needs no further step and no status.
func (a Archive) IsOver() bool {
	hasPods := a.Pruner != nil || len(a.Archivers) > 0
	hasWork := a.HasArchive && a.Recorded.PrunedFor != erased && a.canPrune()
	return a.isPhasingOut() && (a.NamespaceTerminating || (!hasPods && !hasWork))
}

// pruning returns the step that would start the next pruner, or the zero value. A pruner runs once for each value of StartPruner.For.
// That value changes when a base snapshot is deleted, but not when one is added.
func (a Archive) pruning() StartPruner {
	if !a.canPrune() {
		return StartPruner{}
	}
	hasBase := slices.ContainsFunc(a.Snapshots, func(o ScheduledSnapshot) bool { return o.Base && !o.Failed })
	if a.isPhasingOut() && a.HasArchive && !hasBase && len(a.Archivers) == 0 {
		return StartPruner{For: erased, Erase: true}
	}
	if a.Deleting || a.Retention == (Retention{}) {
		return StartPruner{}
	}
	return a.retentionPruning()
}

// retentionPruning returns the pruning that keeps the retention window restorable, and all changes since the oldest base snapshot of the
// newest timeline. Cold bases count, as they do for the snapshots' retention.
func (a Archive) retentionPruning() StartPruner {
	bases := slices.DeleteFunc(a.Completed(), func(o ScheduledSnapshot) bool { return !o.ignoring(reasons.SnapshotCold).isGoodBase() })
	last := len(bases) // keepLast keeps bases[last:]
	counted := 0
	for last > 0 && counted < a.Retention.KeepLast {
		last--
		if bases[last].countsForKeepLast() {
			counted++
		}
	}
	if len(bases) == 0 || counted < a.Retention.KeepLast {
		return StartPruner{}
	}
	first := slices.IndexFunc(bases, func(o ScheduledSnapshot) bool { return o.ClusterID == bases[len(bases)-1].ClusterID })
	since := bases[min(first, last)].EndedAt.Add(time.Second) // status has whole seconds
	if start := a.Now.Add(-a.Retention.KeepFor); start.Before(since) {
		since = start
	}
	return StartPruner{For: fmt.Sprintf("%s+%d", bases[first].Name, first), KeepSince: since}
}

func pruneArchive(a Archive) ArchiveDecision {
	if a.Pruner != nil {
		return a.deletePruner(*a.Pruner)
	}
	if a.Disabled && !a.Deleting {
		return ArchiveDecision{}
	}
	step := a.pruning()
	if step.For == "" || step.For == a.Recorded.PrunedFor || slices.ContainsFunc(a.Snapshots, a.blocksPruning) {
		return ArchiveDecision{}
	}
	return ArchiveDecision{Step: step, Message: "deleting the changes that no kept snapshot needs"}
}

// blocksPruning reports whether pruning must wait for o. An unreadable base snapshot needs its segments again when its key or etcd version
// returns.
func (a Archive) blocksPruning(o ScheduledSnapshot) bool {
	mightBecomeReadable := o.Base && o.Unreadable && o.ClusterID == a.ClusterID
	isLeaving := o.Complete && o.isDeleting() && !a.isDeletionOverdue(o)
	return o.UsedByRestore || mightBecomeReadable || isLeaving
}

func (a Archive) deletePruner(p Pruner) ArchiveDecision {
	switch {
	case p.Stuck && p.For != erased: // if it still runs, it deletes only what has expired; an erasure could hit a new archive
		return ArchiveDecision{Step: ForceDeletePod{p.Name}, Message: "force-deleting " + p.Name + ", which is stuck terminating"}
	case p.Deleting:
	case p.Done && p.For == a.Recorded.PrunedFor:
		return ArchiveDecision{Step: DeletePod{p.Name}, Message: "the archive is pruned"}
	case p.For == erased && !a.isPhasingOut():
		return ArchiveDecision{Step: DeletePod{p.Name}, Message: "continuous backup was enabled again"}
	case !p.Done && !p.Running && p.Age >= pruneRetry:
		return ArchiveDecision{Step: DeletePod{p.Name}, Message: "retrying to prune the archive"}
	}
	return ArchiveDecision{}
}

// pruneProblem returns why old changes are not deleted, or an empty string.
func (a Archive) pruneProblem() string {
	if a.Pruner != nil {
		return a.Pruner.Problem
	}
	return a.RefusedSteps[a.pruning()]
}
