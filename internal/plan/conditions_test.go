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
	missing := Condition{Reason: "CertManagerNotInstalled", Message: "install cert-manager"}
	forming := Available(Cluster{Want: 3})
	overdue := Available(Cluster{Want: 3, SinceLastStep: time.Hour, ProgressDeadline: time.Minute})
	formed := Available(Cluster{Want: 1, ClusterID: 1, Members: []Member{{Role: Voter, Health: Serves}}})
	for _, v := range []Condition{forming, overdue} {
		if got := v.ExplainedBy(missing); got != missing {
			t.Errorf("%s: got %+v", v.Reason, got)
		}
		if got := v.ExplainedBy(Condition{Reason: "SecretMissing"}); got != v {
			t.Errorf("%s: another problem is reported instead: %+v", v.Reason, got)
		}
	}
	if got := formed.ExplainedBy(missing); got != formed || !got.Holds {
		t.Errorf("a cluster that serves is reported as %+v", got)
	}
}
