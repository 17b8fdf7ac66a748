package shard

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/ownership"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
	"github.com/cozystack/etcd-operator/internal/unreadable"
)

const (
	// drainTimeout is how long reconciles may continue after their gate has closed. Only a consistency check takes longer.
	drainTimeout = 30 * time.Second
	// overlapAfter is the wait before a warning that two shards select a cluster. It exceeds any handover, even from a crashed shard.
	overlapAfter = 2 * time.Minute
)

// Reconciler is the shard controller. It acquires and releases clusters for one shard, and opens and closes their gates.
type Reconciler struct {
	Name     string
	Selector labels.Selector
	// LeaseNamespace has the Leases of all shards. It is empty without leader election.
	LeaseNamespace string
	// LeaseDuration is how long a shard may still act after its Lease was deleted.
	LeaseDuration time.Duration
	// StartRate is how many healthy clusters per second get their first reconcile; 0 means no limit.
	StartRate int

	// Client and APIReader also return objects that cannot be decoded, so that the other controllers get to report them.
	Client    client.Client
	APIReader client.Reader
	Recorder  events.EventRecorder
	Now       func() time.Time

	gates  gates
	leases leaseWatch
	ramp   ramp
	states sync.Map // a *clusterState, by cluster
}

// clusterState is the in-memory state of a cluster between two reconciles.
type clusterState struct {
	step    ownership.Step
	since   time.Time // when step became the next one
	warned  bool
	opensAt time.Time // when the gate opens under StartRate, if the cluster stays healthy
	foreign types.UID // the last cluster of this name that another shard owned
}

// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters,verbs=get;list;watch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters/status,verbs=get;patch

// Builder watches EtcdClusters and the gates.
func (r *Reconciler) Builder(mgr ctrl.Manager) *ctrl.Builder {
	return ctrl.NewControllerManagedBy(mgr).
		For(&v1alpha2.EtcdCluster{}).
		WatchesRawSource(source.Func(r.gates.connect))
}

// Reconcile takes one ownership step. The cluster need not exist: a snapshot may still refer to its name.
func (r *Reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	key := req.NamespacedName
	c, step, err := r.decide(ctx, r.Client, key, progress.RetryDelay)
	if err != nil {
		return reconcile.Result{}, err
	}
	if c.UID == "" && r.gates.dropUnused(key) {
		r.states.Delete(key)
		return reconcile.Result{}, nil
	}
	delay, err := r.takeStep(ctx, key, c, r.remember(key, c, step))
	if err != nil {
		return reconcile.Result{}, err
	}
	return reconcile.Result{RequeueAfter: delay}, nil
}

// decide returns the cluster, which is empty if it does not exist, and the next step. It reads the owner's Lease after the cluster.
func (r *Reconciler) decide(
	ctx context.Context, from client.Reader, key types.NamespacedName, leaseAge time.Duration,
) (c *v1alpha2.EtcdCluster, step ownership.Step, err error) {
	if c, err = readCluster(ctx, from, key); err != nil {
		return nil, step, err
	}
	f := ownership.Facts{Selected: r.Selector.Matches(labels.Set(c.Labels)), Claimed: c.Status.Shard != nil && c.Status.Shard.Claimant != ""}
	if c.UID == "" {
		f.Selected = r.Name == v1alpha2.DefaultShard
	}
	r.gates.with(key, func(g *gate) {
		f.Open = g.open
		f.Replaced = g.uid != c.UID
		f.Busy = len(g.running) > 0
	})
	switch kube.OwnerOf(c) {
	case "":
		f.Owner = ownership.Nobody
	case r.Name:
		f.Owner = ownership.ThisShard
	default:
		f.Owner = ownership.RunningShard
	}
	if ownership.Next(f) == ownership.AwaitOwner {
		lease, err := r.readLease(ctx, kube.OwnerOf(c), leaseAge)
		if err != nil {
			return nil, step, err
		}
		if lease.hasExpired() {
			f.Owner = ownership.StoppedShard
		}
	}
	return c, ownership.Next(f), nil
}

func readCluster(ctx context.Context, from client.Reader, key types.NamespacedName) (*v1alpha2.EtcdCluster, error) {
	c := &v1alpha2.EtcdCluster{}
	if len(validation.IsDNS1123Subdomain(key.Name)) > 0 { // a clusterRef may hold any text
		return c, nil
	}
	err := from.Get(ctx, key, c, client.UnsafeDisableDeepCopy)
	if client.IgnoreNotFound(err) == nil {
		return c, nil
	}
	var list v1alpha2.EtcdClusterList // unlike Get, List also returns an object that cannot be decoded
	named := client.MatchingFields{"metadata.name": key.Name}
	if !kube.IsOutage(err) && from.List(ctx, &list, client.InNamespace(key.Namespace), named) == nil && len(list.Items) == 1 {
		return &list.Items[0], nil
	}
	return nil, fmt.Errorf("get EtcdCluster: %w", err)
}

func (r *Reconciler) remember(key types.NamespacedName, c *v1alpha2.EtcdCluster, step ownership.Step) *clusterState {
	stored, _ := r.states.LoadOrStore(key, &clusterState{})
	state := stored.(*clusterState)
	if state.step != step {
		*state = clusterState{step: step, since: r.Now(), foreign: state.foreign}
	}
	switch owner := kube.OwnerOf(c); {
	case owner != r.Name && c.Status.Shard != nil && owner != "":
		state.foreign = c.UID
	case state.foreign == c.UID:
		state.foreign = ""
	}
	return state
}

// takeStep returns the time until the next reconcile, or 0 if an event will start it.
func (r *Reconciler) takeStep(
	ctx context.Context, key types.NamespacedName, c *v1alpha2.EtcdCluster, state *clusterState,
) (time.Duration, error) {
	waited := r.Now().Sub(state.since)
	switch state.step {
	case ownership.Nothing:
		return 0, nil
	case ownership.Close:
		r.gates.with(key, func(g *gate) {
			g.open = false
			g.enqueueAll(0)
		})
		return progress.CacheDelay, nil
	case ownership.Drain:
		r.gates.with(key, func(g *gate) {
			if g.uid != c.UID || kube.OwnerOf(c) != r.Name || waited >= drainTimeout {
				g.cancelRunning()
			}
		})
		return progress.RetryDelay, nil
	case ownership.AwaitOwner:
		if waited >= overlapAfter && !state.warned {
			state.warned = true
			r.Recorder.Eventf(c, nil, corev1.EventTypeWarning, reasons.ShardsOverlap, "Take",
				"shard %s selects this cluster, but shard %s still owns it: make their selectors disjoint", r.Name, kube.OwnerOf(c))
		}
		return progress.RetryDelay, nil
	case ownership.Open:
		return r.openGate(ctx, key, c, state)
	default:
		return progress.CacheDelay, r.recordOwner(ctx, key, state.step)
	}
}

// recheckLive decides again without caches. It returns a nil cluster if the step has changed.
func (r *Reconciler) recheckLive(ctx context.Context, key types.NamespacedName, step ownership.Step) (*v1alpha2.EtcdCluster, error) {
	if err := r.checkNamespace(ctx); err != nil {
		return nil, err
	}
	c, confirmed, err := r.decide(ctx, r.APIReader, key, 0)
	if confirmed != step {
		c = nil
	}
	return c, err
}

func (r *Reconciler) openGate(
	ctx context.Context, key types.NamespacedName, cached *v1alpha2.EtcdCluster, state *clusterState,
) (time.Duration, error) {
	// A deleted cluster cannot be released, and its snapshots remain. Its former owner starts no new writes, but one may be in flight.
	if left := drainTimeout - r.Now().Sub(state.since); state.foreign != "" && left > 0 {
		return left, nil
	}
	priority := 0
	if r.isHealthy(ctx, cached) {
		priority = handler.LowPriority
		if state.opensAt.IsZero() {
			state.opensAt = r.ramp.reserve(r.Now(), r.StartRate)
		}
		if left := state.opensAt.Sub(r.Now()); left > 0 {
			return left, nil
		}
	} else if meta.IsStatusConditionTrue(cached.Status.Conditions, v1alpha2.ConditionDegraded) {
		priority = requeue.Healing
	}
	if c, err := r.recheckLive(ctx, key, ownership.Open); c == nil || c.UID != cached.UID {
		return progress.CacheDelay, err
	}
	state.foreign = ""
	r.gates.with(key, func(g *gate) {
		g.open = true
		g.uid = cached.UID
		g.enqueueAll(priority)
	})
	return 0, nil
}

// recordOwner takes the steps Release, Claim and Take.
func (r *Reconciler) recordOwner(ctx context.Context, key types.NamespacedName, step ownership.Step) error {
	before, err := r.recheckLive(ctx, key, step)
	if before == nil {
		return err
	}
	if err := unreadable.Error(before); err != nil {
		return err
	}
	c := before.DeepCopy()
	switch {
	case step == ownership.Release:
		c.Status.Shard = &v1alpha2.ShardStatus{}
	case step == ownership.Claim:
		c.Status.Shard = &v1alpha2.ShardStatus{Owner: kube.OwnerOf(c), Claimant: r.Name}
	case r.Name == v1alpha2.DefaultShard:
		c.Status.Shard = nil
	default:
		c.Status.Shard = &v1alpha2.ShardStatus{Owner: r.Name}
	}
	if err := kube.PatchStatus(ctx, r.Client, before, c); err != nil {
		return client.IgnoreNotFound(err)
	}
	if c.ResourceVersion == before.ResourceVersion {
		return errors.New("record the shard of the cluster: Kubernetes drops status.shard: upgrade the CustomResourceDefinitions")
	}
	if step == ownership.Release {
		r.Recorder.Eventf(c, nil, corev1.EventTypeNormal, reasons.ShardReleased, "Release",
			"shard %s does not select this cluster; its status is not updated until another shard takes it", r.Name)
	}
	if step == ownership.Take {
		r.Recorder.Eventf(c, nil, corev1.EventTypeNormal, reasons.ShardChanged, "Take", "shard %s manages this cluster now", r.Name)
	}
	return nil
}
