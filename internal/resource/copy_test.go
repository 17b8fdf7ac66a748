package resource

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// TestVolumesKeepPruningToolsAway checks the annotations that keep Argo CD, Flux and Helm from deleting a volume: on a new volume, and
// on an existing one that lacks them. Values that others have set, "theirs", stay. Only the operator may set the UID of the member.
func TestVolumesKeepPruningToolsAway(t *testing.T) {
	c := &v1alpha2.EtcdCluster{Namespace: "ns", Name: "demo", UID: "u1"}
	c.Spec.AdditionalMetadata = &v1alpha2.AdditionalMetadata{Annotations: map[string]string{
		"team": "a", "helm.sh/resource-policy": "theirs", v1alpha2.AnnotationMemberUID: "forged",
	}}
	m := Member(c, MemberIntent{Ordinal: 1})
	m.UID = "m1"
	created := PVC(m)
	existing := created.DeepCopy()
	existing.UID = "v1"
	existing.Annotations = map[string]string{v1alpha2.AnnotationMemberUID: "m1", "kustomize.toolkit.fluxcd.io/prune": "theirs"}
	if IsMemberRecordedOnPVC(m, existing) {
		t.Error("a volume without the annotations counts as marked, so it would never get them")
	}
	RecordMemberOnPVC(m, existing)
	for _, pvc := range []*corev1.PersistentVolumeClaim{created, existing} {
		for key, want := range map[string]string{
			"argocd.argoproj.io/sync-options":    "Prune=false,Delete=false",
			"argocd.argoproj.io/compare-options": "IgnoreExtraneous",
			"helm.sh/resource-policy":            "theirs",
			"team":                               "a",
			v1alpha2.AnnotationMemberUID:         "m1",
		} {
			if got := pvc.Annotations[key]; got != want {
				t.Errorf("%s is %q, want %q", key, got, want)
			}
		}
	}
	if got := existing.Annotations["kustomize.toolkit.fluxcd.io/prune"]; got != "theirs" {
		t.Errorf("the existing value of the Flux annotation was replaced by %q", got)
	}
	if !IsMemberRecordedOnPVC(m, existing) {
		t.Error("the volume does not count as marked after MarkClaim, so it would be written again and again")
	}
}

// The operator writes the UID of an object into an annotation of that object. A copy, for example from a backup tool, has the annotation
// of the original but a new UID.
func TestCopiesAreRecognized(t *testing.T) {
	pvc := &corev1.PersistentVolumeClaim{UID: "v1"}
	if identity.IsCopy(pvc) {
		t.Error("a volume without the annotation of its UID counts as a copy")
	}
	identity.RecordUID(pvc, pvc.UID)
	copied := pvc.DeepCopy()
	copied.UID = "v2"
	if identity.IsCopy(pvc) || !identity.IsCopy(copied) {
		t.Error("the original counts as a copy, or the volume with another UID does not")
	}
	pod := &corev1.Pod{UID: "p2", Annotations: map[string]string{v1alpha2.AnnotationUID: "p1"}}
	if !memberpod.IsCopiedPod(pod) {
		t.Error("a Pod with another UID than in its annotation does not count as a copy")
	}
	running := pod.DeepCopy()
	running.Status.ContainerStatuses = []corev1.ContainerStatus{
		{Name: memberpod.EtcdContainer, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
	}
	owned := pod.DeepCopy()
	owned.OwnerReferences = []metav1.OwnerReference{{Kind: "EtcdMember", UID: "m1", Controller: new(true)}}
	if memberpod.IsCopiedPod(running) || memberpod.IsCopiedPod(owned) {
		t.Error("a Pod that runs etcd or has an owner must never be deleted for its annotation")
	}
}
