package space

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/compaction"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

const keptHistory = compaction.KeptHistory

const (
	// firstCount applies instead of CountingTimeout while no member has reported free space. Most likely there is none.
	firstCount = 10 * time.Second
	// recountInterval is how often members recompute their free space: a client may have compacted, or the operator may have been down. Each
	// recount is a step and resets SinceLastStep, so only shorter timeouts can expire.
	recountInterval = 30 * time.Minute
)

// isCompactionDue reports whether a compaction must be scheduled, or the free space recomputed.
func isCompactionDue(h model.KeyHistory) bool {
	return h.PlannedRevision == 0 || (h.Compacted && (h.Since >= recountInterval || h.Revision > h.PlannedRevision))
}

// CompactHistory compacts a full database, because deleted keys use space until then. etcd's own compaction is no help: it waits for hours,
// or for revisions that NOSPACE prevents. Afterwards the members have to count the space that is now free.
func CompactHistory(c model.Cluster) (model.Decision, bool) {
	h := c.History
	full := c.MembersThat(model.IsFull)
	lacksFreeSpace := func(m model.Member) bool { return !model.DefragmentationWouldHelp(c, m) }
	if len(c.Alarms) == 0 || model.IsCorrupt(c) || !c.HasMemberList || h.Revision == 0 || !slices.ContainsFunc(full, lacksFreeSpace) {
		return model.NoDecision()
	}
	switch {
	case isCompactionDue(h):
		return model.TakeStep(model.ScheduleCompaction{}, reasons.DroppingHistory,
			fmt.Sprintf("the database is full; the operator compacts it in %s, which discards old revisions", keptHistory))
	case h.Compacted:
		return countFreeSpace(c, full)
	case h.Since < compactionDelay(c):
		return model.NoDecision()
	}
	return model.TakeStep(model.Compact{Revision: h.PlannedRevision}, reasons.DroppingHistory,
		fmt.Sprintf("the database is full; compacting up to revision %d", h.PlannedRevision))
}

// countFreeSpace makes every member write to its database, because a member counts the space that a compaction has freed only at its next
// write. The exception is the member that got the request to compact. During the NOSPACE alarm, etcd accepts no keys, so the operator
// rewrites a peer URL in the member list with its current value.
func countFreeSpace(c model.Cluster, full []model.Member) (model.Decision, bool) {
	timeout := firstCount
	if slices.ContainsFunc(full, func(m model.Member) bool { return model.DefragmentationWouldHelp(c, m) }) {
		timeout = lifecycle.CountingTimeout
	}
	// UpdatePeerURL can write only a single URL.
	m, ok := c.FirstMember(func(m model.Member) bool { return model.HasListedPeerURL(m) && !strings.Contains(m.ListedPeerURL, ",") })
	if !ok || c.History.Since >= timeout {
		return model.NoDecision()
	}
	d, ok := model.AskEtcd(model.UpdatePeerURL{Member: m.Ref(), URL: m.ListedPeerURL}, reasons.DroppingHistory,
		"the database is full; waiting until all members report the space that the compaction has freed")
	d.RequeueAfter = progress.RetryDelay
	return d, ok
}

// compactionDelay returns the time between planning a compaction and carrying it out.
func compactionDelay(c model.Cluster) time.Duration {
	if c.Archiving.Unsynced {
		return keptHistory + lifecycle.ArchiverTimeout
	}
	return keptHistory
}
