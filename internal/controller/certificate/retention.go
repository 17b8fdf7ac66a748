package certificate

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// The operator's CAs stay as long as the volumes do. So the clients of a deleted cluster can connect to its successor.

// readRetainedVolumes checks whether a cluster of this name, the present one or an earlier one, has a volume that outlives it.
func (s *clusterState) readRetainedVolumes(ctx context.Context, from client.Reader) error {
	c := s.cluster
	var pvcs corev1.PersistentVolumeClaimList
	err := from.List(ctx, &pvcs, client.InNamespace(c.Namespace), client.MatchingLabels{v1alpha2.LabelCluster: c.Name})
	if err != nil {
		return fmt.Errorf("list PersistentVolumeClaims: %w", err)
	}
	s.hasRetainedVolumes = slices.ContainsFunc(pvcs.Items, func(pvc corev1.PersistentVolumeClaim) bool {
		return storage.IsRetainedVolume(&pvc) && pvc.DeletionTimestamp == nil
	})
	return nil
}

// retainCAs returns the step that removes or restores the owner of a CA's Secret, or nil.
func (s *clusterState) retainCAs() *step {
	for _, kind := range []identity.Plane{identity.ClientPlane, identity.PeerPlane} {
		secret := s.secrets[identity.CASecretName(s.cluster.Name, kind)]
		if secret == nil {
			continue
		}
		changed := secret.DeepCopy()
		storage.SetRetained(s.cluster, changed, s.hasRetainedVolumes)
		if len(changed.OwnerReferences) == len(secret.OwnerReferences) {
			continue
		}
		return &step{
			description: fmt.Sprintf("change the owner of Secret %s: retained is %t", secret.Name, s.hasRetainedVolumes),
			run:         func(ctx context.Context, r *Reconciler) error { return r.update(ctx, changed) },
		}
	}
	return nil
}

// keepPreviousCA puts the CA of a previous cluster into the Secret for a new CA, if that cluster has left members or volumes.
func (r *Reconciler) keepPreviousCA(ctx context.Context, p *plane, secret *corev1.Secret) error {
	if !p.hasOrphans && !p.hasRetainedVolumes {
		return nil
	}
	previous := &corev1.Secret{}
	if err := r.APIReader.Get(ctx, client.ObjectKeyFromObject(secret), previous); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("get Secret %s: %w", secret.Name, err)
	}
	if len(parseCAs(previous)) > 0 {
		secret.Data = previous.Data
	}
	return nil
}
