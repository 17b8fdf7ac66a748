package kube

import (
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Lookup is a List option. It lets the operator's cache use an index, and return only the objects that have Key among their Keys.
// Other readers ignore it, so callers still have to filter the result.
type Lookup struct {
	Index string // identifies Keys among the indexes of one kind
	Keys  client.IndexerFunc
	Key   string
}

// ApplyToList implements client.ListOption. It changes nothing: the cached client looks for a Lookup among the options.
func (Lookup) ApplyToList(*client.ListOptions) {}

// ByClusterRef looks up the snapshots or schedules whose clusterRef has this name.
func ByClusterRef(name string) Lookup {
	return Lookup{Index: "clusterRef", Key: name, Keys: func(o client.Object) []string {
		switch o := o.(type) {
		case *v1alpha2.EtcdSnapshot:
			return []string{o.Spec.ClusterRef.Name}
		case *v1alpha2.EtcdSnapshotSchedule:
			return []string{o.Spec.ClusterRef.Name}
		}
		return nil
	}}
}

// Where looks up the objects with a property. The predicate must be pure, because its results are indexed.
func Where[T client.Object](property string, has func(T) bool) Lookup {
	return Lookup{Index: property, Key: property, Keys: func(o client.Object) []string {
		if typed, ok := o.(T); ok && has(typed) {
			return []string{property}
		}
		return nil
	}}
}

// OnNode looks up the Pods of a node.
func OnNode(name string) Lookup {
	return Lookup{Index: "node", Key: name, Keys: func(o client.Object) []string { return []string{o.(*corev1.Pod).Spec.NodeName} }}
}
