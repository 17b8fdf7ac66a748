package model

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Decision is the next step and its reason. Reason and Message are used unchanged in conditions and Events.
type Decision struct {
	Step         Step
	Rule         string // the rule that decided
	Status       progress.Status
	Reason       string  // one CamelCase word
	Message      string  // the step, or the condition that is waited for, with numbers; it only changes with the situation
	Refusal      Refusal // the invariant that forbids the step of the rule, if it waits because of that
	Slot         Slot    // the concurrency slot that this decision needs; zero if none
	StepFailed   bool    // it waits because the step of the rule has failed
	CausesOutage bool    // the step interrupts the service of the cluster, so its Event is recorded before it
	// RequeueAfter is how long to wait before the next reconcile even if nothing changes. Zero means no wait.
	RequeueAfter time.Duration

	// RequestsComparison means that a planned replacement waits for a comparison, even if the message is about another wait.
	RequestsComparison bool

	RecoveryObstacle RecoveryObstacle // empty if there is none
}

// IsStep reports whether d changes something. Otherwise it only waits or reports.
func (d Decision) IsStep() bool { return d.Step != nil && d.Step != Step(Nothing{}) }

// Advances reports whether the step brings the cluster closer to its spec.
func (d Decision) Advances() bool {
	_, nudge := d.Step.(Nudge)
	return !nudge && d.Step != Step(Nothing{})
}

// NeedsAttention reports whether d deserves a warning although the situation may resolve by itself.
func (d Decision) NeedsAttention() bool {
	switch d.Reason {
	case reasons.QuorumLost, reasons.ClusterUnreachable, reasons.BootstrapFailed, reasons.ReplacementRefused, reasons.ReplacementBudgetSpent,
		reasons.MemberFailing,
		reasons.AuthRequiredNotConfigured, reasons.StandbyBehind, reasons.StandbyUnfit, reasons.RestoreFailed:
		return true
	}
	return false
}

// EtcdDelay is how long to wait before the next reconcile if etcd is about to finish something.
const EtcdDelay = 200 * time.Millisecond

// TakeStep returns a decision to take s and to requeue immediately.
func TakeStep(s Step, reason, message string) (Decision, bool) {
	return Decision{Step: s, Status: progress.Progressing, Reason: reason, Message: message, RequeueAfter: progress.Immediately}, true
}

// AskEtcd returns a decision to take a step that etcd may refuse for a while, and to requeue after EtcdDelay.
func AskEtcd(s Step, reason, message string) (Decision, bool) {
	return Decision{Step: s, Status: progress.Progressing, Reason: reason, Message: message, RequeueAfter: EtcdDelay}, true
}

// WaitFor returns a decision to wait for something that may happen by itself.
func WaitFor(reason, message string, requeueAfter time.Duration) (Decision, bool) {
	return Decision{Step: Nothing{}, Status: progress.Waiting, Reason: reason, Message: message, RequeueAfter: requeueAfter}, true
}

// WaitForInvariant returns a decision to wait because refusal forbids a step.
func WaitForInvariant(reason, message string, refusal Refusal, requeueAfter time.Duration) (Decision, bool) {
	d, ok := WaitFor(reason, message, requeueAfter)
	d.Refusal = refusal
	return d, ok
}

// Stall returns a decision to wait until a user acts.
func Stall(reason, message string) (Decision, bool) {
	return Decision{Step: Nothing{}, Status: progress.Stalled, Reason: reason, Message: message, RequeueAfter: progress.RepairDelay}, true
}

// NoDecision is the result of a rule that does not apply. The other functions here return true: the rule has decided.
func NoDecision() (Decision, bool) { return Decision{}, false }

// Refusal names the invariant that forbids a change to a member, and says why. The zero Refusal forbids nothing.
type Refusal struct {
	Invariant string
	Why       string
}

// Allowed reports whether nothing forbids the change.
func (r Refusal) Allowed() bool { return r.Invariant == "" }

func (r Refusal) String() string {
	if r.Allowed() {
		return ""
	}
	return r.Invariant + ": " + r.Why
}

// Slot is a kind of concurrency slot. Slots limit how many clusters do the same kind of work at once. The zero value means none.
type Slot uint8

// The kinds of slots.
const (
	ReplacementSlot Slot = iota + 1
	RolloutSlot
	MoveSlot
)

// Condition is a Kubernetes condition without its type.
type Condition struct {
	Holds   bool // its status is True
	Reason  string
	Message string
}
