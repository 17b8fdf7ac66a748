//go:build e2e

package e2e

import (
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// withLimits gives members limits. It also adds a required anti-affinity on the cluster's instance label. If the Pod of a snapshot had that
// label, it would find no node, because each node has a member.
func withLimits(o *v1alpha2.EtcdCluster) {
	limits := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("500m"), corev1.ResourceMemory: resource.MustParse("256Mi")}
	requests := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("20m"), corev1.ResourceMemory: resource.MustParse("64Mi")}
	o.Spec.Resources = corev1.ResourceRequirements{Limits: limits, Requests: requests}
	o.Spec.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{
			TopologyKey:   corev1.LabelHostname,
			LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"app.kubernetes.io/instance": o.Name}},
		}},
	}}
}

// TestSnapshotsWorkInTheNamespaceOfATenant takes, verifies and deletes a snapshot where a ResourceQuota requires limits, a LimitRange sets
// small default limits, and every node has a member.
func TestSnapshotsWorkInTheNamespaceOfATenant(t *testing.T) {
	parallel(t, 3)
	c := newCluster(t, replicas(3), withLimits)
	c.awaitReady(3)
	c.setQuota(corev1.ResourceList{corev1.ResourceLimitsCPU: resource.MustParse("4"), corev1.ResourceLimitsMemory: resource.MustParse("4Gi")})
	c.Expect(testbed.Create(c.ctx, &corev1.LimitRange{
		Namespace: c.namespace, Name: "small",
		Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{{Type: corev1.LimitTypeContainer, Default: corev1.ResourceList{
			corev1.ResourceCPU: resource.MustParse("50m"), corev1.ResourceMemory: resource.MustParse("64Mi"),
		}}}},
	})).To(gomega.Succeed())
	c.createPVC()
	c.createSnapshot("now", v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "disk"}}, withDataDeletion)
	c.awaitComplete("now")
	c.verifySnapshot("now", "Verified")
	c.deleteSnapshot("now")
}

// TestTheDeadlineOfASnapshotNamesTheQuota allows only one Pod in the namespace. The member is that Pod, so the Pod of the snapshot cannot
// be created. The snapshot must fail at its deadline, with a message that names the ResourceQuota as the cause.
func TestTheDeadlineOfASnapshotNamesTheQuota(t *testing.T) {
	parallel(t, 1)
	c := newCluster(t, replicas(1))
	c.awaitReady(1)
	c.setQuota(corev1.ResourceList{corev1.ResourcePods: resource.MustParse("1")})
	c.createPVC()
	c.createSnapshot("now", v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "disk"}}, func(s *v1alpha2.EtcdSnapshotSpec) {
		s.ActiveDeadlineSeconds = new(int64(30))
	})
	c.awaitSnapshot("now", v1alpha2.SnapshotFailed, v1alpha2.ConditionReady, "DeadlineExceeded", "exceeded quota")
}
