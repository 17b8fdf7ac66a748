// Package takeover tells the other controllers whether they may already work on a cluster that version 0.5 of the
// operator created. Until the cluster is taken over, its members lack the labels and records that these controllers
// need. The cluster controller does the take-over.
package takeover

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// Part is the part that a controller plays in a take-over: a function that reports whether the controller may work on a cluster in the
// current phase. The phases are Preparing, Settling and Complete. Outside a take-over, every controller works.
type Part func(*v1alpha2.EtcdCluster) bool

// Never is for controllers that wait until the take-over is complete.
func Never(*v1alpha2.EtcdCluster) bool { return false }

// Settling is for controllers that already work in the phase Settling, in which all members have the labels of this operator.
func Settling(c *v1alpha2.EtcdCluster) bool { return phaseOf(c) == v1alpha2.TakeOverSettling }

// Securing is for the controller that creates certificates. It works in the phase Preparing until the certificates exist, because the
// converted EtcdMembers refer to them, and again in the phase Settling.
func Securing(c *v1alpha2.EtcdCluster) bool {
	return Settling(c) || phaseOf(c) == v1alpha2.TakeOverPreparing && !resource.CanSecure(c)
}

func phaseOf(c *v1alpha2.EtcdCluster) v1alpha2.TakeOverPhase {
	if c.Status.TakeOver == nil {
		return ""
	}
	return c.Status.TakeOver.Phase
}

// Await wraps r, a reconciler of EtcdClusters. The result skips a cluster while it is being taken over, unless works returns true for it.
func Await(from client.Reader, works Part, r reconcile.Reconciler) reconcile.Reconciler {
	return reconcile.Func(func(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
		waits, err := mustWait(ctx, from, req.NamespacedName, works)
		if err != nil || waits {
			return reconcile.Result{}, err
		}
		return r.Reconcile(ctx, req)
	})
}

func mustWait(ctx context.Context, from client.Reader, key types.NamespacedName, works Part) (bool, error) {
	c := &v1alpha2.EtcdCluster{}
	if err := from.Get(ctx, key, c); err != nil {
		return false, client.IgnoreNotFound(err) // the controller itself handles a deleted cluster
	}
	var members v1alpha2.EtcdMemberList
	err := from.List(ctx, &members, client.InNamespace(key.Namespace), client.MatchingLabels{v1alpha2.LabelCluster: key.Name},
		client.UnsafeDisableDeepCopy)
	if err != nil {
		return false, fmt.Errorf("list EtcdMembers: %w", err)
	}
	return resource.IsTakeOverOpen(c, members.Items) && !works(c), nil
}
