package plan

import (
	"testing"
	"time"
)

func TestWhenAClusterIsDegraded(t *testing.T) {
	well := Member{Role: Voter, Health: Serves, Ready: true}
	requested, silent, broken := well, Member{Role: Voter}, Member{Role: Voter, Damage: DataUnusable, Lost: true}
	requested.ReplacementRequested, requested.Problem = true, problemRequested
	refused := Member{Name: "a", Role: Voter, LossReason: "PodRefused", Problem: "PodRefused: exceeded quota"}
	for claim, tc := range map[string]struct {
		members  []Member
		size     int  // spec.replicas; 0 pauses the cluster
		unformed bool // the cluster has no ID yet
		growing  bool // the last step was just now, so the progress deadline has not passed
		reason   string
		message  string
		degraded bool
	}{
		"all members are healthy":                        {members: []Member{well, well, well}, size: 3, reason: "AllMembersHealthy"},
		"a healthy member has to be replaced on request": {members: []Member{well, well, requested}, size: 3, reason: "AllMembersHealthy"},
		"one of three members is missing": {
			members: []Member{well, well}, size: 3, reason: "ToleranceReduced", degraded: true,
			message: "2 of 3 voters are healthy: the cluster tolerates 0 more failures instead of 1",
		},
		"one of three members does not answer": {
			members: []Member{well, well, silent}, size: 3, reason: "ToleranceReduced", degraded: true,
			message: "2 of 3 voters are healthy: the cluster tolerates 0 more failures instead of 1",
		},
		"the cluster grows":          {members: []Member{well}, size: 3, growing: true, reason: "AllMembersHealthy"},
		"no member is left":          {size: 1, reason: "ToleranceReduced", degraded: true, message: "0 of 1 voters are healthy"},
		"a member has lost its data": {members: []Member{well, well, broken}, size: 3, reason: "MembersBroken", degraded: true},
		"no member has ever started": {members: []Member{silent}, size: 1, unformed: true, reason: "BootstrapFailed", degraded: true},
		"Kubernetes refuses the first member": {
			members: []Member{refused}, size: 1, unformed: true, growing: true, reason: "Bootstrapping", degraded: true,
			message: "the cluster has not formed yet; a: PodRefused: exceeded quota",
		},
		"the cluster is paused": {members: []Member{silent}, reason: "AllMembersHealthy"},
	} {
		c := Cluster{Want: tc.size, Members: tc.members, ClusterID: 1, SinceLastStep: time.Hour, ProgressDeadline: time.Minute}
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
		c         Cluster
		explained bool
	}{
		"Bootstrapping":   {Cluster{Want: 3}, true},
		"BootstrapFailed": {Cluster{Want: 3, SinceLastStep: time.Hour, ProgressDeadline: time.Minute}, true},
		"Standby":         {Cluster{Want: 3, Standby: Standby{Wanted: true}}, false},
		"QuorumHealthy":   {Cluster{Want: 1, ClusterID: 1, Members: []Member{{Role: Voter, Health: Serves}}}, false},
	} {
		tc.c.TLSProblem = "install cert-manager"
		want := Available(tc.c)
		if want.Reason != reason {
			t.Errorf("%s: another problem with certificates is reported instead: %+v", reason, want)
		}
		if tc.explained {
			want = Condition{Reason: "CertManagerNotInstalled", Message: "install cert-manager"}
		}
		tc.c.LacksCertManager = true
		if got := Available(tc.c); got != want {
			t.Errorf("%s: got %+v, want %+v", reason, got, want)
		}
	}
}

func TestARequestForAComparisonLastsAnHourWhileAReplacementIsPlanned(t *testing.T) {
	for name, tc := range map[string]struct {
		request        Consistency
		planned, holds bool
	}{
		"no request":        {Consistency{}, true, false},
		"a recent request":  {Consistency{Requested: true, RequestedAgo: 59 * time.Minute}, true, true},
		"an old request":    {Consistency{Requested: true, RequestedAgo: time.Hour}, true, false},
		"nothing to follow": {Consistency{Requested: true}, false, false},
	} {
		c := Cluster{Want: 1, Consistency: tc.request, Members: []Member{{Role: Voter, Health: Serves}}}
		c.Members[0].ReplacementRequested = tc.planned
		if got := comparisonRequested(c, Decision{}); got.Holds != tc.holds {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
