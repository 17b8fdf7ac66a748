package plan

import (
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// isWhole reports whether the simulated cluster has as many members as wanted, and all of them are healthy and up to date. This file has
// the safety checks of the simulation for rollouts. A template is a numbered set of member settings; see world_test.go.
func (w *world) isWhole() bool {
	isWell := func(m realMember) bool { return healthyVoter(m) && m.ready && !m.leaving && !isPodOutdated(m) }
	return w.count(isStayingMember) == w.want && w.count(isWell) == w.n
}

// MayReplaceForSettings reports whether the operator may create one member more than wanted, to replace a member that cannot get the target
// template by a restart.
func (w *world) mayReplaceForSettings() bool {
	return w.isWhole() && (w.needsNewMembers || w.memory) && w.any(func(m realMember) bool { return m.template != w.target() })
}

// hasNewTarget reports whether the target template has not proven to work in this cluster yet.
func (w *world) hasNewTarget() bool {
	return w.recordedTemplate != noTemplate && w.target() != w.recordedTemplate
}

// isRolledBack reports whether a template has failed, and all members are healthy with the previous one.
func (w *world) isRolledBack() bool {
	rolledBack := w.count(func(m realMember) bool {
		return m.template == w.recordedTemplate && m.podTemplate == w.recordedTemplate
	})
	return w.rolloutFailed && w.isWhole() && rolledBack == w.n
}

// randomizeTemplates chooses random templates for the members and the spec.
func (w *world) randomizeTemplates(dice *dice) {
	if dice.roll(2) == 0 {
		return
	}
	w.specTemplate, w.recordedTemplate = template(dice.roll(int(templateCount))), template(dice.roll(int(templateCount)+1))-1
	w.badTemplates, w.needsNewMembers = uint8(dice.roll(4))<<1, dice.roll(3) == 0
	for i := range w.n {
		if m := &w.members[i]; dice.roll(2) == 0 {
			m.template = template(dice.roll(int(templateCount)))
			m.podTemplate = m.template
			if dice.roll(4) == 0 && !w.memory && !w.needsNewMembers {
				m.podTemplate = template(dice.roll(int(templateCount)))
			}
		}
	}
	if !w.formed {
		w.recordedTemplate = noTemplate
	}
	if w.recordedTemplate != noTemplate {
		w.badTemplates &^= 1 << w.recordedTemplate
	}
	if w.recordedTemplate == noTemplate {
		w.badTemplates = 0 // there is no template to roll back to
	}
	w.stopBadTemplates()
}

// stopBadTemplates stops the members that cannot run with their template.
func (w *world) stopBadTemplates() {
	for i := range w.n {
		switch m := &w.members[i]; {
		case w.badTemplates>>m.podTemplate&1 == 0:
		case m.role == model.Voter && (w.needsNewMembers || w.memory): // it has started with its template before, so that one works
			m.template, m.podTemplate = max(w.recordedTemplate, 0), max(w.recordedTemplate, 0)
		case m.process != noPod:
			m.process = down
		}
	}
}

// updateViolation returns why member i must not get the target template now, or an empty string. It may if all others are healthy, or if it
// does not serve anyway.
func (w *world) updateViolation(i int) string {
	m := w.members[i]
	others := *w
	others.drop(i)
	healthy := others.count(func(o realMember) bool { return healthyVoter(o) && o.ready && !isPodOutdated(o) && !o.leaving })
	serves := healthyVoter(m) && !isPodOutdated(m) // a member that is about to restart may get yet another template
	otherIsTrying := w.hasNewTarget() && m.template == w.recordedTemplate &&
		others.any(func(o realMember) bool { return o.template == w.target() && o.process != up })
	return first(
		unless(m.template != w.target() && !w.needsNewMembers && !w.memory,
			"restarts a member that has the template already, or that has to be replaced"),
		unless(!m.orphaned && !m.removalConfirmed && (!m.leaving || !healthyVoter(m) || !w.hasQuorum()),
			"restarts a member that leaves, or has no EtcdMember"),
		unless(!serves || w.reachable() < majority(w.voters()) || healthy == others.n, "another member is down"),
		unless(!serves || w.voters() <= 2 || !w.hasQuorum() || others.count(goesOnServing) >= majority(w.voters()),
			"no majority is left without it"),
		unless(m.role != model.Voter || m.process != unreachable || isPodOutdated(m) || !w.hasQuorum() || w.connected()-1 >= majority(w.voters()),
			"no majority is left without it"),
		unless(w.leader != i || !serves || healthy == 0, "restarts the leader although another voter could lead"),
		unless(!otherIsTrying || m.process != up, "a second member gets the new template before the first one is ready"),
		unless(!w.hasNewTarget() || m.template != w.recordedTemplate || m.process != starting && m.process != noPod && !m.paused || w.overdue,
			"a member that may recover with its template gets an untested one"))
}

// recordViolation returns why a template must not be recorded as the one to roll back to, or as failed. It is empty if the step is safe.
func (w *world) recordViolation(s model.Step) string {
	if f, ok := s.(model.RecordFailure); ok {
		m := *w.memberNamed(f.Name)
		return first(
			unless(w.hasNewTarget() && m.template == w.target() && m.podTemplate == m.template,
				"records a failure of a template that the member does not have"),
			unless(m.process != up || m.role == model.Learner && w.overdue, "records a failure of a template that works"))
	}
	given := w.members[0].template
	return first(
		unless(w.isWhole(), "records a template although a member is not healthy with it"),
		unless(!slices.ContainsFunc(w.members[:w.n], func(m realMember) bool { return m.template != given || m.podTemplate != given }),
			"records a template that not all members have"),
		unless(w.badTemplates>>given&1 == 0, "records a template that does not work"),
		unless(w.recordedTemplate != given, "records the template twice"))
}
