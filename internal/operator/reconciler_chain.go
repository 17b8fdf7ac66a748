package operator

import (
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/cozystack/etcd-operator/internal/runtime/legacyadoption"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
	"github.com/cozystack/etcd-operator/internal/runtime/shard"
)

// chain is a reconciler with its wrappers.
type chain struct {
	inner    reconcile.Reconciler // only the wrappers that need no work queue, for the simulation
	outer    reconcile.Reconciler // all wrappers, for the manager
	sources  []source.Func        // give the work queue to the wrappers that enqueue
	runnable manager.Runnable     // stops the background reconciles at shutdown; may be nil
}

// newChain adds all wrappers around the reconciler of c, from the inside out.
func (o *Operator) newChain(c controllerSpec) (ch chain) {
	r := c.reconciler

	// Report the writes that Kubernetes keeps refusing.
	r = o.refusals.Wrap(c.name, c.kind, r)

	// Skip a cluster of operator 0.5 until its adoption has come far enough.
	if mayRun, waits := awaitsLegacyAdoption[c.name]; waits {
		r = legacyadoption.Await(o.deps.Client, mayRun, r)
	}

	// Skip a cluster with the annotation reconcile=disabled.
	r = o.unlessDisabled(c.name, c.kind, r)
	ch.inner = r

	// Skip the clusters of other shards, and put the fencing token into the context.
	if owner := o.deps.process.Shard; owner != nil && !c.isGlobal() {
		guard := shard.NewGuard(owner, c.kind, r)
		// One tells the Secrets that name a missing cluster, and the other deletes the NetworkPolicies of a deleted one.
		guard.AdmitsMissing = c.name == "certificate" || c.name == "network"
		ch.sources = append(ch.sources, guard.SetQueue)
		r = guard
	}

	// Set the queue priority, and turn expected errors into a requeue.
	r = requeue.Wrap(r)

	// Free the worker if a member hangs.
	if !c.isGlobal() {
		background := requeue.NewBackground(r)
		ch.sources = append(ch.sources, background.SetQueue)
		ch.runnable = background
		r = background
	}
	ch.outer = r
	return ch
}

// awaitsLegacyAdoption lists the controllers that wait during a legacy adoption, and the phases in which they may already run.
var awaitsLegacyAdoption = map[string]legacyadoption.Policy{
	"certificate":    legacyadoption.ForCertificates,
	"authentication": legacyadoption.OnceConverted,
	"connection":     legacyadoption.Never,
	"consistency":    legacyadoption.Never,
}

// isGlobal reports whether a controller must see the clusters of all shards. Such a controller calls no member.
func (c controllerSpec) isGlobal() bool { return c.name == "shard" || c.name == "definition" }
