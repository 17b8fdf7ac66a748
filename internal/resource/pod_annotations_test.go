package resource_test

import (
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// The cluster autoscaler evicts a Pod with local volumes only if this annotation lists them. The volumes "launcher" and "state" have no
// data of etcd.
func TestPodsNameLocalVolumesThatAnAutoscalerMayDelete(t *testing.T) {
	const annotation = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"
	c := fullCluster()
	c.Spec.Storage.Medium = v1alpha2.StorageMediumDefault
	m := resource.Member(c, resource.MemberIntent{Ordinal: 1})
	pod := resource.Pod(m, resource.PodIntent{})
	if got := pod.Annotations[annotation]; got != "launcher,state" {
		t.Errorf("got %q", got)
	}
	delete(pod.Annotations, annotation)
	if !resource.HasCurrentMetadata(resource.Pod(m, resource.PodIntent{}), pod) {
		t.Error("an existing Pod without the annotation would be changed")
	}
	m.Spec.Storage.Medium = v1alpha2.StorageMediumMemory
	if got, named := resource.Pod(m, resource.PodIntent{}).Annotations[annotation]; named {
		t.Errorf("an eviction would lose the data in memory, but the Pod lets the autoscaler delete %q", got)
	}
}

func TestKubectlUsesTheContainerOfEtcdInNewPods(t *testing.T) {
	const annotation = "kubectl.kubernetes.io/default-container"
	m := resource.Member(fullCluster(), resource.MemberIntent{Ordinal: 1})
	m.Spec.Start = 1
	pod := resource.Pod(m, resource.PodIntent{})
	if got := pod.Annotations[annotation]; got != "etcd" {
		t.Errorf("got %q", got)
	}
	delete(pod.Annotations, annotation)
	if !resource.HasCurrentMetadata(resource.Pod(m, resource.PodIntent{}), pod) || resource.IsStale(m, pod) {
		t.Error("an existing Pod without the annotation would be changed or restarted")
	}
	m.Spec.AdditionalMetadata = &v1alpha2.AdditionalMetadata{Annotations: map[string]string{annotation: "mesh"}}
	if got := resource.Pod(m, resource.PodIntent{}).Annotations[annotation]; got != "mesh" {
		t.Errorf("the value of the user is replaced by %q", got)
	}
}
