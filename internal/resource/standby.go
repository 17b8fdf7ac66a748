package resource

import (
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// A standby has one member, whose fetch init container keeps replaying the primary's archive, so etcd does not start. To promote the
// standby, the operator annotates the Pod. The container sees that through the downward API, finishes, and etcd starts.

const volumePromotion = "promotion"

// ComparesAccess reports whether a standby's Pod compares spec.auth with the primary's users, and keeps the primary's root password. A
// running Pod that does not mount the declared users overwrites the password.
func ComparesAccess(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool {
		return v.Name == volumePromotion && v.Projected != nil && len(v.Projected.Sources) > 1
	})
}

// addFetchAccess gives the fetch container the store credentials. A standby's fetch runs for months, so it gets mounted files, which the
// kubelet updates when a Secret changes.
func addFetchAccess(pod *corev1.PodSpec, m *v1alpha2.EtcdMember) {
	from := m.Spec.Restore
	if !from.Standby {
		addStoreAccess(pod, from.Source, true)
		return
	}
	addRotatableStoreAccess(pod, from.Source)
	addPrivateKeys(pod, from.Source)
	field := &corev1.ObjectFieldSelector{APIVersion: "v1", FieldPath: "metadata.annotations['" + v1alpha2.AnnotationPromoted + "']"}
	promoted := corev1.DownwardAPIVolumeFile{Path: path.Base(task.PromotedPath), FieldRef: field}
	rootSecret := corev1.LocalObjectReference{Name: identity.OperatorRootName(m.Spec.ClusterName)}
	mountFiles(pod, volumePromotion, path.Dir(task.PromotedPath), []corev1.VolumeProjection{
		{DownwardAPI: &corev1.DownwardAPIProjection{Items: []corev1.DownwardAPIVolumeFile{promoted}}},
		{Secret: &corev1.SecretProjection{LocalObjectReference: rootSecret, Items: keyItems(task.DeclaredAccessFile), Optional: new(true)}},
	})
}

func annotatePromotion(m *v1alpha2.EtcdMember, in PodIntent, pod *corev1.Pod) {
	if !in.MayServe || m.Spec.Restore == nil || !m.Spec.Restore.Standby {
		return
	}
	value := "true"
	if in.ReplacesRoot {
		value = task.PromotedWithNewRoot
	}
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationPromoted, value)
}
