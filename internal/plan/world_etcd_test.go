package plan

import (
	"errors"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// This file simulates etcd's membership API for the model in world_test.go. The functions refuse the same changes as etcd 3.7.3 does in
// server/etcdserver/server.go.

func (w *world) addLearner(m *realMember) error {
	switch {
	case !w.answers():
		return errNoLeader
	case m.role != model.Unlisted:
		return errors.New("peer URL exists")
	case w.learners() > 0, w.spare.role == model.Learner:
		return errors.New("too many learners")
	case !w.mayAdd():
		return errUnhealthy
	}
	m.role = model.Learner
	return nil
}

// promote also promotes a learner that has just stopped, because etcd does not check whether it is still running.
func (w *world) promote(m *realMember) error {
	switch {
	case !w.answers():
		return errNoLeader
	case m.role != model.Learner:
		return errors.New("not a learner")
	case !m.caughtUp:
		return errors.New("learner not ready")
	}
	m.role = model.Voter
	return nil
}

func (w *world) moveLeader(from, to int) error {
	switch {
	case !w.answers():
		return errNoLeader
	case w.leader != from || !healthyVoter(w.members[to]):
		return errors.New("bad transferee")
	}
	w.leader = to
	return nil
}

func (w *world) remove(m *realMember) error {
	switch {
	case !w.answers():
		return errNoLeader
	case m.role == model.Unlisted:
		return errors.New("member not found")
	case !w.mayRemove(*m):
		return errUnhealthy
	}
	m.role = model.Unlisted
	if m.process.connected() {
		m.process = down // the process of a removed member stops by itself
	}
	return nil
}

func (w *world) removeUnknownMember(id uint64) error {
	switch {
	case !w.answers():
		return errNoLeader
	case id == unknownMembers[unstartedLearner].ID:
		w.unknownMember = noUnknownMember
		return nil
	}
	m := &w.members[id-1]
	if !w.mayRemove(*m) {
		return errUnhealthy
	}
	m.role = model.Unlisted
	w.dropForgottenMembers()
	return nil
}

var (
	errNoLeader  = errors.New("no leader")
	errUnhealthy = errors.New("unhealthy cluster, or not enough started members")
)

// mayAdd is etcd's mayAddMember for a learner.
func (w *world) mayAdd() bool {
	if w.oldEtcd {
		return w.connected() == w.voters()
	}
	return w.voters() == 1 || w.connected() >= majority(w.voters()+1)
}

// mayRemove is etcd's mayRemoveMember.
func (w *world) mayRemove(m realMember) bool {
	return m.role != model.Voter || w.voters() > 1 && (!m.process.connected() || w.connected()-1 >= majority(w.voters()-1))
}
