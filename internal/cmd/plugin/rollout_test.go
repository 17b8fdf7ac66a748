package plugin

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/status"
	"github.com/cozystack/etcd-operator/internal/cmd/remote"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// upgrading returns a cluster that is being upgraded from 3.6.16 to 3.7.3. The first n followers already run the new version. Other
// functions turn this cluster into the stages of a rollout that golden_test.go renders.
func upgrading(n int) *observe.State {
	s := demoState(3)
	for i, m := range s.Members {
		if updated := i > 0 && i <= n; !updated {
			m.Object.Spec.Version, m.Probe.Status.Version, m.Probe.Status.StorageVersion = "3.6.16", "3.6.16", "3.6.0"
		}
	}
	template := intent.TemplateOf(s.Members[0].Object)
	s.Cluster.Status.Template = &template
	s.Cluster.Status.Rollout = &v1alpha2.RolloutStatus{Checks: []v1alpha2.RolloutCheck{
		{Name: "Path", OK: true, Message: "3.6.16 to 3.7.3 is one minor up"},
		{Name: "Members", OK: true, Message: "3 of 3 are healthy and ready"},
		{Name: "Alarms", OK: true, Message: "none is raised"},
		{Name: "Certificates", OK: true, Message: "the first one ends in 61d"},
		{Name: "Data", OK: true, Message: "all members held the same at revision 9112404, 12m ago"},
		{Name: "Quota", OK: true, Message: "412 MiB of 8 GiB are used"},
		{Name: "Snapshot", OK: true, Message: "demo-before-3.7.3 is complete"},
	}}
	return s
}

func upgradeChecking() *remote.Observation {
	s := upgrading(0)
	snapshot := &s.Cluster.Status.Rollout.Checks[6]
	snapshot.OK, snapshot.Message = false, "demo-before-3.7.3 is being taken"
	publishStatus(s, time.Second)
	s.Cluster.Status.Version = "3.6.16"
	reportReason(s, metav1.ConditionFalse, "AwaitingSnapshot",
		"waiting for the snapshot demo-before-3.7.3 before members are brought to 3.7.3")
	return observationOf(s)
}

func upgradeRolling() *remote.Observation {
	s := upgrading(1)
	m := s.Members[2]
	m.Object.Spec.Version, m.Object.Spec.Start = "3.7.3", 1
	stopAnswering(m, false)
	publishStatus(s, time.Second)
	s.Cluster.Status.Version = "3.6.16"
	return observationOf(s)
}

func upgradeFailed() *remote.Observation {
	s := upgrading(0)
	s.Cluster.Status.Rollout.Failed = &v1alpha2.FailedRollout{
		Template: intent.TemplateHash(intent.Template(s.Cluster)), Member: "demo-c9qpd", Reason: "CrashLoop",
		Message: `"error verifying flags, unknown flag"`, Time: metav1.NewTime(now.Add(-4 * time.Minute)),
	}
	publishStatus(s, 4*time.Minute)
	s.Cluster.Status.Version = "3.6.16"
	reportReason(s, metav1.ConditionTrue, "RolloutFailed",
		`demo-c9qpd failed to start with version 3.7.3: CrashLoop: "error verifying flags, `+
			`unknown flag"; all members were rolled back`)
	return observationOf(s)
}

func upgradeRefused() *remote.Observation {
	s := upgrading(0)
	s.Cluster.Spec.Version = "3.8.0"
	publishStatus(s, 10*time.Second)
	s.Cluster.Status.Version = "3.6.16"
	reportReason(s, metav1.ConditionTrue, "VersionRefused", "3.6.16 to 3.8.0 skips a minor: upgrade to 3.7.3 first")
	return observationOf(s)
}

// onDelete is a rollout with the strategy OnDelete that waits for the user to delete the last Pod, that of the leader.
func onDelete() *remote.Observation {
	s := upgrading(2)
	s.Cluster.Spec.UpdateStrategy.Type = v1alpha2.UpdateOnDelete
	m := s.Members[0]
	m.Object.Spec.Version, m.Object.Spec.Start = "3.7.3", 1
	publishStatus(s, 10*time.Second)
	s.Cluster.Status.Version = "3.6.16"
	reportReason(s, metav1.ConditionFalse, "AwaitingPodDeletion", "waiting for the Pod of demo-7x2kb to be deleted")
	return observationOf(s)
}

// reportReason makes the condition Ready false, with this reason and message, and sets the status of the condition Stalled.
func reportReason(s *observe.State, stalled metav1.ConditionStatus, reason, message string) {
	for i := range s.Cluster.Status.Conditions {
		switch c := &s.Cluster.Status.Conditions[i]; c.Type {
		case v1alpha2.ConditionReady:
			c.Status, c.Reason, c.Message = metav1.ConditionFalse, reason, message
		case v1alpha2.ConditionStalled:
			c.Status = stalled
		}
	}
}

func TestAnOutdatedMemberInMemoryWaitsForItsReplacement(t *testing.T) {
	for _, strategy := range []v1alpha2.UpdateStrategyType{"", v1alpha2.UpdateOnDelete} {
		o := observationOf(demoState(3))
		o.Cluster.Spec.UpdateStrategy.Type = strategy
		o.PlannerInput.Members[1].PodOutdated, o.PlannerInput.Members[1].CannotRestart = true, true
		if got := status.Of(o).Members[1].Update; got != status.UpdateNext {
			t.Errorf("strategy %q: the turn is %q, want %q", strategy, got, status.UpdateNext)
		}
	}
}
