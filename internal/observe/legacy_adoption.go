package observe

import (
	"errors"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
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

// buildLegacyAdoption describes how far the operator has taken over a cluster that its version 0.5 has created.
func (s *State) buildLegacyAdoption(now time.Time) plan.LegacyAdoption {
	if !s.isLegacyAdoptionOpen {
		return plan.LegacyAdoption{}
	}
	t := plan.LegacyAdoption{
		Open: true, Unstarted: s.isLegacyUnstarted(), Secured: resource.CanSecure(s.Cluster), Conflict: s.adoptionConflict(),
	}
	if record := s.Cluster.Status.TakeOver; record != nil {
		t.Phase = plan.LegacyAdoptionPhase(record.Phase)
		t.PhaseFor = timeSince(record.Since.Time, now)
	}
	return t
}

// isLegacyUnstarted reports whether version 0.5 of the operator has created EtcdMembers, but never a Pod. It may have waited for
// certificates.
func (s *State) isLegacyUnstarted() bool {
	return s.Cluster.Status.ClusterID == "" && !slices.ContainsFunc(s.Members, func(m *Member) bool {
		return !resource.IsInherited(m.Object) || m.Pod != nil || m.Object.Status.PodUID+m.Object.Status.MemberID != ""
	})
}

// adoptionConflict returns the problem that the user has to fix before the legacy adoption, or an empty string.
func (s *State) adoptionConflict() string {
	for _, m := range s.Members {
		if resource.IsInherited(m.Object) && !resource.HasDesiredTLS(s.Cluster, m.Object) {
			return "spec.tls was changed, but " + m.Object.Name + " still runs with the previous settings: change spec.tls back, and " +
				"repeat the change after the take-over"
		}
		if errors.Is(m.Probe.Err, errForeignEtcd) {
			return fmt.Sprintf("%s does not respond with the recorded cluster ID %s: %s", m.Object.Name, s.Cluster.Status.ClusterID, m.Probe.Err)
		}
	}
	for _, unknown := range s.unknownMembers() {
		// If somebody has deleted the EtcdMember of a voter, the operator deals with that afterwards, as in any other cluster. But an entry
		// with the name of an existing EtcdMember, but with another peer URL, has no safe explanation, so the user has to check it.
		if !unknown.Learner && (unknown.Member == "" || s.Find(unknown.Member) != nil) {
			return fmt.Sprintf("etcd lists the voter %x (%s), which has no EtcdMember", unknown.ID, unknown.PeerURL)
		}
	}
	return ""
}

// setInheritance sets how far m, its Pod and its volume are converted from version 0.5 of the operator.
func (s *State) setInheritance(m *Member, p *plan.Member) {
	isLabelled := func(o metav1.Object) bool { return o.GetLabels()[v1alpha2.LabelClusterUID] == string(s.Cluster.UID) }
	p.Inherited = resource.IsInherited(m.Object)
	if p.Inherited && s.MemberList == nil && len(s.Members) == 1 { // a paused cluster keeps its last voter, even if status.isVoter is unset
		p.Role = plan.Voter
		p.ID = ParseID(m.Object.Status.MemberID)
	}
	p.BeingDeleted = p.Inherited && !m.Object.DeletionTimestamp.IsZero()
	p.VolumeShared = m.PVC == nil || resource.IsPVCShared(s.Cluster, m.PVC) || resource.IsRetained(m.PVC)
	p.Labelled = (m.Pod == nil || isLabelled(m.Pod)) && (m.PVC == nil || isLabelled(m.PVC))
}
