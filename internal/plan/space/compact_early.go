package space

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Without auto-compaction, old revisions accumulate until the database is full. The operator compacts earlier, up to a revision that it has
// recorded in the status: the mark. etcd reuses the freed pages, so the file stops growing and needs no defragmentation. For example, with
// live keys at 10 % of the quota:
//
//	in use   revision
//	50 %     4000       The status marks revision 4000, and archivers store everything up to it.
//	70 %     6000       The operator compacts up to the mark. The last 2000 revisions stay.
//	30 %     6000       The mark is gone, until half of the quota is in use again.
//
// If live keys fill the database, a compaction would free nothing. The mark then advances without a compaction.

// Shares of the quota that are in use, in percent.
const (
	markShare     = 50
	compactShare  = 70 // below MaxShareForSpare, and below the share at which an upgrade waits
	archiverShare = 85 // up to here, compaction waits for a lagging archiver; beyond it, the archive gets a gap
	lastShare     = 95 // from here on, the operator compacts even if a client may do so soon, or if little seems to be freed
	noticedShare  = 2  // a smaller change may come from the pages of open transactions
)

const (
	// clientCycle is how long kube-apiserver needs to compact a revision: two five-minute intervals, and some time to detect that.
	clientCycle = 11 * time.Minute
	// clientMargin limits the wait for a client's compaction: the operator compacts if the database would be full within this time.
	clientMargin = 2 * progress.IdleDelay
	// finalMargin limits the wait for keptHistory in the same way. NOSPACE would hurt clients more than losing recent revisions.
	finalMargin = keptHistory / 2
)

// MarkChange says what happens to status.compaction.
type MarkChange int

// The changes.
const (
	KeepMark MarkChange = iota
	SetMark             // to the current revision and usage
	DropMark
)

// wouldLoseHistory reports whether no retention is configured, and the operator would have to compact at NOSPACE anyway.
func wouldLoseHistory(c model.Cluster) bool {
	quota := c.DatabaseUse().Quota
	return quota > 0 && !c.History.HasRetention && !willOutgrow(c, quota) && c.Join == nil && !c.Disabled
}

// willOutgrow reports whether automatic volume growth will raise the quota before the databases are full.
func willOutgrow(c model.Cluster, quota int64) bool {
	volumesWillGrow := c.VolumeGrowth.Limit > c.Space.Volume && !expansionBlocked(c).Holds
	volumesHaveGrown := c.VolumeGrowth.Limit > 0 && c.Space.Quota > quota && mayRestartForGrowth(c)
	return c.History.LargestQuota > quota && (volumesWillGrow || volumesHaveGrown)
}

// hasMark reports whether a mark is set. A planned compaction without UsedAtMark is not a mark: it was planned for a NOSPACE alarm, or the
// installed CRD lacks the field.
func hasMark(h model.KeyHistory) bool {
	return h.PlannedRevision > 0 && !h.Compacted && h.UsedAtMark > 0
}

// NextMark decides whether to set, keep or drop the mark. This is not a Step, so that the cluster stays ready. During an alarm,
// CompactHistory decides.
func NextMark(c model.Cluster) MarkChange {
	h := c.History
	u := c.DatabaseUse()
	isYoung := h.Since < 2*progress.IdleDelay
	lacksUse := h.PlannedRevision > 0 && !h.Compacted && h.UsedAtMark == 0
	switch {
	case c.ObservedID == 0, len(c.Alarms) > 0:
		return KeepMark
	case !wouldLoseHistory(c):
		return DropMark
	case hasMark(h) && !isMarkUseless(h, u), lacksUse && isYoung:
		return KeepMark
	case u.Used >= u.Share(markShare) && h.Revision > 0:
		return SetMark
	case isYoung: // a recent mark keeps the requeue interval short
		return KeepMark
	}
	return DropMark
}

// hasOutgrownMark reports whether a compaction is due by size: usage has reached compactShare, and has grown by at least a fifth of the
// space that was free at the mark.
func hasOutgrownMark(h model.KeyHistory, u model.DatabaseUse) bool {
	leastGrowth := max((u.Quota-h.UsedAtMark)/5, u.Share(1))
	return u.Used >= max(u.Share(compactShare), h.UsedAtMark+leastGrowth)
}

// isMarkUseless reports whether the mark has to move on, because there is nothing to free before it.
func isMarkUseless(h model.KeyHistory, u model.DatabaseUse) bool {
	hasShrunk := u.Used < h.UsedAtMark-u.Share(noticedShare) // by a compaction, which a client might have requested
	hasOnlyNewKeys := h.PlannedRevision <= h.NewKeysUpTo && u.Used < u.Share(lastShare)
	return hasShrunk || ((h.PlannedRevision <= h.CompactRevision || hasOnlyNewKeys) && hasOutgrownMark(h, u))
}

// canCompactionWait reports whether clients may still need the revisions before the mark, and the database has space for them.
func canCompactionWait(h model.KeyHistory, u model.DatabaseUse) bool {
	growth := max(h.Growth, (u.Used-h.UsedAtMark)/max(int64(h.Since.Seconds()), 1))
	usedAfter := func(d time.Duration) int64 { return u.Used + growth*int64(d.Seconds()) }
	switch {
	case h.Since < keptHistory:
		return usedAfter(finalMargin) < u.Quota
	case h.ClientCompacts:
		return u.Used < u.Share(lastShare) && usedAfter(clientMargin) < u.Quota
	}
	// Give clients time to compact first. After the operator's compaction, theirs would fail and never be detected.
	return h.Since < clientCycle && usedAfter(clientMargin) < u.Share(lifecycle.MaxShareForSpare)
}

// CompactEarly compacts up to the mark.
func CompactEarly(c model.Cluster) (model.Decision, bool) {
	h := c.History
	u := c.DatabaseUse()
	if !c.HasMemberList || len(c.Alarms) > 0 || !hasMark(h) || !wouldLoseHistory(c) || !lifecycle.MayTry(c, model.CompactionRemediation) {
		return model.NoDecision()
	}
	awaitsArchiver := (c.Archiving.Unsynced || c.Archiving.Down) && u.Used < u.Share(archiverShare)
	// While a member sends a snapshot, it cannot reuse freed pages, so a compaction only adds to its file.
	if !hasOutgrownMark(h, u) || isMarkUseless(h, u) || canCompactionWait(h, u) || awaitsArchiver || h.SendsSnapshot {
		return model.NoDecision()
	}
	return model.TakeStep(model.CompactEarly{Revision: h.PlannedRevision}, reasons.DroppingHistory,
		fmt.Sprintf("the database uses %d of its %d MiB; compacting up to "+
			"revision %d, so that it does not fill up. To control how much history is kept, set options.autoCompactionRetention",
			u.Used>>20, u.Quota>>20, h.PlannedRevision))
}

// RecheckAfter returns when to check the database size again: the newer the mark, the sooner. No watch event reports growth.
func RecheckAfter(h model.KeyHistory) time.Duration { return max(h.Since/4, progress.RetryDelay) }
