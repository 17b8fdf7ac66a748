// Package watch finds the objects that have to be reconciled when another object has changed.
package watch

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
)

// ByLabel enqueues the object that a label of the changed object names, in the same namespace.
func ByLabel(label string) handler.MapFunc {
	return func(_ context.Context, o client.Object) []reconcile.Request {
		name := o.GetLabels()[label]
		if name == "" {
			return nil
		}
		return []reconcile.Request{{Namespace: o.GetNamespace(), Name: name}}
	}
}

// ByCluster enqueues the EtcdCluster that a label of the changed object names, or that controls the object.
func ByCluster(ctx context.Context, o client.Object) []reconcile.Request {
	if named := ByLabel(v1alpha2.LabelCluster)(ctx, o); named != nil {
		return named
	}
	if owner := metav1.GetControllerOf(o); owner != nil && owner.Kind == "EtcdCluster" {
		return []reconcile.Request{{Namespace: o.GetNamespace(), Name: owner.Name}}
	}
	return nil
}

// ByReference enqueues the EtcdClusters that refer to the changed object and are in the same namespace. names returns
// the names that a cluster refers to, and index identifies that function. Until the cache of clusters is ready, ByReference enqueues
// nothing; the cache then enqueues every cluster.
func ByReference(
	ctx context.Context, c client.Reader, o client.Object, index string, names func(*v1alpha2.EtcdCluster) []string,
) (requests []reconcile.Request) {
	var clusters v1alpha2.EtcdClusterList
	referring := kube.Lookup{Index: index, Key: o.GetName(), Keys: func(o client.Object) []string { return names(o.(*v1alpha2.EtcdCluster)) }}
	if c.List(ctx, &clusters, client.InNamespace(o.GetNamespace()), referring, client.UnsafeDisableDeepCopy) != nil {
		return nil
	}
	for i := range clusters.Items {
		if slices.Contains(names(&clusters.Items[i]), o.GetName()) {
			requests = append(requests, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(&clusters.Items[i])})
		}
	}
	return requests
}

// Itself enqueues the changed object.
func Itself(_ context.Context, o client.Object) []reconcile.Request {
	return []reconcile.Request{{NamespacedName: client.ObjectKeyFromObject(o)}}
}
