package observe

import (
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func (s *State) buildMember(rollout *RolloutObserver, a templates, m *Member, now time.Time) model.Member {
	o := m.Object
	p := model.Member{
		Name:          o.Name,
		Presence:      s.presenceOf(m),
		Removal:       removalOf(o),
		Ready:         kube.IsReady(m.Pod),
		ShouldPause:   o.Spec.Dormant,
		InitialMember: o.Spec.Bootstrap,
		Admitted:      o.Spec.InitialCluster != "",
		ListOutdated:  s.hasOutdatedList(m),
		NeverServed:   m.Entry != nil && len(m.Entry.ClientURLs) == 0,
		StartGranted:  o.Status.Grant != nil,
		Recorded:      o.Status.Incarnation != nil,
		RecordedVoter: o.Status.IsVoter,
		VolumeMarked:  carriesMemberID(m),
		Down:          runningEtcdOf(m.Pod) == nil, EndOverdueFor: terminationOverdueFor(m, now),
		PodOutdated: m.Pod != nil && resource.IsStale(o, m.Pod), LacksCertificate: m.lacksCertificate,
		ClientTraffic:   s.buildClients(m, now),
		Defragmentation: buildDefragmentation(m, now), ProbeTooShort: isProbeTooShort(m),
	}
	p.Container = s.buildContainer(m, now)
	s.setMembership(m, &p)
	rollout.setDifferences(a, m, &p, now)
	s.setTimes(m, &p, now)
	s.setHealth(m, &p)
	p.Access = m.Probe.access()
	if etcd := runningEtcdOf(m.Pod); etcd != nil && isUnresponsive(&p) {
		p.SilentFor = runningFor(m.Pod, etcd, now)
	}
	s.setFitness(m, &p, now)
	s.setFindings(m, &p, now)
	s.setNodeAndVolume(m, &p)
	s.setInheritance(m, &p)
	return p
}

func (s *State) presenceOf(m *Member) model.Presence {
	switch {
	case m.Pod == nil && m.PVC == nil:
		return model.PodAndVolumeGone
	case m.Pod == nil:
		return model.PodStopped
	case m.Pod.DeletionTimestamp != nil:
		return model.PodStopping
	case s.isEvicted(m):
		return model.PodEvicted
	}
	return model.PodPresent
}

func removalOf(o *v1alpha2.EtcdMember) model.Removal {
	switch {
	case o.Spec.Removal == nil:
		return model.NoRemoval
	case o.Spec.Removal.Confirmed:
		return model.RemovalConfirmed
	}
	return model.RemovalWanted
}

func (a ProbeResult) access() model.Access {
	switch {
	case a.distrustsOperator():
		return model.CertificateRejected
	case a.IsLoginUnanswered():
		return model.AuthTimedOut
	case a.AccessDenied():
		return model.AuthRejected
	}
	return model.NotRejected
}

// terminationOverdueFor returns how long ago the Pod of m should have stopped. Without a Pod, it returns how long the deletion of its
// volume has been waiting, for example for another Pod that mounts it.
func terminationOverdueFor(m *Member, now time.Time) time.Duration {
	switch {
	case m.Pod != nil && m.Pod.DeletionTimestamp != nil:
		return timeSince(m.Pod.DeletionTimestamp.Time, now)
	case m.Pod == nil && m.PVC != nil && m.PVC.DeletionTimestamp != nil:
		return timeSince(m.PVC.DeletionTimestamp.Time, now)
	}
	return 0
}

// hasOutdatedList reports whether m has not started yet and was given a member list that has changed since.
func (s *State) hasOutdatedList(m *Member) bool {
	hasStarted := m.Object.Status.Incarnation != nil || (m.Pod != nil && m.Pod.Spec.NodeName != "")
	given := m.Object.Spec.InitialCluster
	return !hasStarted && m.Entry != nil && m.Entry.Learner && given != "" && given != s.InitialCluster()
}

// carriesMemberID reports whether the Pod of m and its volume, if it has one, are annotated with its member ID. They
// still identify the member if its status is lost.
func carriesMemberID(m *Member) bool {
	marked := func(o metav1.Object) bool { return o.GetAnnotations()[v1alpha2.AnnotationMemberID] != "" }
	memory := m.Object.Spec.Storage.Medium == v1alpha2.StorageMediumMemory
	return m.Pod != nil && marked(m.Pod) && (memory || (m.PVC != nil && marked(m.PVC)))
}

// setMembership sets role and ID from etcd's member list, or from the records while the list cannot be read.
func (s *State) setMembership(m *Member, p *model.Member) {
	switch {
	case s.MemberList == nil && !p.RemovalConfirmed() && (p.RecordedVoter || p.InitialMember):
		p.Role = model.Voter
		p.ID = ParseID(m.Object.Status.MemberID)
	case m.Entry == nil:
	case m.Entry.Learner:
		p.Role = model.Learner
		p.ID = m.Entry.ID
	default:
		p.Role = model.Voter
		p.ID = m.Entry.ID
		p.ListedPeerURL = strings.Join(m.Entry.PeerURLs, ",")
	}
}

// setHealth evaluates the response of m. Only a response from the recorded cluster and member counts.
func (s *State) setHealth(m *Member, p *model.Member) {
	st := m.Probe.Status
	if st == nil || !s.isExpectedMember(m, p) {
		return
	}
	switch {
	// A new voter that still takes itself for a learner has responded from its own data only, and cannot lead yet.
	case !m.Probe.Healthy, p.Role == model.Voter && st.Learner:
		p.Health = model.Responds
	case s.leaderID() == st.MemberID:
		p.Health = model.Leads
	default:
		p.Health = model.Serves
	}
	p.DBSize = st.DBSize
	p.DBInUse = st.DBSizeInUse
	p.Quota = quotaOf(m)
	if l := s.leaderProbe().Status; l != nil && st.Learner {
		p.CaughtUp = lifecycle.IsCaughtUp(st.RaftAppliedIndex, l.RaftIndex)
	}
}

// isExpectedMember reports whether the response of m comes from the recorded cluster, member ID and volume. Until ID and volume are
// recorded (status.incarnation), a new member must run on the volume for which its first start was permitted (status.grant).
func (s *State) isExpectedMember(m *Member, p *model.Member) bool {
	st := m.Probe.Status
	if id := ParseID(s.Cluster.Status.ClusterID); id != 0 && st.ClusterID != id {
		return false
	}
	if inc := m.Object.Status.Incarnation; inc != nil {
		return st.MemberID == ParseID(inc.MemberID) && m.VolumeUID() == inc.VolumeUID
	}
	if intent.IsRecreated(m.Object) || identity.IsInherited(m.Object) { // it can start only on its existing data
		return p.ID != 0 && p.ID == st.MemberID
	}
	grant := m.Object.Status.Grant
	return grant != nil && grant.State == v1alpha2.GrantUsed && grant.VolumeUID == m.VolumeUID() && (p.ID == 0 || p.ID == st.MemberID)
}
