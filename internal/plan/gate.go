package plan

import (
	"cmp"
	"slices"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// mayTake is the gate that each step passes before it leaves the planner. A rule may ask the same invariants first, to choose its message
// or another step. Nothing unsafe happens if it does not. declared are the interruptions that the row of the rule allows.
func mayTake(c Cluster, s Step, declared Interruption) Refusal {
	e := EffectOf(s)
	if e.kind == noEffect {
		return Refusal{}
	}
	m, isManaged := c.withSpares().findMember(e.member)
	switch e.kind {
	case addsMember:
		return cmp.Or(MayAdd(c, m), mayCopyLeader(c))
	case copiesLeader:
		return mayCopyLeader(c)
	case enlistsMember:
		return notWrong.check(m.Data.IsWrong(), m.Name)
	case promotesMember:
		return cmp.Or(MayPromote(c, m), notWrong.check(m.Data.IsWrong(), m.Name))
	case removesMember:
		if !isManaged {
			return mayRemoveUnmanaged(c, e)
		}
		return MayRemove(c, m)
	case interruptsMember:
		return mayInterruptNow(c, e, declared)
	case deletesMemberData:
		return mayDeleteDataOf(c, m)
	case deletesData:
		return mayDelete(c, e.data)
	case copiesData:
		return mayCopy(c, e.data)
	default:
		return Refusal{"DeclaredByStep", "the gate does not know the effect of this step"}
	}
}

// RefusalReason returns the reason of the wait that replaces s if the gate refuses it.
func RefusalReason(s Step) string { return refusalReasons[EffectOf(s).kind] }

var refusalReasons = map[effectKind]string{
	addsMember: reasons.JoinRefused, copiesLeader: reasons.JoinRefused,
	enlistsMember: reasons.PromotionRefused, promotesMember: reasons.PromotionRefused,
	removesMember: reasons.RemovalRefused, deletesMemberData: reasons.RemovalRefused, deletesData: reasons.RemovalRefused,
	interruptsMember: reasons.RestartRefused, copiesData: reasons.NoUsableData,
}

// mayRemoveUnmanaged decides about a member without an EtcdMember: an external one of a join, or an unknown one.
func mayRemoveUnmanaged(c Cluster, e Effect) Refusal {
	if i := slices.IndexFunc(c.UnknownMembers, func(u UnknownMember) bool { return u.ID == e.id }); i >= 0 {
		return MayRemove(c, c.UnknownMembers[i].asMember())
	}
	if m, ok := c.external().findMember(e.member); ok {
		return mayRetire(c, m)
	}
	return Refusal{"MemberListKnown", "etcd does not list this member"}
}

func mayInterruptNow(c Cluster, e Effect, declared Interruption) Refusal {
	m, _ := c.findMember(e.member)
	switch {
	case e.by&declared == 0:
		return Refusal{"DeclaredByRule", "this rule must not interrupt " + e.member}
	case e.by == Restart && isFreeToRestart(c, m):
		return Refusal{}
	}
	return MayInterrupt(c, m, e.by)
}
