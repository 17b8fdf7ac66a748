package plan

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

// retryDataChangePercent is the change in data size, in percent of the quota, above which a failed remediation is retried.
const retryDataChangePercent = 5

// HasFailed reports whether the operator has stopped taking this step.
func (a Attempt) HasFailed() bool { return a.Outcome == NoEffect || a.Outcome == OOMKilled }

func (c Cluster) lastAttempt(step RemediationStep) Attempt {
	if i := slices.IndexFunc(c.Remediations, func(a Attempt) bool { return a.Step == step }); i >= 0 {
		return c.Remediations[i]
	}
	return Attempt{}
}

// mayTry reports whether a rule may use a remediation now.
func (c Cluster) mayTry(step RemediationStep) bool {
	a := c.lastAttempt(step)
	return !a.HasFailed() && (a.Outcome != OutcomePending || a.Ago >= a.backoff())
}

// WithAttempt returns the attempts to persist in the status before a step is taken. It returns false if the step needs none.
func WithAttempt(c Cluster, step Step, now time.Time) ([]Attempt, bool) {
	a := attemptOf(c, step)
	last := c.lastAttempt(a.Step)
	if a.Step == "" || last.HasFailed() {
		return nil, false
	}
	a.At = now
	a.Times = 1
	if last.Outcome == OutcomePending {
		a.Times += last.Times
	}
	a.Outcome = OutcomePending
	a.LimitsHash = c.LimitsHash
	a.BytesInUse = dataSize(c)
	others := slices.DeleteFunc(slices.Clone(c.Remediations), func(o Attempt) bool { return o.Step == a.Step })
	return append(others, a), true
}

// WithRemediationsJudged returns c with the outcomes that are known by now, and without the failures that no longer count.
func (c Cluster) WithRemediationsJudged() Cluster {
	if !c.HasMemberList || len(c.Remediations) == 0 {
		return c
	}
	var judged []Attempt
	for _, a := range c.Remediations {
		if a.Outcome == OutcomePending {
			a.After, a.Outcome = judgeAttempt(c, a)
		}
		if !a.HasFailed() || !isWorthAnotherTry(c, a) {
			judged = append(judged, a)
		}
	}
	c.Remediations = judged
	return c
}

// isWorthAnotherTry reports whether enough has changed to retry a failed remediation. New limits count only once all members have them.
// Otherwise the step would fail on the next member.
func isWorthAnotherTry(c Cluster, a Attempt) bool {
	isChanging := func(m Member) bool { return lacksSettings(m) || m.ResizeInProgress || awaitsResize(m) || !isVoter(m) }
	hasNewLimits := c.LimitsHash != a.LimitsHash && c.count(isChanging) == 0 && !awaitsVolumeExpansion(c, a)
	change := max(dataSize(c)-a.BytesInUse, a.BytesInUse-dataSize(c))
	hasHalved := a.Step == defragRemediation && dataSize(c) <= a.BytesInUse/2 // all data may be less than retryDataChangePercent
	hasNewData := dataSize(c) > 0 && (hasHalved || change > c.databaseUse().share(retryDataChangePercent))
	return hasNewLimits || (a.Ago >= a.Step.cooldown() && (hasNewData || isResolved(c, a)))
}

// awaitsVolumeExpansion reports whether a defragmentation may have failed because of a volume that has yet to grow.
func awaitsVolumeExpansion(c Cluster, a Attempt) bool {
	willGrow := func(m Member) bool { return m.Disk.TooSmall && !m.Disk.Refused && m.Disk.Obstacle == "" }
	return a.Step == defragRemediation && a.Outcome == NoEffect && c.count(willGrow) > 0
}

// FailedRemediations says which steps have not helped, and what a user can do.
func FailedRemediations(c Cluster) (reports []string) {
	for _, a := range c.Remediations {
		if a.HasFailed() && !isResolved(c, a) {
			reports = append(reports, a.Report())
		}
	}
	return reports
}

// failureNote reports the failed attempts of these remediations, to be appended to a message.
func (c Cluster) failureNote(steps ...RemediationStep) (note string) {
	for _, step := range steps {
		if a := c.lastAttempt(step); a.HasFailed() {
			note += "; " + a.Report()
		}
	}
	return note
}
