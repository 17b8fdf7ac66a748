// Package splitbrain detects a split brain after a failover. A promotion cannot fence the former primary, but new writes in its archive
// show that it is still running. The operator never accesses an object store itself, so a small detector Pod watches the archive.
package splitbrain

import (
	"cmp"
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/bootstrap"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
	"github.com/cozystack/etcd-operator/internal/runtime/helperpod"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// pollInterval is how often the detector Pod is queried.
const pollInterval = 10 * time.Second

// Reconciler manages the detector Pod, and writes the condition TwoPrimaries.
type Reconciler struct {
	Client   client.Client
	Recorder events.EventRecorder
	Metrics  *metrics.Metrics
	Now      func() time.Time
	// Query reads the state of the agent at the address of a Pod. It is nil if Pods cannot be reached.
	Query func(ctx context.Context, ip string) (task.FetchState, error)
	// Agent has the image, the proxy and the choice of user IDs for the Pod.
	Agent resource.AgentIntent
}

// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters,verbs=get;list;watch
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdclusters/status,verbs=get;patch
// +kubebuilder:rbac:groups="",resources=pods,verbs=get;list;watch;create;delete

// Builder watches the EtcdClusters that were promoted.
func (r *Reconciler) Builder(mgr ctrl.Manager) *ctrl.Builder {
	promoted := predicate.NewPredicateFuncs(func(o client.Object) bool {
		c, isCluster := o.(*v1alpha2.EtcdCluster)
		return isCluster && c.Status.Promotion != nil
	})
	return ctrl.NewControllerManagedBy(mgr).
		For(&v1alpha2.EtcdCluster{}, builder.WithPredicates(promoted))
}

// Reconcile ensures that the detector Pod is current, queries it, and updates the condition.
func (r *Reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	c := &v1alpha2.EtcdCluster{}
	if err := r.Client.Get(ctx, req.NamespacedName, c); err != nil || c.DeletionTimestamp != nil {
		r.Metrics.ForgetTwoPrimaries(req.NamespacedName)
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if c.Status.Promotion == nil || c.Status.ClusterID == "" {
		return reconcile.Result{}, nil
	}
	pod, problem, err := r.ensurePod(ctx, c)
	if err != nil {
		return reconcile.Result{}, err
	}
	at := intent.FormerArchive(c)
	if at == nil {
		return reconcile.Result{}, r.publish(ctx, c, nil)
	}
	state := r.queryDetector(ctx, pod)
	state.Problem = cmp.Or(problem, state.Problem)
	result, isKnown := bootstrap.TwoPrimaries(formerPrimary(c, *at, state))
	found := &metav1.Condition{Type: v1alpha2.ConditionTwoPrimaries, Status: metav1.ConditionUnknown}
	found.Reason = result.Reason
	found.Message = result.Message
	switch {
	case isKnown && result.Holds:
		found.Status = metav1.ConditionTrue
	case isKnown:
		found.Status = metav1.ConditionFalse
	}
	return reconcile.Result{RequeueAfter: pollInterval}, r.publish(ctx, c, found)
}

// ensurePod returns the detector Pod if it is current. Otherwise it creates or deletes the Pod. refusal says why Kubernetes rejected that.
func (r *Reconciler) ensurePod(ctx context.Context, c *v1alpha2.EtcdCluster) (current *corev1.Pod, refusal string, err error) {
	var desired *corev1.Pod
	if at := intent.FormerArchive(c); at != nil {
		desired = resource.SplitBrainDetector(c, *at, r.Agent)
	}
	pod := &corev1.Pod{}
	err = r.Client.Get(ctx, types.NamespacedName{Namespace: c.Namespace, Name: identity.SplitBrainDetectorName(c.Name)}, pod)
	switch {
	case apierrors.IsNotFound(err) && desired != nil:
		err = client.IgnoreAlreadyExists(helperpod.Create(ctx, r.Client, desired))
	case err != nil:
	case resource.IsSplitBrainDetector(pod) && helperpod.IsStuckTerminating(pod, r.Now()): // it only reads, so a second one is harmless
		err = helperpod.ForceDelete(ctx, r.Client, pod)
	case !metav1.IsControlledBy(pod, c), pod.DeletionTimestamp != nil:
	case desired == nil, memberpod.HasEnded(pod), resource.NotesOf(pod).Digest != resource.NotesOf(desired).Digest:
		err = helperpod.Delete(ctx, r.Client, pod)
	default:
		return pod, "", nil
	}
	if helperpod.IsBlocked(err) {
		return nil, kube.Message(err), nil
	}
	return nil, "", client.IgnoreNotFound(err)
}

func (r *Reconciler) queryDetector(ctx context.Context, pod *corev1.Pod) task.SplitBrainDetectorState {
	if helperpod.CanQuery(pod) && r.Query != nil {
		if answer, err := r.Query(ctx, pod.Status.PodIP); err == nil && answer.SplitBrainDetector != nil {
			return *answer.SplitBrainDetector
		}
	}
	problem := "the split-brain detector Pod is not responding yet"
	if pod != nil && helperpod.Problem(pod) != "" {
		problem += ": " + helperpod.Problem(pod)
	}
	return task.SplitBrainDetectorState{Problem: problem}
}

func formerPrimary(c *v1alpha2.EtcdCluster, at v1alpha2.SnapshotLocation, state task.SplitBrainDetectorState) bootstrap.FormerPrimary {
	p := bootstrap.FormerPrimary{
		Archive: task.URI(task.FolderOf(at)), Problem: observe.OneLine(state.Problem), Paused: ptr.Deref(c.Spec.Replicas, 1) == 0,
	}
	if end := state.End; end != nil {
		p.End = fmt.Sprintf("revision %d", end.Revision)
		p.Writes = state.Writing
		p.WritesSincePromotion = state.Writing && end.Time.After(c.Status.Promotion.Time.Time)
		from := c.Status.RestoredFrom
		p.HasLostWrites = from != nil && end.Timeline == from.Timeline && end.Revision > from.Revision
	}
	return p
}

// publish writes the condition, or removes it if found is nil.
func (r *Reconciler) publish(ctx context.Context, c *v1alpha2.EtcdCluster, found *metav1.Condition) error {
	after := c.DeepCopy()
	conditions := condition.NewWriter(&after.Status.Conditions, c.Generation, r.Now())
	if found == nil {
		conditions.Remove(v1alpha2.ConditionTwoPrimaries)
		r.Metrics.ForgetTwoPrimaries(client.ObjectKeyFromObject(c))
	} else {
		conditions.Put(*found)
		r.Metrics.SetTwoPrimaries(client.ObjectKeyFromObject(c), found.Status == metav1.ConditionTrue)
	}
	if equality.Semantic.DeepEqual(c.Status, after.Status) {
		return nil
	}
	if err := kube.PatchStatus(ctx, r.Client, c, after); err != nil {
		return err
	}
	wasReported := meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionTwoPrimaries)
	if found != nil && found.Status == metav1.ConditionTrue && !wasReported {
		r.Recorder.Eventf(c, nil, corev1.EventTypeWarning, found.Reason, "Observe", "%s", found.Message)
	}
	return nil
}
