package resource

import (
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const volumePromotion = "promotion"

// IsStandby reports whether a cluster follows an archive instead of serving. It stays one until the operator has recorded its promotion.
func IsStandby(c *v1alpha2.EtcdCluster) bool {
	return (c.Spec.Standby || c.Status.Standby != nil) && c.Status.Promotion == nil && c.Status.ClusterID == ""
}

// AsksForPromotion reports whether a person has asked a standby to serve: in its manifest, or with an annotation.
func AsksForPromotion(c *v1alpha2.EtcdCluster) bool {
	return !c.Spec.Standby || c.UID != "" && c.Annotations[v1alpha2.AnnotationPromote] == string(c.UID)
}

// OverwriteRequest returns the value of AnnotationOverwriteAccess for c.
func OverwriteRequest(c *v1alpha2.EtcdCluster, what v1alpha2.Overwrite) string {
	return string(what) + "-" + string(c.UID)
}

// OverwriteOf returns what spec.auth may replace of the primary's access, or an empty string.
func OverwriteOf(c *v1alpha2.EtcdCluster) v1alpha2.Overwrite {
	for _, what := range []v1alpha2.Overwrite{v1alpha2.OverwriteRoot, v1alpha2.OverwriteAll} {
		if c.Annotations[v1alpha2.AnnotationOverwriteAccess] == OverwriteRequest(c, what) {
			return what
		}
	}
	return ""
}

// IsUnstarted reports whether m belongs to a standby, and has no data of etcd yet. Such a member can take any setting. After the promotion,
// only a failed restore proves that. m may be nil.
func IsUnstarted(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) bool {
	if m == nil || m.Spec.Restore == nil || !m.Spec.Restore.Standby || c.Status.ClusterID != "" || m.Status.Incarnation != nil {
		return false
	}
	return IsStandby(c) || m.Status.Failure != nil && m.Status.Failure.Reason == v1alpha2.FailureRestore
}

// setFirstStart gives an unstarted member those settings of c that are fixed for all other members.
func setFirstStart(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) {
	m.Spec.PeerURL = DesiredPeerURLOf(c, m)
	m.Spec.InitialCluster = InitialCluster(Peer{Name: m.Name, URL: m.Spec.PeerURL})
	m.Spec.InitialAuth = RootLoginOf(c)
	if spec := RestoreOf(c); spec != nil && spec.Source != nil {
		m.Spec.Restore.Source = task.Source(*spec.Source)
		m.Spec.Restore.Until = spec.Until.DeepCopy()
	}
}

// FirstStartChanges names those of these settings that m lacks.
func FirstStartChanges(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) (fields []string) {
	wanted := m.DeepCopy()
	setFirstStart(c, wanted)
	if wanted.Spec.PeerURL != m.Spec.PeerURL {
		fields = append(fields, "tls.peer")
	}
	if wanted.Spec.InitialAuth != m.Spec.InitialAuth {
		fields = append(fields, "auth")
	}
	if !equality.Semantic.DeepEqual(wanted.Spec.Restore, m.Spec.Restore) {
		fields = append(fields, "bootstrap")
	}
	return fields
}

// RenewStandby gives an unstarted member all settings of c, and a new Pod.
func RenewStandby(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) {
	setFirstStart(c, m)
	UpdateForRestart(c, m, m.Spec.PeerURL, false)
	delete(m.Annotations, v1alpha2.AnnotationTemplate) // an equal template does not make the present Pod current
}

// ComparesAccess reports whether the Pod of a standby keeps the password of its primary's root. Those of older operators replace it.
func ComparesAccess(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool {
		return v.Name == volumePromotion && v.Projected != nil && len(v.Projected.Sources) > 1
	})
}

// addFetchAccess gives a fetch access to its data. That of a standby runs for months, so it gets files, which follow their Secrets.
func addFetchAccess(pod *corev1.PodSpec, m *v1alpha2.EtcdMember) {
	from := m.Spec.Restore
	if !from.Standby {
		addStoreAccess(pod, from.Source, true)
		return
	}
	addLastingStoreAccess(pod, from.Source)
	addPrivateKeys(pod, from.Source)
	field := &corev1.ObjectFieldSelector{APIVersion: "v1", FieldPath: "metadata.annotations['" + v1alpha2.AnnotationPromoted + "']"}
	promoted := corev1.DownwardAPIVolumeFile{Path: path.Base(task.PromotedPath), FieldRef: field}
	operators := corev1.LocalObjectReference{Name: OperatorRootName(m.Spec.ClusterName)}
	mountFiles(pod, volumePromotion, path.Dir(task.PromotedPath), []corev1.VolumeProjection{
		{DownwardAPI: &corev1.DownwardAPIProjection{Items: []corev1.DownwardAPIVolumeFile{promoted}}},
		{Secret: &corev1.SecretProjection{LocalObjectReference: operators, Items: keyItems(task.DeclaredAccessFile), Optional: new(true)}},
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
