package observe

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// Each claim is bound and has a capacity of 1Gi, unless the case changes that.
func TestDiskState(t *testing.T) {
	now := time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC)
	storage := func(size string) corev1.ResourceList {
		return corev1.ResourceList{corev1.ResourceStorage: resource.MustParse(size)}
	}
	for name, tc := range map[string]struct {
		requested, wanted string // the size in the EtcdMember, and the size in the EtcdCluster
		class             class
		change            func(*corev1.PersistentVolumeClaim)
		want              model.Disk
	}{
		"a volume of the wanted size": {requested: "1Gi", wanted: "1Gi"},
		"a volume larger than wanted": {requested: "1Gi", wanted: "512Mi"},
		"an expansion that was not requested yet": {
			requested: "1Gi", wanted: "2Gi", class: classExpands,
			want: model.Disk{TooSmall: true, NotRequested: true, Progress: "it has 1Gi of 2Gi"},
		},
		"an expansion that was requested": {
			requested: "2Gi", wanted: "2Gi", class: classExpands, want: model.Disk{TooSmall: true, Progress: "it has 1Gi of 2Gi"},
		},
		"a StorageClass that does not allow expansion": {
			requested: "1Gi", wanted: "2Gi", class: classNotExpandable,
			want: model.Disk{TooSmall: true, NotRequested: true, NotExpandable: true, Progress: "it has 1Gi of 2Gi"},
		},
		"a volume of unknown size": {
			requested: "1Gi", wanted: "1Gi", class: classNotExpandable, change: func(c *corev1.PersistentVolumeClaim) { c.Status.Capacity = nil },
		},
		"a volume that is being deleted": {
			requested: "1Gi", wanted: "1Gi", class: classNotExpandable,
			change: func(c *corev1.PersistentVolumeClaim) { c.DeletionTimestamp = new(metav1.NewTime(now)) },
		},
		"a volume that does not exist yet": {
			requested: "1Gi", wanted: "2Gi", want: model.Disk{NotRequested: true},
			change: func(c *corev1.PersistentVolumeClaim) { c.Status = corev1.PersistentVolumeClaimStatus{} },
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := &v1alpha2.EtcdMember{Spec: v1alpha2.EtcdMemberSpec{Storage: v1alpha2.StorageSpec{Size: resource.MustParse(tc.requested)}}}
			pvc := &corev1.PersistentVolumeClaim{
				Spec:   corev1.PersistentVolumeClaimSpec{StorageClassName: new("ssd")},
				Status: corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimBound, Capacity: storage("1Gi")},
			}
			if tc.change != nil {
				tc.change(pvc)
			}
			s := &State{classes: map[string]class{"ssd": tc.class}}
			target := &v1alpha2.EtcdCluster{Spec: v1alpha2.EtcdClusterSpec{Storage: v1alpha2.StorageSpec{Size: resource.MustParse(tc.wanted)}}}
			if got := s.classes.diskState(target, &Member{Object: m, PVC: pvc}, now); got != tc.want {
				t.Errorf("got  %+v,\nwant %+v", got, tc.want)
			}
		})
	}
}

// The PVC has 1Gi and asks for 1Ti, and the spec was then corrected to 2Gi. Before Kubernetes 1.32, a PVC can never ask for less than
// before, so only a new member can get the wanted size. A refusal for another reason, such as a quota, causes no replacement.
func TestMemberIsReplacedIfItsPVCCannotLowerATooLargeRequest(t *testing.T) {
	s := healthyState()
	m := s.Members[0]
	s.Cluster.Spec.Storage.Size, m.Object.Spec.Storage.Size = resource.MustParse("2Gi"), resource.MustParse("2Gi")
	m.PVC.Spec.StorageClassName, s.classes = new("fast"), map[string]class{"fast": classExpands}
	m.PVC.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Ti")}
	m.PVC.Status = corev1.PersistentVolumeClaimStatus{
		Phase: corev1.ClaimBound, Capacity: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")},
	}
	for message, want := range map[string]string{
		"spec.resources.requests.storage: Forbidden: field can not be less than previous value": "storage.size",
		"exceeded quota: tenant": "",
	} {
		m.Object.Status.Conditions = []metav1.Condition{{
			Type: v1alpha2.ConditionVolumeExpanding, Status: metav1.ConditionTrue, Reason: v1alpha2.ReasonExpansionRefused, Message: message,
		}}
		if got := BuildCluster(s, noon).Members[0].ReplacementChanges; got != want {
			t.Errorf("%s: the member has to be replaced for %q, want %q", message, got, want)
		}
	}
}

// Some storage drivers grow the file system only when a Pod starts, so the member gets one restart.
// A second restart, while the old Pod still ends or waits for a user to delete it, would lead to endless restarts.
func TestVolumeThatGrowsAtRestartGetsOneRestart(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*Member)
		want   bool
	}{
		"after its node had a minute to expand it": {func(*Member) {}, true},
		"not earlier": {func(m *Member) {
			m.PVC.Status.Conditions[0].LastTransitionTime = metav1.NewTime(noon.Add(-nodeExpansionTimeout + 1))
		}, false},
		"not if the member restarts anyway":          {func(m *Member) { m.Object.Spec.Start = 1 }, false},
		"not if the Pod is newer than the expansion": {func(m *Member) { m.Pod.CreationTimestamp = metav1.NewTime(noon) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := healthyState()
			m := s.Members[0]
			s.Cluster.Spec.Storage.Size, m.Object.Spec.Storage.Size = resource.MustParse("2Gi"), resource.MustParse("2Gi")
			s.Cluster.Spec.UpdateStrategy.Type = v1alpha2.UpdateOnDelete
			m.Pod.CreationTimestamp = metav1.NewTime(noon.Add(-time.Hour))
			m.PVC.Spec.StorageClassName, s.classes = new("offline"), map[string]class{"offline": classExpands}
			m.PVC.Status = corev1.PersistentVolumeClaimStatus{
				Phase: corev1.ClaimBound, Capacity: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")},
				Conditions: []corev1.PersistentVolumeClaimCondition{{
					Type: corev1.PersistentVolumeClaimFileSystemResizePending, Status: corev1.ConditionTrue,
					LastTransitionTime: metav1.NewTime(noon.Add(-nodeExpansionTimeout)),
				}},
			}
			tc.change(m)
			member := BuildCluster(s, noon).Members[0]
			if got := strings.Contains(member.RestartChanges, "volume"); got != tc.want || member.OverridesOnDelete {
				t.Errorf("the member needs a restart for %q; urgent: %t, want false", member.RestartChanges, member.OverridesOnDelete)
			}
		})
	}
}
