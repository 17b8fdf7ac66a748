// Package leftover cleans up after a backup tool such as Velero has recreated an EtcdCluster. The tool also restores ConfigMaps, Secrets,
// Jobs and agent Pods with the endpoints and credentials of the original cluster. This package deletes them, so that nothing connects
// to the original by mistake.
//
// The cluster controller deletes restored members. Objects that the new cluster needs under the same name are overwritten instead.
package leftover

import (
	"context"
	"errors"
	"fmt"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/watch"
)

// Reconciler deletes all leftovers in one reconcile, because restored applications are already starting. The order does not matter.
type Reconciler struct {
	Client    client.Client
	APIReader client.Reader // needed because the cache lacks Job Pods
}

// +kubebuilder:rbac:groups="",resources=configmaps;pods;secrets,verbs=list;watch;delete
// +kubebuilder:rbac:groups=batch,resources=jobs,verbs=list;watch;delete

// Builder watches objects without an owner: a backup tool may restore them before or after the EtcdCluster.
func (r *Reconciler) Builder(mgr ctrl.Manager) *ctrl.Builder {
	ownerless := builder.WithPredicates(predicate.NewPredicateFuncs(func(o client.Object) bool { return len(o.GetOwnerReferences()) == 0 }))
	byCluster := handler.EnqueueRequestsFromMapFunc(watch.ByLabel(v1alpha2.LabelCluster))
	bySource := handler.EnqueueRequestsFromMapFunc(watch.ByLabel(v1alpha2.LabelSnapshotOf))
	return ctrl.NewControllerManagedBy(mgr).
		For(&v1alpha2.EtcdCluster{}, builder.WithPredicates(predicate.AnnotationChangedPredicate{})).
		Watches(&corev1.ConfigMap{}, byCluster, ownerless).
		Watches(&corev1.Secret{}, byCluster, ownerless).
		Watches(&corev1.Pod{}, bySource, ownerless).
		Watches(&batchv1.Job{}, bySource, ownerless)
}

// Reconcile reads from the API server only if the cache shows a leftover.
func (r *Reconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	found, inUse, err := findLeftovers(ctx, r.Client, req.NamespacedName)
	if len(found) > 0 && !inUse {
		found, inUse, err = findLeftovers(ctx, r.APIReader, req.NamespacedName)
	}
	if len(found) == 0 {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if inUse {
		return reconcile.Result{RequeueAfter: progress.IdleDelay}, nil
	}
	for _, o := range found {
		err = errors.Join(err, r.delete(ctx, o))
	}
	return reconcile.Result{}, err
}

// delete fails if another controller has adopted the object since it was read.
func (r *Reconciler) delete(ctx context.Context, o client.Object) error {
	unchanged := client.Preconditions{UID: new(o.GetUID()), ResourceVersion: new(o.GetResourceVersion())}
	withPods := client.PropagationPolicy(metav1.DeletePropagationBackground)
	if err := r.Client.Delete(ctx, o, unchanged, withPods); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("delete %s of a previous cluster: %w", o.GetName(), err)
	}
	log.FromContext(ctx).Info("deleted an object of a previous cluster", "object", o.GetName())
	return nil
}

// findLeftovers also reports whether members of the previous cluster are still here, as after --cascade=orphan.
func findLeftovers(ctx context.Context, from client.Reader, key client.ObjectKey) (found []client.Object, inUse bool, err error) {
	c := &v1alpha2.EtcdCluster{}
	if err := from.Get(ctx, key, c); err != nil {
		return nil, false, fmt.Errorf("get EtcdCluster: %w", err)
	}
	all, err := readObjects(ctx, from, c)
	if err != nil {
		return nil, false, err
	}
	inUse = slices.ContainsFunc(all, func(o client.Object) bool { return resource.IsPreviousMember(o, c) })
	return slices.DeleteFunc(all, func(o client.Object) bool { return !resource.RefersToOriginal(o, c) }), inUse, nil
}

func readObjects(ctx context.Context, from client.Reader, c *v1alpha2.EtcdCluster) (all []client.Object, err error) {
	ofCluster := client.MatchingLabels{v1alpha2.LabelCluster: c.Name}
	ofAgents := client.MatchingLabels{v1alpha2.LabelSnapshotOf: resource.SnapshotLabel(c.Name)}
	collect := func(o runtime.Object) error {
		all = append(all, o.(client.Object))
		return nil
	}
	for _, kind := range []struct {
		list   client.ObjectList
		labels client.MatchingLabels
	}{
		{&corev1.ConfigMapList{}, ofCluster}, {&batchv1.JobList{}, ofAgents}, {&corev1.PodList{}, ofAgents},
		{&corev1.SecretList{}, ofCluster}, {&corev1.PodList{}, ofCluster}, {&v1alpha2.EtcdMemberList{}, ofCluster},
	} {
		err := from.List(ctx, kind.list, client.InNamespace(c.Namespace), kind.labels)
		if err = errors.Join(err, meta.EachListItem(kind.list, collect)); err != nil {
			return nil, fmt.Errorf("read %T: %w", kind.list, err)
		}
	}
	return all, nil
}
