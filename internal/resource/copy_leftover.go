package resource

import (
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// A namespace that is restored from a backup can contain objects that still point to the original cluster. This file identifies them.

// RefersToOriginal reports whether o belongs to the cluster that c was copied from: its connection ConfigMap, a Secret with a key, or an
// agent. Secrets and agents count only if c itself is a copy. Otherwise they may be originals, and deleting a key could be irreversible.
func RefersToOriginal(o metav1.Object, c *v1alpha2.EtcdCluster) bool {
	switch o := o.(type) {
	case *corev1.ConfigMap:
		hasFormed := c.Status.ClusterID != ""
		return o.Name == identity.ConnectionName(c.Name) && identity.IsPreviousOrphan(o, c.Name, c.UID) && !hasFormed
	case *corev1.Secret:
		isKey := IsTokenKeySecret(o) || o.Labels[v1alpha2.LabelMember] != "" || o.Name == identity.OperatorRootName(c.Name)
		return isKey && identity.IsPreviousOrphan(o, c.Name, c.UID) && identity.IsCopiedCluster(c)
	case *corev1.Pod, *batchv1.Job:
		return isStrayAgent(o, c) && identity.IsCopiedCluster(c)
	}
	return false
}

func isStrayAgent(o metav1.Object, c *v1alpha2.EtcdCluster) bool {
	labels := o.GetLabels()
	isAgent := labels[v1alpha2.LabelSnapshotOf] == SnapshotLabel(c.Name) && labels[identity.LabelManagedBy] == "etcd-operator"
	isOwned := len(o.GetOwnerReferences()) > 0 || labels[v1alpha2.LabelClusterUID] == string(c.UID)
	return isAgent && !isOwned && o.GetDeletionTimestamp() == nil
}

// IsPreviousMember reports whether o is an original EtcdMember or Pod of a previous cluster with the same name. It may still be serving.
func IsPreviousMember(o metav1.Object, c *v1alpha2.EtcdCluster) bool {
	labels := o.GetLabels()
	isPrevious := labels[v1alpha2.LabelMember] != "" && labels[v1alpha2.LabelClusterUID] != string(c.UID)
	switch o := o.(type) {
	case *v1alpha2.EtcdMember:
		return isPrevious && !identity.IsCopiedMember(o)
	case *corev1.Pod:
		return isPrevious && !memberpod.IsCopiedPod(o)
	}
	return false
}
