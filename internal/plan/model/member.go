package model

import (
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/copies"
	"github.com/cozystack/etcd-operator/internal/plan/fitness"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Member is one member, combined from its EtcdMember, its Pod, its volume, its responses and its entry in etcd's member list.
type Member struct {
	Name string
	ID   uint64 // member ID in etcd's list; 0 while it is not listed
	Role Role

	// Its states, one value each: see member_state.go.
	Health
	Access
	Presence
	Removal
	Damage

	Ready       bool // its Pod is ready
	ShouldPause bool // its EtcdMember says that it has to be paused

	// Its details, grouped by topic. The groups are embedded, so rules read m.Lost instead of m.Failure.Lost.
	Membership
	Adoption
	Process
	Unreachability
	Fitness
	ClientTraffic
	Placement
	SettingsDrift
	PeerURLs
	Storage
	Failure

	Container Container
	Data      copies.Mark // whether its data can be trusted

	// Findings are set only in Facts. Assess turns them into Failure and Damage.
	Findings *Findings
}

// Membership says how far a member has joined, according to its EtcdMember, its PVC and etcd.
type Membership struct {
	InitialMember     bool // it is one of the members that form the cluster
	Admitted          bool // its EtcdMember contains the list of members to join, so its Pod may start
	ListOutdated      bool // that list has changed since, and its Pod has not started
	NeverServed       bool // etcd lists it without client URLs: it has never served
	StartGranted      bool // its status records the permission to start on an empty volume, used or not
	Recorded          bool // its status records its member ID and its volume
	RecordedVoter     bool // its status records that it is a voter
	VolumeMarked      bool // its volume and its Pod are annotated with its member ID
	VolumeRecordsVote bool // its volume is annotated as a voter's, with the member ID
}

// Adoption is the progress of a member's legacy adoption: see LegacyAdoption.
type Adoption struct {
	Inherited    bool // version 0.5 of the operator created it, and its EtcdMember is not converted yet
	BeingDeleted bool // its EtcdMember is being deleted; only an inherited one still exists then
	VolumeShared bool // the cluster is an owner of its volume, or the volume is retained, or there is none
	Labelled     bool // its Pod and its volume have the operator's labels, as far as they exist
}

// Process describes the etcd process of a member.
type Process struct {
	Down          bool          // its etcd process does not run
	Starting      bool          // its Pod is not ready yet, and no problem is known
	Pending       bool          // its Pod only waits for a volume, an image or a new node; see isStillProvisioning
	CaughtUp      bool          // it is a learner that etcd would promote
	Lag           uint64        // how many Raft entries it is behind the leader
	UpFor         time.Duration // how long its etcd process has been running
	SilentFor     time.Duration // how long its etcd process has been running without a response
	UnreadyFor    time.Duration // how long its current Pod has not been ready, not counting time without a working node
	EndOverdueFor time.Duration // time since its Pod should have stopped or, without a Pod, since its volume was deleted
}

// WasReady reports whether the Pod has been ready with the current process. If that process does not respond now, it hangs.
func (p Process) WasReady() bool { return p.UnreadyFor > 0 && p.UpFor > p.UnreadyFor+time.Second }

// Fitness is the result of gray failure detection: whether a voter is slow or stuck.
type Fitness struct {
	fitness.Verdict
	StuckFor time.Duration // since the status records that it is stuck
}

// Placement says where a member runs, and whether it stays there.
type Placement struct {
	Topology   Topology // where its Pod is
	Cordoned   Tristate // its node is cordoned; unknown if the node does not exist
	Confined   bool     // it was created for a move, and may not run where other members are
	MoveReason string   // why it moves to another node, as recorded in the status of the cluster; empty if it does not

	// These are set only for an unreachable member in a cluster with a spare.
	Portable        bool     // it has no node-local volume
	HinderedBySpare Tristate // the spare occupies a node that could run its Pod, or blocks one by anti-affinity
}

// SettingsDrift says how a member differs from its desired settings, and how it can get them.
type SettingsDrift struct {
	ReplacementChanges string // settings that it lacks and that only a new member can have, such as "storage.medium"; empty if none
	RestartChanges     string // settings that it lacks and gets with a restart, such as "options, version"; empty if none
	LiveChanges        string // settings that it lacks and gets without a restart; empty if none
	DowngradesTo       string // minor version, if RestartChanges includes an older one than it has; otherwise empty
	OverridesOnDelete  bool   // some of these settings apply even with OnDelete, such as certificates and the peer URL

	HasLastGoodTemplate bool // it has the last known good template; see Rollout
	HasNewTemplate      bool // it has the target template, which differs from the recorded one
	HasNewExceptStorage bool // it has the target template except for the storage, which only a new member can try
	HasRequested        bool // it has everything in the spec, even if the target is currently another template

	PodOutdated      bool // its Pod was created with other settings than its EtcdMember has now
	CannotRestart    bool // it has its data in memory, so the member controller keeps its Pod even if that is outdated
	LacksCertificate bool // its next Pod needs a certificate that does not exist
	OnDelete         bool // it gets new settings only when a user deletes its Pod

	ResizeInProgress bool // its EtcdMember has CPU and memory that its Pod may still lack
	Resize           Resize
	Memory           ExtraMemory
}

// PeerURLs are the addresses of a member. They differ while TLS among the members is turned on or off.
type PeerURLs struct {
	ConfiguredPeerURL string // peer URL in its EtcdMember, with which it starts next time
	ListedPeerURL     string // peer URL in etcd's member list; empty if it is not a voter
	WantedPeerURL     string // peer URL that the spec asks for
	ListensOnOldURL   bool   // its Pod still listens on another one
}

// Storage describes the database and the volume of a member.
type Storage struct {
	DBSize        int64 // size of its database in bytes, while it responds
	DBInUse       int64 // the part of it that is not free
	Quota         int64 // database size in bytes at which it raises NOSPACE
	ShortWAL      bool  // its etcd keeps at most two obsolete WAL files
	ProbeTooShort bool  // its liveness probe would kill etcd during a defragmentation; a new Pod's would not
	CanShortenWAL bool  // ShortWAL is true after a restart

	Disk            Disk
	Defragmentation Defragmentation
}

// Failure says what is wrong with a member, and whether it is replaced.
type Failure struct {
	Problem              string // its current problem, for messages; empty if there is none
	LossReason           string // reason of its failure, as in EvidenceClasses, even if it is not lost; empty if there is none
	ReplacementCondition string // when it will be replaced, as in "will be replaced if this lasts 5m0s"; empty if now or never

	PodRefusedFor       time.Duration // how long Kubernetes has refused its next Pod
	ProblemOfEarlierPod bool          // its failure was observed on an earlier Pod
	MayBeInfraFault     bool          // the cause of its failure may be the environment, which would affect a new member too
	RecoversItself      bool          // its failure can be repaired without a replacement
	LacksCapacity       bool          // it is unschedulable, or a Pod quota is exhausted: it could start if another member left
	LacksVolumeQuota    bool          // a ResourceQuota refuses its volume
	NodeOff             bool          // its data is only on nodes that were deleted or are shut down

	Lost                 bool // the evidence is sufficient to replace it
	ReplacementRequested bool // an annotation asks for its replacement
	OnlyRequested        bool // that request is its only Problem
	ReplacementRecorded  bool // the status of the cluster records that it has to be replaced
}

// ProblemReason names the problem in one word. It is empty if there is no such name.
func (f Failure) ProblemReason() string {
	if f.LossReason == "" && f.ReplacementRequested {
		return reasons.Requested
	}
	return f.LossReason
}

// Ref names m in a step.
func (m Member) Ref() Ref { return Ref{m.Name, m.ID} }

// ClientTraffic says whether a member receives client traffic. Clients are always drained from a member in two steps:
//
//  1. WithholdClients: the client Service routes no new connections to the member.
//  2. BeginRestart: its container restarts. Nothing else closes its open connections, which outlive a change of the Service's endpoints.
//
// The member keeps voting. At most a minority is drained, so every quorum has a member in the Service.
type ClientTraffic struct {
	WithheldReason string        // why its EtcdMember excludes it from the client Service; empty if it is included
	WithheldFor    time.Duration // time since the exclusion was recorded
	OutOfService   bool          // the client Service does not select its Pod any more

	StuckRestarts   int           // consecutive Pod restarts because it was stuck, less than an hour apart
	SinceDisconnect time.Duration // time since its Pod or container was last restarted to disconnect clients
	IsLastRestart   bool          // no other Pod restart has been requested since
}

// Unreachability says how long a voter has been unreachable. With a ready spare, that decides when it is replaced.
type Unreachability struct {
	UnhealthyFor time.Duration // since it stopped serving the operator
	UnheardFor   time.Duration // since the leader lost contact; 0 unless the leader confirms that in this reconcile
	NodeOffFor   time.Duration // since no node could reach its data; 0 unless NodeOff is true
	HasServed    bool          // Kubernetes reports its process as running, and that process has served
}

// Defragmentation is the progress of a member's defragmentation that an EtcdDefrag has requested.
type Defragmentation struct {
	Requested bool          // it is requested, and has not begun
	Running   bool          // it has begun, and its result is not recorded
	Since     time.Duration // time since it began
}

// ForDefragmentation is the value of ClientTraffic.WithheldReason for a member that is drained for a defragmentation.
const ForDefragmentation = "Defragmentation"

// Finding is an observed failure of a member.
type Finding struct {
	Reason              string
	Message             string
	SeenFor             time.Duration // how long it has been observed
	Times               int           // how many times in a row the container has exited this way
	Conclusive          bool          // one crash is proof, for example because a checksum does not match
	MajorityDataMatches bool          // a comparison since then found a majority of the voters with the same data
	Unheard             bool          // the leader cannot reach the member, or the member has no running process
	NodeLossGrace       time.Duration // spec.memberReplacement.nodeLossGracePeriodSeconds
	OpeningDBSize       int64         // size of the database, if etcd is still opening it; it does not respond until then

	LacksRoom bool // its Pod is unschedulable, or a Pod quota is exhausted
}

// Findings are the failures of a member, one from each source of evidence. The zero Finding means none.
type Findings struct {
	Comparison Finding // its data differs from that of the majority
	Record     Finding // the member controller has recorded a failure
	Volume     Finding // its volume is being deleted, or none is known
	Leader     Finding // neither the operator nor the leader can reach it
	Rounds     Finding // measurements show that it is stuck

	// These are symptoms. They never lead to a replacement.
	ProbeProblem    string // why the operator's probe failed
	PodUnready      bool   // the probe failed, and the Pod is not ready
	PodPending      string // why the Pod is pending
	PodBackendQuota int64  // the backend quota in the Pod's flags; set only if the volume grows automatically
}
