package doctor

import (
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/internal/plan/model"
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
}
