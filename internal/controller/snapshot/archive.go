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

// archiveSettings makes an agent enter the snapshot into the archive of a continuous backup, or prove that archive. It may return nil.
func (s *snapshotState) archiveSettings(kind task.Kind) *task.ArchiveSettings {
	switch c := s.prerequisites.cluster; {
	case !task.InBucket(s.snapshot.Spec.Destination), !resource.IsBase(s.snapshot) && !s.prerequisites.besideArchive:
	case kind == task.Save && c != nil && !s.input.Adopts:
		return resource.BaseSettings(c)
	case kind == task.Verify:
		return &task.ArchiveSettings{}
	}
	return nil
}

// isBesideArchive reports whether a snapshot is stored in the prefix of a continuous backup of its cluster. Then it is a base too.
func isBesideArchive(ctx context.Context, from client.Reader, snapshot *v1alpha2.EtcdSnapshot) bool {
	var all v1alpha2.EtcdSnapshotScheduleList
	cluster := snapshot.Spec.ClusterRef
	if err := from.List(ctx, &all, client.InNamespace(snapshot.Namespace), kube.OfCluster(cluster.Name)); err != nil {
		return false // the snapshot itself matters more
	}
	return slices.ContainsFunc(all.Items, func(s v1alpha2.EtcdSnapshotSchedule) bool {
		isArchiving := s.Spec.Continuous != nil && !s.Spec.Suspend // otherwise its record would move the end beyond the segments
		return isArchiving && s.Spec.ClusterRef == cluster && prerequisite.IsStoredAt(snapshot, s.Spec.Destination)
	})
}

// proofStatus returns the reported proof for the status, or nil.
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
