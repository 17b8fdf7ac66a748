package observe

import (
	"crypto/tls"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/autoscaler"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/plan/compaction"
	"github.com/cozystack/etcd-operator/internal/plan/fitness"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// State is everything that one observation has read about a cluster.
type State struct {
	// StoredVersion is spec.version as the API server has it. Cluster has the desired version there instead.
	StoredVersion string

	Cluster *v1alpha2.EtcdCluster
	Members []*Member // sorted by ordinal, without the spares
	Spares  []*Member
	Objects map[model.ObjectKind]client.Object

	PreviousObjects []string // objects of a previous cluster of this name, as "Kind name"
	PreviousOrphans []string // such objects without an owner, which are never garbage-collected
	hasPreviousPVC  bool     // PreviousObjects includes a PVC
	previousMembers []*v1alpha2.EtcdMember
	PreviousPods    []*corev1.Pod
	// Copies are Pods and EtcdMembers that were created from a backup or an export. CopiedVolumes are such volumes that no member uses.
	Copies          []client.Object
	CopiedVolumes   []string
	NameConflicts   map[model.ObjectKind]string     // foreign objects with a name that the cluster needs, as "Kind name"
	RetainedVolumes []*corev1.PersistentVolumeClaim // volumes that a previous cluster of this name retained
	// isAdoptingLegacy is true while the operator adopts the cluster from version 0.5.
	isAdoptingLegacy bool
	// Orphans are volumes of this cluster without an EtcdMember. SetAside are volumes that were taken out of use.
	Orphans, SetAside []*corev1.PersistentVolumeClaim
	// StartupCheck is the startup check Pod, nil if there is none.
	StartupCheck *corev1.Pod
	// archivePods are read only around a pause, a recovery or a compaction.
	archivePods   []corev1.Pod
	raftSnapshots []raftSnapshots // only for a comparison
	compactions   compaction.Findings
	// Autoscaler is read only with spec.verticalAutoscaling.
	Autoscaler autoscaler.Found
	// classes are the StorageClasses of volumes that have to grow, by name. Volumes without a class are left out.
	classes storageClasses
	// Pods are the names of all member Pods of this cluster, including those without an EtcdMember.
	Pods []string
	// LastOrdinal is at least as high as every member number that was ever used.
	LastOrdinal int64

	// ClientTLS is the configuration for connections to members with TLS. While it is nil, tlsError says why.
	ClientTLS           *tls.Config
	tlsError            error
	operatorCertificate pki.Material // presented to members that require a client certificate
	// passwords are the passwords that root may have, the most likely one first. It is empty if the operator does not authenticate.
	passwords   []string
	loginError  error
	rootVersion string // resource version of the Secret with these passwords, if etcd is known to accept one

	// eligibleNodes are the nodes that accept a new member. They are read only if a member may have to move.
	eligibleNodes []model.Topology

	// Restore is the snapshot that the first member starts from. It is nil if there is none, or if it cannot be used yet.
	Restore       *v1alpha2.MemberRestore
	restoreSource model.Restore
	// Standby is how far a standby has followed its archive. It is nil for other clusters.
	Standby          *v1alpha2.StandbyStatus
	standbySize      int64 // of its database; 0 if it has not responded
	standbyState     task.FetchState
	standbyDistrusts bool // see model.Standby

	// clusterVersion is the version that the members have agreed on, empty if unknown. downgrading says whether etcd has a
	// downgrade enabled.
	clusterVersion string
	downgrading    model.Tristate
	// snapshots (newest first) and schedules are read only if needed: for a minor upgrade, a defragmentation, a bootstrap or a recovery.
	snapshots     []*v1alpha2.EtcdSnapshot
	snapshotsRead bool
	schedules     []*v1alpha2.EtcdSnapshotSchedule

	imageList         etcdversion.Images
	hasDefaultVersion bool // neither the spec, the status nor a member names a version

	// allowsCustomization is the administrator's permission. ignored says why limitCustomization has changed the spec.
	allowsCustomization bool
	ignored             model.Condition

	QueriedAt         time.Time        // just before the members were queried
	MemberList        *etcd.MemberList // nil if no voter could be queried
	join              joinState
	recovery          recoveryState
	fitness           fitness.History
	lacksMeasurements bool // fitness has only the verdicts in the status, as in the plugin
}

// Member is one member with its Kubernetes objects, its probe result and its entry in etcd's member list.
type Member struct {
	Object *v1alpha2.EtcdMember
	Pod    *corev1.Pod // shared with the cache: copy it before a change
	PVC    *corev1.PersistentVolumeClaim
	Node   *corev1.Node // of the Pod; nil if it is unknown or does not exist
	Probe  ProbeResult
	Entry  *etcd.Member // nil if the member is not listed or the list is unknown
	// HeardByLeader and UnheardByLeader say whether the leader receives Raft messages from a voter that did not respond to the operator. Both
	// are false if the leader could not be queried.
	HeardByLeader, UnheardByLeader bool

	survivorStatus *etcd.Status // see querySurvivors

	lacksCertificate bool // its next Pod needs a certificate that does not exist
	defragRequested  bool // an EtcdDefrag wants its database defragmented next

	// See model.Placement.
	portable        bool
	hinderedBySpare model.Tristate
}

// ProbeResult is the result of the operator's status request and read on one member.
type ProbeResult struct {
	Client  etcd.Client  // the connection that was used, nil if there was none
	Status  *etcd.Status // nil if the member did not respond
	Healthy bool         // it served a linearizable read, or as a learner a serializable one
	Err     error        // why Status is nil or Healthy is false

	ReadTook time.Duration // latency of the read
}

// VolumeUID identifies the volume with the member's data. For an in-memory member that is its Pod. It is empty if there
// is none.
func (m *Member) VolumeUID() string {
	switch {
	case m.Object.Spec.Storage.Medium == v1alpha2.StorageMediumMemory && m.Pod != nil:
		return string(m.Pod.UID)
	case m.Object.Spec.Storage.Medium != v1alpha2.StorageMediumMemory && m.PVC != nil:
		return string(m.PVC.UID)
	}
	return ""
}

// Close closes the connections to the members.
func (s *State) Close() {
	s.join.close()
	for _, m := range s.membersAndSpares() {
		if m.Probe.Client != nil {
			_ = m.Probe.Client.Close()
		}
	}
}

// Alarms returns the alarms of a member, as any responding member reports them.
func (s *State) Alarms(memberID uint64) (types []string) {
	for _, m := range s.Members {
		if m.Probe.Status == nil {
			continue
		}
		for _, a := range m.Probe.Status.Alarms {
			if a.MemberID == memberID && !slices.Contains(types, string(a.Type)) {
				types = append(types, string(a.Type))
			}
		}
	}
	slices.Sort(types)
	return types
}

// Find returns the member or spare with this name, or nil.
func (s *State) Find(name string) *Member { return findMember(s.membersAndSpares(), name) }

func findMember(members []*Member, name string) *Member {
	for _, m := range members {
		if m.Object.Name == name {
			return m
		}
	}
	return nil
}

// Leader returns the leader, or nil if it is unknown.
func (s *State) Leader() *Member {
	id := s.leaderID()
	for _, m := range s.Members {
		if id != 0 && m.Probe.Status != nil && m.Probe.Status.MemberID == id {
			return m
		}
	}
	return nil
}

// leaderID returns the leader in the newest term that a healthy member reports.
func (s *State) leaderID() (id uint64) {
	var term uint64
	for a := range s.probes {
		if st := a.Status; st != nil && a.Healthy && st.RaftTerm >= term && st.Leader != 0 {
			id = st.Leader
			term = st.RaftTerm
		}
	}
	return id
}

// VoterClient returns a connection to the leader, otherwise to any healthy voter. It returns nil if there is none.
func (s *State) VoterClient() etcd.Client {
	if l := s.leaderProbe(); l.Healthy {
		return l.Client
	}
	for a := range s.probes {
		if a.Healthy && !a.Status.Learner {
			return a.Client
		}
	}
	return nil
}

// VoterClientInTurn returns VoterClient in turn 0. Each later turn has a healthy voter, in rotation.
func (s *State) VoterClientInTurn(turn int) etcd.Client {
	voters := slices.DeleteFunc(slices.Clone(s.Members), func(m *Member) bool { return !m.Probe.Healthy || m.Probe.Status.Learner })
	if turn <= 0 || len(voters) == 0 {
		return s.VoterClient()
	}
	return voters[turn%len(voters)].Probe.Client
}

// NewestClient returns a connection to the healthy voter with the newest version. The end of a downgrade is requested
// there, because etcd 3.5 does not always respond to that request before the downgrade is over.
func (s *State) NewestClient() etcd.Client {
	best := s.VoterClient()
	newest := etcdversion.Version{}
	for _, m := range s.Members {
		if !m.Probe.Healthy || m.Probe.Status.Learner {
			continue
		}
		if v, ok := etcdversion.Parse(m.Probe.Status.Version); ok && newest.LessMinor(v) {
			best = m.Probe.Client
			newest = v
		}
	}
	return best
}

// Desired returns the object of this kind as it should be now.
func (s *State) Desired(kind model.ObjectKind, observed model.Cluster) client.Object {
	switch kind {
	case model.HeadlessService:
		return resource.HeadlessService(s.Cluster)
	case model.ClientService:
		return s.clientService()
	default:
		if intent.IsJoining(s.Cluster) {
			return resource.JoinBudget(s.Cluster, int32(max(desiredReplicas(s.Cluster), len(s.Members))))
		}
		voters := s.countVoters() + s.countPromotable()
		idle := s.countReadyLearners()
		if observed.ReservesDisruption {
			idle++
		}
		budget := resource.DisruptionBudget(s.Cluster, int32(voters), int32(desiredReplicas(s.Cluster)), int32(idle))
		if observed.HoldsEvictions {
			budget.Spec.MinAvailable.IntVal += int32(quorum.Tolerance(max(voters, desiredReplicas(s.Cluster))))
		}
		return budget
	}
}

func desiredReplicas(cluster *v1alpha2.EtcdCluster) int {
	if cluster.Spec.Replicas == nil {
		return 3
	}
	return int(*cluster.Spec.Replicas)
}

// countVoters counts the voters in etcd's member list, or the recorded voters while the list cannot be read.
func (s *State) countVoters() (n int) {
	if s.MemberList == nil {
		for _, m := range s.Members {
			if m.Object.Status.IsVoter || m.Object.Spec.Bootstrap {
				n++
			}
		}
		return n
	}
	for _, m := range s.MemberList.Members {
		if !m.Learner {
			n++
		}
	}
	return n
}

// countReadyLearners counts the learners whose Pods are ready. Kubernetes counts them as serving.
func (s *State) countReadyLearners() (n int) {
	for _, m := range s.membersAndSpares() {
		if m.Entry != nil && m.Entry.Learner && kube.IsReady(m.Pod) {
			n++
		}
	}
	return n
}

// countPromotable counts the learners that may become voters at any moment. The PDB includes them in
// advance, because the operator may not be running to correct it after the promotion.
func (s *State) countPromotable() (n int) {
	leader := s.Leader()
	for _, m := range s.Members {
		if st := m.Probe.Status; leader != nil && st != nil && st.Learner &&
			lifecycle.IsCaughtUp(st.RaftAppliedIndex, leader.Probe.Status.RaftIndex) {
			n++
		}
	}
	return n
}

// pvcs returns the volumes of present and earlier members.
func (s *State) pvcs() []*corev1.PersistentVolumeClaim {
	all := slices.Concat(s.SetAside, s.Orphans)
	for _, m := range s.membersAndSpares() {
		if m.PVC != nil {
			all = append(all, m.PVC)
		}
	}
	return all
}

// FindPVC returns the volume of a current or previous member, or nil.
func (s *State) FindPVC(name string) *corev1.PersistentVolumeClaim {
	return findNamed(s.pvcs(), name)
}

// probes yields the probe results of the members, and then those of the external endpoints.
func (s *State) probes(yield func(ProbeResult) bool) {
	for _, m := range s.Members {
		if !yield(m.Probe) {
			return
		}
	}
	for _, c := range s.join.endpoints {
		if !yield(c.ProbeResult) {
			return
		}
	}
}

// Lag returns how many of the leader's Raft entries a member has not applied yet. It is nil if the leader has not responded.
func (s *State) Lag(member *etcd.Status) *int64 {
	if leader := s.leaderProbe().Status; leader != nil {
		return new(int64(leader.RaftIndex - min(member.RaftAppliedIndex, leader.RaftIndex)))
	}
	return nil
}

// leaderProbe returns the probe result of the leader, which may be an external member. Its Status is nil if the leader is unknown.
func (s *State) leaderProbe() ProbeResult {
	id := s.leaderID()
	for a := range s.probes {
		if id != 0 && a.Status != nil && a.Status.MemberID == id {
			return a
		}
	}
	return ProbeResult{}
}
