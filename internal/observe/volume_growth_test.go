package observe

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

func TestOnlyMemberThatAFullVolumeHasStoppedGetsRoom(t *testing.T) {
	s, size := healthyState(), apiresource.MustParse("1Gi")
	m := s.Members[0]
	s.Cluster.Spec.Storage.Size, s.Cluster.Spec.Storage.MaxSize, m.Object.Spec.Storage.Size = size, new(apiresource.MustParse("8Gi")), size
	m.Probe, m.Object.Status.Failure = ProbeResult{}, &v1alpha2.MemberFailure{Reason: v1alpha2.FailureDiskFull}
	m.Pod, m.PVC = resource.Pod(m.Object, resource.PodIntent{}), resource.PVC(m.Object)
	m.PVC.Status.Phase, m.PVC.Status.Capacity = corev1.ClaimBound, corev1.ResourceList{corev1.ResourceStorage: size}
	if got := BuildCluster(s, noon).Members[0]; got.Quota != 512*mib || got.RestartChanges != "" {
		t.Errorf("the quota, which stands for the size of its database, is %d; it restarts for %q", got.Quota, got.RestartChanges)
	}

	m.Object.Spec.VolumeGrowth = intent.Growth(2<<30, 1<<30)
	storage.Expand(m.Object, m.PVC)
	m.PVC.Status.Conditions = []corev1.PersistentVolumeClaimCondition{{
		Type: corev1.PersistentVolumeClaimFileSystemResizePending, Status: corev1.ConditionTrue,
		LastTransitionTime: metav1.NewTime(noon.Add(-time.Hour)),
	}}
	if BuildCluster(s, noon).Members[0].RestartChanges == "" {
		t.Error("it gets no new Pod, although its file system grows only then")
	}
}

func TestNewVolumesAreAsLargeAsOneThatWasEnlargedByHand(t *testing.T) {
	for _, tc := range []struct{ requested, capacity, want string }{
		{"2Gi", "2Gi", "2Gi"}, {"2Gi", "1Gi", "<nil>"}, {"1Gi", "500Gi", "<nil>"},
	} {
		s := healthyState()
		m := s.Members[0]
		m.Object.Spec.Storage.Size = apiresource.MustParse("1Gi")
		m.Object.Status.IsVoter = true
		m.PVC = resource.PVC(m.Object)
		m.PVC.Spec.Resources.Requests[corev1.ResourceStorage] = apiresource.MustParse(tc.requested)
		m.PVC.Status.Phase = corev1.ClaimBound
		m.PVC.Status.Capacity = corev1.ResourceList{corev1.ResourceStorage: apiresource.MustParse(tc.capacity)}
		if got := s.GrownVolumeSize().String(); got != tc.want {
			t.Errorf("%+v: got %s", tc, got)
		}
	}
}

func TestStandbyGetsTheQuotaOfItsGrownVolume(t *testing.T) {
	s := healthyState()
	s.standbySize = 400 * mib
	m := s.Members[0]
	m.Probe = ProbeResult{}
	m.Object.Spec.Storage.Size = apiresource.MustParse("1Gi")
	m.Pod = resource.Pod(m.Object, resource.PodIntent{})
	m.Object.Spec.VolumeGrowth = intent.Growth(2<<30, 2<<30)
	if !s.needsGrownQuota(m) {
		t.Error("its first Pod stays")
	}
	m.Pod = resource.Pod(m.Object, resource.PodIntent{})
	if s.needsGrownQuota(m) {
		t.Error("its next Pod is replaced too")
	}
}
