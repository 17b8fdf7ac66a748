package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/compaction"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

const keptHistory = compaction.KeptHistory

const (
	// firstCount applies instead of countingTimeout while no member has reported free space. Most likely there is none.
	firstCount = 10 * time.Second
	// recountInterval is how often members recompute their free space: a client may have compacted, or the operator may have been down. Each
	// recount is a step and resets SinceLastStep, so only shorter timeouts can expire.
	recountInterval = 30 * time.Minute
)

// countingTimeout limits the wait after a compaction for all members to report the freed space (see countFreeSpace), once one of them has.
// Meanwhile, the rules after "compact" in rules.go do not run.
const countingTimeout = 3 * time.Minute

// History describes the old revisions of keys, which use space in the database until they are compacted.
type History struct {
	Revision int64 // the newest revision

	// PlannedRevision is the revision up to which the operator compacts once Since has reached keptHistory; 0 if nothing is planned.
	PlannedRevision int64
	Compacted       bool          // the operator has compacted up to PlannedRevision
	Since           time.Duration // time since the compaction was planned or, once it is done, since it was done

	// These concern compactions before the database is full: see space_compact_early.go.
	UsedAtMark   int64 // bytes in use when the compaction was planned
	HasRetention bool  // the spec sets a compaction retention
	LargestQuota int64 // the quota on volumes of spec.storage.maxSize

	Retention compaction.Retention // from the spec, for messages

	KeepsAll   bool  // the spec turns compaction off
	BatchLimit int64 // rows per compaction batch; writes are blocked during a batch
	compaction.Findings
}

// isDue reports whether a compaction must be scheduled, or the free space recomputed.
func (h History) isDue() bool {
	return h.PlannedRevision == 0 || (h.Compacted && (h.Since >= recountInterval || h.Revision > h.PlannedRevision))
}

// compactHistory compacts a full database, because deleted keys use space until then. etcd's own compaction is no help: it waits for hours,
// or for revisions that NOSPACE prevents. Afterwards the members have to count the space that is now free.
func compactHistory(c Cluster) (Decision, bool) {
	h := c.History
	full := c.membersThat(isFull)
	lacksFreeSpace := func(m Member) bool { return !hasFreeSpace(c, m) }
	if len(c.Alarms) == 0 || IsCorrupt(c) || !c.HasMemberList || h.Revision == 0 || !slices.ContainsFunc(full, lacksFreeSpace) {
		return noDecision()
	}
	switch {
	case h.isDue():
		return takeStep(ScheduleCompaction{}, reasons.DroppingHistory,
			fmt.Sprintf("the database is full; the operator compacts it in %s, which discards old revisions", keptHistory))
	case h.Compacted:
		return countFreeSpace(c, full)
	case h.Since < c.compactionDelay():
		return noDecision()
	}
	return takeStep(Compact{h.PlannedRevision}, reasons.DroppingHistory,
		fmt.Sprintf("the database is full; compacting up to revision %d", h.PlannedRevision))
}

// countFreeSpace makes every member write to its database, because a member counts the space that a compaction has freed only at its next
// write. The exception is the member that got the request to compact. During the NOSPACE alarm, etcd accepts no keys, so the operator
// rewrites a peer URL in the member list with its current value.
func countFreeSpace(c Cluster, full []Member) (Decision, bool) {
	timeout := firstCount
	if slices.ContainsFunc(full, func(m Member) bool { return hasFreeSpace(c, m) }) {
		timeout = countingTimeout
	}
	// UpdatePeerURL can write only a single URL.
	m, ok := c.firstMember(func(m Member) bool { return hasListedPeerURL(m) && !strings.Contains(m.ListedPeerURL, ",") })
	if !ok || c.History.Since >= timeout {
		return noDecision()
	}
	d, ok := askEtcd(UpdatePeerURL{m.Ref(), m.ListedPeerURL}, reasons.DroppingHistory,
		"the database is full; waiting until all members report the space that the compaction has freed")
	d.RequeueAfter = progress.RetryDelay
	return d, ok
}
