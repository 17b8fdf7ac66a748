package plan

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
)

// violation returns why a decision is wrong or unsafe, or "" if it is not. It judges by the true state of the simulated cluster w, and does
// not use the functions that make the decisions.
func violation(w *world, d model.Decision) string {
	switch {
	case d.Rule == "" || d.Reason == "" || d.Message == "" || strings.Contains(d.Reason, " "):
		return "the decision lacks a rule, a reason or a message"
	case undeclared(d) != "":
		return undeclared(d)
	case d.Step == model.Step(model.Nothing{}) && d.RequeueAfter <= 0:
		return "a decision without a step has no recheck"
	case d.Step == model.Step(model.Nothing{}):
		return waitViolation(w, d)
	case d.Status != progress.Progressing:
		return "a decision with a step does not have StatusProgressing"
	case w.isForSpare(d.Step):
		return new(*w).actOnSpare(d.Step)
	}
	return stepViolation(w, d.Step)
}

func waitViolation(w *world, d model.Decision) string {
	switch {
	case d.Status == progress.Progressing:
		return "a decision without a step has StatusProgressing"
	case d.Status == progress.Ready && !w.matchesSpec():
		return "the decision has StatusReady, but the cluster does not match its spec"
	}
	return ""
}

// matchesSpec reports whether the cluster has exactly the wanted members, each of them a recorded and ready voter. If it has to be paused,
// all members have to be stopped.
func (w *world) matchesSpec() bool {
	if w.want == 0 {
		isActive := w.any(func(m realMember) bool {
			return !m.removalConfirmed && (m.orphaned && m.volumeRecordsVote || !m.orphaned && (!m.paused || m.process != noPod))
		})
		return w.formed && !w.memory && !isActive && w.any(func(m realMember) bool { return !m.orphaned }) ||
			!w.formed && w.initialMembers == 0 && w.n == 0
	}
	whole := w.count(func(m realMember) bool {
		return m.role == model.Voter && m.process == up && m.ready && m.recorded && m.recordedVoter && !m.leaving && !m.paused &&
			m.template == w.specTemplate && m.podTemplate == w.specTemplate
	})
	isRequested := w.any(func(m realMember) bool { return m.replacementRequested })
	return w.formed && !isRequested && w.clientService && whole == w.want && w.n == w.want && w.unknownMember == noUnknownMember &&
		w.hasQuorum()
}

// first returns the first complaint that is not empty.
func first(complaints ...func() string) string {
	for _, c := range complaints {
		if s := c(); s != "" {
			return s
		}
	}
	return ""
}

// unless returns a function that returns the complaint unless ok is true.
func unless(ok bool, complaint string) func() string {
	return func() string {
		if ok {
			return ""
		}
		return complaint
	}
}

// stepViolation returns why a step must not be taken now, or an empty string.
func stepViolation(w *world, s model.Step) string {
	leaving := w.any(func(m realMember) bool { return m.leaving && !m.removalConfirmed })
	switch s := s.(type) {
	case model.Nothing:
	case model.NameInitialMembers:
		return first(
			unless(!w.formed && w.initialMembers == 0, "names the initial members twice"),
			unless(w.n == 0 && !w.orphanVolumes, "names initial members although members or volumes exist"),
			unless(w.want > 0 && s.Count == w.want, "names another number of initial members than wanted"))
	case model.CreateInitialMember:
		return first(
			unless(!w.formed, "creates an initial member after the cluster has formed"),
			unless(w.index(s.Name) < w.initialMembers && w.index(s.Name) >= w.n, "creates an initial member that has no recorded name, or twice"))
	case model.RecordCluster:
		return unless(!w.formed && w.answers() && s.ClusterID == testClusterID, "records a cluster ID that no member has reported")()
	case model.Apply:
		n := w.count(func(m realMember) bool { return m.role == model.Voter && m.recorded && m.recordedVoter })
		return unless(w.formed && n >= majority(w.voters()), "creates the client Service before a majority is recorded")()
	case model.RecordMember:
		m := w.memberAt(s.Member)
		return first(
			unless(m.process == up && w.answers() && m.role != model.Unlisted, "records a member that did not answer"),
			unless(s.Voter == (m.role == model.Voter), "records the wrong role"))
	case model.CreateMember:
		return first(w.listKnown,
			unless(w.count(isStayingMember)-w.count(isReplacementRecorded) < w.want || w.mayReplaceForSettings(),
				"creates more members than wanted"),
			unless(!w.any(func(m realMember) bool { return isReplacementRecorded(m) && !healthyVoter(m) }) || w.voters() >= 5 && !w.oldEtcd,
				"creates a replacement first although etcd could not add it"),
			unless(!w.any(func(m realMember) bool { return !m.leaving && m.role != model.Voter }), "another member is joining"),
			unless(w.voters() == 1 || !leaving, "another member is leaving"))
	case model.AddLearner:
		m := w.memberNamed(s.Name)
		return first(w.listKnown,
			unless(m.role == model.Unlisted && !m.leaving, "adds a member that is listed already, or leaving"),
			w.additionViolation)
	case model.GrantEmptyStart:
		m := w.memberAt(s.Member)
		return first(w.listKnown,
			unless(m.role == model.Learner && !m.recorded && !m.granted, "permits an empty start to a member that is not new"))
	case model.AdmitMember:
		m := w.memberAt(s.Member)
		return first(w.listKnown, unless(m.role == model.Learner && m.granted, "lets a member start before it is listed, or without a grant"))
	case model.Promote:
		m := w.memberAt(s.Member)
		return first(w.listKnown,
			unless(!m.leaving, "promotes a member that has to leave"),
			func() string { return w.promotionViolation(*m) })
	case model.MarkLeaving:
		m := *w.memberNamed(s.Name)
		return first(w.listKnown,
			unless(!m.leaving, "marks a member twice"),
			unless(isReplacementRecorded(m) || m.replacementRecorded && w.isGivenUp(m) || m.admitted && m.role == model.Unlisted ||
				w.count(isStayingMember) > w.want, "removes a member without a reason, or without a record"),
			unless(s.Keep == (m.recordedVoter && s.Reason != "ScaledDown" && s.Reason != "Renewed" && !model.IsMove(s.Reason)),
				"deletes the volume of a lost voter, or keeps another one"),
			unless(!leaving || m.role != model.Voter || !m.process.connected(), "another member is leaving"),
			unless(m.role != model.Voter || w.voters() > 1, "removes the last voter"),
			unless(m.role != model.Voter || w.mayLoseVoter(), "planned work leaves fewer voters than wanted"))
	case model.MoveLeader:
		from := w.memberAt(s.From)
		return first(w.listKnown,
			unless(w.leader == w.index(s.From.Name) && (from.leaving || from.defragRequested || from.template != w.target()),
				"moves leadership from a member that does not lead, or that stays"),
			unless(healthyVoter(*w.memberAt(s.To)) && s.From != s.To, "moves leadership to a member that cannot lead"))
	case model.Remove:
		m, i := *w.memberAt(s.Member), w.index(s.Member.Name)
		return first(w.listKnown,
			unless(m.leaving && m.role != model.Unlisted, "removes a member that is not leaving, or not listed"),
			unless(w.unknownMember != foreignVoter && w.unknownMember != foreignLearner, "removes a member although there is an unknown one"),
			unless(w.leader != i || m.process != up || w.healthyVotersExcept(m) == 0, "removes the leader although another voter could lead"),
			func() string { return w.removalViolation(m) })
	case model.RecordReplacement:
		return first(w.listKnown, func() string { return w.replacementViolation(*w.memberNamed(s.Name), s.Reason) })
	case model.GiveUpMove:
		return unless(w.memberNamed(s.Name).moving, "gives up a move that has not begun")()
	case model.AdoptVolume:
		m := w.memberNamed(s.Name)
		return unless(m.orphaned && !m.lost && (m.volumeRecordsVote || m.role == model.Voter && w.answers()),
			"adopts a volume that no voter needs, or that is gone")()
	case model.RestoreRecord:
		m := w.memberNamed(s.Name)
		return unless(!m.orphaned && m.volumeRecordsVote && !m.recorded,
			"restores a record that exists already, or that the volume does not have")()
	case model.SetAside:
		m := w.memberNamed(strings.TrimPrefix(s.Volume, volumePrefix))
		return first(w.listKnown, unless(m.orphaned && m.role != model.Voter, "sets aside a volume that a member or a voter needs"))
	case model.UpdateMember:
		return w.updateViolation(w.index(s.Name))
	case model.RecordTemplate, model.RecordFailure:
		return w.recordViolation(s)
	case model.Defragment:
		return first(w.defragViolation, unless(w.noSpace && w.memberAt(s.Member).full, "defragments a database that is not full"))
	case model.DefragmentOnRequest:
		return first(w.defragViolation,
			unless(w.memberAt(s.Member).defragRequested && !w.snapshot, "defragments without a request, or during a snapshot"),
			unless(w.leader != w.index(s.Member.Name) || w.voters() == 1, "defragments the leader although another voter could lead"))
	case model.RecordDefragmentation:
		return unless(!w.memberAt(s.Member).defragmenting, "records the end of a defragmentation that goes on")()
	case model.DisarmAlarm:
		return unless(!w.any(func(m realMember) bool { return m.full && m.role != model.Unlisted }),
			"disarms NOSPACE although a database is full")()
	case model.DropVolume, model.Nudge, model.UpdateLiveFields, model.UpdatePeerURL, model.BeginResize, model.ResizePod, model.FinishResize,
		model.TakeRecommendation, model.WithdrawRecommendation:
		return "the step has no reason: worlds have no expired volumes and no live settings"
	case model.RemoveUnknownMember:
		if s.ID == unknownMembers[unstartedLearner].ID {
			return first(w.listKnown, unless(w.unknownMember == unstartedLearner, "removes a member that the operator did not add"))
		}
		m := w.members[s.ID-1]
		return first(w.listKnown,
			unless(m.orphaned && (m.lost || m.volumeSetAside), "removes an unknown member whose volume still exists"),
			func() string { return w.removalViolation(m) })
	case model.ConfirmRemoval:
		m := w.memberNamed(s.Name)
		return first(w.listKnown,
			unless(m.role == model.Unlisted, "confirms a removal although etcd still lists the member"),
			unless(m.leaving && !m.removalConfirmed, "confirms a removal that has not begun, or twice"))
	case model.DeleteMember:
		m := w.memberNamed(s.Name)
		return unless(m.removalConfirmed && m.gone && m.role == model.Unlisted, "deletes an EtcdMember whose Pod or volume still exists")()
	case model.PauseMember:
		return w.pauseViolation(w.index(s.Name))
	case model.ResumeMember:
		return unless(w.want > 0 && w.memberNamed(s.Name).paused, "resumes a member of a paused cluster, or one that is not paused")()
	}
	return ""
}

// mayLoseVoter reports whether a voter may leave before a successor votes: it is surplus, one is in trouble, or the successor lacks room.
func (w *world) mayLoseVoter() bool {
	sound := w.count(func(m realMember) bool { return healthyVoter(m) && !m.lost && !m.leaving && !m.orphaned })
	return sound > w.want || sound < w.voters() || w.any(w.lacksRoom)
}

// listKnown complains if the operator cannot read the member list of etcd.
func (w *world) listKnown() string {
	return unless(w.answers(), "changes the membership without the member list")()
}

// isReplacementRecorded reports whether the replacement of m is recorded but not started.
func isReplacementRecorded(m realMember) bool {
	return m.replacementRecorded && !m.leaving && (m.lost || m.replacementRequested || m.moving || m.role != model.Voter)
}

func (w *world) replacementViolation(m realMember, reason string) string {
	if model.IsMove(reason) {
		return first(
			unless(m.cordoned && w.hasFreeNode && w.want <= 2 && !w.manualReplacement, "moves a member that can stay, or that no free node takes"),
			unless(w.n == w.want && w.reachable() == w.want && w.voters() == w.want, "moves a member of a cluster that is not whole"))
	}
	canProceed := func(o realMember) bool {
		return isReplacementRecorded(o) && o.role == model.Voter && w.removalViolation(o) == ""
	}
	hasAlternative := w.hasNewTarget() || m.template != w.target() // the next learner gets other settings
	isStuck := m.role == model.Learner && (w.overdue || ((m.process == down || w.lacksRoom(m)) && hasAlternative))
	return first(
		unless(w.isGivenUp(m) || m.replacementRequested || isStuck, "replaces a member that is not lost"),
		unless(!m.leaving && !m.replacementRecorded, "replaces a member twice"),
		unless(m.role != model.Voter || !w.any(canProceed), "another replacement has to continue first"),
		unless(!w.budgetSpent || m.replacementRequested, "replaces a member although the limit of replacements is reached"),
		unless(!w.manualReplacement || m.role != model.Voter || m.replacementRequested, "replaces a voter without a request in manual mode"),
		func() string {
			if m.role == model.Unlisted || w.voters() == 1 && healthyVoter(m) { // its replacement joins first
				return ""
			}
			return w.removalViolation(m)
		})
}

func (w *world) additionViolation() string {
	return first(
		unless(w.learners() == 0, "adds a second learner"),
		unless(w.mayAdd(), "etcd would refuse to add the member"))
}

func (w *world) promotionViolation(m realMember) string {
	return first(
		unless(m.role == model.Learner && m.process == up && m.caughtUp, "promotes a learner that is behind or down"),
		unless(m.recorded, "promotes a learner whose volume is not recorded"),
		unless(!isPodOutdated(m) || w.memory || w.overdue, "promotes a learner that is about to restart"),
		unless(w.connected() >= min(w.voters(), majority(w.voters()+1)), "the quorum is lost if the learner has just died"),
		unless(w.connected()+1 >= majority(w.voters()+1), "no majority is healthy after the promotion"))
}

func (w *world) removalViolation(m realMember) string {
	others := w.healthyVotersExcept(m)
	return first(
		unless(w.mayRemove(m), "etcd would refuse to remove the member"),
		unless(m.role != model.Voter || w.voters() > 1 && others >= majority(w.voters()-1), "no majority is healthy after the removal"),
		unless(!healthyVoter(m) || w.voters() < 4 || others-1 >= majority(w.voters()-1), "after the removal, one more failure loses the quorum"))
}

func (w *world) pauseViolation(i int) string {
	others := *w
	others.drop(i)
	isOtherActive := others.any(func(m realMember) bool {
		return !m.orphaned && !m.removalConfirmed && (!m.paused || m.process != noPod)
	})
	return first(
		unless(w.formed && w.want == 0 && !w.memory, "pauses a member of a cluster that is not paused, or that would lose its data"),
		unless(!w.members[i].paused, "pauses a member twice"),
		unless(w.leader != i || w.members[i].process != up || !isOtherActive, "pauses the leader before the others have stopped"))
}

// TestAllowedMembershipChangesAreSafe asks MayAdd, MayPromote and MayRemove about every member, even where no rule would take that
// step. Each change that they allow has to be safe in the true state of the cluster.
func TestAllowedMembershipChangesAreSafe(t *testing.T) {
	var c model.Cluster
	check := func(w *world, m string, refusal model.Refusal, complaint string) {
		if refusal.Allowed() && complaint != "" {
			t.Fatalf("%s: %s\n%s", m, complaint, describeWorld(w))
		}
	}
	eachMultiset(0, 1, 4, func(w world) {
		eachVariant(w, func(w *world) {
			w.observe(&c)
			check(w, "a new member", safety.MayAdd(c, model.Member{}), first(w.listKnown, w.additionViolation))
			for _, m := range c.Members {
				actual := *w.memberNamed(m.Name)
				if m.Role == model.Learner {
					check(w, m.Name, safety.MayPromote(c, m), w.promotionViolation(actual))
				}
				if m.Role != model.Unlisted {
					check(w, m.Name, safety.MayRemove(c, m), first(w.listKnown, func() string { return w.removalViolation(actual) }))
				}
			}
		})
	})
}

// TestNoStepWhileDisabledOrUnformedWithANameConflict checks that nothing is done while an annotation disables the operator, or while a
// foreign object has a name that a new cluster needs.
func TestNoStepWhileDisabledOrUnformedWithANameConflict(t *testing.T) {
	var c model.Cluster
	check := func(w *world, reason string) {
		if d := Next(c); d.Step != model.Step(model.Nothing{}) || d.Status == progress.Ready || d.Reason != reason {
			t.Fatalf("%s: %s %s\n%s", reason, d.Reason, describe(d.Step), describeWorld(w))
		}
	}
	eachMultiset(0, 1, 3, func(w world) {
		w.observe(&c)
		c.Disabled = true
		check(&w, "ReconcilingDisabled")
	})
	eachUnformedCluster(func(w *world) {
		w.observe(&c)
		c.NameConflicts = []string{"Service demo"}
		check(w, "NameTaken")
	})
}

// TestNameConflictDoesNotStopRepairsOfAFormedCluster gives a formed cluster a name conflict with a foreign object. All rules before
// await-objects have to decide as they do without the conflict. If none of them applies, the decision has to report the conflict.
func TestNameConflictDoesNotStopRepairsOfAFormedCluster(t *testing.T) {
	ruleIndex := func(d model.Decision) int {
		i := slices.IndexFunc(rules, func(r rule) bool { return r.name == d.Rule })
		if i < 0 {
			return len(rules)
		}
		return i
	}
	reporting := ruleIndex(model.Decision{Rule: "await-objects"})
	var c model.Cluster
	eachMultiset(0, 1, 3, func(w world) {
		for w.want = range 4 {
			w.observe(&c)
			free := Next(c) // the decision without the conflict
			c.NameConflicts = []string{"Service demo"}
			if d := Next(c); ruleIndex(free) < reporting && d != free || ruleIndex(free) >= reporting && d.Reason != "NameTaken" {
				t.Fatalf("%s %s, and without the conflict %s %s\n%s", d.Reason, describe(d.Step), free.Reason, describe(free.Step), describeWorld(&w))
			}
		}
	})
}

func describeWorld(w *world) string {
	var b strings.Builder
	fmt.Fprintf(&b, "want=%d leader=%d formed=%t initialMembers=%d memory=%t clientService=%t unknownMember=%d "+
		"orphanVolumes=%t advancesEveryPass=%t oldEtcd=%t\n",
		w.want, w.leader, w.formed, w.initialMembers, w.memory, w.clientService, w.unknownMember, w.orphanVolumes, w.advancesEveryReconcile,
		w.oldEtcd)
	fmt.Fprintf(&b, "specTemplate=%d recordedTemplate=%d rolloutFailed=%t badTemplates=%b needsNewMembers=%t overdue=%t "+
		"noSpace=%t snapshot=%t\n",
		w.specTemplate, w.recordedTemplate, w.rolloutFailed, w.badTemplates, w.needsNewMembers, w.overdue, w.noSpace, w.snapshot)
	for i := range w.n {
		m := reflect.ValueOf(w.members[i])
		fmt.Fprintf(&b, "  %s role=%d process=%d template=%d podTemplate=%d", memberLetters[i:i+1], w.members[i].role, w.members[i].process,
			w.members[i].template, w.members[i].podTemplate)
		for f := range m.NumField() {
			if m.Field(f).Kind() == reflect.Bool && m.Field(f).Bool() {
				fmt.Fprintf(&b, " %s", m.Type().Field(f).Name)
			}
		}
		b.WriteByte('\n')
	}
	if w.spare.exists {
		fmt.Fprintf(&b, "  spare %+v\n", w.spare)
	}
	return b.String()
}
