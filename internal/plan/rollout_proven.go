package plan

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A repair must not depend on untested settings, so replacements get proven ones: settings that a voter has run with. For example, the spec
// names a StorageClass that does not exist, and c loses its volume:
//
//	a b c    d is created with the recorded class, and takes the place of c.
//	a b d    The rollout adds e with the new class. e never starts, and the class is rolled back.
//
// If instead the recorded class no longer exists, d does not start. It is removed, and the next member gets the class in the spec.

// SwitchSettings records which settings the successor of a recovery gets, and discards the current successor.
type SwitchSettings struct{ ToProven bool }

// IsTargetTested reports whether a healthy voter runs with the target template, or the target is the recorded template.
func IsTargetTested(c Cluster) bool {
	return !c.Rollout.IsUntested || c.count(func(m Member) bool { return isHealthyVoter(m) && m.HasNewTemplate && !hasUntriedSettings(m) }) > 0
}

// GetsFormerSettings reports whether the next new member gets the recorded settings instead of the target. The target goes to a surge
// member in a rollout, to a requested replacement, and to a move that saves a small cluster a restart on a cordoned node.
func GetsFormerSettings(c Cluster) bool {
	switch c.lastReplacementReason() {
	case reasons.FormerSettingsFail, reasons.Requested, reasons.NodeCordoned:
		return false
	}
	return !IsTargetTested(c) && c.count(isStaying)-c.count(isReplacementPending) < c.Want
}

// triesNewSettings reports whether all voters serve, and the next member is meant to get settings that a spare does not have yet.
func triesNewSettings(c Cluster) bool {
	return c.HealthyVoters() >= c.Want && !IsTargetTested(c) && !GetsFormerSettings(c)
}

func (c Cluster) lastReplacementReason() string {
	if n := len(c.RecentReplacements); n > 0 {
		return c.RecentReplacements[n-1].Reason
	}
	return ""
}

// changeLearner replaces a learner that does not start, if a voter is missing or must be replaced, and the next learner would get different
// settings.
func changeLearner(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool { return isLearner(m) && isJoiningReplacement(m) && failsToStart(c, m) })
	remains := func(o Member) bool { return isVoter(o) && isStaying(o) && !o.Lost && !o.ReplacementRequested }
	if !ok || c.count(remains) >= c.Want {
		return noDecision()
	}
	if c.lastReplacementReason() == reasons.FormerSettingsFail {
		c.MaxReplacementsPerHour++ // trying the new settings must not use up the budget for returning to the recorded ones
	}
	reason, next := otherSettings(c, m)
	if reason == "" || !mayStartReplacement(c, m).Allowed() {
		return noDecision()
	}
	return takeStep(RecordReplacement{m.Name, reason}, reasons.ReplacingMember,
		fmt.Sprintf("%s fails to start: replacing it with a member that has %s%s", m.Name, next, memberProblems([]Member{m})))
}

// failsToStart reports whether m has failed to start. A slow disk or image pull gets more time if the settings of m have worked before.
func failsToStart(c Cluster, m Member) bool {
	switch {
	case m.Responded(), m.Pending && m.HasLastGoodTemplate && m.UnreadyFor < startTimeout:
		return false
	case m.PodRefusedFor >= lastingFailureTimeout:
		return true
	case !m.Down && m.LossReason == "": // it may be receiving the database; isLearnerStuck limits that
		return false
	}
	return !evidenceFor(m.LossReason).External && c.isTooLong(m.UnreadyFor)
}

// otherSettings returns why the learner m is replaced, and which settings the next one gets. Both are empty if the next one would fail too,
// or if the rule "refit" can correct m.
func otherSettings(c Cluster, m Member) (reason, next string) {
	switch {
	case m.HasNewTemplate:
		if !IsTargetTested(c) && c.lastReplacementReason() != reasons.FormerSettingsFail {
			return reasons.LearnerStuck, "the same configuration as the voters"
		}
	case m.HasLastGoodTemplate:
		if needsReplacement(m) {
			return reasons.FormerSettingsFail, "the new " + m.ReplacementChanges
		}
	case needsReplacement(m), c.Rollout.HasRecord && !needsRestart(m): // the latter: its volume size was reverted in the spec
		return reasons.LearnerStuck, "the current configuration"
	}
	return "", ""
}

// MayRecoverWithLastGood reports whether a successor may get the recorded settings. Their version may be too old for the data, and a user
// may restore a snapshot to go back to an older one.
func MayRecoverWithLastGood(c Cluster) bool {
	return c.Rollout.HasRecord && !c.Versions.needsNewerEtcd() && !isNewerMinor(c.Versions.LastCommon, c.Versions.Wanted)
}

// orOtherSettings wraps a rule for the successor. If the recorded settings fail, the successor gets those in the spec, which the user may
// have corrected. If it only lacks a node or a volume, it alternates between the two.
func orOtherSettings(decide func(Cluster, DataSource) (Decision, bool)) func(Cluster, DataSource) (Decision, bool) {
	return func(c Cluster, source DataSource) (Decision, bool) {
		d, ok := decide(c, source)
		n := c.Recovery.Successor
		_, renews := d.Step.(NameSuccessor)
		_, fails := d.Step.(RecordRecovery)
		endsOutage := fails && c.Recovery.HadQuorum && c.Recovery.HasStopped() // the members do not stay paused for another try
		if renews || endsOutage || !n.HasAlternative {
			return d, ok
		}
		switch stuck := isSuccessorStuck(c, source); {
		case n.UsesLastGoodSettings && (ok || stuck):
			return takeStep(SwitchSettings{}, reasons.Recovering,
				n.Name+" fails to start with the last known good configuration"+n.problemNote()+": trying the current spec")
		case !ok && stuck && MayRecoverWithLastGood(c):
			return takeStep(SwitchSettings{ToProven: true}, reasons.Recovering,
				n.Name+" fails to start with the current spec"+n.problemNote()+": trying the last known good configuration")
		}
		return d, ok
	}
}

func (n Successor) problemNote() string {
	if n.Problem == "" {
		return ""
	}
	return " (" + n.Problem + ")"
}

func isSuccessorStuck(c Cluster, source DataSource) bool {
	n := c.Recovery.Successor
	if n.Lacks != LacksNothing || c.wasRefused(CreateSuccessorVolume{}) || c.wasRefused(CreateSuccessorPod{source.Name}) {
		return n.Age >= placementTimeout
	}
	return n.State == SuccessorStarting && n.Age >= startTimeout
}
