package snapshot

import (
	"cmp"
	"context"
	"fmt"
	"maps"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
)

// readAdoption determines whether an unfinished EtcdSnapshot adopts the snapshot that is already stored under its name, instead of
// taking a new one. There are two cases:
//
//   - A backup tool such as Velero has recreated the EtcdSnapshot without its status.
//   - The cluster bootstraps from this EtcdSnapshot. Without adoption, each would wait for the other.
func (s *snapshotState) readAdoption(ctx context.Context, from client.Reader) error {
	if s.input.Record.IsFinished() || s.clusterUID() != "" {
		return nil
	}
	c := &v1alpha2.EtcdCluster{}
	if err := from.Get(ctx, clusterKey(s.snapshot), c); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("get EtcdCluster: %w", err)
	}
	origin, copied := identity.OriginOf(s.snapshot)
	restore := intent.RestoreOf(c)
	awaited := c.Status.ClusterID == "" && restore != nil && restore.SnapshotRef != nil && restore.SnapshotRef.Name == s.snapshot.Name
	s.input.ReusesStored = copied || awaited
	s.prerequisites.source.DatabaseBytes = origin.Artifact.SizeBytes
	return nil
}

// setAdopted gives an adopted snapshot the times of the original, so that old data does not look recent.
func (s *snapshotState) setAdopted(st *v1alpha2.EtcdSnapshotStatus) {
	origin, _ := identity.OriginOf(s.snapshot)
	st.CompletedAt = cmp.Or(origin.CompletedAt, new(metav1.NewTime(s.storedAt).Rfc3339Copy()))
	st.StartedAt = cmp.Or(origin.StartedAt, st.CompletedAt)
}

// recordOrigin updates the origin annotation, which describes the stored data so that a recreated EtcdSnapshot can adopt it.
// An admission policy that rejects the annotation must not delay the snapshot, so the error is only logged. For a finished snapshot it
// is returned, because nothing else would trigger a retry.
func (r *Reconciler) recordOrigin(ctx context.Context, s *snapshotState) error {
	marked := s.snapshot.DeepCopy()
	if err := identity.RecordOrigin(marked); err != nil || s.input.Deleting || maps.Equal(marked.Annotations, s.snapshot.Annotations) {
		return err
	}
	switch err := kube.Patch(ctx, r.Client, s.snapshot, marked); {
	case err == nil:
		s.snapshot = marked
	case s.input.Record.IsFinished():
		return fmt.Errorf("annotate the EtcdSnapshot with its origin: %w", err)
	default:
		log.FromContext(ctx).V(1).Info("cannot annotate the EtcdSnapshot with its origin yet", "error", err)
	}
	return nil
}
