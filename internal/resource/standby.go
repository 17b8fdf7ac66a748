package resource

import (
	"path"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const volumePromotion = "promotion"

// IsStandby reports whether a cluster follows an archive instead of serving.
func IsStandby(c *v1alpha2.EtcdCluster) bool { return c.Spec.Standby && c.Status.ClusterID == "" }

// addFetchAccess gives a fetch access to its data. That of a standby runs for months, so it gets files, which follow their Secrets.
func addFetchAccess(pod *corev1.PodSpec, from *v1alpha2.MemberRestore) {
	if !from.Standby {
		addStoreAccess(pod, from.Source, true)
		return
	}
	addLastingStoreAccess(pod, from.Source)
	addPrivateKeys(pod, from.Source)
	field := &corev1.ObjectFieldSelector{APIVersion: "v1", FieldPath: "metadata.annotations['" + v1alpha2.AnnotationPromoted + "']"}
	mountFiles(pod, volumePromotion, path.Dir(task.PromotedPath), []corev1.VolumeProjection{{DownwardAPI: &corev1.DownwardAPIProjection{
		Items: []corev1.DownwardAPIVolumeFile{{Path: path.Base(task.PromotedPath), FieldRef: field}},
	}}})
}

func annotatePromotion(m *v1alpha2.EtcdMember, in PodIntent, pod *corev1.Pod) {
	if in.MayServe && m.Spec.Restore != nil && m.Spec.Restore.Standby {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationPromoted, "true")
	}
}
