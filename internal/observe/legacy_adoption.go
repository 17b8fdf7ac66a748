package observe

import (
	"errors"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// inheritedOwner returns the member that controls a Pod or a volume without the labels of this operator, or nil. Version 0.5 of the
// operator has created such objects, which are called inherited.
func (s *State) inheritedOwner(o metav1.Object) *Member {
	owner := metav1.GetControllerOf(o)
	if owner == nil || o.GetLabels()[v1alpha2.LabelClusterUID] != "" {
		return nil
	}
	i := slices.IndexFunc(s.Members, func(m *Member) bool { return m.Object.UID == owner.UID })
	if i < 0 {
		return nil
	}
	return s.Members[i]
}

// buildLegacyAdoption describes the progress of adopting a cluster that operator 0.5 created. The status calls it takeOver.
func (s *State) buildLegacyAdoption(now time.Time) model.LegacyAdoption {
	if !s.isAdoptingLegacy {
		return model.LegacyAdoption{}
	}
	t := model.LegacyAdoption{
		InProgress: true, Unstarted: s.isLegacyUnstarted(), HasCertificates: intent.HasReachedTLSStage(s.Cluster),
		Conflict: s.adoptionConflict(),
	}
	if record := s.Cluster.Status.TakeOver; record != nil {
		t.Phase = model.LegacyAdoptionPhase(record.Phase)
		t.PhaseFor = timeSince(record.Since.Time, now)
	}
	return t
}

// InheritedSettings returns the settings of version 0.5 that the members keep. That version changes no existing member, so the
// newest one is closest to the spec.
func (s *State) InheritedSettings() v1alpha2.TakeOverStatus {
	record := v1alpha2.TakeOverStatus{Options: intent.InheritedOptions()}
	permitted := slices.DeleteFunc(slices.Clone(s.Members), func(m *Member) bool {
		return !s.allowsCustomization && !memberpod.RunsCustomization(m.Object, m.Pod)
	})
	if len(permitted) > 0 {
		byCreation := func(a, b *Member) int { return a.Object.CreationTimestamp.Compare(b.Object.CreationTimestamp.Time) }
		intent.InheritCustomization(slices.MaxFunc(permitted, byCreation).Object, &record)
	}
	return record
}

// isLegacyUnstarted reports whether version 0.5 of the operator has created EtcdMembers, but never a Pod. It may have waited for
// certificates.
func (s *State) isLegacyUnstarted() bool {
	return s.Cluster.Status.ClusterID == "" && !slices.ContainsFunc(s.Members, func(m *Member) bool {
		return !identity.IsInherited(m.Object) || m.Pod != nil || m.Object.Status.PodUID+m.Object.Status.MemberID != ""
	})
}

// adoptionConflict returns the problem that the user has to fix before the legacy adoption, or an empty string.
func (s *State) adoptionConflict() string {
	for _, m := range s.Members {
		if identity.IsInherited(m.Object) && !intent.HasDesiredTLS(s.Cluster, m.Object) {
			return "spec.tls was changed, but " + m.Object.Name + " still runs with the previous settings: change spec.tls back, and " +
				"repeat the change after the adoption"
		}
		if errors.Is(m.Probe.Err, errForeignEtcd) {
			return fmt.Sprintf("%s does not respond with the recorded cluster ID %s: %s", m.Object.Name, s.Cluster.Status.ClusterID, m.Probe.Err)
		}
	}
	for _, unknown := range s.unknownMembers() {
		// A voter whose EtcdMember was deleted is no conflict: the operator repairs that after the adoption. The user has to check a voter
		// with a foreign peer URL, or one that has the name of an existing EtcdMember but another peer URL.
		if !unknown.Learner && (unknown.Member == "" || s.Find(unknown.Member) != nil) {
			return fmt.Sprintf("etcd lists the voter %x (%s), which has no EtcdMember", unknown.ID, unknown.PeerURL)
		}
	}
	return ""
}

// setInheritance sets how far m, its Pod and its volume are converted from version 0.5 of the operator.
func (s *State) setInheritance(m *Member, p *model.Member) {
	isLabelled := func(o metav1.Object) bool { return o.GetLabels()[v1alpha2.LabelClusterUID] == string(s.Cluster.UID) }
	p.Inherited = identity.IsInherited(m.Object)
	if p.Inherited && s.MemberList == nil && len(s.Members) == 1 { // a paused cluster keeps its last voter, even if status.isVoter is unset
		p.Role = model.Voter
		p.ID = ParseID(m.Object.Status.MemberID)
	}
	p.BeingDeleted = p.Inherited && !m.Object.DeletionTimestamp.IsZero()
	p.VolumeShared = m.PVC == nil || storage.IsPVCShared(s.Cluster, m.PVC) || storage.OutlivesCluster(m.PVC)
	p.Labelled = (m.Pod == nil || isLabelled(m.Pod)) && (m.PVC == nil || isLabelled(m.PVC))
}
