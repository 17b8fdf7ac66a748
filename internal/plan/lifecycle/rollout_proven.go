package lifecycle

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A repair must not depend on untested settings, so replacements get proven ones: settings that a voter has run with. For example, the spec
// names a StorageClass that does not exist, and c loses its volume:
//
//	a b c    d is created with the recorded class, and takes the place of c.
//	a b d    The rollout adds e with the new class. e never starts, and the class is rolled back.
//
// If instead the recorded class no longer exists, d does not start. It is removed, and the next member gets the class in the spec.

// IsTargetTested reports whether a healthy voter runs with the target template, or the target is the recorded template.
func IsTargetTested(c model.Cluster) bool {
	return !c.Rollout.IsUntested || c.Count(func(m model.Member) bool {
		return model.IsHealthyVoter(m) && m.HasNewTemplate && !hasUntriedSettings(m)
	}) > 0
}

// GetsFormerSettings reports whether the next new member gets the recorded settings instead of the target. The target goes to a surge
// member in a rollout, to a requested replacement, and to a move that saves a small cluster a restart on a cordoned node.
func GetsFormerSettings(c model.Cluster) bool {
	switch lastReplacementReason(c) {
	case reasons.FormerSettingsFail, reasons.Requested, reasons.NodeCordoned:
		return false
	}
	return !IsTargetTested(c) && c.Count(model.IsStaying)-c.Count(model.IsReplacementPending) < c.Want
}

// triesNewSettings reports whether all voters serve, and the next member is meant to get settings that a spare does not have yet.
func triesNewSettings(c model.Cluster) bool {
	return c.HealthyVoters() >= c.Want && !IsTargetTested(c) && !GetsFormerSettings(c)
}

func lastReplacementReason(c model.Cluster) string {
	if n := len(c.RecentReplacements); n > 0 {
		return c.RecentReplacements[n-1].Reason
	}
	return ""
}

// ReplaceLearner replaces a learner that does not start, if a voter is missing or must be replaced, and the next learner would get
// different settings.
func ReplaceLearner(c model.Cluster) (model.Decision, bool) {
	m, ok := c.FirstMember(func(m model.Member) bool { return model.IsLearner(m) && isJoiningReplacement(m) && FailsToStart(c, m) })
	remains := func(o model.Member) bool {
		return model.IsVoter(o) && model.IsStaying(o) && !o.Lost && !o.ReplacementRequested
	}
	if !ok || c.Count(remains) >= c.Want {
		return model.NoDecision()
	}
	if lastReplacementReason(c) == reasons.FormerSettingsFail {
		c.MaxReplacementsPerHour++ // trying the new settings must not use up the budget for returning to the recorded ones
	}
	reason, next := otherSettings(c, m)
	if reason == "" || !mayStartReplacement(c, m).Allowed() {
		return model.NoDecision()
	}
	return model.TakeStep(model.RecordReplacement{Name: m.Name, Reason: reason}, reasons.ReplacingMember,
		fmt.Sprintf("%s fails to start: replacing it with a member that has %s%s", m.Name, next, model.MemberProblems([]model.Member{m})))
}

// FailsToStart reports whether m has failed to start. A slow disk or image pull gets more time if the settings of m have worked before.
func FailsToStart(c model.Cluster, m model.Member) bool {
	switch {
	case m.Responded(), m.Pending && m.HasLastGoodTemplate && m.UnreadyFor < model.StartTimeout:
		return false
	case m.PodRefusedFor >= model.LastingFailureTimeout:
		return true
	case !m.Down && m.LossReason == "": // it may be receiving the database; isLearnerStuck limits that
		return false
	}
	return !safety.EvidenceFor(m.LossReason).External && c.IsTooLong(m.UnreadyFor)
}

// otherSettings returns why the learner m is replaced, and which settings the next one gets. Both are empty if the next one would fail too,
// or if the rule "refit" can correct m.
func otherSettings(c model.Cluster, m model.Member) (reason, next string) {
	switch {
	case m.HasNewTemplate:
		if !IsTargetTested(c) && lastReplacementReason(c) != reasons.FormerSettingsFail {
			return reasons.LearnerStuck, "the same configuration as the voters"
		}
	case m.HasLastGoodTemplate:
		if model.NeedsReplacement(m) {
			return reasons.FormerSettingsFail, "the new " + m.ReplacementChanges
		}
	case model.NeedsReplacement(m), c.Rollout.HasRecord && !model.NeedsRestart(m): // the latter: its volume size was reverted in the spec
		return reasons.LearnerStuck, "the current configuration"
	}
	return "", ""
}
