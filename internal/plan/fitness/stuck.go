package fitness

import (
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/quorum"
)

// Why a member runs without serving.
const (
	NoLeader     Cause = "NoLeader"
	Unheard      Cause = "Unheard"
	LogStands    Cause = "LogStands"
	LosesPackets Cause = "LosesPackets"
	Hangs        Cause = "Hangs"
)

// Explain describes the cause: as a clause for a stuck member, and as the object of "has" for a slow one.
func (c Cause) Explain() string {
	return map[Cause]string{
		NoLeader:     "it has no leader, so it is cut off from the others",
		Unheard:      "the leader receives no messages from it, so its disk hangs or its messages are lost",
		LogStands:    "its Raft log is not advancing, so its disk hangs or messages to it are lost",
		LosesPackets: "the leader does not confirm this member's reads in time, which suggests peer packet loss or a disk stall on it",
		Hangs:        "it responds to neither the operator nor the leader",
		SlowDisk:     "a slow disk",
		SlowNetwork:  "a slow network",
		CPULimit:     "too low a CPU limit",
		Overloaded:   "more requests than its CPU can handle",
	}[c]
}

// Advice returns what the user can do about a cause for which the operator takes no step, or "".
func (c Cause) Advice() string {
	return map[Cause]string{
		CPULimit:   "raise spec.resources.limits.cpu, or find the busy client with kubectl etcd top CLUSTER --clients",
		Overloaded: "find the busy client with kubectl etcd top CLUSTER --clients, or raise spec.resources.requests.cpu",
	}[c]
}

const (
	// stuckAfter is the balance at which a member counts as stuck: the time of its failing rounds minus that of its good rounds. It is far
	// longer than an election, which takes two seconds.
	stuckAfter = 20 * time.Second
	// maxStuckFor caps that balance. A member that loses packets stays stuck after one lucky round, and a recovered one is cleared soon.
	maxStuckFor = 30 * time.Second
	// promptRead is how fast a majority has to respond before one member is blamed for being late. Otherwise the cluster is only busy.
	promptRead = 200 * time.Millisecond
)

// judgeService adds a failing round to stuckFor, and subtracts a good one. A round in which the process is down, or cannot be
// measured, is neither.
func (t *memberHistory) judgeService(r round, v reading) {
	var cause Cause
	if t.isInDoubt(v) {
		cause = r.whyStuck(v)
	}
	switch {
	case t.Stuck == "" && r.isOnlyBusy(v):
		t.stuckFor = 0
	case cause != "":
		t.stuckFor = min(t.stuckFor+r.weight(), maxStuckFor)
	case v.Serves || v.before != nil:
		t.stuckFor = max(t.stuckFor-r.span, 0)
		if t.stuckFor == 0 {
			t.Stuck = ""
		}
	case t.Stuck == "":
		t.stuckFor = 0
	}
	t.StuckNow = cause != "" && t.stuckFor >= stuckAfter
	if t.StuckNow && t.Stuck == "" {
		t.Stuck = cause
	}
}

func (t *memberHistory) isInDoubt(v reading) bool {
	return v.isSuspect() || (t.Stuck != "" && !v.Serves)
}

// whyStuck returns what keeps v from serving, or "" if it may only be busy.
//
// A member whose database is blocked, by a hash or a large transaction, still takes part in Raft: none of the causes applies to it.
func (r round) whyStuck(v reading) Cause {
	leader, isKnown := r.leader()
	isUnheard := r.isUnheard(v)
	switch {
	case v.Sample == nil && v.Unready && isUnheard:
		return Hangs
	case v.Sample == nil, v.Sample.Occupied, r.isOnlyBusy(v):
		return ""
	case !v.Sample.HasLeader:
		return NoLeader
	case isUnheard:
		return Unheard
	case isKnown:
		return r.whyLate(v, leader)
	}
	return ""
}

// isUnheard reports whether the leader has received nothing from v.
func (r round) isUnheard(v reading) bool {
	leader, isKnown := r.leader()
	return isKnown && !v.Leads && leader.Sample.Received[v.ID] == leader.before.Received[v.ID]
}

// isOnlyBusy reports whether v lacks CPU, and still responds to the leader. Such a round resets the evidence that v is stuck.
func (r round) isOnlyBusy(v reading) bool { return r.cpuShortage(v) != "" && !r.isUnheard(v) }

// whyLate returns why v fails although it is in touch with the leader, or "" if it catches up or the cluster is busy.
func (r round) whyLate(v, leader reading) Cause {
	isPrompt := func(o reading) bool { return o.Serves && o.ReadTook < promptRead }
	switch {
	case v.before == nil, v.before.Occupied, v.catchesUpWith(leader), r.countOthers(v, isPrompt) < quorum.Size(len(r.voters)):
		return ""
	case v.Sample.Logged == v.before.Logged && v.Sample.Logged < leader.before.Logged:
		return LogStands
	case v.Sample.LateReads > v.before.LateReads && !v.hasSlowSyncs(): // a slow disk has its own remediation
		return LosesPackets
	}
	return ""
}

// catchesUpWith reports whether v is more than a round behind the leader, and is closing the gap in its Raft log or its applied index.
func (v reading) catchesUpWith(leader reading) bool {
	gains := func(index func(*Sample) uint64) bool {
		isBehind := index(v.Sample) < index(leader.before)
		return isBehind && index(v.Sample)-index(v.before) > index(leader.Sample)-index(leader.before)
	}
	return gains(func(s *Sample) uint64 { return s.Logged }) || gains(func(s *Sample) uint64 { return s.Applied })
}

// leader returns the reading of the leader, if the leader serves and has two samples.
func (r round) leader() (reading, bool) {
	i := slices.IndexFunc(r.voters, func(v reading) bool { return v.Leads && v.before != nil })
	if i < 0 {
		return reading{}, false
	}
	return r.voters[i], true
}
