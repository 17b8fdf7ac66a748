package network

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
)

// Reconciler writes the NetworkPolicies of a cluster, at most one per reconcile.
type Reconciler struct {
	Client client.Client
	// APIReader reads from the API server instead of the cache.
	APIReader client.Reader
	Recorder  events.EventRecorder
	Now       func() time.Time
	// Operator selects the operator's own Pods. If it is nil, no policy is written.
	Operator *v1alpha2.NetworkPeer
	// AllowSpec is true if the administrator allows spec.networkPolicy. The default policy does not need that.
	AllowSpec bool

	// withPolicies has the names of the clusters, also of deleted ones, whose label was seen on a policy.
	withPolicies sync.Map
}

// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters,verbs=get;list;watch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters/status,verbs=get;patch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters/finalizers,verbs=update
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdmembers,verbs=get;list;watch
// +kubebuilder:rbac:groups="",resources=pods,verbs=get;list;watch
// +kubebuilder:rbac:groups=networking.k8s.io,resources=networkpolicies,verbs=list;watch;create;update;delete
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create;patch

// Reconcile takes one step, or publishes the condition. For a cluster without policies, it makes no API request.
func (r *Reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	_, mayHavePolicies := r.withPolicies.Load(req.NamespacedName)
	var c *v1alpha2.EtcdCluster                                   // nil if it was deleted
	for _, from := range []client.Reader{r.Client, r.APIReader} { // the cache tells whether a live read is needed
		c = &v1alpha2.EtcdCluster{}
		if err := from.Get(ctx, req.NamespacedName, c); apierrors.IsNotFound(err) {
			c = nil
		} else if err != nil {
			return reconcile.Result{}, err
		}
		if !mayHavePolicies && !needsReconcile(c) {
			return reconcile.Result{}, nil
		}
	}
	d, left, err := r.takeStep(ctx, req.NamespacedName, c)
	if kube.IsBlocked(err) && needsReconcile(c) {
		d = stall(v1alpha2.ReasonPolicyRefused, "%.1000s", err.Error())
		err = nil
	}
	if err != nil {
		return reconcile.Result{}, err
	}
	if d.writes() {
		return reconcile.Result{RequeueAfter: progress.CacheDelay}, nil
	}
	var result reconcile.Result
	if needsReconcile(c) {
		result, err = r.publish(ctx, c, d.Condition)
	}
	if err == nil && clustersInUse(left) != nil {
		result.RequeueAfter = previousDelay
	}
	return result, err
}

// takeStep decides, and makes the write of that decision. The policies of deleted clusters come first.
func (r *Reconciler) takeStep(ctx context.Context, key types.NamespacedName, c *v1alpha2.EtcdCluster) (decision, []previous, error) {
	policies, err := r.listPolicies(ctx, key)
	if err != nil {
		return decision{}, nil, err
	}
	var current types.UID
	if c != nil {
		current = c.UID
	}
	left, err := r.readPrevious(ctx, key.Name, current, policies)
	if err != nil {
		return decision{}, nil, err
	}
	d := decidePrevious(left, c, r.AllowSpec)
	if !d.writes() && needsReconcile(c) {
		d, err = r.readAndDecide(ctx, c, policies, left)
	}
	if err == nil && d.writes() {
		err = r.write(ctx, c, d)
	}
	return d, left, err
}

// listPolicies returns the policies of a cluster's namespace, and remembers whether one has the cluster's label.
func (r *Reconciler) listPolicies(ctx context.Context, cluster types.NamespacedName) ([]networkingv1.NetworkPolicy, error) {
	if r.Operator == nil {
		return nil, nil
	}
	r.withPolicies.Delete(cluster) // before the request, so that a later event is not forgotten
	var policies networkingv1.NetworkPolicyList
	err := r.APIReader.List(ctx, &policies, client.InNamespace(cluster.Namespace))
	hasLabel := func(p networkingv1.NetworkPolicy) bool { return p.Labels[v1alpha2.LabelCluster] == cluster.Name }
	if err != nil || slices.ContainsFunc(policies.Items, hasLabel) {
		r.withPolicies.Store(cluster, true)
	}
	if err != nil {
		return nil, fmt.Errorf("list NetworkPolicies: %w", err)
	}
	return policies.Items, nil
}

func needsReconcile(c *v1alpha2.EtcdCluster) bool {
	return c != nil && c.DeletionTimestamp == nil && (c.Spec.NetworkPolicy != nil || intent.NeedsIsolation(c) || intent.MayHavePolicies(c))
}

func (r *Reconciler) readAndDecide(
	ctx context.Context, c *v1alpha2.EtcdCluster, all []networkingv1.NetworkPolicy, left []previous,
) (decision, error) {
	switch {
	case r.Operator == nil && c.Spec.NetworkPolicy != nil:
		return stall(v1alpha2.ReasonPoliciesNotAllowed, notAllowedMessage), nil
	case r.Operator == nil && intent.NeedsIsolation(c):
		return stall(v1alpha2.ReasonPoliciesNotAllowed,
			"%s, but the operator cannot maintain the default NetworkPolicy: an administrator has to set --operator-pods",
			anonymousClientsMessage), nil
	case r.Operator == nil:
		return decision{}, nil
	case !intent.MayHavePolicies(c):
		return decision{Condition: progress.Progressing.Because(v1alpha2.ReasonPoliciesPending, "creating the NetworkPolicies")}, nil
	}
	var pods corev1.PodList
	var members v1alpha2.EtcdMemberList
	for _, list := range []client.ObjectList{&pods, &members} {
		if err := r.Client.List(ctx, list, client.InNamespace(c.Namespace), client.MatchingLabels{v1alpha2.LabelCluster: c.Name}); err != nil {
			return decision{}, fmt.Errorf("list the members and their Pods: %w", err)
		}
	}
	s := state{cluster: c, members: members.Items, pods: pods.Items, operator: *r.Operator, allowsSpec: r.AllowSpec}
	s.previous = clustersInUse(left)
	s.have = slices.DeleteFunc(slices.Clone(all), func(p networkingv1.NetworkPolicy) bool { return isCopy(&p) })
	d := s.decide()
	if d.writes() && intent.IsDisabled(c) {
		d = stall(v1alpha2.ReasonPoliciesPending,
			"the NetworkPolicies differ from the spec, but reconciling is disabled: remove the annotation %s",
			v1alpha2.AnnotationReconcile)
	}
	return d, nil
}

func (r *Reconciler) write(ctx context.Context, c *v1alpha2.EtcdCluster, d decision) (err error) {
	var verb, name string
	switch {
	case d.recordsDefault:
		after := c.DeepCopy()
		after.Status.DefaultNetworkPolicy = true
		return kube.PatchStatus(ctx, r.Client, c, after)
	case d.create != nil:
		verb = "create"
		name = d.create.Name
		err = r.Client.Create(ctx, d.create)
	case d.update != nil:
		verb = "update"
		name = d.update.Name
		err = r.Client.Update(ctx, d.update)
	default:
		verb = "delete"
		name = d.remove.Name
		err = r.Client.Delete(ctx, d.remove, client.Preconditions{UID: &d.remove.UID, ResourceVersion: &d.remove.ResourceVersion})
	}
	if err != nil {
		return fmt.Errorf("%s NetworkPolicy %s: %w", verb, name, err)
	}
	log.FromContext(ctx).Info("changed a NetworkPolicy", "verb", verb, "policy", name)
	return nil
}

func (r *Reconciler) publish(ctx context.Context, c *v1alpha2.EtcdCluster, s progress.Condition) (result reconcile.Result, err error) {
	after := c.DeepCopy()
	conditions := condition.NewWriter(&after.Status.Conditions, c.Generation, r.Now())
	if s.Reason == "" {
		conditions.Remove(v1alpha2.ConditionNetworkPolicyReady)
	} else {
		conditions.Set(v1alpha2.ConditionNetworkPolicyReady, s.Status == progress.Ready, s.Reason, s.Message)
	}
	if !equality.Semantic.DeepEqual(c.Status, after.Status) {
		if err := kube.PatchStatus(ctx, r.Client, c, after); err != nil {
			return result, err
		}
		if s.Status == progress.Stalled {
			r.Recorder.Eventf(c, nil, corev1.EventTypeWarning, s.Reason, "Isolate", "%s", s.Message)
		}
	}
	// The spec needs no policies any more, but they stay while running members need them.
	hasLeftoverPolicies := s.Reason != "" && c.Spec.NetworkPolicy == nil && !intent.NeedsIsolation(c)
	if s.Status != progress.Ready || hasLeftoverPolicies {
		result.RequeueAfter = progress.IdleDelay // no watch reports new permissions or Pods
	}
	return result, nil
}
