package plan

import (
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/quorum"
)

// Cluster is the observed state that a decision depends on. It is read once in each pass.
type Cluster struct {
	Want            int  // members that spec.replicas asks for; 0 means paused
	SizeBeforePause int  // the last Want above 0
	cannotPause     bool // Want was 0, but pausing would lose data: Next goes on with SizeBeforePause
	InMemory        bool // a member keeps its data in memory, or the spec asks for that
	Disabled        bool // an annotation stops the operator for this cluster

	InitialMembers []string // names of the initial members, as recorded in status
	ClusterID      uint64   // etcd's cluster ID, as recorded in status; 0 until the cluster has formed
	ObservedID     uint64   // cluster ID that a healthy member reported in this pass; 0 if none did
	Listed         bool     // etcd's member list was read linearizably in this pass; otherwise roles come from the EtcdMembers

	Members        []Member        // members with an EtcdMember, ordered by ordinal
	UnknownMembers []UnknownMember // entries of etcd's member list without an EtcdMember

	Restore  Restore // the snapshot that the cluster starts from
	Recovery Recovery

	Objects         []Object // Services and PodDisruptionBudget whose names are free, in the order in which they are created
	PreviousObjects []string // objects that are left of a previous cluster with the same name, as "Kind name"
	LeftBehind      []string // the PreviousObjects that have no owner, so that Kubernetes does not delete them
	Copies          []Copy   // objects that a backup tool or a person has created from an export of the operator's objects
	CopiedVolumes   []string // such copies of volumes that no member uses: their data may be old
	NameConflicts   []string // objects outside this cluster that have a needed name, as "Kind name"
	Origin          Origin   // signs of a previous cluster with data
	TakeOver        TakeOver // only if version 0.5 of the operator created the cluster

	Orphans            []Orphan         // volumes of this cluster without an EtcdMember
	SetAside           []SetAsideVolume // volumes that were taken out of use and are kept for a while
	KeepSetAsideFor    time.Duration    // how long they are kept
	WrongOwners        []Ownership      // volumes whose owner references do not match the retention policy
	KeepRemovedVolumes bool             // the retention policy keeps the volumes of members that scaling down removes

	ManualReplacement      bool                // spec.memberReplacement.mode is Manual: voters are replaced only on request
	MaxReplacementsPerHour int                 // how many replacements may begin within an hour
	RecentReplacements     []RecentReplacement // replacements that were recorded within the last hour, and moves that were given up
	MovesElsewhere         int                 // other clusters that are moving a member to another node
	FreePlaces             []Place             // nodes that could take a new member; only known if a member may have to move
	DBSize                 int64               // size of the largest database, in bytes

	TrustUnknown     bool // spec.tls asks for certificates, and the CAs that the first members have to trust are not known yet
	LacksMutualTrust bool // members do not accept each other's certificates until they restart

	Rollout      Rollout
	Versions     Versions
	StartupCheck StartupCheck
	Space        Space
	History      History

	RefusedSteps []RefusedStep // steps that Kubernetes refused in this pass

	TLSProblem  string // problem with the declared certificates that has to be repaired by hand; empty if there is none
	AuthPending string // reason why authentication, users and roles do not match the spec yet; empty if they do

	Alarms     []Alarm // alarms that etcd has raised
	DataAgrees bool    // a comparison covered exactly the current voters, and found the same data on all of them

	SnapshotRunning bool // a member may be sending its database to a snapshot; only known while a defragmentation is requested

	OrdinalsRecorded bool          // status records an ordinal at least as high as that of every member
	SinceLastStep    time.Duration // time since the last step
	ProgressDeadline time.Duration // after this time without a step, waiting is reported as a failure; 0 means never
}

func (c Cluster) isFormed() bool { return c.ClusterID != 0 }
func (c Cluster) isOverdue() bool {
	return c.ProgressDeadline > 0 && c.SinceLastStep >= c.ProgressDeadline
}

func (c Cluster) count(is func(Member) bool) (n int) {
	for _, m := range c.Members {
		if is(m) {
			n++
		}
	}
	return n
}

func (c Cluster) firstMember(is func(Member) bool) (Member, bool) {
	for _, m := range c.Members {
		if is(m) {
			return m, true
		}
	}
	return Member{}, false
}

func (c Cluster) findMember(name string) (Member, bool) {
	return c.firstMember(func(m Member) bool { return m.Name == name })
}

// IsAnswering reports whether etcd answers as the member of this name.
func (c Cluster) IsAnswering(name string) bool {
	m, ok := c.findMember(name)
	return ok && isAnswering(m)
}

func (c Cluster) membersThat(is func(Member) bool) (ms []Member) {
	for _, m := range c.Members {
		if is(m) {
			ms = append(ms, m)
		}
	}
	return ms
}

// Voters counts all voters, including those without an EtcdMember.
func (c Cluster) Voters() int {
	n := c.count(isVoter)
	for _, s := range c.UnknownMembers {
		if !s.Learner {
			n++
		}
	}
	return n
}

func (c Cluster) countLearners() int {
	n := c.count(isLearner)
	for _, s := range c.UnknownMembers {
		if s.Learner {
			n++
		}
	}
	return n
}

// HealthyVoters counts the voters that answered a linearizable read and whose Pods are not being deleted.
func (c Cluster) HealthyVoters() int { return c.count(isHealthyVoter) }

// IsWhole reports whether the cluster consists of exactly the wanted members, and all of them are healthy voters.
func (c Cluster) IsWhole() bool {
	return c.isFormed() && c.Listed && c.Want > 0 && c.countPresent() == c.Want && c.Voters() == c.Want && c.HealthyVoters() == c.Want &&
		c.count(isStaying) == c.Want
}

// countPresent counts the members, except removed ones whose Pods do not stop.
func (c Cluster) countPresent() int { return len(c.Members) - c.count(isEndOverdue) }

// IsAccessDenied reports whether rejected credentials are what keeps the operator from reaching a majority.
func (c Cluster) IsAccessDenied() bool {
	denied := c.count(func(m Member) bool { return m.Role == Voter && m.AccessDenied })
	return denied > 0 && c.HealthyVoters() < quorum.Size(c.Voters()) && c.HealthyVoters()+denied >= quorum.Size(c.Voters())
}

// accessProblem returns why members reject the operator's credentials.
func (c Cluster) accessProblem() (reason, message string) {
	if c.count(func(m Member) bool { return m.DistrustsOperator }) > 0 {
		return "CertificateRefused", "members reject the operator's certificate, because they still run with another client CA; " +
			"clients with a certificate of that CA are served"
	}
	return "AuthRequiredNotConfigured", "etcd requires authentication and rejects the operator: set spec.auth.rootCredentialsSecretRef " +
		"to a Secret with root's credentials; if it is set, see the condition AuthReady"
}

// Member is one member, combined from its EtcdMember, its Pod, its volume, its answers and its entry in etcd's member list.
type Member struct {
	Name string
	ID   uint64 // member ID in etcd's list; 0 while it is not listed
	Role Role

	Place    Place  // where its Pod is
	Cordoned Answer // its node is cordoned; unknown if the node does not exist
	Moving   string // why it moves to another node, as recorded in the status of the cluster; empty if it does not

	InitialMember bool // it is one of the members that form the cluster
	Admitted      bool // its EtcdMember contains the list of members to join, so its Pod may start
	ListOutdated  bool // that list has changed since, and its Pod has not started
	NeverServed   bool // etcd lists it without client URLs: it has never served
	StartGranted  bool // its status records the permission to start on an empty volume, used or not
	Recorded      bool // its status records its member ID and its volume
	VolumeMarked  bool // its volume and its Pod are annotated with its member ID
	RecordedVoter bool // its status records that it is a voter

	Answered     bool          // it answered in this pass, with the recorded cluster ID and its own member ID
	AccessDenied bool          // it rejects the operator's credentials, which does not mean that it is unhealthy
	Healthy      bool          // it answered a linearizable read in this pass; for a learner, any read counts
	Ready        bool          // its Pod is ready
	Starting     bool          // its Pod is not ready yet, and no problem is known
	Leader       bool          // it is healthy and leads
	CaughtUp     bool          // it is a learner that etcd would promote
	SilentFor    time.Duration // how long its etcd process has been running without an answer

	ShouldPause       bool          // its EtcdMember says that it has to be paused
	Stopping          bool          // its Pod is being deleted, or it has none
	Evicted           bool          // its Pod is about to be deleted: the API server has just granted an eviction
	Stopped           bool          // it has no Pod
	Down              bool          // its etcd process does not run
	Leaving           bool          // its EtcdMember says that it has to be removed
	RemovalConfirmed  bool          // its EtcdMember says that etcd has removed it
	Gone              bool          // it has neither a Pod nor a volume
	DistrustsOperator bool          // it rejects the operator's TLS certificate, as opposed to the login as an etcd user
	EndOverdueFor     time.Duration // time since its Pod should have stopped or, without a Pod, since its volume was deleted
	CannotRestart     bool          // it has its data in memory, so the member controller keeps its Pod even if that is outdated
	PodOutdated       bool          // its Pod was created with other settings than its EtcdMember has now
	LacksCertificate  bool          // its next Pod needs a certificate that does not exist
	OnDelete          bool          // it gets new settings only when a person deletes its Pod
	Problem           string        // its current problem, for messages; empty if there is none
	Disk              Disk

	NeedsReplacement    string // settings that it lacks and that only a new member can have, such as "storage.medium"; empty if none
	NeedsRestart        string // settings that it lacks and gets with a restart, such as "options, version"; empty if none
	DowngradesTo        string // minor version, if NeedsRestart includes an older one than it has; otherwise empty
	Urgent              bool   // some of these settings do not wait for a person, such as certificates and the peer URL
	NeedsLiveUpdate     string // settings that it lacks and gets without a restart; empty if none
	HasRecordedTemplate bool   // it was given the settings that the status of the cluster records for a rollback; see Rollout
	HasNewTemplate      bool   // it was given the settings that members get now, and these are not the recorded ones
	HasRequested        bool   // it was given everything that the spec asks for, even if members get other settings now

	UpFor               time.Duration // how long its etcd process has been running
	Lag                 uint64        // how many log entries it is behind the leader
	DBSize              int64         // size of its database in bytes, while it answers
	DBInUse             int64         // the part of it that is not free
	Quota               int64         // database size in bytes at which it raises NOSPACE
	ShortLog            bool          // its etcd keeps at most two files of the write-ahead log that it no longer needs
	CanShortenLog       bool          // ShortLog is true after a restart
	Defragmentation     Defragmentation
	UnreadyFor          time.Duration // how long its current Pod has not been ready, not counting time without a working node
	ProblemOfEarlierPod bool          // its failure was observed on an earlier Pod
	LacksVolumeQuota    bool          // a ResourceQuota refuses its volume
	PodRefusedFor       time.Duration // how long Kubernetes has refused its next Pod

	NextPeerURL   string // peer URL with which it starts next time
	OldPeerURL    bool   // its Pod still listens on another one
	ListedPeerURL string // peer URL in etcd's member list; empty if it is not a voter
	WantedPeerURL string // peer URL that the spec asks for

	ReplacementRequested bool   // an annotation asks for its replacement
	Lost                 bool   // the evidence is sufficient to replace it
	LossReason           string // reason of its failure, as in EvidenceClasses, even if it is not lost; empty if there is none
	MaybeEnvironment     bool   // the cause of its failure may be the environment, which would affect a new member too
	LacksRoom            bool   // no node takes its Pod, or a quota for Pods is full: it could start if another member left
	AwaitsFirst          string // condition for its replacement, as in "is replaced if this lasts 5m0s"; empty if it is due or never comes
	DataUnusable         bool   // it cannot use its data in the present state
	DataLost             bool   // its data cannot be recovered
	NodeOff              bool   // its data is only on nodes that were deleted or are shut down
	RecoversItself       bool   // its failure can be repaired without a replacement
	ReplacementRecorded  bool   // the status of the cluster records that it has to be replaced
	VolumeRecordsVote    bool   // its volume is annotated as a voter's, with the member ID

	Inherited    bool // version 0.5 of the operator created it, and its EtcdMember is not converted yet
	BeingDeleted bool // its EtcdMember is being deleted; only an inherited one still exists then
	VolumeShared bool // the cluster is an owner of its volume, or the volume is retained, or there is none
	Labelled     bool // its Pod and its volume have the operator's labels, as far as they exist
}

// Ref names m in a step.
func (m Member) Ref() Ref { return Ref{m.Name, m.ID} }

func isVoter(m Member) bool     { return m.Role == Voter }
func isLearner(m Member) bool   { return m.Role == Learner }
func isAnswering(m Member) bool { return m.Answered || m.AccessDenied }
func isStaying(m Member) bool   { return !m.Leaving }
func isJoiner(m Member) bool    { return m.Role != Voter && !m.Leaving }

// isHealthyVoter reports whether m is a healthy voter that goes on serving. A Pod that is being deleted may still answer for a moment.
func isHealthyVoter(m Member) bool { return m.Role == Voter && m.Healthy && !m.Stopping }

// isServing reports whether m is a voter that seems to serve clients. If m rejects the operator's credentials, its health cannot be
// checked, so a ready Pod counts instead.
func isServing(m Member) bool {
	return !m.Evicted && (isHealthyVoter(m) || m.Role == Voter && m.AccessDenied && m.Ready && !m.Stopping)
}

// isReplacementPending reports whether the replacement of m is recorded, but m is not leaving yet. The replacement of a voter is no longer
// pending if the voter recovers. That of any other member goes ahead.
func isReplacementPending(m Member) bool {
	return m.ReplacementRecorded && !m.Leaving && (isLost(m) || m.Role != Voter)
}

// isLost reports whether m has to be replaced: it has failed, a person has asked for that, or it moves to another node.
func isLost(m Member) bool { return m.Lost || m.ReplacementRequested || m.Moving != "" }

// IsReplacing reports whether the replacement of a member has begun and is not finished.
func (c Cluster) IsReplacing(name string) bool {
	return c.count(func(m Member) bool { return m.Name == name && (m.Leaving || isReplacementPending(m)) }) > 0
}

// Restore describes the snapshot that a cluster starts from. It matters until the cluster has formed.
type Restore struct {
	Wanted   bool
	Name     string // name of the volume or snapshot, if a recovery has chosen it
	Obstacle string // why no member can start from the snapshot yet; empty if one can
	Reason   string // reason for the condition; Restoring if the obstacle may pass by itself
}

// Copy is a Pod or an EtcdMember that was created from a backup or an export of the operator's objects. The operator has never used it.
type Copy struct{ Kind, Name string }

// Orphan is a volume of this cluster without an EtcdMember.
type Orphan struct {
	Volume, Member string
	Voter          bool // the volume is annotated as a voter's, with the member ID
}

// RecentReplacement is a recorded replacement.
type RecentReplacement struct {
	Member, Reason string
	Ago            time.Duration
	GivenUp        string // why the member stays; empty if it is replaced
}

// SetAsideVolume is a volume that was taken out of use.
type SetAsideVolume struct {
	Volume        string
	Since         time.Duration // time since it was set aside
	Empty         bool          // the launcher found no data on it at all
	ComparedSince bool          // a comparison after it was set aside found the same data on all current voters
}

// Alarm is an alarm that etcd has raised.
type Alarm struct {
	ID      uint64 // the member that it concerns; 0 if etcd does not know
	Corrupt bool   // CORRUPT, otherwise NOSPACE
}

// UnknownMember is an entry of etcd's member list without an EtcdMember.
type UnknownMember struct {
	ID      uint64
	Name    string // empty if it has never started
	PeerURL string
	Member  string // name of the member to which the operator would have given this peer URL; empty if it would not have
	Remains bool   // the Pod or the volume of that member still exists
	Learner bool
}

// Role is the role of a member in etcd's member list.
type Role int

// The roles, in ascending order of influence.
const (
	Unlisted Role = iota
	Learner
	Voter
)

// ObjectKind is the kind of an object that belongs to the cluster as a whole. Its value appears in messages.
type ObjectKind string

// The objects of a cluster.
const (
	HeadlessService  ObjectKind = "headless Service"
	ClientService    ObjectKind = "client Service"
	DisruptionBudget ObjectKind = "PodDisruptionBudget"
)

// Object is the observed state of a Service or the PodDisruptionBudget of the cluster.
type Object struct {
	Kind    ObjectKind
	Exists  bool
	Current bool // it matches the spec
}

// RefusedStep is a step that Kubernetes refused.
type RefusedStep struct {
	Step Step
	Why  string // for messages
}

func (c Cluster) wasRefused(s Step) bool {
	return slices.ContainsFunc(c.RefusedSteps, func(b RefusedStep) bool { return b.Step == s })
}
