package resource_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// Pods of version 0.5 have no annotation that describes their image.
func TestAnInheritedPodMayHaveACustomImage(t *testing.T) {
	c := plainCluster()
	c.Status.Template = &v1alpha2.MemberTemplate{ImageTagSuffix: "-fips"}
	pod := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{
		{Name: "etcd", Image: "etcd:v3.6.16-fips", Command: []string{"etcd"}},
	}}}
	if got := memberpod.VersionOf(pod); got != "3.6.16" {
		t.Errorf("its version is %q", got)
	}
	if resource.HasUntestedCustomization(c, pod) {
		t.Error("damaged data would be blamed on the image, and the member would not be replaced")
	}
}
