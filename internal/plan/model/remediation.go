package model

import (
	"slices"
	"time"
)

// Attempt is the last use of a remediation: a step against slowness or a full database, which is not repeated if it does not help.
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
