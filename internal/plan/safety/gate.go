package safety

import (
	"cmp"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Check is the gate that each step passes before it leaves the planner. A rule may ask the same invariants first, to choose its message
// or another step. Nothing unsafe happens if it does not. declared are the interruptions that the row of the rule allows.
func Check(c model.Cluster, s model.Step, declared model.Interruption) model.Refusal {
	e := model.EffectOf(s)
	if e.Kind == model.Harmless {
		return model.Refusal{}
	}
	m, isManaged := c.WithSpares().FindMember(e.Member)
	switch e.Kind {
	case model.AddsMember:
		return cmp.Or(MayAdd(c, m), mayCopyLeader(c))
	case model.CopiesLeader:
		return mayCopyLeader(c)
	case model.EnlistsMember:
		return notWrong.check(m.Data.IsWrong(), m.Name)
	case model.PromotesMember:
		return cmp.Or(MayPromote(c, m), notWrong.check(m.Data.IsWrong(), m.Name))
	case model.RemovesMember:
		if !isManaged {
			return mayRemoveUnmanaged(c, e)
		}
		return MayRemove(c, m)
	case model.InterruptsMember:
		return mayInterruptNow(c, e, declared)
	case model.DeletesMemberData:
		return mayDeleteDataOf(c, m)
	case model.DeletesData:
		return MayDeleteData(c, e.Data)
	case model.CopiesData:
		return mayCopy(c, e.Data)
	default:
		return model.Refusal{Invariant: "DeclaredByStep", Why: "the gate does not know the effect of this step"}
	}
}

// RefusalReason returns the reason of the wait that replaces s if the gate refuses it.
func RefusalReason(s model.Step) string { return refusalReasons[model.EffectOf(s).Kind] }

var refusalReasons = map[model.EffectKind]string{
	model.AddsMember: reasons.JoinRefused, model.CopiesLeader: reasons.JoinRefused,
	model.EnlistsMember: reasons.PromotionRefused, model.PromotesMember: reasons.PromotionRefused,
	model.RemovesMember: reasons.RemovalRefused, model.DeletesMemberData: reasons.RemovalRefused, model.DeletesData: reasons.RemovalRefused,
	model.InterruptsMember: reasons.RestartRefused, model.CopiesData: reasons.NoUsableData,
}

// mayRemoveUnmanaged decides about a member without an EtcdMember: an external one of a join, or an unknown one.
func mayRemoveUnmanaged(c model.Cluster, e model.Effect) model.Refusal {
	if i := slices.IndexFunc(c.UnknownMembers, func(u model.UnknownMember) bool { return u.ID == e.ID }); i >= 0 {
		return MayRemove(c, c.UnknownMembers[i].AsMember())
	}
	if m, ok := c.External().FindMember(e.Member); ok {
		return MayRemoveExternal(c, m)
	}
	return model.Refusal{Invariant: "MemberListKnown", Why: "etcd does not list this member"}
}

func mayInterruptNow(c model.Cluster, e model.Effect, declared model.Interruption) model.Refusal {
	m, _ := c.FindMember(e.Member)
	switch {
	case e.By&declared == 0:
		return model.Refusal{Invariant: "DeclaredByRule", Why: "this rule must not interrupt " + e.Member}
	case e.By == model.Restart && IsFreeToRestart(c, m):
		return model.Refusal{}
	}
	return MayInterrupt(c, m, e.By)
}
