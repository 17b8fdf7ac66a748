package defrag

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/defrag"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
	"github.com/cozystack/etcd-operator/internal/timetable"
)

const policyKind = "EtcdDefragPolicy"

// PolicyReconciler creates the EtcdDefrags of EtcdDefragPolicies.
type PolicyReconciler struct {
	Client         client.Client
	ObserveCluster func(context.Context, types.NamespacedName) (model.Cluster, error)
	Recorder       events.EventRecorder
	Now            func() time.Time
}

// Reconcile creates an EtcdDefrag if one is due and a member needs it, and deletes old ones.
func (r *PolicyReconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	policy := &v1alpha2.EtcdDefragPolicy{}
	if err := r.Client.Get(ctx, req.NamespacedName, policy); err != nil || !policy.DeletionTimestamp.IsZero() {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	defrags, err := r.defragsOf(ctx, policy)
	if err != nil {
		return reconcile.Result{}, err
	}
	after := policy.DeepCopy()
	next, err := r.advance(ctx, after, defrags)
	if err == nil && !equality.Semantic.DeepEqual(policy.Status, after.Status) {
		if err = kube.PatchStatus(ctx, r.Client, policy, after); err == nil {
			warnOfMissingCluster(r.Recorder, policy, policy.Status.Conditions, after.Status.Conditions)
		}
	}
	return reconcile.Result{RequeueAfter: next}, client.IgnoreNotFound(err)
}

// defragsOf returns the EtcdDefrags of a policy, oldest first.
func (r *PolicyReconciler) defragsOf(ctx context.Context, policy *v1alpha2.EtcdDefragPolicy) ([]v1alpha2.EtcdDefrag, error) {
	var all v1alpha2.EtcdDefragList
	err := r.Client.List(ctx, &all, client.InNamespace(policy.Namespace), client.MatchingLabels{v1alpha2.LabelDefragPolicy: policy.Name})
	if err != nil {
		return nil, fmt.Errorf("list EtcdDefrags: %w", err)
	}
	ours := slices.DeleteFunc(all.Items, func(o v1alpha2.EtcdDefrag) bool {
		return !metav1.IsControlledBy(&o, policy) || !o.DeletionTimestamp.IsZero()
	})
	slices.SortFunc(ours, func(a, b v1alpha2.EtcdDefrag) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	return ours, nil
}

// advance updates the status, and creates or deletes at most one EtcdDefrag. It returns the requeue delay.
func (r *PolicyReconciler) advance(
	ctx context.Context, policy *v1alpha2.EtcdDefragPolicy, defrags []v1alpha2.EtcdDefrag,
) (time.Duration, error) {
	st := &policy.Status
	st.ObservedGeneration = policy.Generation
	st.Active = nil
	var finished []v1alpha2.EtcdDefrag
	for i := range defrags {
		o := &defrags[i]
		switch {
		case !isFinished(o):
			st.Active = append(st.Active, corev1.LocalObjectReference{Name: o.Name})
		case o.Status.Phase == v1alpha2.EtcdDefragPhaseComplete && !o.Status.CompletedAt.Before(st.LastSuccessfulTime):
			st.LastSuccessfulTime = o.Status.CompletedAt
			fallthrough
		default:
			finished = append(finished, *o)
		}
	}
	lastFailed := len(finished) > 0 && finished[len(finished)-1].Status.Phase == v1alpha2.EtcdDefragPhaseFailed
	limit := int(ptr.Deref(policy.Spec.HistoryLimit, 3))
	if lastFailed {
		limit = max(limit, 1) // the failed EtcdDefrag is the only record of the failure, which delays the next attempt
	}
	if len(finished) > limit {
		oldest := &finished[0]
		err := client.IgnoreNotFound(r.Client.Delete(ctx, oldest, client.Preconditions{UID: new(oldest.UID)}))
		return progress.CacheDelay, err
	}
	ready, next, err := r.runIfDue(ctx, policy, lastFailed)
	if ready.Status == progress.Ready && lastFailed {
		ready = progress.Waiting.Because(v1alpha2.ReasonDefragFailed, "EtcdDefrag "+finished[len(finished)-1].Name+" failed: see its status")
	}
	condition.NewWriter(&st.Conditions, policy.Generation, r.Now()).SetKStatus(ready)
	return next, err
}

// runIfDue creates an EtcdDefrag if its time has come and the rule selects a member. It returns the state for the conditions of the policy,
// and the requeue delay.
func (r *PolicyReconciler) runIfDue(
	ctx context.Context, policy *v1alpha2.EtcdDefragPolicy, lastFailed bool,
) (progress.Condition, time.Duration, error) {
	state, problem := r.stateOf(policy)
	if problem != "" {
		return progress.Stalled.Because(v1alpha2.ReasonInvalidSchedule, problem), 0, nil
	}
	state.LastFailed = lastFailed
	due := state.OpenWindow()
	if ready, wait := state.WhyNotNow(due); wait {
		return ready, state.UntilNextWindow(), nil
	}
	key := client.ObjectKey{Namespace: policy.Namespace, Name: policy.Spec.ClusterRef.Name}
	cluster, err := r.ObserveCluster(ctx, key)
	if apierrors.IsNotFound(err) {
		return progress.Waiting.Because(v1alpha2.ReasonClusterMissing, "EtcdCluster "+key.Name+" does not exist"), defrag.PolicyRequeue, nil
	}
	if err != nil {
		return progress.Condition{}, 0, fmt.Errorf("observe EtcdCluster %s: %w", key.Name, err)
	}
	if !ruleOf(policy.Spec.Rule).SelectsAny(cluster) {
		return defrag.NothingToReclaim(cluster), state.UntilNextWindow(), nil
	}
	created := buildDefrag(policy, due)
	if state.Next != nil {
		left := int64(max(due.Add(state.Window).Sub(state.Now).Seconds(), 1))
		created.Spec.StartingDeadlineSeconds = &left
	}
	err = r.Client.Create(ctx, created)
	if kube.IsBlocked(err) {
		message := "cannot create an EtcdDefrag: " + err.Error()
		return progress.Waiting.Because(v1alpha2.ReasonDefragFailed, message), defrag.PolicyRequeue, nil
	}
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return progress.Condition{}, 0, fmt.Errorf("create EtcdDefrag %s: %w", created.Name, err)
	}
	policy.Status.LastScheduleTime = &metav1.Time{Time: due}
	return progress.Ready.Because(v1alpha2.ReasonDefragmenting, "EtcdDefrag "+created.Name+" was created and has not finished yet"),
		defrag.PolicyRequeue, nil
}

// stateOf describes a policy for package plan, or returns why its schedule is invalid.
func (r *PolicyReconciler) stateOf(policy *v1alpha2.EtcdDefragPolicy) (state defrag.Policy, problem string) {
	const longest = math.MaxInt32 // seconds; a much longer window would overflow
	window := cmp.Or(time.Duration(min(ptr.Deref(policy.Spec.StartingDeadlineSeconds, 0), longest))*time.Second, time.Hour)
	state = defrag.Policy{
		Now: r.Now(), Created: policy.CreationTimestamp.Time, Window: window, Suspended: policy.Spec.Suspend,
		MayOverlap: policy.Spec.ConcurrencyPolicy == string(v1alpha2.ConcurrencyAllow),
	}
	if len(policy.Status.Active) > 0 {
		state.Unfinished = policy.Status.Active[0].Name
	}
	if last := policy.Status.LastScheduleTime; last != nil {
		state.LastRun = last.Time
	}
	if policy.Spec.Schedule == "" {
		return state, ""
	}
	next, err := timetable.Parse(policy.Spec.Schedule, policy.Spec.TimeZone, state.Created)
	if err != nil {
		return state, err.Error()
	}
	state.Next = next
	return state, ""
}

// buildDefrag returns the EtcdDefrag for a scheduled time. Its name contains that time, so that there cannot be two.
func buildDefrag(policy *v1alpha2.EtcdDefragPolicy, due time.Time) *v1alpha2.EtcdDefrag {
	spec := policy.Spec.DeepCopy()
	return &v1alpha2.EtcdDefrag{
		Namespace: policy.Namespace, Name: policy.Name + "-" + due.UTC().Format("20060102-150405"),
		Labels:          map[string]string{v1alpha2.LabelDefragPolicy: policy.Name},
		OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(policy, v1alpha2.GroupVersion.WithKind(policyKind))},
		Spec: v1alpha2.EtcdDefragSpec{
			ClusterRef: spec.ClusterRef, Rule: spec.Rule, TTLSecondsAfterFinished: spec.TTLSecondsAfterFinished,
		},
	}
}
