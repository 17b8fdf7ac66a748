package plan

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/compaction"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// In etcd's compact hash check, the leader asks each member for the hash of the last compaction. A member that has restarted since
// lacks that hash, so it reads its whole database each time, which blocks its writes. See docs/design/compaction.md for the two
// remediations in this file.

// maxBatchBytes is how much a batch of an optional compaction may read. From the disk, that blocks the writes of all members for 0.5 s.
const maxBatchBytes = 16 << 20

// CompactTwice runs two compactions of one revision each, ending at Revision, so that no leader asks for the hash of the last compaction.
type CompactTwice struct{ Revision int64 }

// LeadForHash transfers leadership to the member without the hash.
type LeadForHash struct{ From, To Ref }

// IsWorthTracking reports whether a database is so large or so full that decisions need compaction.Findings.
func IsWorthTracking(inUse, quota int64) bool {
	return inUse > maxQuickReadBytes || (quota > 0 && inUse >= quota/100*markShare)
}

func shouldAvoidFullHashes(c Cluster) bool {
	return c.HasMemberList && len(c.Alarms) == 0 && c.MostInUse() > maxQuickReadBytes && c.mayTry(hashingRemediation)
}

// mayCompactTwice reports whether compacting two more revisions is harmless.
func mayCompactTwice(c Cluster) bool {
	h := c.History
	rows := max(h.Keys, h.Revision-h.CompactRevision, 1)
	hasSmallBatches := c.MostInUse()/rows*min(h.BatchLimit, rows) <= maxBatchBytes
	areAged := h.CompactRevision+compaction.RemediationRevisions <= h.AgedRevision
	return areAged && hasSmallBatches && !h.KeepsAll && !c.Archiving.Down && !c.Archiving.Unsynced
}

// compactForHash compacts as soon as the restarted member responds, which is usually before the leader's next check.
func compactForHash(c Cluster) (Decision, bool) {
	h := c.History
	if h.MemberWithoutHash == "" || !shouldAvoidFullHashes(c) || !mayCompactTwice(c) {
		return noDecision()
	}
	revision := h.CompactRevision + compaction.RemediationRevisions
	return takeStep(CompactTwice{revision}, reasons.DroppingHistory, fmt.Sprintf("compacting two more revisions, up to %d: %s lacks the "+
		"hash of the last compaction, and would read its whole database at every compact hash check", revision, h.MemberWithoutHash))
}

// moveLeaderForHash transfers leadership to the member without the hash: as the leader, it does not request that hash. A transfer may fail
// in-flight writes, so the rule waits until the member has actually hashed its whole database.
func moveLeaderForHash(c Cluster) (Decision, bool) {
	if c.History.RehashingMember == "" || !shouldAvoidFullHashes(c) || mayCompactTwice(c) || c.ManualReplacement {
		return noDecision()
	}
	from, hasLeader := c.firstMember(func(m Member) bool { return m.Leader() })
	to, _ := c.findMember(c.History.RehashingMember)
	canLead := isHealthyVoter(to) && isFast(to) && isStaying(to) && !isSettling(to)
	if !hasLeader || !canLead || to.Leader() {
		return noDecision()
	}
	return askEtcd(LeadForHash{from.Ref(), to.Ref()}, reasons.MovingLeader, fmt.Sprintf("transferring leadership from %[1]s to %[2]s, "+
		"because as a follower %[2]s reads its whole database at every compact hash check", from.Name, to.Name))
}
