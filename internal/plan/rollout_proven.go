package plan

import (
	"fmt"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// A repair is no time for an experiment: new members get settings that a voter has run with. For example, the spec names a StorageClass
// that does not exist, and c loses its volume:
//
//	a b c    d is created with the recorded class, and takes the place of c.
//	a b d    The rollout adds e with the new class. e never starts, and the class is rolled back.
//
// If it is the recorded class that is gone, d does not start. It is given up, and the next member gets the class of the spec.

// SwitchSettings records which settings the successor of a recovery gets, and gives up the present successor.
type SwitchSettings struct{ ToProven bool }

func (SwitchSettings) step() {}

// IsTargetProven reports whether a voter runs with the settings that members get now, or all have run with them.
func IsTargetProven(c Cluster) bool {
	return !c.Rollout.IsNew || c.count(func(m Member) bool { return isHealthyVoter(m) && m.HasNewTemplate && !hasUntriedSettings(m) }) > 0
}

// GetsFormerSettings reports whether the next new member gets the recorded settings instead of the target. An additional member tries the
// target for a rollout. So does one that a person has asked for, or that spares a small cluster a restart on a cordoned node.
func GetsFormerSettings(c Cluster) bool {
	switch c.lastReplacementReason() {
	case reasons.FormerSettingsFail, reasons.Requested, reasons.NodeCordoned:
		return false
	}
	return !IsTargetProven(c) && c.count(isStaying)-c.count(isReplacementPending) < c.Want
}

// triesNewSettings reports whether all voters serve, and the next member is meant to get settings that a spare does not have yet.
func triesNewSettings(c Cluster) bool {
	return c.HealthyVoters() >= c.Want && !IsTargetProven(c) && !GetsFormerSettings(c)
}

func (c Cluster) lastReplacementReason() string {
	if n := len(c.RecentReplacements); n > 0 {
		return c.RecentReplacements[n-1].Reason
	}
	return ""
}

// changeLearner gives up a learner that does not start, if a voter is missing or has to go, and the next learner would get other settings.
func changeLearner(c Cluster) (Decision, bool) {
	m, ok := c.firstMember(func(m Member) bool { return isLearner(m) && isSuccessor(m) && failsToStart(c, m) })
	remains := func(o Member) bool { return isVoter(o) && isStaying(o) && !o.Lost && !o.ReplacementRequested }
	if !ok || c.count(remains) >= c.Want {
		return noDecision()
	}
	if c.lastReplacementReason() == reasons.FormerSettingsFail {
		c.MaxReplacementsPerHour++ // a trial of the new settings must not spend the budget for the way back
	}
	reason, next := otherSettings(c, m)
	if reason == "" || !mayStartReplacement(c, m).Allowed() {
		return noDecision()
	}
	return takeStep(RecordReplacement{m.Name, reason}, reasons.ReplacingMember,
		fmt.Sprintf("%s does not start: the next member gets %s%s", m.Name, next, memberProblems([]Member{m})))
}

// failsToStart gives a slow disk or image more time if the settings of m have worked before.
func failsToStart(c Cluster, m Member) bool {
	switch {
	case m.Answered(), m.Pending && m.HasRecordedTemplate && m.UnreadyFor < startTimeout:
		return false
	case m.PodRefusedFor >= lastingFailureTimeout:
		return true
	case !m.Down && m.LossReason == "": // it may be receiving the database, for which isLearnerStuck has the limit
		return false
	}
	return !evidenceFor(m.LossReason).External && c.isTooLong(m.UnreadyFor)
}

// otherSettings returns why the learner m is given up, and what the next one gets. Both are empty if that one would fare no better, or if
// the rule "refit" can correct m.
func otherSettings(c Cluster, m Member) (reason, next string) {
	switch {
	case m.HasNewTemplate:
		if !IsTargetProven(c) && c.lastReplacementReason() != reasons.FormerSettingsFail {
			return reasons.LearnerStuck, "the settings that the voters run with"
		}
	case m.HasRecordedTemplate:
		if needsReplacement(m) {
			return reasons.FormerSettingsFail, "the new " + m.NeedsReplacement
		}
	case needsReplacement(m), c.Rollout.HasRecord && !needsRestart(m): // the second one has a volume size that was taken back
		return reasons.LearnerStuck, "the present settings"
	}
	return "", ""
}

// MayRecoverWithProven reports whether a successor may get the recorded settings. Their version may be too old for the data, and a person
// may restore a snapshot to go back to an older one.
func MayRecoverWithProven(c Cluster) bool {
	return c.Rollout.HasRecord && !c.Versions.needsNewerEtcd() && !isNewerMinor(c.Versions.LastCommon, c.Versions.Wanted)
}

// orOtherSettings extends a rule for the successor. If the recorded settings fail, it gets those of the spec: a person may have corrected
// them. If it only finds no place, it gets the two in turn.
func orOtherSettings(decide func(Cluster, DataSource) (Decision, bool)) func(Cluster, DataSource) (Decision, bool) {
	return func(c Cluster, source DataSource) (Decision, bool) {
		d, ok := decide(c, source)
		n := c.Recovery.Successor
		_, renews := d.Step.(NameSuccessor)
		_, fails := d.Step.(RecordRecovery)
		endsOutage := fails && c.Recovery.Served && c.Recovery.HasStopped() // the members do not stay paused for another try
		if renews || endsOutage || !n.HasAlternative {
			return d, ok
		}
		switch stuck := isSuccessorStuck(c, source); {
		case n.GetsProven && (ok || stuck):
			return takeStep(SwitchSettings{}, reasons.Recovering,
				n.Name+" does not start with the members' settings"+n.problemNote()+": trying those of the spec")
		case !ok && stuck && MayRecoverWithProven(c):
			return takeStep(SwitchSettings{ToProven: true}, reasons.Recovering,
				n.Name+" does not start with the settings of the spec"+n.problemNote()+": trying those of the members")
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
		return n.Age >= placeTimeout
	}
	return n.State == SuccessorStarting && n.Age >= startTimeout
}
