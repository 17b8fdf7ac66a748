package observe

import (
	"crypto/tls"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// withEtcdRunning sets the member's etcd container to running.
func withEtcdRunning(s *State) *Member {
	m := s.Members[0]
	m.Pod.Status.ContainerStatuses = []corev1.ContainerStatus{{
		Name: "etcd", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(noon.Add(-1000))}},
	}}
	return m
}

// A member that rejects the operator's credentials is running. So it is not "silent", and even a proven failure in its status is outdated.
func TestMemberThatDeniesAccessHasNotFailed(t *testing.T) {
	for _, refusal := range []error{etcd.ErrAuthRequired, etcd.ErrAuthFailed, etcd.ErrPermission, etcd.ErrUserNotFound} {
		t.Run(refusal.Error(), func(t *testing.T) {
			s := healthyState()
			m := withEtcdRunning(s)
			m.Probe = ProbeResult{Err: fmt.Errorf("%w: x", refusal)}
			since := metav1.NewTime(noon.Add(-1000))
			m.Object.Status.Failure = &v1alpha2.MemberFailure{
				Reason: v1alpha2.FailureCorruptLog, Times: 9, Proven: true, Since: &since,
			}
			p := BuildCluster(s, noon).Members[0]
			if !p.AccessDenied() || p.Healthy() || p.Responded() || p.SilentFor != 0 {
				t.Errorf("got %+v", p)
			}
			if p.Lost || p.DataUnusable() || p.ReplacementCondition != "" || p.LossReason != "" {
				t.Errorf("it counts as failed: %+v", p)
			}
			if isUnresponsiveVoter(m) {
				t.Error("it counts as silent")
			}
		})
	}
}

func TestUnreachableMemberIsSilent(t *testing.T) {
	s := healthyState()
	m := withEtcdRunning(s)
	m.Probe = ProbeResult{Err: etcd.ErrUnreachable}
	if p := BuildCluster(s, noon).Members[0]; p.AccessDenied() || p.SilentFor == 0 || !isUnresponsiveVoter(m) {
		t.Errorf("got %+v", p)
	}
}

// stateWithPasswords returns a cluster with TLS and the UID u1. It has read root's passwords from a Secret that is labelled with uid.
func stateWithPasswords(t *testing.T, uid string, root resource.Root) *State {
	t.Helper()
	s := stateWithTLS(func(c *v1alpha2.EtcdCluster) { c.Spec.Auth, c.UID = &v1alpha2.AuthSpec{}, "u1" })
	secret := resource.RootSecret(s.Cluster, root)
	secret.Labels[v1alpha2.LabelClusterUID] = uid
	(&Observer{}).readCredentials(t.Context(), kubetest.NewClient(secret), s)
	return s
}

// root has a current and a next password. The member c-a is a learner. It accepts only tokens that a voter has issued, so the operator
// logs in at the voter c-v (LoginAt).
func TestPasswordsAreTriedInOrderAndOnlyOverTLS(t *testing.T) {
	root := resource.Root{Managed: true, Password: "first", Next: "second"}
	if got := stateWithPasswords(t, "u0", root).passwords; len(got) > 0 {
		t.Error("the passwords of an earlier cluster are used")
	}
	s := stateWithPasswords(t, "u1", root)
	o := &Observer{ClientURL: ClientURL}
	s.ClientTLS = nil
	m := &Member{Object: &v1alpha2.EtcdMember{Namespace: "n", Name: "c-a"}}
	plain, err := o.loginTargets(s, m)
	if err != nil || len(plain) != 1 || plain[0].Username != "" {
		t.Errorf("without TLS: %v, %v", plain, err)
	}
	s.ClientTLS = &tls.Config{MinVersion: tls.VersionTLS12}
	m.Object.Spec.TLS = &v1alpha2.EtcdMemberTLS{ClientServerSecretRef: &corev1.LocalObjectReference{Name: "x"}}
	voter := &Member{Object: &v1alpha2.EtcdMember{Namespace: "n", Name: "c-v"}}
	voter.Object.Status.IsVoter = true
	voter.Pod = &corev1.Pod{Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{
		{Name: "etcd", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
	}}}
	s.Members = []*Member{m, voter}
	targets, err := o.loginTargets(s, m)
	if err != nil || len(targets) != 2 {
		t.Fatalf("got %v, %v", targets, err)
	}
	var passwords []string
	for _, target := range targets {
		passwords = append(passwords, target.Password.Reveal())
		if target.Username != "root" || len(target.LoginAt) != 1 || target.LoginAt[0].Pod != PodOf(voter.Object) {
			t.Errorf("got %v with logins at %v", target, target.LoginAt)
		}
	}
	if !slices.Equal(passwords, []string{"first", "second"}) {
		t.Errorf("the passwords are tried in the order %v", passwords)
	}
	if targets, _ = o.loginTargets(s, &Member{Object: func() *v1alpha2.EtcdMember {
		v := m.Object.DeepCopy()
		v.Status.IsVoter = true
		return v
	}()}); targets[0].LoginAt != nil {
		t.Error("the login for a voter goes through other voters, but only a learner needs that")
	}
}

func TestTLSProblemNamesOnlyWhatUsersMustFix(t *testing.T) {
	for reason, reported := range map[string]bool{
		v1alpha2.ReasonSecretMissing: true, v1alpha2.ReasonCertificateInvalid: true,
		v1alpha2.ReasonCertificatePending: false, v1alpha2.ReasonCertificatesValid: false,
	} {
		s := healthyState()
		s.Cluster.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionTLSReady, Reason: reason, Message: "the message"}}
		if got := BuildCluster(s, noon).TLSProblem; (got == "the message") != reported {
			t.Errorf("%s: got %q", reason, got)
		}
	}
}

func TestAuthIsPendingUntilAuthReadyIsTrueForTheCurrentSpec(t *testing.T) {
	condition := func(status metav1.ConditionStatus, generation int64) metav1.Condition {
		return metav1.Condition{Type: v1alpha2.ConditionAuthReady, Status: status, Message: "the message", ObservedGeneration: generation}
	}
	for claim, tc := range map[string]struct {
		auth       *v1alpha2.AuthSpec
		conditions []metav1.Condition
		pending    bool
	}{
		"no authentication declared":   {nil, nil, false},
		"no condition yet":             {&v1alpha2.AuthSpec{}, nil, true},
		"condition is true":            {&v1alpha2.AuthSpec{}, []metav1.Condition{condition(metav1.ConditionTrue, 2)}, false},
		"condition is false":           {&v1alpha2.AuthSpec{}, []metav1.Condition{condition(metav1.ConditionFalse, 2)}, true},
		"condition of an earlier spec": {&v1alpha2.AuthSpec{}, []metav1.Condition{condition(metav1.ConditionTrue, 1)}, true},
	} {
		t.Run(claim, func(t *testing.T) {
			s := healthyState()
			s.Cluster.Generation, s.Cluster.Spec.Auth, s.Cluster.Status.Conditions = 2, tc.auth, tc.conditions
			if got := BuildCluster(s, noon).AuthPendingReason; (got != "") != tc.pending {
				t.Errorf("got %q", got)
			}
		})
	}
}

func TestLoginThatDoesNotFinishIsNotBlamedOnTheCredentials(t *testing.T) {
	for ready, want := range map[corev1.ConditionStatus]string{
		corev1.ConditionTrue: "ClusterUnreachable", corev1.ConditionFalse: "QuorumLost",
	} {
		s := healthyState()
		m := withEtcdRunning(s)
		s.Cluster.Spec.Replicas, s.MemberList, m.Entry = new(int32(1)), nil, nil
		m.Probe, m.Pod.Status.Conditions[0].Status = ProbeResult{Err: etcd.ErrLoginUnanswered}, ready
		c := BuildCluster(s, noon)
		c.Objects = nil // no Service is missing
		if got := plan.Available(c); got.Reason != want || strings.Contains(got.Message, "credentials") {
			t.Errorf("got %+v, want %s", got, want)
		}
		if c.RemainsOf(c.Members[0]) != model.Running {
			t.Error("the member does not count as running")
		}
	}
}
