package status

import (
	"cmp"
	"fmt"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// Join is the progress of joining a running etcd, as the operator last saw it.
type Join struct {
	// Stage is spec.join.stage.
	Stage string `json:"stage"`
	// Reached is true if all work of that stage is done.
	Reached bool `json:"reached"`
	// Outside are the members of etcd that the operator does not run.
	Outside []v1alpha2.OutsideMember `json:"outside,omitempty"`
}

// setJoin adds an open join to the recorded status, and its voters to the quorum.
func (s *Cluster) setJoin(c *v1alpha2.EtcdCluster) {
	if !resource.IsJoining(c) {
		return
	}
	stage := c.Spec.Join.Stage
	s.Join = &Join{Stage: string(stage), Reached: c.Status.Join != nil && c.Status.Join.Reached == stage, Outside: resource.ListedOutside(c)}
	voters, healthy := s.Quorum.Voters, s.Quorum.Healthy
	for _, m := range s.Join.Outside {
		if m.Role != v1alpha2.MemberRoleVoter {
			continue
		}
		if voters++; m.Healthy {
			healthy++
		}
	}
	s.Quorum = quorumOf(voters, healthy)
	if s.Health == Unavailable && voters == 0 {
		s.Health = Forming
	}
	s.showJoin()
}

// showJoin turns the health Healthy into that of a join.
func (s *Cluster) showJoin() {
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

// servesOldClients reports whether etcd serves at its old addresses. The cluster's own Service comes late in a join.
func (s *Cluster) servesOldClients() bool {
	isBeforeStops := s.Join != nil && s.Join.Stage != string(v1alpha2.JoinOwn)
	return isBeforeStops && s.Quorum.Healthy >= s.Quorum.MustAgree && len(s.Alarms) == 0
}

// isLearning reports whether the cluster has no voter of its own, and should have none.
func (j *Join) isLearning() bool { return j != nil && j.Stage == string(v1alpha2.JoinLearn) }

// learnerText says how far the learner of a join is behind the leader.
func learnerText(members []Member) string {
	for _, m := range members {
		if m.Role == string(v1alpha2.MemberRoleLearner) && m.Healthy && m.Lag != nil {
			return "learner at most " + ui.Number(max(*m.Lag, unrecordedLag)) + " entries behind"
		}
	}
	return "no learner follows"
}

// unrecordedLag is the lag up to which the operator does not write each change into the status.
const unrecordedLag = 1000

func (j *Join) text(p ui.Page) string {
	if j == nil {
		return ""
	}
	progress := "on the way to the stage "
	if j.Reached {
		progress = "in the stage "
	}
	text := p.Field("Join", progress+j.Stage, ui.Yellow)
	for _, m := range j.Outside {
		state, paint := "healthy", ui.Plain
		switch {
		case !m.Healthy:
			state = "not healthy"
			paint = ui.Red
		case m.MayStop:
			state = "may be the next to stop"
		}
		text += p.Field("Outside", fmt.Sprintf("%s (%s) at %s: %s", m.Name, m.Role, cmp.Or(m.ClientURL, m.PeerURL), state), paint)
	}
	return text
}
