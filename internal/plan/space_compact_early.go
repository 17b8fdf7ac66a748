package plan

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Without a retention, the history grows until the database is full, and is dropped then. The operator drops its older part before that.
// etcd uses the freed pages again, so the file stops growing, and needs no defragmentation. For example, with 10 % of present data:
//
//	in use   revision
//	50 %     4000       The status marks revision 4000, and archivers store everything up to it.
//	70 %     6000       The history before the mark is dropped. That of the last 2000 revisions stays.
//	30 %     6000       The mark is gone, until half of the quota is in use again.
//
// If present keys fill the database, a compaction frees nothing. The mark then moves on without one.

// Shares of the quota that are in use, in percent.
const (
	markShare     = 50
	compactShare  = 70 // below maxShareForSpare, and below the share at which an upgrade waits
	archiverShare = 85 // up to here, an archiver that is behind keeps the history; afterwards its archive gets a gap
	lastShare     = 95 // from here on, the operator relies neither on a client nor on its estimate of what is freed
	noticedShare  = 2  // a smaller change may come from the pages of open transactions
)

const (
	// clientCycle is after how long kube-apiserver has compacted a revision: two intervals of five minutes, and some time to notice.
	clientCycle = 11 * time.Minute
	// safeLead is how long before the database would be full the operator stops waiting for a client.
	safeLead = 2 * progress.IdleDelay
	// lastLead is the same for the history of the last seconds. NOSPACE would cost clients more than its loss.
	lastLead = keptHistory / 2
)

// CompactEarly drops the history up to a revision while etcd still accepts writes.
type CompactEarly struct{ Revision int64 }

func (CompactEarly) step() {}

// IsOptionalCompaction reports whether a step compacts a database that accepts writes. The cluster stays ready, even if it fails.
func IsOptionalCompaction(step Step) bool {
	switch step.(type) {
	case CompactEarly, CompactTwice:
		return true
	default:
		return false
	}
}

// MarkChange says what happens to status.compaction.
type MarkChange int

// The changes.
const (
	KeepMark MarkChange = iota
	SetMark             // to the present revision and use
	DropMark
)

// databaseUse is how many bytes the fullest database uses, and the lowest quota.
type databaseUse struct{ used, quota int64 }

func (u databaseUse) share(percent int64) int64 { return u.quota / 100 * percent }

func (c Cluster) databaseUse() (u databaseUse) {
	for _, m := range c.Members {
		if m.DBInUse > 0 && m.Quota > 0 {
			u.used = max(u.used, m.DBInUse)
			if u.quota == 0 || m.Quota < u.quota {
				u.quota = m.Quota
			}
		}
	}
	return u
}

// MostInUse returns how many bytes the fullest database uses.
func (c Cluster) MostInUse() int64 { return c.databaseUse().used }

// wouldLoseHistory reports whether the operator would drop the history later anyway, and nobody has said how much to keep.
func (c Cluster) wouldLoseHistory() bool {
	quota := c.databaseUse().quota
	return quota > 0 && !c.History.HasRetention && !c.willOutgrow(quota) && c.Join == nil && !c.Disabled
}

// willOutgrow reports whether the members get more than this quota by themselves, when their databases are almost full.
func (c Cluster) willOutgrow(quota int64) bool {
	volumesWillGrow := c.VolumeGrowth.Limit > c.Space.Volume && !VolumeGrowthBlocked(c).Holds
	volumesHaveGrown := c.VolumeGrowth.Limit > 0 && c.Space.Quota > quota && mayRestartForGrowth(c)
	return c.History.LargestQuota > quota && (volumesWillGrow || volumesHaveGrown)
}

// hasMark is false for a record without the use. That one was made for an alarm, or an older definition has dropped the field.
func (h History) hasMark() bool { return h.Planned > 0 && !h.Dropped && h.UsedAtMark > 0 }

// NextMark decides about the mark. It is no step, because a cluster that gets one stays ready. During an alarm, compactHistory decides.
func NextMark(c Cluster) MarkChange {
	h := c.History
	u := c.databaseUse()
	isYoung := h.Since < 2*progress.IdleDelay
	lacksUse := h.Planned > 0 && !h.Dropped && h.UsedAtMark == 0
	switch {
	case c.ObservedID == 0, len(c.Alarms) > 0:
		return KeepMark
	case !c.wouldLoseHistory():
		return DropMark
	case h.hasMark() && !h.isMarkUseless(u), lacksUse && isYoung:
		return KeepMark
	case u.used >= u.share(markShare) && h.Revision > 0:
		return SetMark
	case isYoung: // it keeps the reconciles frequent
		return KeepMark
	}
	return DropMark
}

// hasOutgrownMark reports whether a compaction is due by size. The history since the mark takes at least a fifth of the room of then.
func (h History) hasOutgrownMark(u databaseUse) bool {
	leastGrowth := max((u.quota-h.UsedAtMark)/5, u.share(1))
	return u.used >= max(u.share(compactShare), h.UsedAtMark+leastGrowth)
}

// isMarkUseless reports whether the mark has to move on, because there is nothing to free before it.
func (h History) isMarkUseless(u databaseUse) bool {
	hasShrunk := u.used < h.UsedAtMark-u.share(noticedShare) // by a compaction, perhaps that of a client
	hasOnlyNewKeys := h.Planned <= h.NewKeysUpTo && u.used < u.share(lastShare)
	return hasShrunk || ((h.Planned <= h.CompactRevision || hasOnlyNewKeys) && h.hasOutgrownMark(u))
}

// canWait reports whether the history before the mark is still wanted, and the database has room for it.
func (h History) canWait(u databaseUse) bool {
	growth := max(h.Growth, (u.used-h.UsedAtMark)/max(int64(h.Since.Seconds()), 1))
	usedAfter := func(d time.Duration) int64 { return u.used + growth*int64(d.Seconds()) }
	switch {
	case h.Since < keptHistory:
		return usedAfter(lastLead) < u.quota
	case h.ClientCompacts:
		return u.used < u.share(lastShare) && usedAfter(safeLead) < u.quota
	}
	// A client's compaction fails after one of the operator, so it would never be noticed.
	return h.Since < clientCycle && usedAfter(safeLead) < u.share(maxShareForSpare)
}

// compactEarly drops the history before the mark.
func compactEarly(c Cluster) (Decision, bool) {
	h := c.History
	u := c.databaseUse()
	if !c.Listed || len(c.Alarms) > 0 || !h.hasMark() || !c.wouldLoseHistory() || !c.mayTry(compactionRemedy) {
		return noDecision()
	}
	awaitsArchiver := (c.Archiving.Unsynced || c.Archiving.Down) && u.used < u.share(archiverShare)
	// While a member sends a snapshot, it cannot reuse freed pages, so a compaction only adds to its file.
	if !h.hasOutgrownMark(u) || h.isMarkUseless(u) || h.canWait(u) || awaitsArchiver || h.SendsSnapshot {
		return noDecision()
	}
	return takeStep(CompactEarly{h.Planned}, reasons.DroppingHistory, fmt.Sprintf("the database uses %d of its %d MiB; dropping its history "+
		"before revision %d, so that it does not fill up. To keep another part, set options.autoCompactionRetention",
		u.used>>20, u.quota>>20, h.Planned))
}

// requeueAfter returns how soon a database with a young record may have grown by much. No watch reports that.
func (h History) requeueAfter() time.Duration { return max(h.Since/4, progress.RetryDelay) }
