package plan

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/cozystack/etcd-operator/internal/plan/join"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
)

// outsidePrefix begins the names of outside members in scenarios.
const outsidePrefix = "outside-"

func newJoin(stage model.JoinStage) *model.Join {
	return &model.Join{Stage: stage, Version: "3.6.16", Versions: []string{"3.6.4"}, Quota: 2 << 30}
}

func addOutside(c *model.Cluster, m model.Member) {
	m.ListedPeerURL = "http://" + m.Name + ":2380"
	c.Join.External = append(c.Join.External, m)
}

// parseJoin parses the argument join=STAGE, and those that may follow it.
func parseJoin(c *model.Cluster, a datadriven.CmdArg) bool {
	switch a.Key {
	case "join":
		c.Join = newJoin(model.JoinStage(a.Vals[0]))
		c.Want = c.Join.Stage.Want(c.Want)
	case "before-entry":
		c.ClusterID = 0
	case "join-given-up":
		c.JoinGivenUp = true
	case "cut-off":
		c.Join.CutOff = true
	case "sides-agree":
		c.Join.Compared = true
	case "outside-diverged":
		c.Join.Divergence = "member 1 differs"
	case "outside-version":
		c.Join.Versions = a.Vals
	case "new-quota":
		c.Join.Quota, _ = strconv.ParseInt(a.Vals[0], 10, 64)
	case "secure-peers":
		c.Join.SecurePeers = true
	case "peer-barred":
		c.Join.ForbiddenReason = "the peer URL http://outside-0:2380 is not allowed"
	default:
		return false
	}
	return true
}

func describeJoin(c model.Cluster) string {
	if c.Join == nil {
		return ""
	}
	stoppable := c.External().MembersThat(func(m model.Member) bool { return safety.MayStopExternal(c, m).Allowed() })
	return fmt.Sprintf("reached: %t, may stop: [%s]\n", join.HasReachedStage(c), model.MemberNames(stoppable))
}

func TestAJoinAwaitsTheComparisonAtEverySize(t *testing.T) {
	for _, size := range []int64{64 << 20, 1 << 30} {
		c := model.Cluster{ClusterID: 1, HasMemberList: true, Want: 3, DBSize: size, Join: newJoin(model.JoinVote)}
		for _, c.Members = range groupsOf(1, "well") {
			if len(c.Members) == c.Want {
				break
			}
		}
		if join.SidesAgree(c) || !safety.MayInterrupt(c, model.Member{}, model.Comparison).Allowed() {
			t.Errorf("with %d bytes, the join goes on without a comparison", size)
		}
	}
}

// groupsOf returns all groups of up to three members in the given states, in which order does not matter.
func groupsOf(firstID uint64, states ...string) [][]model.Member {
	var groups [][]model.Member
	var extend func(group []model.Member, from int)
	extend = func(group []model.Member, from int) {
		groups = append(groups, group)
		for i := from; i < len(states) && len(group) < 3; i++ {
			id := firstID + uint64(len(group))
			m := model.Member{Name: fmt.Sprintf("%d (%s)", id, states[i]), ID: id}
			for word := range strings.FieldsSeq(states[i]) {
				words[word](&m)
			}
			extend(append(slices.Clone(group), m), i)
		}
	}
	extend(nil, 0)
	return groups
}

// TestNoStepOfAJoinIsUnsafe covers outside members that serve, hang, have stopped or only added themselves, or have removed themselves
// or the operator's members.
func TestNoStepOfAJoinIsUnsafe(t *testing.T) {
	own := groupsOf(1, "well", "well leader", "well leaving", "well leader leaving", "well needs-restart defrag-requested",
		"voter down needs-restart", "voter lost replacement-recorded", "up-to-date", "unlisted", "voter unlisted")
	seen := map[string]bool{}
	for _, outside := range groupsOf(11, "well", "well leader", "voter", "voter down", "learner down") {
		for _, members := range own {
			if (model.Cluster{Members: slices.Concat(outside, members)}).Count(model.IsLeader) > 1 {
				continue
			}
			for i := range 16 {
				c := model.Cluster{ClusterID: 1, HasMemberList: true, Members: members,
					Join: newJoin([]model.JoinStage{model.JoinLearn, model.JoinVote, model.JoinOwn, model.JoinLeave}[i%4])}
				c.Want, c.Spare.Wanted, c.Join.External, c.Join.Compared, c.DBSize = c.Join.Stage.Want(0), true, outside, i&4 > 0, int64(i&8)<<30
				d := Next(c)
				if seen[model.StepName(d.Step)] = true; !isSafeInJoin(c, d.Step) || d.Rule == "steady" {
					t.Fatalf("%s in case %d with [%s] beside [%s]: %s", describe(d.Step), i, model.MemberNames(members),
						model.MemberNames(outside), d.Message)
				}
				checkStops(t, c)
			}
		}
	}
	for _, step := range []string{"AddLearner", "Promote", "MoveLeader", "Remove", "FinishJoin", "UpdateMember"} {
		if !seen[step] {
			t.Errorf("no cluster leads to the step %s", step)
		}
	}
}

// servesWithout reports whether a majority of the voters is healthy if one stops, and another one is removed.
func servesWithout(members []model.Member, stopped, removed uint64) bool {
	balance := 0
	for _, m := range members {
		switch {
		case m.Role != model.Voter || m.ID == removed:
		case m.Healthy() && m.ID != stopped:
			balance++
		default:
			balance--
		}
	}
	return balance > 0
}

func isSafeInJoin(c model.Cluster, step model.Step) bool {
	all, stage, isCompatible := slices.Concat(c.Members, c.Join.External), c.Join.Stage, c.DBSize == 0
	switch s := step.(type) {
	case model.Nothing, model.MarkLeaving:
		return true
	case model.CreateMember, model.AddLearner:
		return isCompatible && stage != model.JoinLeave && !slices.ContainsFunc(all, model.IsLearner)
	case model.Promote:
		return isCompatible && (stage == model.JoinVote || stage == model.JoinOwn) && servesWithout(all, 0, 0)
	case model.UpdateMember:
		m, _ := c.FindMember(s.Name)
		return isCompatible && !model.IsHealthyVoter(m)
	case model.MoveLeader:
		return slices.ContainsFunc(all, func(m model.Member) bool { return m.ID == s.To.ID && model.IsHealthyVoter(m) })
	case model.FinishJoin:
		return stage == model.JoinOwn && len(c.Join.External) == 0
	case model.Remove:
		return servesWithout(all, 0, 0) && servesWithout(all, 0, s.Member.ID) && isSafeRemoval(c, s.Member.Name)
	}
	return false
}

func isSafeRemoval(c model.Cluster, name string) bool {
	if m, isOutside := c.External().FindMember(name); isOutside {
		return m.Down && c.Join.Stage == model.JoinOwn && c.Join.Compared && c.Count(model.IsHealthyVoter) >= 2
	}
	m, _ := c.FindMember(name)
	return !m.Leader() && (c.Join.Stage != model.JoinLeave || servesWithout(c.Join.External, 0, 0))
}

func checkStops(t *testing.T, c model.Cluster) {
	t.Helper()
	for _, m := range c.Join.External {
		if safety.MayStopExternal(c, m).Allowed() &&
			(m.Leader() || !c.Join.Compared || c.Count(model.IsHealthyVoter) < 3 ||
				!servesWithout(slices.Concat(c.Members, c.Join.External), m.ID, 0)) {
			t.Fatalf("%s may stop, with [%s] beside [%s]", m.Name, model.MemberNames(c.Members), model.MemberNames(c.Join.External))
		}
	}
}
