package space

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/compaction"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// In etcd's compact hash check, the leader asks each member for the hash of the last compaction. A member that has restarted since
// lacks that hash, so it reads its whole database each time, which blocks its writes. See docs/design/compaction.md for the two
// remediations in this file.

// maxBatchBytes is how much a batch of an optional compaction may read. From the disk, that blocks the writes of all members for 0.5 s.
const maxBatchBytes = 16 << 20

// IsWorthTracking reports whether a database is so large or so full that decisions need compaction.Findings.
func IsWorthTracking(inUse, quota int64) bool {
	return inUse > safety.MaxQuickReadBytes || (quota > 0 && inUse >= quota/100*markShare)
}

func shouldAvoidFullHashes(c model.Cluster) bool {
	return c.HasMemberList && len(c.Alarms) == 0 && c.MostInUse() > safety.MaxQuickReadBytes && lifecycle.MayTry(c, model.HashingRemediation)
}

// mayCompactTwice reports whether compacting two more revisions is harmless.
func mayCompactTwice(c model.Cluster) bool {
	h := c.History
	rows := max(h.Keys, h.Revision-h.CompactRevision, 1)
	hasSmallBatches := c.MostInUse()/rows*min(h.BatchLimit, rows) <= maxBatchBytes
	areAged := h.CompactRevision+compaction.RemediationRevisions <= h.AgedRevision
	return areAged && hasSmallBatches && !h.KeepsAll && !c.Archiving.Down && !c.Archiving.Unsynced
}

// CompactForHash compacts as soon as the restarted member responds, which is usually before the leader's next check.
func CompactForHash(c model.Cluster) (model.Decision, bool) {
	h := c.History
	if h.MemberWithoutHash == "" || !shouldAvoidFullHashes(c) || !mayCompactTwice(c) {
		return model.NoDecision()
	}
	revision := h.CompactRevision + compaction.RemediationRevisions
	return model.TakeStep(model.CompactTwice{Revision: revision}, reasons.DroppingHistory,
		fmt.Sprintf("compacting two more revisions, up to %d: %s lacks the "+
			"hash of the last compaction, and would read its whole database at every compact hash check", revision, h.MemberWithoutHash))
}

// MoveLeaderForHash transfers leadership to the member without the hash: as the leader, it does not request that hash. A transfer may fail
// in-flight writes, so the rule waits until the member has actually hashed its whole database.
func MoveLeaderForHash(c model.Cluster) (model.Decision, bool) {
	if c.History.RehashingMember == "" || !shouldAvoidFullHashes(c) || mayCompactTwice(c) || c.ManualReplacement {
		return model.NoDecision()
	}
	from, hasLeader := c.FirstMember(func(m model.Member) bool { return m.Leader() })
	to, _ := c.FindMember(c.History.RehashingMember)
	canLead := model.IsHealthyVoter(to) && model.IsFast(to) && model.IsStaying(to) && !lifecycle.IsSettling(to)
	if !hasLeader || !canLead || to.Leader() {
		return model.NoDecision()
	}
	return model.AskEtcd(model.LeadForHash{From: from.Ref(), To: to.Ref()}, reasons.MovingLeader,
		fmt.Sprintf("transferring leadership from %[1]s to %[2]s, "+
			"because as a follower %[2]s reads its whole database at every compact hash check", from.Name, to.Name))
}
