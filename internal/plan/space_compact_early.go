package plan

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/pass"
)

// Without a retention, the history grows until the database is full, and is dropped then. The operator drops its older part before that.
// etcd uses the freed pages again, so the file stops growing, and needs no defragmentation. For example, with 10 % of present data:
//
//	in use   revision
//	50 %     4000       The status marks revision 4000, and archivers store everything up to it.
//	70 %     6000       The history before the mark is dropped. That of the last 2000 revisions stays.
//	30 %     6000       The mark is gone, until half of the quota is in use again.
//
// If present keys fill the database, a compaction frees nothing. So the next one waits until the database has grown again.

// Shares of the quota that are in use, in percent.
const (
	markShare     = 50
	compactShare  = 70 // below maxShareForSpare, and below the share at which an upgrade waits
	archiverShare = 85 // up to here, an archiver that is behind keeps the history; afterwards its archive gets a gap
	noticedShare  = 2  // a smaller change may come from the pages of open transactions
)

// CompactEarly drops the history up to a revision while etcd still accepts writes.
type CompactEarly struct{ Revision int64 }

func (CompactEarly) step() {}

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
	hasShrunk := u.used < h.UsedAtMark-u.share(noticedShare) // by a compaction, perhaps that of a client
	isYoung := h.Since < 2*pass.IdleDelay
	lacksUse := h.Planned > 0 && !h.Dropped && h.UsedAtMark == 0
	switch {
	case c.ObservedID == 0, len(c.Alarms) > 0:
		return KeepMark
	case !c.wouldLoseHistory():
		return DropMark
	case h.hasMark() && !hasShrunk, lacksUse && isYoung:
		return KeepMark
	case u.used >= u.share(markShare) && h.Revision > 0:
		return SetMark
	case isYoung: // it keeps the passes frequent
		return KeepMark
	}
	return DropMark
}

// compactEarly drops the history before the mark.
func compactEarly(c Cluster) (Decision, bool) {
	h := c.History
	u := c.databaseUse()
	if !c.Listed || len(c.Alarms) > 0 || !h.hasMark() || !c.wouldLoseHistory() {
		return noDecision()
	}
	// The history since the mark stays. It takes at least a fifth of the room that was left then.
	leastGrowth := max((u.quota-h.UsedAtMark)/5, u.share(1))
	isDue := u.used >= max(u.share(compactShare), h.UsedAtMark+leastGrowth)
	awaitsArchiver := (c.Archiving.Unsynced || c.Archiving.Down) && u.used < u.share(archiverShare)
	if !isDue || awaitsArchiver {
		return noDecision()
	}
	return takeStep(CompactEarly{h.Planned}, "DroppingHistory", fmt.Sprintf("the database uses %d of its %d MiB; dropping its history "+
		"before revision %d, so that it does not fill up. To keep another part, set options.autoCompactionRetention",
		u.used>>20, u.quota>>20, h.Planned))
}

// recheck returns how soon a database with a young record may have grown by much. No watch reports that.
func (h History) recheck() time.Duration { return max(h.Since/4, pass.RetryDelay) }
