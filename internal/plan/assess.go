package plan

import (
	"cmp"
	"slices"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Assessment has the conclusions that steps need to build Kubernetes objects.
type Assessment struct {
	Avoid              AvoidedDomains // where a new member should not run
	ReservesDisruption bool           // a ready voter is about to stop responding, so the PDB allows one eviction less
	HoldsEvictions     bool           // drains have to wait for a move, so the PDB allows no eviction
}

// Facts is a Cluster as package observe has read it: its members have Findings, but none is marked as lost yet. Assess does that. Facts is
// a separate type, so that no rule, invariant or condition can be called before Assess.
type Facts Cluster

// Assess draws the conclusions that Next, the conditions, the other controllers and the plugin share: which members are lost, which
// remediations have helped, which members need a restart to get more space, and the Assessment.
func Assess(f Facts) Cluster {
	c := f.withMembersJudged().WithRemediationsJudged().WithRestartsForSpace()
	c.Members = withStuckJudged(c)
	if c.Spare.IsReady() {
		c.Members = withVanishedLost(c)
	}
	c.Avoid = DomainsToAvoid(c)
	c.ReservesDisruption = ExpectsDisruption(c)
	c.HoldsEvictions = HoldsEvictions(c)
	return c
}

// RolloutTarget chooses the version that members get now. Package observe needs it early, to compare each member with it.
func (f Facts) RolloutTarget() RolloutTarget { return ChooseRolloutTarget(f.withMembersJudged()) }

// IsTargetTested reports whether a spare may get the configuration that is being rolled out.
func (f Facts) IsTargetTested() bool { return IsTargetTested(f.withMembersJudged()) }

// SkipsStartupCheck reports whether the settings that the startup check does not cover roll out without it.
func (f Facts) SkipsStartupCheck() bool { return StartupCheckTakesLong(f.withMembersJudged()) }

func (f Facts) withMembersJudged() Cluster {
	c := Cluster(f)
	c.Members = judgeMembers(f.Members)
	c.Spare.Members = judgeMembers(f.Spare.Members)
	return c
}

func judgeMembers(observed []Member) []Member {
	members := slices.Clone(observed)
	for i, m := range members {
		if m.Findings != nil {
			members[i] = judgeMember(m)
		}
	}
	return members
}

// judgeMember replaces the Findings of m by their consequences.
func judgeMember(m Member) Member {
	found := *m.Findings
	m.Findings = nil
	m = m.withFindings(found)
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
		m.Problem = cmp.Or(m.Problem, problemRequested)
	}
	return m
}
