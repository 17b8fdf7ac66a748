package plan

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func TestWhenAClusterIsDegraded(t *testing.T) {
	well := model.Member{Role: model.Voter, Health: model.Serves, Ready: true}
	requested, silent, broken := well, model.Member{Role: model.Voter}, model.Member{Role: model.Voter, Damage: model.DataUnusable, Lost: true}
	requested.ReplacementRequested, requested.Problem = true, lifecycle.ProblemRequested
	refused := model.Member{Name: "a", Role: model.Voter, LossReason: "PodRefused", Problem: "PodRefused: exceeded quota"}
	for claim, tc := range map[string]struct {
		members  []model.Member
		size     int  // spec.replicas; 0 pauses the cluster
		unformed bool // the cluster has no ID yet
		growing  bool // the last step was just now, so the progress deadline has not passed
		reason   string
		message  string
		degraded bool
	}{
		"all members are healthy":                        {members: []model.Member{well, well, well}, size: 3, reason: "AllMembersHealthy"},
		"a healthy member has to be replaced on request": {members: []model.Member{well, well, requested}, size: 3, reason: "AllMembersHealthy"},
		"one of three members is missing": {
			members: []model.Member{well, well}, size: 3, reason: "ToleranceReduced", degraded: true,
			message: "2 of 3 voters are healthy: the cluster tolerates 0 more failures instead of 1",
		},
		"one of three members does not answer": {
			members: []model.Member{well, well, silent}, size: 3, reason: "ToleranceReduced", degraded: true,
			message: "2 of 3 voters are healthy: the cluster tolerates 0 more failures instead of 1",
		},
		"the cluster grows":          {members: []model.Member{well}, size: 3, growing: true, reason: "AllMembersHealthy"},
		"no member is left":          {size: 1, reason: "ToleranceReduced", degraded: true, message: "0 of 1 voters are healthy"},
		"a member has lost its data": {members: []model.Member{well, well, broken}, size: 3, reason: "MembersBroken", degraded: true},
		"no member has ever started": {members: []model.Member{silent}, size: 1, unformed: true, reason: "BootstrapFailed", degraded: true},
		"Kubernetes refuses the first member": {
			members: []model.Member{refused}, size: 1, unformed: true, growing: true, reason: "Bootstrapping", degraded: true,
			message: "the cluster has not formed yet; a: PodRefused: exceeded quota",
		},
		"the cluster is paused": {members: []model.Member{silent}, reason: "AllMembersHealthy"},
	} {
		c := model.Cluster{Want: tc.size, Members: tc.members, ClusterID: 1, SinceLastStep: time.Hour, ProgressDeadline: time.Minute}
		if tc.growing {
			c.SinceLastStep = 0
		}
		if tc.unformed {
			c.ClusterID = 0
		}
		got := Degraded(c)
		if got.Holds != tc.degraded || got.Reason != tc.reason || tc.message != "" && got.Message != tc.message {
			t.Errorf("%s: %+v", claim, got)
		}
	}
}

func TestOnlyAMissingCertManagerExplainsAClusterThatHasNotFormed(t *testing.T) {
	for reason, tc := range map[string]struct {
		c         model.Cluster
		explained bool
	}{
		"Bootstrapping":   {model.Cluster{Want: 3}, true},
		"BootstrapFailed": {model.Cluster{Want: 3, SinceLastStep: time.Hour, ProgressDeadline: time.Minute}, true},
		"Standby":         {model.Cluster{Want: 3, Standby: model.Standby{Wanted: true}}, false},
		"QuorumHealthy":   {model.Cluster{Want: 1, ClusterID: 1, Members: []model.Member{{Role: model.Voter, Health: model.Serves}}}, false},
	} {
		tc.c.TLSProblem = "install cert-manager"
		want := Available(tc.c)
		if want.Reason != reason {
			t.Errorf("%s: another problem with certificates is reported instead: %+v", reason, want)
		}
		if tc.explained {
			want = model.Condition{Reason: "CertManagerNotInstalled", Message: "install cert-manager"}
		}
		tc.c.LacksCertManager = true
		if got := Available(tc.c); got != want {
			t.Errorf("%s: got %+v, want %+v", reason, got, want)
		}
	}
}

func TestARequestForAComparisonLastsAnHourWhileAReplacementIsPlanned(t *testing.T) {
	for name, tc := range map[string]struct {
		request        model.Consistency
		planned, holds bool
	}{
		"no request":        {model.Consistency{}, true, false},
		"a recent request":  {model.Consistency{Requested: true, RequestedAgo: 59 * time.Minute}, true, true},
		"an old request":    {model.Consistency{Requested: true, RequestedAgo: time.Hour}, true, false},
		"nothing to follow": {model.Consistency{Requested: true}, false, false},
	} {
		c := model.Cluster{Want: 1, Consistency: tc.request, Members: []model.Member{{Role: model.Voter, Health: model.Serves}}}
		c.Members[0].ReplacementRequested = tc.planned
		if got := lifecycle.ComparisonRequested(c, model.Decision{}); got.Holds != tc.holds {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
