package simulation

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestResizeKeepsPodsWhereverTheOperatorCrashes(t *testing.T) {
	for at, crashed := 1, true; crashed; at++ {
		w := newResizingWorld(t, 1, "")
		w.faults.planned = fault{crashAfter, at}
		w.faults.arm(0)
		w.setMemory("1Gi", "2Gi")
		w.settleAt("1Gi", 1)
		crashed = w.faults.happened
	}
}

// The Pods were created with the settings that the spec returns to, but no longer have them.
func TestResizeIsUndoneByARestartIfALimitGoes(t *testing.T) {
	w := newResizingWorld(t, 3, "")
	w.setMemory("1Gi", "2Gi")
	w.settleAt("1Gi", 3)
	if got := w.livePods()[0].Spec.InitContainers[0].Resources.Requests.Memory(); got.String() != "1Gi" {
		t.Errorf("the init container requests %s", got)
	}
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Resources = corev1.ResourceRequirements{} })
	w.settleAt("128Mi", 0)
}

func TestResizeLeavesOutInitContainersThatCannotChange(t *testing.T) {
	w := newResizingWorld(t, 1, "")
	w.refuse = func(p *corev1.Pod) error {
		if p.Spec.InitContainers[0].Resources.Requests.Memory().String() != "128Mi" {
			return kubetest.Forbidden("pods", "immutable")
		}
		return nil
	}
	w.setMemory("1Gi", "")
	w.settleAt("1Gi", 1)
}

var resizeObstacles = map[string]func(*resizingWorld){
	"old node":   func(w *resizingWorld) { w.kubelet.resize = nil; w.runTurns(50) },
	"infeasible": func(w *resizingWorld) { w.pending = corev1.PodReasonInfeasible },
	"deferred":   func(w *resizingWorld) { w.pending = corev1.PodReasonDeferred },
	"forbidden":  func(w *resizingWorld) { w.refuse = func(*corev1.Pod) error { return kubetest.Forbidden("pods", "no") } },
	"no subresource": func(w *resizingWorld) {
		w.refuse = func(*corev1.Pod) error { return apierrors.NewNotFound(corev1.Resource("pods"), "") }
	},
}

func TestResizeThatFailsRestartsTwoMembersOnlyForTheSpec(t *testing.T) {
	for name, obstruct := range resizeObstacles {
		t.Run(name, func(t *testing.T) {
			w := newResizingWorld(t, 2, "")
			obstruct(w)
			w.recommend("Recreate", "1Gi")
			w.setAutoscaling(true)
			w.awaitWithdrawals(1)
			w.settleAt("128Mi", 2)
			w.setMemory("2Gi", "")
			w.settleAt("2Gi", 0)
		})
	}
}

func TestResizeInMemoryReplacesMembersOnlyIfItMust(t *testing.T) {
	w := newResizingWorld(t, 3, v1alpha2.StorageMediumMemory)
	w.setMemory("1Gi", "")
	w.settleAt("1Gi", 3)
	w.pending = corev1.PodReasonInfeasible
	w.setMemory("2Gi", "")
	w.settleAt("2Gi", 0)
}

func TestResizeThatKillsEtcdIsRolledBackAfterOneMember(t *testing.T) {
	w := newResizingWorld(t, 3, "")
	w.setMemory(deadlyLimit, deadlyLimit)
	w.waitFor("the settings are rolled back", func() bool {
		if w.countWith(deadlyLimit) > 1 {
			t.Fatal("a second member has the limit")
		}
		return w.reason() == "RolloutFailed" && w.countWith("128Mi") == 3 && w.countServing() == 3
	})
	w.verify()
}

func TestResizeWaitsForTheDeletionOfThePodWithOnDelete(t *testing.T) {
	w := newResizingWorld(t, 1, "")
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.UpdateStrategy.Type = v1alpha2.UpdateOnDelete })
	w.setMemory("1Gi", "")
	w.waitFor("the operator waits", func() bool { return w.reason() == "AwaitingPodDeletion" && w.countWith("128Mi") == 1 })
}

func TestAutoscalerCountsFromWhenTheFieldIsSetUntilItIsUnset(t *testing.T) {
	w := newResizingWorld(t, 3, "")
	w.recommend("Auto", "1Gi")
	w.setMemory("256Mi", "512Mi")
	w.settleAt("256Mi", 3)
	w.setAutoscaling(true)
	w.settleAt("1Gi", 3)
	limit, spec := w.livePods()[0].Spec.Containers[0].Resources.Limits.Memory(), w.cluster().Spec.Resources.Requests.Memory()
	if limit.String() != "2Gi" || spec.String() != "256Mi" {
		t.Errorf("the limit is %s, and the spec requests %s", limit, spec)
	}
	w.autoscaler = nil
	w.linger(24 * time.Hour)
	w.settleAt("1Gi", 3)
	w.setAutoscaling(false)
	w.settleAt("256Mi", 3)
}

func TestAutoscalerRestartsThreeMembersOnlyIfItsModeAllowsIt(t *testing.T) {
	w := newResizingWorld(t, 3, "")
	w.pending = corev1.PodReasonInfeasible
	w.setAutoscaling(true)
	w.recommend("InPlace", "1Gi")
	w.awaitWithdrawals(1)
	w.settleAt("128Mi", 3)
	w.recommend("InPlaceOrRecreate", "1Gi")
	w.settleAt("1Gi", 0)
}

func TestAutoscalerBeyondAQuotaIsTriedAgainOnlyLater(t *testing.T) {
	w := newResizingWorld(t, 3, "")
	w.validate, w.refuse = limitMemory("2Gi"), func(p *corev1.Pod) error { return w.validate(p) }
	w.setAutoscaling(true)
	w.recommend("Auto", "1Gi")
	w.settleAt("1Gi", 3)
	w.recommend("Auto", "8Gi")
	w.clock.Step(10 * time.Minute)
	w.awaitWithdrawals(1)
	w.recommend("Auto", "2Gi")
	w.linger(30 * time.Minute)
	w.settleAt("1Gi", 3)
	w.clock.Step(30 * time.Minute)
	w.settleAt("2Gi", 3)
}

func TestAutoscalerInModeInitialChangesOnlyNewPods(t *testing.T) {
	w := newResizingWorld(t, 3, "")
	w.setAutoscaling(true)
	w.recommend("Initial", "1Gi")
	w.linger(time.Hour)
	w.settleAt("128Mi", 3)
	if got := w.cluster().Status.Template.Resources; len(got.Requests) > 0 {
		t.Errorf("a rollback would lead to %v, which no Pod has tried", got)
	}
	w.deletePod(w.randomMember().Name)
	w.waitFor("the new Pod has the recommendation", func() bool { return w.countWith("1Gi") == 1 && w.countServing() == 3 })
	w.setVersion("3.7.4")
	w.settleAt("1Gi", 0)
}

func TestRecommendationOutlastsALostStatus(t *testing.T) {
	w := newResizingWorld(t, 1, "")
	w.setMemory("256Mi", "512Mi")
	w.settleAt("256Mi", 1)
	w.recommend("Auto", "1Gi")
	w.setAutoscaling(true)
	w.settleAt("1Gi", 1)
	w.pending = corev1.PodReasonDeferred // etcd uses more than the limit of the spec
	c := w.cluster()
	c.Status = v1alpha2.EtcdClusterStatus{}
	w.must(w.store.Status().Update(t.Context(), c))
	w.waitFor("the status is back", func() bool {
		if w.countWith("1Gi") != 1 {
			t.Fatal("the member has lost its memory")
		}
		return w.ready()
	})
	w.settleAt("1Gi", 1)
}
