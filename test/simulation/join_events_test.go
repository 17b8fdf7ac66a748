package simulation

import (
	"slices"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/intent"
)

func (h *history) stopOutsider(*v1alpha2.EtcdMember) {
	if i := h.rng.IntN(h.outside.size); h.outsider(i) != nil {
		h.logf("old-%d stops", i)
		h.outsider(i).Stop()
	}
}

func (h *history) restartOutside(*v1alpha2.EtcdMember) {
	h.logf("the outside members start")
	h.startOutside()
}

func (h *history) removeOutsider(*v1alpha2.EtcdMember) {
	name := h.outside.args(h.rng.IntN(h.outside.size)).Name
	h.logf("%s removes itself", name)
	h.removeByHand(func(m etcd.Member) bool { return m.Name == name })
}

func (h *history) returnOutsiders(*v1alpha2.EtcdMember) {
	if list, _ := h.memberList(); slices.ContainsFunc(list.Members, isOutsider) {
		h.logf("removed outside members add themselves")
		for i := range h.outside.size {
			h.addItself(i)
		}
	}
}

func (h *history) expelMembers(*v1alpha2.EtcdMember) {
	if list, _ := h.memberList(); slices.ContainsFunc(list.Members, isOutsider) {
		h.logf("others remove the operator's members")
		h.removeByHand(func(m etcd.Member) bool { return !isOutsider(m) })
	}
}

func (h *history) changeStage(*v1alpha2.EtcdMember) {
	stage := []v1alpha2.JoinStage{v1alpha2.JoinVote, v1alpha2.JoinOwn, v1alpha2.JoinOwn, v1alpha2.JoinLeave}[h.rng.IntN(4)]
	h.logf("stage: %s", stage)
	h.setStage(stage)
}

// hasEndedJoin follows the advice of the status, and reports whether one side has the cluster alone.
func (h *history) hasEndedJoin() bool {
	switch h.reason() {
	case "NoOutsideMember":
		h.setStage(v1alpha2.JoinOwn)
	case "ReplacementBudgetSpent":
		h.jump(time.Minute)
	case "QuorumLost", "OutsideMemberDown", "GrowRefused", "JoinRefused":
		h.startOutside()
	case "JoinExpelled":
		for _, m := range h.members() {
			if strings.Contains(h.message(), m.Name) {
				h.requestReplacement(&m)
			}
		}
	}
	if intent.HasJoined(h.cluster()) {
		return h.ready()
	}
	return h.followJoin()
}
