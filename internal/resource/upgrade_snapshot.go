package resource

import (
	"strconv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// UpgradeSnapshot returns the EtcdSnapshot that is taken before the version of c changes. spec says where it is stored.
// It stays when c is deleted; only users delete it.
func UpgradeSnapshot(c *v1alpha2.EtcdCluster, spec v1alpha2.EtcdSnapshotSpec, at metav1.Time) *v1alpha2.EtcdSnapshot {
	spec.ClusterRef = corev1.LocalObjectReference{Name: c.Name}
	spec.DeletionPolicy = v1alpha2.SnapshotRetain
	return &v1alpha2.EtcdSnapshot{
		Namespace: c.Namespace,
		Name:      c.Name + "-before-" + c.Spec.Version + "-" + strconv.FormatInt(at.Unix(), 36),
		Labels:    map[string]string{v1alpha2.LabelCluster: c.Name, v1alpha2.LabelBeforeVersion: c.Spec.Version},
		Spec:      spec,
	}
}

// SafetySnapshot returns the safety snapshot that is taken before a recovery stops in-memory members. Only users delete it.
func SafetySnapshot(c *v1alpha2.EtcdCluster, spec v1alpha2.EtcdSnapshotSpec) *v1alpha2.EtcdSnapshot {
	s := UpgradeSnapshot(c, spec, metav1.Time{})
	s.Name = c.Name + "-before-restore-" + strconv.FormatInt(intent.LastRecoveryNumber(c), 10)
	delete(s.Labels, v1alpha2.LabelBeforeVersion)
	return s
}
