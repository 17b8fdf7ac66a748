package resource

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// annotationServiceAccount on a Job names the ServiceAccount that its cluster had. Admission policies may change the Pod template.
const annotationServiceAccount = "etcd-operator.cozystack.io/service-account"

// useStoreAccount replaces the cluster's ServiceAccount with that of a store, if the store names one. No API token is mounted for either.
func useStoreAccount(pod *corev1.PodSpec, at v1alpha2.SnapshotLocation) {
	pod.ServiceAccountName = cmp.Or(task.ServiceAccountOf(at), pod.ServiceAccountName)
}

// ForBackups returns c with the settings for backup Pods. They keep the members' ServiceAccount while the startup check cannot run with a
// new one, so that a wrong name stops no backup.
func ForBackups(c *v1alpha2.EtcdCluster) *v1alpha2.EtcdCluster {
	settings := WithoutFailedSettings(c)
	recorded := c.Status.Template
	if recorded == nil || recorded.ServiceAccountName == settings.Spec.ServiceAccountName || !isStartupCheckPrevented(c) {
		return settings
	}
	settings = settings.DeepCopy()
	settings.Spec.ServiceAccountName = recorded.ServiceAccountName
	return settings
}

// isStartupCheckPrevented does not compare hashes: the check may be for another version than that of the spec.
func isStartupCheckPrevented(c *v1alpha2.EtcdCluster) bool {
	r := c.Status.Rollout
	return r != nil && r.Rehearsal != nil && r.Rehearsal.Result == v1alpha2.RehearsalPrevented
}
