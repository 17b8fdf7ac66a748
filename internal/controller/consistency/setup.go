package consistency

import (
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/handler"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

// ComparisonTimeout limits one reconcile. After a CORRUPT alarm, that may include HashKV of a large database.
const ComparisonTimeout = 30 * time.Minute

// Builder watches the objects whose changes can make a comparison due.
func (r *Reconciler) Builder(mgr ctrl.Manager) *ctrl.Builder {
	return ctrl.NewControllerManagedBy(mgr).
		For(&v1alpha2.EtcdCluster{}).
		Watches(&v1alpha2.EtcdMember{}, handler.EnqueueRequestsFromMapFunc(watch.ByLabel(v1alpha2.LabelCluster)))
}
