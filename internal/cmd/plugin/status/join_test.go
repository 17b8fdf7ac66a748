package status

import (
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/doctor"
)

func TestStatusAndDoctorShowAJoin(t *testing.T) {
	c := &v1alpha2.EtcdCluster{Spec: v1alpha2.EtcdClusterSpec{Join: &v1alpha2.JoinSpec{Stage: v1alpha2.JoinLearn}}}
	c.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionAvailable, Status: metav1.ConditionFalse}}
	c.Status.Join = &v1alpha2.JoinStatus{Reached: v1alpha2.JoinLearn, Members: []v1alpha2.OutsideMember{
		{Name: "a", Role: v1alpha2.MemberRoleVoter, Healthy: true}, {Name: "b", Role: v1alpha2.MemberRoleVoter, Healthy: true},
		{Name: "c", Role: v1alpha2.MemberRoleVoter, ClientURL: "http://c:2379"}, {Name: "d", Role: v1alpha2.MemberRoleUnlisted},
	}}
	text := Recorded(c, time.Time{}).Text(ui.Page{})
	for _, want := range []string{
		"DEGRADED", "no healthy learner", "quorum 2 of 3, 0 may fail", "in stage Learn", "c (voter) at http://c:2379: not healthy",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in:\n%s", want, text)
		}
	}
	findings := doctor.Examine(&doctor.Subject{Cluster: c})
	for _, want := range []string{"in the stage Learn", "are not healthy: c"} {
		if !slices.ContainsFunc(findings, func(f doctor.Finding) bool { return strings.HasSuffix(f.Evidence, want) }) {
			t.Errorf("%q is missing in %v", want, findings)
		}
	}
}

func TestStatusShowsTheLagOfALearner(t *testing.T) {
	c := &v1alpha2.EtcdCluster{Spec: v1alpha2.EtcdClusterSpec{Join: &v1alpha2.JoinSpec{Stage: v1alpha2.JoinLearn}}}
	c.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionAvailable, Status: metav1.ConditionFalse}}
	c.Status.Join = &v1alpha2.JoinStatus{Members: []v1alpha2.OutsideMember{{Name: "a", Role: v1alpha2.MemberRoleVoter, Healthy: true}}}
	c.Status.Members = []v1alpha2.MemberSummary{{Name: "b", Role: v1alpha2.MemberRoleLearner, Healthy: true, RaftIndexLag: new(int64(4200))}}
	s := Recorded(c, time.Time{})
	if text := s.Text(ui.Page{}); !strings.Contains(text, "JOINING   learner at most 4,200 entries behind") || s.Health.ExitCode() != 0 {
		t.Errorf("exit code %d:\n%s", s.Health.ExitCode(), text)
	}
}

func TestJoinIsAvailableBeforeItsClientServiceExists(t *testing.T) {
	c := &v1alpha2.EtcdCluster{Spec: v1alpha2.EtcdClusterSpec{Join: &v1alpha2.JoinSpec{Stage: v1alpha2.JoinVote}}}
	c.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionAvailable, Status: metav1.ConditionFalse}}
	c.Status.Join = &v1alpha2.JoinStatus{Members: []v1alpha2.OutsideMember{{Name: "a", Role: v1alpha2.MemberRoleVoter, Healthy: true}}}
	c.Status.ReadyMembers, c.Status.Members = 1, []v1alpha2.MemberSummary{{Name: "b", Role: v1alpha2.MemberRoleVoter, Healthy: true}}
	if s := Recorded(c, time.Time{}); s.Health != Joining {
		t.Error(s.Text(ui.Page{}))
	}
}
