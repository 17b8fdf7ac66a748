package operator

import (
	"context"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/controller/defrag"
	"github.com/cozystack/etcd-operator/internal/runtime/shard"
)

// Controller is a reconciler as a manager runs it.
type Controller struct {
	Name string
	// Kind is an empty object of the kind that requests name.
	Kind client.Object
	reconcile.Reconciler
	setup setup
}

type setup func(mgr ctrl.Manager, workers int) error

// Controllers lists all controllers that the settings turn on. Register uses this list, so a test that runs it misses none.
func (o *Operator) Controllers() []Controller {
	p := o.deps.process
	clusters := &v1alpha2.EtcdCluster{}
	schedules := &v1alpha2.EtcdSnapshotSchedule{}
	all := []Controller{
		{"cluster", clusters, o.Cluster, o.Cluster.SetupWithManager},
		{"member", &v1alpha2.EtcdMember{}, o.Member, o.Member.SetupWithManager},
		{"consistency", clusters, o.Consistency.AwaitingTakeOver(), o.Consistency.SetupWithManager},
		{"defrag", &v1alpha2.EtcdDefrag{}, o.Defrag, o.Defrag.SetupWithManager},
		{"defrag-policy", &v1alpha2.EtcdDefragPolicy{}, o.DefragPolicy, o.DefragPolicy.SetupWithManager},
		{"certificate", clusters, o.Certificate.AwaitingTakeOver(), watching(p.SecretNames, o.Certificate.SetupWithManager)},
		{"authentication", clusters, o.Authentication.AwaitingTakeOver(), watching(p.SecretNames, o.Authentication.SetupWithManager)},
		{"tokenkey", clusters, o.TokenKey, o.TokenKey.SetupWithManager},
		{"connection", clusters, o.Connection.AwaitingTakeOver(), o.Connection.SetupWithManager},
		{"leftover", clusters, o.Leftover, o.Leftover.SetupWithManager},
		{"network", clusters, o.Network, watching(p.Policies, o.Network.SetupWithManager)},
		{"snapshot", &v1alpha2.EtcdSnapshot{}, o.Snapshot, o.Snapshot.SetupWithManager},
		{"last-snapshot", clusters, o.LastSnapshot, o.LastSnapshot.SetupWithManager},
		{"schedule", schedules, o.Schedule, o.Schedule.SetupWithManager},
		{"archive", schedules, o.Archive, watching(o.deps.archivers, o.Archive.SetupWithManager)},
		{"lookout", clusters, o.SplitBrainDetector, o.SplitBrainDetector.SetupWithManager},
	}
	if o.settings.ProtectDefinitions {
		oneWorker := func(mgr ctrl.Manager, _ int) error { return o.Definition.SetupWithManager(mgr) }
		all = append(all, Controller{"definition", clusters, o.Definition, oneWorker})
	}
	for i, c := range all {
		all[i].Reconciler = o.unlessDisabled(c)
	}
	return all
}

// watching gives a controller a source of events that the manager's cache lacks.
func watching[S any](source S, with func(ctrl.Manager, int, S) error) setup {
	return func(mgr ctrl.Manager, workers int) error { return with(mgr, workers, source) }
}

// Register adds the controllers to the manager. The surroundings must come from a Process.
func (o *Operator) Register(ctx context.Context) error {
	mgr := o.deps.process.Manager
	canDefrag, err := defrag.IsInstalled(ctx, mgr, o.settings.WatchNamespaces)
	if err != nil {
		return err
	}
	for _, c := range o.Controllers() {
		switch c.Kind.(type) {
		case *v1alpha2.EtcdDefrag, *v1alpha2.EtcdDefragPolicy:
			if !canDefrag {
				continue
			}
		}
		if err := c.setup(shard.Through(mgr, c.Reconciler), o.settings.Workers); err != nil {
			return err
		}
	}
	return nil
}
