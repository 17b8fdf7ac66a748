package resource

import (
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// excludeFromBackups is for objects that name their cluster's address or prefix. Velero restores ConfigMaps and Pods before the
// EtcdCluster, so they would be in use before the operator could delete them.
func excludeFromBackups(o *metav1.ObjectMeta) {
	metav1.SetMetaDataLabel(o, "velero.io/exclude-from-backup", "true")
}

// RefersToOriginal reports whether o has the address or a key of the cluster that c was copied from, or is one of its agents.
// Keys and agents count only beside a copy: without a backup, they may hold something that exists nowhere else.
func RefersToOriginal(o metav1.Object, c *v1alpha2.EtcdCluster) bool {
	switch o := o.(type) {
	case *corev1.ConfigMap:
		isTakenOver := c.Status.ClusterID != ""
		return o.Name == ConnectionName(c.Name) && IsLeftBehind(o, c.Name, c.UID) && !isTakenOver
	case *corev1.Secret:
		isKey := IsTokenKeySecret(o) || o.Labels[v1alpha2.LabelMember] != "" || o.Name == OperatorRootName(c.Name)
		return isKey && IsLeftBehind(o, c.Name, c.UID) && IsCopiedCluster(c)
	case *corev1.Pod, *batchv1.Job:
		return isStrayAgent(o, c) && IsCopiedCluster(c)
	}
	return false
}

func isStrayAgent(o metav1.Object, c *v1alpha2.EtcdCluster) bool {
	labels := o.GetLabels()
	isAgent := labels[v1alpha2.LabelSnapshotOf] == SnapshotLabel(c.Name) && labels[labelManagedBy] == "etcd-operator"
	isOwned := len(o.GetOwnerReferences()) > 0 || labels[v1alpha2.LabelClusterUID] == string(c.UID)
	return isAgent && !isOwned && o.GetDeletionTimestamp() == nil
}

// IsPreviousMember reports whether o is the EtcdMember or Pod of a previous cluster with the name of c, and no copy. It may still serve.
func IsPreviousMember(o metav1.Object, c *v1alpha2.EtcdCluster) bool {
	labels := o.GetLabels()
	isPrevious := labels[v1alpha2.LabelMember] != "" && labels[v1alpha2.LabelClusterUID] != string(c.UID)
	switch o := o.(type) {
	case *v1alpha2.EtcdMember:
		return isPrevious && !IsCopiedMember(o)
	case *corev1.Pod:
		return isPrevious && !IsCopiedPod(o)
	}
	return false
}
