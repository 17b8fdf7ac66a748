package snapshot

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// A continuous backup keeps an archive under a bucket prefix: base snapshots, and segments with all changes between them. An
// EtcdSnapshot in that prefix has two additional purposes. When it is saved, it is registered as a base snapshot. When it is verified, the
// archive is verified too: replaying the segments on the previous base snapshot must reproduce it.

// archiveSettings returns the settings that make the agent register a base snapshot or verify the archive, or nil if neither applies.
func (s *snapshotState) archiveSettings(kind task.Kind) *task.ArchiveSettings {
	isInArchive := intent.IsBaseSnapshot(s.snapshot) || s.prerequisites.inArchivePrefix
	if !isInArchive || !task.InBucket(s.snapshot.Spec.Destination) {
		return nil
	}
	switch c := s.prerequisites.cluster; {
	case kind == task.Save && c != nil && !s.input.ReusesStored && !s.prerequisites.source.InDispute: // only new, sound data is registered
		return resource.BaseSnapshotSettings(c)
	case kind == task.Verify:
		return &task.ArchiveSettings{} // any non-nil value enables archive verification
	}
	return nil
}

// isInArchivePrefix reports whether a snapshot is stored in the prefix of an active continuous backup of its cluster. Such a snapshot
// becomes a base snapshot even if a user created it.
func isInArchivePrefix(ctx context.Context, from client.Reader, snapshot *v1alpha2.EtcdSnapshot) bool {
	var all v1alpha2.EtcdSnapshotScheduleList
	cluster := snapshot.Spec.ClusterRef
	if err := from.List(ctx, &all, client.InNamespace(snapshot.Namespace), kube.ByClusterRef(cluster.Name)); err != nil {
		return false // the snapshot is still taken, only not registered
	}
	return slices.ContainsFunc(all.Items, func(s v1alpha2.EtcdSnapshotSchedule) bool {
		// While archiving is off, a new base snapshot would extend the archive to a revision that no segments lead up to.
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
