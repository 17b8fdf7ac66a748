package lifecycle

import (
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// A remediation is a step against slowness or a full database. Each has a metric that it should lower, and is not repeated if it fails to.
// The status keeps the last attempt of each kind for the whole cluster, because a fault may move between members. For example, a client
// slows down whichever member serves it:
//
//  1. Member b is slow. The operator removes it from the client Service and restarts it. The outcome is Pending.
//  2. The client moves to member c, which becomes slow. The outcome is NoEffect: b returns to the Service, c is left alone, and the
//     status says what was tried.
//  3. A user raises the CPU limit. The record is deleted, so the operator may try again.

// retryDataChangePercent is the change in data size, in percent of the quota, above which a failed remediation is retried.
const retryDataChangePercent = 5

// MayTry reports whether a rule may use a remediation now.
func MayTry(c model.Cluster, step model.RemediationStep) bool {
	a := c.LastAttempt(step)
	return !a.HasFailed() && (a.Outcome != model.OutcomePending || a.Ago >= backoffOf(a))
}

// WithAttempt returns the attempts to persist in the status before a step is taken. It returns false if the step needs none.
func WithAttempt(c model.Cluster, step model.Step, now time.Time) ([]model.Attempt, bool) {
	a := attemptOf(c, step)
	last := c.LastAttempt(a.Step)
	if a.Step == "" || last.HasFailed() {
		return nil, false
	}
	a.At = now
	a.Times = 1
	if last.Outcome == model.OutcomePending {
		a.Times += last.Times
	}
	a.Outcome = model.OutcomePending
	a.LimitsHash = c.LimitsHash
	a.BytesInUse = model.DataSize(c)
	others := slices.DeleteFunc(slices.Clone(c.Remediations), func(o model.Attempt) bool { return o.Step == a.Step })
	return append(others, a), true
}

// WithRemediationsJudged returns c with the outcomes that are known by now, and without the failures that no longer count.
func WithRemediationsJudged(c model.Cluster) model.Cluster {
	if !c.HasMemberList || len(c.Remediations) == 0 {
		return c
	}
	var judged []model.Attempt
	for _, a := range c.Remediations {
		if a.Outcome == model.OutcomePending {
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
func isWorthAnotherTry(c model.Cluster, a model.Attempt) bool {
	isChanging := func(m model.Member) bool {
		return lacksSettings(m) || m.ResizeInProgress || awaitsResize(m) || !model.IsVoter(m)
	}
	hasNewLimits := c.LimitsHash != a.LimitsHash && c.Count(isChanging) == 0 && !awaitsVolumeExpansion(c, a)
	change := max(model.DataSize(c)-a.BytesInUse, a.BytesInUse-model.DataSize(c))
	hasHalved := a.Step == model.DefragRemediation && model.DataSize(c) <= a.BytesInUse/2 // all data may be less than retryDataChangePercent
	hasNewData := model.DataSize(c) > 0 && (hasHalved || change > c.DatabaseUse().Share(retryDataChangePercent))
	return hasNewLimits || (a.Ago >= cooldownOf(a.Step) && (hasNewData || isResolved(c, a)))
}

// awaitsVolumeExpansion reports whether a defragmentation may have failed because of a volume that has yet to grow.
func awaitsVolumeExpansion(c model.Cluster, a model.Attempt) bool {
	willGrow := func(m model.Member) bool { return m.Disk.TooSmall && !m.Disk.Refused && m.Disk.Obstacle == "" }
	return a.Step == model.DefragRemediation && a.Outcome == model.NoEffect && c.Count(willGrow) > 0
}

// FailedRemediations says which steps have not helped, and what a user can do.
func FailedRemediations(c model.Cluster) (reports []string) {
	for _, a := range c.Remediations {
		if a.HasFailed() && !isResolved(c, a) {
			reports = append(reports, ReportAttempt(a))
		}
	}
	return reports
}

// FailureNote reports the failed attempts of these remediations, to be appended to a message.
func FailureNote(c model.Cluster, steps ...model.RemediationStep) (note string) {
	for _, step := range steps {
		if a := c.LastAttempt(step); a.HasFailed() {
			note += "; " + ReportAttempt(a)
		}
	}
	return note
}
