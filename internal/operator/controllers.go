package operator

import (
	"context"
	"fmt"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/controller/consistency"
	"github.com/cozystack/etcd-operator/internal/controller/defrag"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
	"github.com/cozystack/etcd-operator/internal/runtime/shard"
)

// controllerSpec describes a controller before it is wrapped and built.
type controllerSpec struct {
	name       string        // a label of its metrics
	kind       client.Object // an empty object of the reconciled kind
	reconciler reconcile.Reconciler
	builder    builderFunc
}

// builderFunc sets up the watches of a controller. register adds its name and options.
type builderFunc func(ctrl.Manager) *ctrl.Builder

// controllerSpecs lists all controllers that the settings enable.
func (o *Operator) controllerSpecs() []controllerSpec {
	p := o.deps.process
	clusters := &v1alpha2.EtcdCluster{}
	schedules := &v1alpha2.EtcdSnapshotSchedule{}
	all := []controllerSpec{
		{"cluster", clusters, o.Cluster, o.Cluster.Builder},
		{"member", &v1alpha2.EtcdMember{}, o.Member, o.Member.Builder},
		{"consistency", clusters, o.Consistency, o.Consistency.Builder},
		{"defrag", &v1alpha2.EtcdDefrag{}, o.Defrag, o.Defrag.Builder},
		{"defrag-policy", &v1alpha2.EtcdDefragPolicy{}, o.DefragPolicy, o.DefragPolicy.Builder},
		{"certificate", clusters, o.Certificate, watching(p.SecretNames, o.Certificate.Builder)},
		{"authentication", clusters, o.Authentication, watching(p.SecretNames, o.Authentication.Builder)},
		{"tokenkey", clusters, o.TokenKey, o.TokenKey.Builder},
		{"connection", clusters, o.Connection, o.Connection.Builder},
		{"leftover", clusters, o.Leftover, o.Leftover.Builder},
		{"network", clusters, o.Network, watching(p.Policies, o.Network.Builder)},
		{"snapshot", &v1alpha2.EtcdSnapshot{}, o.Snapshot, o.Snapshot.Builder},
		{"last-snapshot", clusters, o.LastSnapshot, o.LastSnapshot.Builder},
		{"schedule", schedules, o.Schedule, o.Schedule.Builder},
		{"archive", schedules, o.Archive, watching(o.deps.archivers, o.Archive.Builder)},
		{"lookout", clusters, o.SplitBrainDetector, o.SplitBrainDetector.Builder},
	}
	if o.settings.ProtectDefinitions {
		all = append(all, controllerSpec{"definition", clusters, o.CRDProtection, o.CRDProtection.Builder})
	}
	if p.Shard != nil {
		all = append(all, controllerSpec{"shard", clusters, p.Shard, p.Shard.Builder})
	}
	return all
}

// watching gives a controller a source of events that the manager's cache lacks.
func watching[S any](source S, with func(ctrl.Manager, S) *ctrl.Builder) builderFunc {
	return func(mgr ctrl.Manager) *ctrl.Builder { return with(mgr, source) }
}

// Controller is a reconciler for tests that run without a manager. It has the wrappers that need no work queue.
type Controller struct {
	Name string
	// Kind is an empty object of the reconciled kind.
	Kind client.Object
	reconcile.Reconciler
}

// Controllers returns the same controllers that Register adds to a manager, so a test that runs them misses none.
func (o *Operator) Controllers() (all []Controller) {
	for _, c := range o.controllerSpecs() {
		all = append(all, Controller{c.name, c.kind, o.newChain(c).inner})
	}
	return all
}

// Register adds the controllers to the manager. The Dependencies must come from a Process.
func (o *Operator) Register(ctx context.Context) error {
	mgr := o.deps.process.Manager
	canDefrag, err := defrag.IsInstalled(ctx, mgr, o.settings.WatchNamespaces)
	if err != nil {
		return err
	}
	for _, c := range o.controllerSpecs() {
		switch c.kind.(type) {
		case *v1alpha2.EtcdDefrag, *v1alpha2.EtcdDefragPolicy:
			if !canDefrag {
				continue
			}
		}
		if err := o.register(mgr, c); err != nil {
			return fmt.Errorf("set up %s controller: %w", c.name, err)
		}
	}
	return nil
}

func (o *Operator) register(mgr ctrl.Manager, c controllerSpec) error {
	if _, known := shard.ClusterOf(c.kind); !known {
		return fmt.Errorf("find the cluster of a %T: the kind is unknown", c.kind)
	}
	wrapped := o.newChain(c)
	if wrapped.runnable != nil {
		if err := mgr.Add(wrapped.runnable); err != nil {
			return err
		}
	}
	b := c.builder(mgr).Named(c.name).WithOptions(o.optionsOf(c))
	for _, s := range wrapped.sources {
		b = b.WatchesRawSource(s)
	}
	return b.Complete(wrapped.outer)
}

// optionsOf returns the number of workers, the backoff and the timeout of a controller.
func (o *Operator) optionsOf(c controllerSpec) controller.Options {
	options := controller.Options{MaxConcurrentReconciles: o.settings.Workers, RateLimiter: requeue.RateLimiter()}
	switch c.name {
	case "consistency":
		options.ReconciliationTimeout = consistency.ComparisonTimeout
	case "definition":
		options.MaxConcurrentReconciles = 1
	}
	return options
}
