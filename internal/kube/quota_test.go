package kube

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
)

// The old Pod frees one Pod and 1Gi of requested memory: etcd and the sidecar count, the plain init container does not. The new Pod
// fits if requested + used - freed is at most limited. A refusal in another form counts as not fitting.
func TestAQuotaIsComparedWithTheDifferenceBetweenOldAndNewPod(t *testing.T) {
	asking := func(memory string) corev1.ResourceRequirements {
		return corev1.ResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceMemory: apiresource.MustParse(memory)}}
	}
	old := &corev1.Pod{Spec: corev1.PodSpec{
		InitContainers: []corev1.Container{
			{Name: "install", Resources: asking("768Mi")},
			{Name: "mesh", Resources: asking("256Mi"), RestartPolicy: new(corev1.ContainerRestartPolicyAlways)},
		},
		Containers: []corev1.Container{{Name: "etcd", Resources: asking("768Mi")}},
	}}
	for refusal, fits := range map[string]bool{
		"exceeded quota: q, requested: requests.memory=2Gi, used: requests.memory=3Gi, limited: requests.memory=4Gi": true,
		"exceeded quota: q, requested: requests.memory=3Gi, used: requests.memory=3Gi, limited: requests.memory=4Gi": false,
		"exceeded quota: q, requested: memory=2Gi,pods=1, used: memory=3Gi,pods=3, limited: memory=4Gi,pods=3":       true,
		"exceeded quota: q, requested: count/pods=1, used: count/pods=4, limited: count/pods=3":                      false,
		"exceeded quota: q, requested: limits.cpu=1, used: limits.cpu=1, limited: limits.cpu=1":                      false,
		"exceeded quota in another language":                                                                         false,
		"failed quota: q: must specify limits.memory for: etcd":                                                      false,
		"exceeded quota: a, b, requested: pods=1, used: pods=3, limited: pods=3 (with a text that a proxy appended)": true,
	} {
		if got := FitsInPlaceOf(old, refusal); got != fits {
			t.Errorf("%s: fits %t, want %t", refusal, got, fits)
		}
	}
}
