package certificate

import (
	"context"
	"maps"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// updateMetadata returns the step that copies the labels and annotations of spec.additionalMetadata to the first Secret or ConfigMap of the
// cluster that differs from it. It returns nil if none does.
func (s *clusterState) updateMetadata() *step {
	var all []client.Object
	for _, name := range slices.Sorted(maps.Keys(s.secrets)) {
		all = append(all, s.secrets[name])
	}
	for _, plane := range []identity.Plane{identity.ClientPlane, identity.PeerPlane} {
		for _, hash := range slices.Sorted(maps.Keys(s.bundles[plane])) {
			all = append(all, s.bundles[plane][hash])
		}
	}
	for _, o := range all {
		changed, ok := o.DeepCopyObject().(client.Object)
		isOurs := identity.ControlledBy(o, s.cluster.UID) || storage.OutlivesCluster(o) // a retained CA has no owner
		if ok && isOurs && identity.AddMetadata(s.cluster, changed) {
			return &step{
				description: "update the labels and annotations of " + kindOf(o) + " " + o.GetName(),
				run:         func(ctx context.Context, r *Reconciler) error { return r.update(ctx, changed) },
			}
		}
	}
	return nil
}
