package status

import (
	"cmp"
	"fmt"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// Join is the progress of joining a running etcd, as the operator last saw it.
type Join struct {
	// Stage is spec.join.stage.
	Stage string `json:"stage"`
	// Reached is true if all work of that stage is done.
	Reached bool `json:"reached"`
	// External lists the external members, which the operator does not manage.
	External []v1alpha2.OutsideMember `json:"outside,omitempty"`
}

// setJoin adds a join in progress to the status, and counts the external voters in the quorum.
func (s *Cluster) setJoin(c *v1alpha2.EtcdCluster) {
	if !intent.IsJoining(c) {
		return
	}
	stage := c.Spec.Join.Stage
	s.Join = &Join{
		Stage:    string(stage),
		Reached:  c.Status.Join != nil && c.Status.Join.Reached == stage,
		External: intent.ListedExternalMembers(c),
	}
	voters, healthy := s.Quorum.Voters, s.Quorum.Healthy
	for _, m := range s.Join.External {
		if m.Role != v1alpha2.MemberRoleVoter {
			continue
		}
		voters++
		if m.Healthy {
			healthy++
		}
	}
	s.Quorum = quorumOf(voters, healthy)
	if s.Health == Unavailable && voters == 0 {
		s.Health = Forming
	}
	s.adjustHealthForJoin()
}

// adjustHealthForJoin adjusts Health during a join. A cluster that serves is Joining, Degraded or Stalled, never Healthy.
func (s *Cluster) adjustHealthForJoin() {
	if s.Health == Unavailable && s.servesOldClients() {
		s.Health = Healthy
	}
	switch {
	case s.Join == nil, s.Health != Healthy:
	case s.Quorum.Healthy < s.Quorum.Voters:
		s.Health = Degraded
	case s.Operator.Outlook == progress.Stalled.String():
		s.Health = Stalled
	default:
		s.Health = Joining
	}
}

// servesOldClients reports whether etcd still serves at the external members' addresses. The cluster's own Service is used only later.
func (s *Cluster) servesOldClients() bool {
	externalMembersRun := s.Join != nil && s.Join.Stage != string(v1alpha2.JoinOwn)
	return externalMembersRun && s.Quorum.Healthy >= s.Quorum.MustAgree && len(s.Alarms) == 0
}

// isLearning reports whether the join is in stage Learn, in which all voters are external.
func (j *Join) isLearning() bool { return j != nil && j.Stage == string(v1alpha2.JoinLearn) }

// learnerText says how far the learner of a join is behind the leader.
func learnerText(members []Member) string {
	for _, m := range members {
		if m.Role == string(v1alpha2.MemberRoleLearner) && m.Healthy && m.Lag != nil {
			return "learner at most " + ui.Number(max(*m.Lag, unrecordedLag)) + " entries behind"
		}
	}
	return "no healthy learner"
}

// unrecordedLag is the threshold below which the operator does not update a member's lag in the status.
const unrecordedLag = 1000

func (j *Join) text(p ui.Page) string {
	if j == nil {
		return ""
	}
	verb := "moving to stage "
	if j.Reached {
		verb = "in stage "
	}
	text := p.Field("Join", verb+j.Stage, ui.Yellow)
	for _, m := range j.External {
		state, paint := "healthy", ui.Plain
		switch {
		case !m.Healthy:
			state = "not healthy"
			paint = ui.Red
		case m.MayStop:
			state = "can be stopped next"
		}
		text += p.Field("External", fmt.Sprintf("%s (%s) at %s: %s", m.Name, m.Role, cmp.Or(m.ClientURL, m.PeerURL), state), paint)
	}
	return text
}
