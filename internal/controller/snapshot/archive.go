package snapshot

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/controller/prerequisite"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// archiveSettings makes an agent enter the snapshot into the archive of a continuous backup, or prove that archive. It may return nil.
func (s *snapshotState) archiveSettings(kind task.Kind) *task.ArchiveSettings {
	switch c := s.prerequisites.cluster; {
	case !prerequisite.IsBaseAt(s.snapshot, s.snapshot.Spec.Destination):
	case kind == task.Save && c != nil && !s.input.Adopts:
		return resource.BaseSettings(c)
	case kind == task.Verify:
		return &task.ArchiveSettings{}
	}
	return nil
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
