package member

import (
	"context"
	"errors"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

// Builder watches EtcdMembers, their Pods, volumes, certificates and nodes, and the annotation that disables
// reconciling of their cluster.
func (r *Reconciler) Builder(mgr ctrl.Manager) *ctrl.Builder {
	b := ctrl.NewControllerManagedBy(mgr).
		For(&v1alpha2.EtcdMember{}).
		Watches(&corev1.Pod{}, r.podHandler()).
		Watches(&corev1.Pod{}, requeue.OnDamage(hasFailed, r.memberOfPod)).
		Watches(&corev1.PersistentVolumeClaim{}, handler.EnqueueRequestsFromMapFunc(memberByLabel)).
		Watches(&corev1.Secret{}, handler.EnqueueRequestsFromMapFunc(memberByLabel)).
		Watches(&v1alpha2.EtcdCluster{}, handler.EnqueueRequestsFromMapFunc(r.membersOf),
			builder.WithPredicates(predicate.Or[client.Object](predicate.AnnotationChangedPredicate{}, promoted())))
	if r.WatchNodes {
		b = b.Watches(&corev1.Node{}, handler.EnqueueRequestsFromMapFunc(r.membersOnNode), builder.WithPredicates(nodeChanged()))
	}
	return b
}

// promoted selects the update that promotes a standby.
func promoted() predicate.Predicate {
	return predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		before, ok := e.ObjectOld.(*v1alpha2.EtcdCluster)
		after, also := e.ObjectNew.(*v1alpha2.EtcdCluster)
		return ok && also && intent.IsStandby(before) && !intent.IsStandby(after)
	}}
}

func hasFailed(o client.Object) bool {
	pod, ok := o.(*corev1.Pod)
	return ok && (memberpod.HasEnded(pod) || podFailure(pod) != nil)
}

// memberByLabel returns the member that the label of an object names.
var memberByLabel = watch.ByLabel(v1alpha2.LabelMember)

func (r *Reconciler) membersOf(ctx context.Context, cluster client.Object) []reconcile.Request {
	return r.membersWith(ctx, cluster.GetNamespace(), string(cluster.GetUID()))
}

func (r *Reconciler) membersWith(ctx context.Context, namespace, clusterUID string) []reconcile.Request {
	var members v1alpha2.EtcdMemberList
	err := r.Client.List(ctx, &members, client.InNamespace(namespace), client.MatchingLabels{v1alpha2.LabelClusterUID: clusterUID})
	if err != nil {
		return nil // the cache is not ready; once it is, it enqueues every member
	}
	requests := make([]reconcile.Request, len(members.Items))
	for i := range members.Items {
		requests[i].NamespacedName = client.ObjectKeyFromObject(&members.Items[i])
	}
	return requests
}

// membersOnNode returns the members whose Pod runs on the node, and all members with a failure that a new or returning node may end.
func (r *Reconciler) membersOnNode(ctx context.Context, node client.Object) []reconcile.Request {
	var pods corev1.PodList
	var members v1alpha2.EtcdMemberList
	failed := kube.Where("failed", func(m *v1alpha2.EtcdMember) bool { return m.Status.Failure != nil })
	noCopy := client.UnsafeDisableDeepCopy // the objects are only read
	if errors.Join(r.Client.List(ctx, &pods, kube.OnNode(node.GetName()), noCopy), r.Client.List(ctx, &members, failed, noCopy)) != nil {
		return nil // the cache is not ready; once it is, it enqueues every member
	}
	var requests []reconcile.Request
	for i := range pods.Items {
		if pods.Items[i].Spec.NodeName == node.GetName() {
			requests = append(requests, memberByLabel(ctx, &pods.Items[i])...)
		}
	}
	for i := range members.Items {
		if f := members.Items[i].Status.Failure; f != nil && slices.Contains(nodeFailures, f.Reason) {
			requests = append(requests, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(&members.Items[i])})
		}
	}
	return requests
}

// nodeFailures are the failures that can end when a node is added or returns.
var nodeFailures = []string{v1alpha2.FailureNodeLost, v1alpha2.FailureNodeDown, v1alpha2.FailureUnschedulable}

// nodeChanged selects the updates that change the state of a node. It drops the many heartbeats.
func nodeChanged() predicate.Predicate {
	return predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		before, ok := e.ObjectOld.(*corev1.Node)
		after, also := e.ObjectNew.(*corev1.Node)
		return !ok || !also || nodeStateOf(before) != nodeStateOf(after)
	}}
}

// memberOfPod returns the member of a Pod. Before that, it records the Pod if etcd never started in it.
func (r *Reconciler) memberOfPod(ctx context.Context, o client.Object) []reconcile.Request {
	if pod, ok := o.(*corev1.Pod); ok {
		r.neverStarted.record(pod)
	}
	return memberByLabel(ctx, o)
}

// podHandler enqueues the member of a Pod. If the Pod's IP address changes, it enqueues all members of the cluster, because their Pods
// list the addresses of their peers.
func (r *Reconciler) podHandler() handler.EventHandler {
	enqueue := func(ctx context.Context, o client.Object, q workqueue.TypedRateLimitingInterface[reconcile.Request]) {
		for _, request := range r.memberOfPod(ctx, o) {
			q.Add(request)
		}
	}
	return handler.Funcs{
		CreateFunc: func(ctx context.Context, e event.CreateEvent, q workqueue.TypedRateLimitingInterface[reconcile.Request]) {
			enqueue(ctx, e.Object, q)
		},
		UpdateFunc: func(ctx context.Context, e event.UpdateEvent, q workqueue.TypedRateLimitingInterface[reconcile.Request]) {
			enqueue(ctx, e.ObjectNew, q)
			if addressOf(e.ObjectOld) != addressOf(e.ObjectNew) {
				for _, other := range r.membersWith(ctx, e.ObjectNew.GetNamespace(), e.ObjectNew.GetLabels()[v1alpha2.LabelClusterUID]) {
					q.Add(other)
				}
			}
		},
		DeleteFunc: func(ctx context.Context, e event.DeleteEvent, q workqueue.TypedRateLimitingInterface[reconcile.Request]) {
			enqueue(ctx, e.Object, q)
		},
	}
}

func addressOf(o client.Object) string {
	if pod, ok := o.(*corev1.Pod); ok {
		return pod.Status.PodIP
	}
	return ""
}

// neverStartedPods remembers, for each member, the last Pod that held a grant (the permission to start once on an empty volume) and
// ended before etcd started in it. The next Pod may then get the grant. A restart of the operator clears this memory, and the grant
// stays used, which is the safe choice.
type neverStartedPods struct {
	mu   sync.Mutex
	pods map[types.NamespacedName]types.UID
}

// record remembers a Pod with a grant if it is certain that etcd never started in it.
//
// A Pod that is being deleted and has no node is never scheduled, so etcd never starts in it. For a Pod with a node, the final status
// from the kubelet shows whether etcd ran. A Pod that merely disappears proves nothing: the cache selects by label, so it also drops a
// running Pod whose label is removed.
func (s *neverStartedPods) record(pod *corev1.Pod) {
	unscheduled := pod.DeletionTimestamp != nil && pod.Spec.NodeName == ""
	if !memberpod.HoldsGrant(pod) || (!unscheduled && !memberpod.NeverRan(pod)) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.pods == nil {
		s.pods = map[types.NamespacedName]types.UID{}
	}
	s.pods[client.ObjectKeyFromObject(pod)] = pod.UID
}

// contains reports whether the Pod with this UID is the recorded one of the member.
func (s *neverStartedPods) contains(member types.NamespacedName, pod string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	uid, found := s.pods[member]
	return found && string(uid) == pod
}

// forget removes the record of a deleted member.
func (s *neverStartedPods) forget(member types.NamespacedName) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.pods, member)
}
