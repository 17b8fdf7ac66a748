package doctor

import (
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

func TestAChangeThatWaitsForANodeIsReported(t *testing.T) {
	const cause = "3 node(s) didn't match Pod's node affinity/selector"
	for age, want := range map[time.Duration]bool{time.Second: false, time.Minute: true} {
		rollout, growth := healthy(), healthy()
		rollout.PlannerInput.StartupCheck.Pod = model.StartupCheckPod{Exists: true, Current: true, SchedulerMessage: cause, Age: age}
		m := &growth.PlannerInput.Members[2]
		m.Role, m.LacksCapacity, m.Problem, m.UnreadyFor = model.Learner, true, cause, age
		for name, s := range map[string]*Subject{"rollout": rollout, "new member": growth} {
			if got := specNotMet(s); strings.Contains(got, cause) != want {
				t.Errorf("%s, after %s: got %q", name, age, got)
			}
		}
	}
}

func TestAnUnfinishedFirstSnapshotIsNoBackupYet(t *testing.T) {
	g, s := NewWithT(t), healthy()
	s.Schedules[0].Status.Active = []string{"nightly-1"}
	g.Expect(noFirstSnapshot(s)).To(BeEmpty())
	s.Cluster.Status.LastSnapshot = nil
	g.Expect(noFirstSnapshot(s)).To(Equal("there is no snapshot to restore yet; EtcdSnapshot nightly-1 is not complete"))
	s.Cluster.Status.HighestRevision = 1
	g.Expect(noFirstSnapshot(s)).To(BeEmpty(), "an empty cluster has nothing to lose")
	s.Cluster.Status.HighestRevision = 1_000_000
	s.Cluster.Spec.Standby = true
	g.Expect(noFirstSnapshot(s)).To(BeEmpty())
	s.Cluster.Spec.Standby = false
	s.condition(v1alpha2.ConditionReady, metav1.ConditionFalse, reasons.VolumesRetained)
	g.Expect(noFirstSnapshot(s)).To(BeEmpty(), "the snapshots of its predecessor may be there to restore")
}

func TestWhatWaitsAfterSecretsAreDeletedIsReported(t *testing.T) {
	g, s := NewWithT(t), healthy()
	s.Cluster.Status.Conditions = []metav1.Condition{
		{Type: v1alpha2.ConditionAuthReady, Reason: v1alpha2.ReasonCredentialsMissing, Message: "Secret app does not exist"},
		{Type: v1alpha2.ConditionTLSReady, Reason: "AnyChange", Message: "clients have until noon"},
	}
	g.Expect(specNotMet(s)).To(Equal("Secret app does not exist"))
	g.Expect(certificatesNotReady(s)).To(BeEmpty())
	for i := range s.PlannerInput.Members {
		s.PlannerInput.Members[i].Health, s.PlannerInput.Members[i].Access = model.Silent, model.AuthRejected
	}
	g.Expect(certificatesNotReady(s)).To(Equal("clients have until noon"))
}
