package connection

import (
	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/handler"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

// Builder watches the ConfigMap <cluster>-connection, and the EtcdClusters and EtcdMembers that its content depends on.
func (r *Reconciler) Builder(mgr ctrl.Manager) *ctrl.Builder {
	return ctrl.NewControllerManagedBy(mgr).
		For(&v1alpha2.EtcdCluster{}).
		Watches(&v1alpha2.EtcdMember{}, handler.EnqueueRequestsFromMapFunc(watch.ByLabel(v1alpha2.LabelCluster))).
		Watches(&corev1.ConfigMap{}, handler.EnqueueRequestsFromMapFunc(watch.ByLabel(v1alpha2.LabelCluster)))
}
