package snapshot

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// archiveSettings tells the agent to register the snapshot as a base of a continuous backup, or to verify that archive. It is nil for a
// snapshot that belongs to no archive.
func (s *snapshotState) archiveSettings(kind task.Kind) *task.ArchiveSettings {
	isInArchive := resource.IsBaseSnapshot(s.snapshot) || s.prerequisites.inArchivePrefix
	if !isInArchive || !task.InBucket(s.snapshot.Spec.Destination) {
		return nil
	}
	switch c := s.prerequisites.cluster; {
	case kind == task.Save && c != nil && !s.input.Adopts:
		return resource.BaseSnapshotSettings(c)
	case kind == task.Verify:
		return &task.ArchiveSettings{}
	}
	return nil
}

// isInArchivePrefix reports whether a snapshot is stored in the prefix of a continuous backup of its cluster. Then it is a base too.
func isInArchivePrefix(ctx context.Context, from client.Reader, snapshot *v1alpha2.EtcdSnapshot) bool {
	var all v1alpha2.EtcdSnapshotScheduleList
	cluster := snapshot.Spec.ClusterRef
	if err := from.List(ctx, &all, client.InNamespace(snapshot.Namespace), kube.OfCluster(cluster.Name)); err != nil {
		return false // take the snapshot anyway
	}
	return slices.ContainsFunc(all.Items, func(s v1alpha2.EtcdSnapshotSchedule) bool {
		// Without an archiver, a new base would move the archive's end past its last segment.
		isArchiving := s.Spec.Continuous != nil && !s.Spec.Suspend
		return isArchiving && s.Spec.ClusterRef == cluster && prerequisite.IsStoredAt(snapshot, s.Spec.Destination)
	})
}

// proofStatus converts the agent's result of an archive verification for the status. It returns nil if there is none.
func proofStatus(reported *task.ArchiveProof, now metav1.Time) *v1alpha2.ArchiveProof {
	if reported == nil {
		return nil
	}
	proof := &v1alpha2.ArchiveProof{Outcome: v1alpha2.VerificationInconclusive, Time: now, Message: reported.Message}
	switch {
	case reported.Broken:
		proof.Outcome = v1alpha2.VerificationFailed
	case reported.Proven:
		proof.Outcome = v1alpha2.VerificationVerified
	}
	return proof
}
