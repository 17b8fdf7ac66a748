package cluster

import (
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

// Builder watches EtcdClusters and all objects that carry their label or belong to them. Damaged clusters are reconciled first.
func (r *Reconciler) Builder(mgr ctrl.Manager) *ctrl.Builder {
	b := ctrl.NewControllerManagedBy(mgr).
		For(&v1alpha2.EtcdCluster{}).
		Watches(&v1alpha2.EtcdCluster{}, requeue.OnDamage(isDamaged, watch.Itself)).
		Watches(&v1alpha2.EtcdMember{}, requeue.OnDamage(isDamaged, watch.ByCluster))
	for _, o := range []client.Object{
		&v1alpha2.EtcdMember{}, &corev1.Pod{}, &corev1.PersistentVolumeClaim{}, &corev1.Service{}, &policyv1.PodDisruptionBudget{},
	} {
		b = b.Watches(o, handler.EnqueueRequestsFromMapFunc(watch.ByCluster))
	}
	if r.Observer.Global != nil { // the operator may read Nodes
		b = b.Watches(&corev1.Node{}, handler.EnqueueRequestsFromMapFunc(r.clustersOnNode), builder.WithPredicates(cordonChanged()))
	}
	return b
}

// isDamaged reports whether the status shows a failure of a member, or that a formed cluster is not known to have all its voters.
func isDamaged(o client.Object) bool {
	switch o := o.(type) {
	case *v1alpha2.EtcdMember:
		return o.Status.Failure != nil
	case *v1alpha2.EtcdCluster:
		return o.Status.ClusterID != "" && !meta.IsStatusConditionFalse(o.Status.Conditions, v1alpha2.ConditionDegraded)
	}
	return false
}
