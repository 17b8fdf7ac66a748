package plan

import (
	"cmp"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/plan/space"
	"github.com/cozystack/etcd-operator/internal/plan/upgrade"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Facts is a Cluster as package observe has read it: its members have Findings, but none is marked as lost yet. Assess does that. Facts is
// a separate type, so that no rule, invariant or condition can be called before Assess.
type Facts model.Cluster

// Assess draws the conclusions that Next, the conditions, the other controllers and the plugin share: which members are lost, which
// remediations have helped, which members need a restart to get more space, and the Assessment.
func Assess(f Facts) model.Cluster {
	c := space.WithRestartsForSpace(lifecycle.WithRemediationsJudged(f.withMembersJudged()))
	c.Members = lifecycle.WithStuckJudged(c)
	if c.Spare.IsReady() {
		c.Members = lifecycle.WithVanishedLost(c)
	}
	c.Avoid = lifecycle.DomainsToAvoid(c)
	c.ReservesDisruption = space.ExpectsDisruption(c)
	c.HoldsEvictions = lifecycle.HoldsEvictions(c)
	return c
}

// RolloutTarget chooses the version that members get now. Package observe needs it early, to compare each member with it.
func (f Facts) RolloutTarget() model.RolloutTarget {
	return upgrade.ChooseRolloutTarget(f.withMembersJudged())
}

// IsTargetTested reports whether a spare may get the configuration that is being rolled out.
func (f Facts) IsTargetTested() bool { return lifecycle.IsTargetTested(f.withMembersJudged()) }

// SkipsStartupCheck reports whether the settings that the startup check does not cover roll out without it.
func (f Facts) SkipsStartupCheck() bool {
	return lifecycle.StartupCheckTakesLong(f.withMembersJudged())
}

func (f Facts) withMembersJudged() model.Cluster {
	c := model.Cluster(f)
	c.Members = judgeMembers(f.Members)
	c.Spare.Members = judgeMembers(f.Spare.Members)
	return c
}

func judgeMembers(observed []model.Member) []model.Member {
	members := slices.Clone(observed)
	for i, m := range members {
		if m.Findings != nil {
			members[i] = judgeMember(m)
		}
	}
	return members
}

// judgeMember replaces the Findings of m by their consequences.
func judgeMember(m model.Member) model.Member {
	found := *m.Findings
	m.Findings = nil
	m = safety.WithFindings(m, found)
	switch m.LossReason {
	case "":
		m.Problem = found.ProbeProblem
		m.Starting = found.PodUnready
	case reasons.DiskFull: // etcd is down, so it reports no quota
		m.Quota = found.PodBackendQuota
	}
	m.Problem = cmp.Or(m.Problem, found.PodPending)
	if m.ReplacementRequested {
		m.OnlyRequested = m.Problem == ""
		m.Problem = cmp.Or(m.Problem, lifecycle.ProblemRequested)
	}
	return m
}
