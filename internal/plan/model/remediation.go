package model

import (
	"slices"
	"time"
)

// A remediation is a step against slowness or a full database. Each has a metric that it should lower, and is not repeated if it fails to.
// The status keeps the last attempt of each kind for the whole cluster, because a fault may move between members. For example, a client
// slows down whichever member serves it:
//
//  1. Member b is slow. The operator removes it from the client Service and restarts it. The outcome is Pending.
//  2. The client moves to member c, which becomes slow. The outcome is NoEffect: b returns to the Service, c is left alone, and the
//     status says what was tried.
//  3. A user raises the CPU limit. The record is deleted, so the operator may try again.

// Attempt is the last use of a remediation.
type Attempt struct {
	Step   RemediationStep
	Member string
	At     time.Time
	Ago    time.Duration
	Times  int // attempts since the last outcome

	Before, After int64 // the metric before and after the attempt
	Outcome       Outcome

	LimitsHash string // Cluster.LimitsHash at the time of the attempt
	BytesInUse int64  // bytes in use at the time of the attempt
}

// Outcome says whether a remediation has helped. Its values appear in the status.
type Outcome string

// The outcomes.
const (
	OutcomePending Outcome = "Pending"
	Helped         Outcome = "Helped"
	NoEffect       Outcome = "NoEffect"
	OOMKilled      Outcome = "OOMKilled"
)

// HasFailed reports whether the operator has stopped taking this step.
func (a Attempt) HasFailed() bool { return a.Outcome == NoEffect || a.Outcome == OOMKilled }

// LastAttempt returns the last use of a remediation, or the zero Attempt.
func (c Cluster) LastAttempt(step RemediationStep) Attempt {
	if i := slices.IndexFunc(c.Remediations, func(a Attempt) bool { return a.Step == step }); i >= 0 {
		return c.Remediations[i]
	}
	return Attempt{}
}

// RemediationStep names a remediation. Its values appear in the status.
type RemediationStep string

// The remediations.
const (
	LeaderRemediation     RemediationStep = "MoveLeader"
	ClientsRemediation    RemediationStep = "MoveClients"
	DefragRemediation     RemediationStep = "Defragment"
	CompactionRemediation RemediationStep = "Compact"
	HashingRemediation    RemediationStep = "EndHashing"
)
