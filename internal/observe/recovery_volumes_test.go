package observe

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// endBesideProxy lets the container of a Pod exit. A container that a service mesh has added keeps the Pod running.
func endBesideProxy(pod *corev1.Pod, code int32) {
	pod.Status = corev1.PodStatus{Phase: corev1.PodRunning, ContainerStatuses: []corev1.ContainerStatus{
		{Name: "proxy", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
		{Name: pod.Spec.Containers[0].Name, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: code}}},
	}}
}

func TestASweepIsCompleteAlthoughAProxyStillRuns(t *testing.T) {
	c, pvc := &v1alpha2.EtcdCluster{}, &corev1.PersistentVolumeClaim{Name: "data-a"}
	storage.SetUnusedData(pvc, []storage.UnusedData{{Directory: "member-4/data"}})
	pod := resource.CleanupPod(c, pvc.Name, "member-4/data", resource.AgentIntent{})
	s := &State{Cluster: c, SetAside: []*corev1.PersistentVolumeClaim{pvc}}
	s.recovery.recoveryPods = []*corev1.Pod{pod}
	for _, code := range []int32{0, 1} {
		endBesideProxy(pod, code)
		if got := s.Recovery().unusedData(noon); len(got) != 1 || (got[0].Cleanup == model.CleanupDone) != (code == 0) {
			t.Errorf("after the exit code %d: %+v", code, got)
		}
	}
}

func TestAKilledReaderIsReplacedAlthoughAProxyStillRuns(t *testing.T) {
	for _, recovery := range []*v1alpha2.RecoveryStatus{nil, {Phase: v1alpha2.RecoveryChecking, Request: v1alpha2.RecoverySpec{Token: "t"}}} {
		s := &State{Cluster: &v1alpha2.EtcdCluster{Status: v1alpha2.EtcdClusterStatus{Recovery: recovery}}}
		source := s.Recovery().addSource("data-a", model.OnVolume, resource.RestoreMemberData("data-a", "data"))
		source.inspectionPod = resource.InspectionPod(s.Cluster, "reader", source.Restore, resource.AgentIntent{})
		if s.Recovery().describePod(source.inspectionPod, noon).IsLeftover() {
			t.Error("a reader is replaced before it has started")
		}
		endBesideProxy(source.inspectionPod, 137)
		if !s.Recovery().describePod(source.inspectionPod, noon).IsLeftover() {
			t.Errorf("the Pod stays without its container %s", source.inspectionPod.Spec.Containers[0].Name)
		}
	}
}
