// Package legacyadoption makes controllers wait while the cluster controller adopts a cluster of operator version 0.5. Until then, the
// members lack the labels and records that the other controllers need.
package legacyadoption

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// Policy reports whether a controller may run in the current phase of an adoption. status.takeOver.phase goes from Preparing (the objects
// are being converted) through Settling (they are converted) to Complete. Outside an adoption, every controller runs.
type Policy func(*v1alpha2.EtcdCluster) bool

// Never is for controllers that wait until the adoption is complete.
func Never(*v1alpha2.EtcdCluster) bool { return false }

// OnceConverted is for controllers that can run once all members are converted, in the phase Settling.
func OnceConverted(c *v1alpha2.EtcdCluster) bool { return phaseOf(c) == v1alpha2.TakeOverSettling }

// ForCertificates is for the controller that creates certificates. It works in the phase Preparing until the certificates exist, because
// the converted EtcdMembers refer to them, and again in the phase Settling.
func ForCertificates(c *v1alpha2.EtcdCluster) bool {
	needsCertificates := phaseOf(c) == v1alpha2.TakeOverPreparing && !intent.HasReachedTLSStage(c)
	return needsCertificates || OnceConverted(c)
}

func phaseOf(c *v1alpha2.EtcdCluster) v1alpha2.TakeOverPhase {
	if c.Status.TakeOver == nil {
		return ""
	}
	return c.Status.TakeOver.Phase
}

// Await wraps r, a reconciler of EtcdClusters. The result skips a cluster during its adoption, unless mayRun returns true for it.
func Await(from client.Reader, mayRun Policy, r reconcile.Reconciler) reconcile.Reconciler {
	return reconcile.Func(func(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
		waits, err := mustWait(ctx, from, req.NamespacedName, mayRun)
		if err != nil || waits {
			return reconcile.Result{}, err
		}
		return r.Reconcile(ctx, req)
	})
}

func mustWait(ctx context.Context, from client.Reader, key types.NamespacedName, mayRun Policy) (bool, error) {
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
	return intent.NeedsLegacyAdoption(c, members.Items) && !mayRun(c), nil
}
