package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/runtime/refusal"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
	"github.com/cozystack/etcd-operator/internal/runtime/slot"
)

// Metrics receives the metrics of clusters. All methods are safe for concurrent use.
type Metrics interface {
	// CountStep counts a step with its duration and its error, nil if it succeeded.
	CountStep(rule, step string, took time.Duration, err error)
	// CountRefusal counts a decision to wait because an invariant forbids the next step.
	CountRefusal(rule, invariant string)
	// SetCluster sets the gauges of a cluster.
	SetCluster(key types.NamespacedName, c model.Cluster)
	// SetRollout sets how many members have the desired configuration, and whether the rollout has failed.
	SetRollout(key types.NamespacedName, updated int, failed bool)
	// SetRisk sets whether a check of "kubectl etcd doctor" warns about a cluster.
	SetRisk(key types.NamespacedName, check string, warns bool)
	// SetRPO sets the age of the newest point to which a cluster can be restored.
	SetRPO(key types.NamespacedName, rpo inventory.RPO)
	// Forget removes the gauges of a deleted cluster.
	Forget(key types.NamespacedName)
}

// Reconciler reconciles EtcdClusters, with one step per reconcile. After a crash, the next reconcile continues from the state
// that it observes.
type Reconciler struct {
	Client   client.Client
	Cache    client.Reader // lists all clusters
	Observer *observe.Observer
	Recorder events.EventRecorder
	Metrics  Metrics
	Refusals *refusal.Tracker // of all controllers; may be nil
	Now      func() time.Time

	OperatorImage, EtcdRepository string // images of the startup check
	EtcdImages                    etcdversion.Images
	PlatformUserIDs               bool            // Pods get no user and group IDs, so that the platform assigns them
	Proxy                         []corev1.EnvVar // proxy variables for access to object stores
	ShutdownDelay                 time.Duration   // of the first member of a recovery
	DefaultNetworkPolicy          bool            // the operator can write the default NetworkPolicy of new clusters

	Replacements *slot.Limiter // limits how many clusters replace a member at once
	Rollouts     *slot.Limiter // limits how many clusters roll out settings at once
	Moves        *slot.Limiter // limits how many clusters move a member at once

	syncTimes  syncTimes
	patchFleet patchFleet
}

// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters,verbs=get;list;watch;patch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters/status,verbs=get;patch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters/finalizers,verbs=update
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdmembers,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdsnapshots;etcdsnapshotschedules,verbs=get;list;watch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdmembers/status,verbs=get;patch
// +kubebuilder:rbac:groups="",resources=services,verbs=get;list;watch;create;update
// +kubebuilder:rbac:groups="",resources=pods,verbs=get;list;watch;patch
// +kubebuilder:rbac:groups="",resources=persistentvolumeclaims,verbs=get;list;watch;patch;delete
// +kubebuilder:rbac:groups=storage.k8s.io,resources=storageclasses,verbs=get
// +kubebuilder:rbac:groups=policy,resources=poddisruptionbudgets,verbs=get;list;watch;create;update
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create;patch

// Reconcile observes the cluster, decides on the next step, takes it, and updates the status.
func (r *Reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	state, observed, err := r.Observer.Observe(ctx, req.NamespacedName)
	if apierrors.IsNotFound(err) {
		r.Metrics.Forget(req.NamespacedName)
		r.syncTimes.forget(req.NamespacedName)
		return reconcile.Result{}, nil
	}
	if err != nil {
		return reconcile.Result{}, fmt.Errorf("read the state of the cluster: %w", err)
	}
	defer state.Close()
	if !state.Cluster.DeletionTimestamp.IsZero() {
		return reconcile.Result{}, nil // Kubernetes deletes all owned objects
	}
	r.recordData(ctx, state, observed)
	next := r.decide(ctx, state.Cluster, observed)
	if r.recordPatches(ctx, state, observed, next) {
		return reconcile.Result{RequeueAfter: progress.CacheDelay}, nil
	}
	if isNothing(next.Step) {
		r.annotateWithUID(ctx, state.Cluster, observed)
		return r.finishReconcile(ctx, state, observed, next, nil)
	}
	return r.confirmStep(ctx, r.confirmingReader(state.Cluster, next.Step), req.NamespacedName, next, nil)
}

// confirmStep observes the cluster again, without the cache, and takes the step only if it is still the next one.
func (r *Reconciler) confirmStep(
	ctx context.Context, from client.Reader, key types.NamespacedName, next model.Decision, refused []model.RefusedStep,
) (reconcile.Result, error) {
	state, observed, err := r.Observer.ObserveFrom(ctx, from, key)
	if apierrors.IsNotFound(err) {
		return reconcile.Result{}, nil
	}
	if err != nil {
		return reconcile.Result{}, fmt.Errorf("read the state of the cluster again: %w", err)
	}
	defer state.Close()
	observed.RefusedSteps = refused
	if confirmed := r.decide(ctx, state.Cluster, observed); confirmed.Step != next.Step || !state.Cluster.DeletionTimestamp.IsZero() {
		log.FromContext(ctx).V(1).Info("skipping step: the cache is stale", "rule", next.Rule, "cached", next.Step, "live", confirmed.Step)
		return reconcile.Result{RequeueAfter: progress.CacheDelay}, nil
	}
	return r.takeStep(ctx, state, observed, next)
}

// takeStep takes a step that was confirmed without the cache. If the step fails and others do not depend on it, takeStep
// continues with the next one: a quota that rejects a Service must not delay the replacement of a lost member.
func (r *Reconciler) takeStep(
	ctx context.Context, state *observe.State, observed model.Cluster, next model.Decision,
) (reconcile.Result, error) {
	if next.CausesOutage {
		r.recordStepEvent(state.Cluster, next)
	}
	started := r.Now()
	err := r.recordAndApply(ctx, state, &observed, next.Step)
	r.Metrics.CountStep(next.Rule, model.StepName(next.Step), r.Now().Sub(started), err)
	logStep(ctx, next, err)
	if err == nil || kube.IsConflict(err) {
		return r.finishReconcile(ctx, state, observed, next, err)
	}
	r.recordTimedOutStep(state.Cluster, next, err)
	r.limiter(next.Slot).Release(client.ObjectKeyFromObject(state.Cluster))
	remaining, ok := plan.WithoutStep(observed, next, model.StepFailure{Why: err.Error(), ByQuota: kube.QuotaExceeded.IsIn(err.Error())})
	if !ok {
		return r.finishReconcile(ctx, state, observed, next, err)
	}
	next = r.decide(ctx, state.Cluster, remaining)
	if isNothing(next.Step) {
		return r.finishReconcile(ctx, state, remaining, next, nil)
	}
	// The refusal may have taken long, and parts of state may come from the cache.
	return r.confirmStep(ctx, r.Observer.APIReader, client.ObjectKeyFromObject(state.Cluster), next, remaining.RefusedSteps)
}

// finishReconcile updates status, Events and metrics, and returns when to reconcile again. A step that failed is no progress:
// the status says what the cluster waits for. If etcd only refuses the step for now, no error is returned.
func (r *Reconciler) finishReconcile(
	ctx context.Context, state *observe.State, observed model.Cluster, next model.Decision, stepErr error,
) (reconcile.Result, error) {
	if reason := retryReason(stepErr); reason != "" {
		next = plan.AwaitEtcd(next, reason)
		stepErr = nil
	} else if stepErr != nil && !kube.IsConflict(stepErr) {
		next = plan.AwaitRepair(next, stepErr.Error())
	}
	if !next.Refusal.Allowed() {
		r.Metrics.CountRefusal(next.Rule, next.Refusal.Invariant)
	}
	statusErr := r.updateStatus(ctx, state, observed, next, stepErr)
	r.updateMetrics(state.Cluster, observed)
	if err := errors.Join(stepErr, statusErr); err != nil {
		return reconcile.Result{}, err
	}
	delay := untilPatchRun(state.Cluster, max(next.RequeueAfter, progress.CacheDelay), r.Now())
	return reconcile.Result{RequeueAfter: delay, Priority: priorityOf(state.Cluster, observed, next)}, nil
}

// priorityOf returns the priority of the next reconcile. With nil, it depends on how slow this reconcile was.
func priorityOf(c *v1alpha2.EtcdCluster, observed model.Cluster, d model.Decision) *int {
	switch {
	case d.Advances() && isDamaged(c):
		return new(requeue.Healing)
	case lifecycle.IsSpareDueSoon(observed):
		return new(requeue.OnTime)
	}
	return nil
}

// updateMetrics sets the gauges of the cluster. A cluster that version 0.5 of the operator created has no gauges until this operator has
// the certificates to query its members. A joining cluster has none until it serves clients: they would raise alerts for days.
func (r *Reconciler) updateMetrics(c *v1alpha2.EtcdCluster, observed model.Cluster) {
	if observed.LegacyAdoption.AwaitsCertificates() || (observed.Join != nil && observed.Lacks(model.ClientService)) {
		return
	}
	r.Metrics.SetCluster(client.ObjectKeyFromObject(c), observed)
	r.Metrics.SetRPO(client.ObjectKeyFromObject(c), inventory.RPOOf(c, r.Now()))
	failed := intent.FailedRollout(c) != nil || intent.HasFailedPatch(c)
	r.Metrics.SetRollout(client.ObjectKeyFromObject(c), int(c.Status.UpdatedMembers), failed)
}

func isNothing(s model.Step) bool { return s == model.Step(model.Nothing{}) }
