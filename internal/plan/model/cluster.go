package model

import (
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/quorum"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Cluster is the observed state that a decision depends on. It is read once in each reconcile.
type Cluster struct {
	Want            int  // spec.replicas; 0 means paused
	SizeBeforePause int  // the last Want above 0
	CannotPause     bool // Want was 0, but pausing would lose data: Next continues with SizeBeforePause
	InMemory        bool // a member keeps its data in memory, or the spec asks for that
	Disabled        bool // an annotation stops the operator for this cluster

	InitialMembers []string // names of the initial members, as recorded in status
	ClusterID      uint64   // etcd's cluster ID, as recorded in status; 0 until the cluster has formed
	ObservedID     uint64   // cluster ID that a healthy member reported in this reconcile; 0 if none did
	HasMemberList  bool     // etcd's member list was read linearizably in this reconcile; otherwise roles come from the EtcdMembers

	Members        []Member        // members with an EtcdMember, ordered by ordinal
	UnknownMembers []UnknownMember // entries of etcd's member list without an EtcdMember
	Spare          Spare
	Join           *Join // nil unless the members are joining an external cluster
	// JoinGivenUp is true if spec.join was removed during a loss of quorum, and external members are still on record.
	JoinGivenUp bool

	Restore  Restore // the snapshot that the cluster starts from
	Standby  Standby
	Recovery Recovery

	Objects          []Object             // Services and PDB without a name conflict, in creation order
	PreviousObjects  []string             // leftovers of a previous cluster with the same name, as "Kind name"
	HasPreviousPVC   bool                 // one of PreviousObjects is a PVC, which is deleted with its owner
	OwnerlessObjects []string             // a previous cluster's objects without an owner, which are never garbage-collected
	Copies           []CopiedObject       // objects that a backup tool or a user has created from an export of the operator's objects
	CopiedVolumes    []string             // unused PVCs that a backup tool has restored; their data may be stale
	NameConflicts    []string             // objects outside this cluster that have a needed name, as "Kind name"
	Origin           PreviousClusterSigns // signs of a previous cluster with data
	LegacyAdoption   LegacyAdoption       // only if version 0.5 of the operator created the cluster

	Orphans            []Orphan         // volumes of this cluster without an EtcdMember
	SetAside           []SetAsideVolume // volumes that were taken out of use and are kept for a while
	KeepSetAsideFor    time.Duration    // how long they are kept
	WrongOwners        []Ownership      // volumes whose owner references do not match the retention policy
	KeepRemovedVolumes bool             // the retention policy keeps the volumes of members that scaling down removes

	MoveOnDrain            bool                // spec.memberReplacement.moveOnDrain
	ManualReplacement      bool                // spec.memberReplacement.mode is Manual: voters are replaced only on request
	MaxReplacementsPerHour int                 // how many replacements may begin within an hour
	NodeLossGrace          time.Duration       // spec.memberReplacement.nodeLossGracePeriodSeconds
	RecentReplacements     []RecentReplacement // replacements that were recorded within the last hour, and moves that were abandoned
	NoSlot                 map[Slot]string     // the kinds of work for which the cluster is queued, and why
	FreeNodes              []Topology          // nodes that could take a new member; only known if a member may have to move
	DBSize                 int64               // size of the largest database, in bytes

	Measuring    bool      // a member may be slow or stuck, so another measurement is due soon
	Remediations []Attempt // the last attempt of each kind of remediation
	LimitsHash   string    // hash of the members' names, CPU, memory, quota and volume size; see isWorthAnotherTry

	TrustUnknown     bool // members need certificates, and the status of a new cluster, or a lost one, does not have their CAs yet
	RootUnprepared   bool // the first members have to start with authentication on, and root's credentials are not recorded yet
	LacksMutualTrust bool // members do not accept each other's certificates until they restart

	PolicyPending bool   // only a NetworkPolicy would protect the first members, and it does not exist yet
	PolicyRefusal string // why it cannot be created

	Assessment
	RolloutChoice RolloutChoice

	Rollout      Rollout
	Versions     Versions
	StartupCheck StartupCheck
	Space        Space
	VolumeGrowth VolumeGrowth
	History      KeyHistory
	Consistency  Consistency
	Archiving    Archiving
	Activities   Activities
	Autoscaling  *Autoscaling // nil if it is off

	HasRolloutSlot bool // the status has the condition RollingOut
	WasQueued      bool // the status says that the cluster waits for a concurrency slot

	RefusedSteps []RefusedStep // steps that Kubernetes refused in this reconcile

	TLSProblem        string // problem with the declared certificates that has to be repaired by hand; empty if there is none
	LacksCertManager  bool   // that problem is that cert-manager is not installed
	AuthPendingReason string // reason why authentication, users and roles do not match the spec yet; empty if they do

	Alarms     []Alarm // alarms that etcd has raised
	DataAgrees bool    // a comparison covered exactly the current voters, and found the same data on all of them

	OrdinalsRecorded bool          // status records an ordinal at least as high as that of every member
	SinceLastStep    time.Duration // time since the last step
	ProgressDeadline time.Duration // after this time without a step, waiting is reported as a failure; 0 means never
}

// IsFormed reports whether the status records etcd's cluster ID.
func (c Cluster) IsFormed() bool { return c.ClusterID != 0 }

// IsOverdue reports whether the progress deadline has passed since the last step. A standby may wait forever.
func (c Cluster) IsOverdue() bool {
	return c.ProgressDeadline > 0 && c.SinceLastStep >= c.ProgressDeadline && !c.Standby.Wanted
}

// Count counts the members that match. Like the other methods that take a predicate, it ignores spares and external members.
func (c Cluster) Count(is func(Member) bool) (n int) {
	for i := range c.Members {
		if is(c.Members[i]) {
			n++
		}
	}
	return n
}

// FirstMember returns the member with the lowest ordinal that matches.
func (c Cluster) FirstMember(is func(Member) bool) (Member, bool) {
	for i := range c.Members {
		if is(c.Members[i]) {
			return c.Members[i], true
		}
	}
	return Member{}, false
}

// FindMember returns the member with this name.
func (c Cluster) FindMember(name string) (Member, bool) {
	return c.FirstMember(func(m Member) bool { return m.Name == name })
}

// IsResponding reports whether the named member responds to the operator.
func (c Cluster) IsResponding(name string) bool {
	return slices.ContainsFunc(slices.Concat(c.Members, c.Spare.Members), func(m Member) bool { return m.Name == name && IsResponding(m) })
}

// MembersThat returns the members that match, ordered by ordinal.
func (c Cluster) MembersThat(is func(Member) bool) (ms []Member) {
	for i := range c.Members {
		if is(c.Members[i]) {
			ms = append(ms, c.Members[i])
		}
	}
	return ms
}

// Voters counts all voters, including those without an EtcdMember.
func (c Cluster) Voters() int {
	n := c.Count(IsVoter) + c.CountExternal(IsVoter)
	for _, s := range c.UnknownMembers {
		if !s.Learner {
			n++
		}
	}
	return n
}

// CountLearners counts the learners, including those without an EtcdMember, but not the spare.
func (c Cluster) CountLearners() int {
	n := c.Count(IsLearner) + c.CountExternal(IsLearner)
	for _, s := range c.UnknownMembers {
		if s.Learner {
			n++
		}
	}
	return n
}

// HealthyVoters counts the voters that served a linearizable read and whose Pods are not being deleted.
func (c Cluster) HealthyVoters() int {
	return c.Count(IsHealthyVoter) + c.CountExternal(IsHealthyVoter)
}

// IsWhole reports whether the cluster consists of exactly the desired members, and all of them are healthy voters.
func (c Cluster) IsWhole() bool {
	if !c.IsFormed() || !c.HasMemberList || c.Join != nil {
		return false
	}
	hasItsSize := c.Want > 0 && c.CountPresent() == c.Want && c.Count(IsStaying) == c.Want
	allVote := c.Voters() == c.Want && c.HealthyVoters() == c.Want
	return hasItsSize && allVote
}

// CountPresent counts the members, except removed ones that are stuck terminating.
func (c Cluster) CountPresent() int { return len(c.Members) - c.Count(IsStuckTerminating) }

// IsAccessDenied reports whether rejected credentials are what keeps the operator from reaching a majority.
func (c Cluster) IsAccessDenied() bool {
	return c.LacksAccess() && c.Count(func(m Member) bool { return m.Role == Voter && m.Access >= AuthRejected }) > 0
}

// LacksAccess is like IsAccessDenied, but is also true if authentication merely times out.
func (c Cluster) LacksAccess() bool {
	denied := c.Count(func(m Member) bool { return m.Role == Voter && m.AccessDenied() })
	return denied > 0 && c.HealthyVoters() < quorum.Size(c.Voters()) && c.HealthyVoters()+denied >= quorum.Size(c.Voters())
}

// AccessProblem returns why members reject the operator's credentials.
func (c Cluster) AccessProblem() (reason, message string) {
	if c.Count(func(m Member) bool { return m.DistrustsOperator() }) > 0 {
		return reasons.CertificateRefused, "members reject the operator's certificate, because they still run with another client CA; " +
			"clients with a certificate from that CA are not affected"
	}
	return reasons.AuthRequiredNotConfigured,
		"etcd requires authentication and rejects the operator: set spec.auth.rootCredentialsSecretRef " +
			"to a Secret with root's credentials; if it is set, see the AuthReady condition"
}

// IsReplacing reports whether the replacement of a member has begun and is not finished.
func (c Cluster) IsReplacing(name string) bool {
	return c.Count(func(m Member) bool { return m.Name == name && (m.Leaving() || IsReplacementPending(m)) }) > 0
}

// Restore describes the snapshot that a cluster starts from. It matters until the cluster has formed.
type Restore struct {
	Wanted   bool
	Name     string // name of the volume or snapshot, if a recovery has chosen it
	Obstacle string // why no member can start from the snapshot yet; empty if one can
	Reason   string // reason for the condition; Restoring if the obstacle may be transient

	FromVolumes     bool // the first member is still to be created, by a recovery from volumes
	PreviousMembers []PreviousMember
	OwnerlessPods   []string // Pods of the previous cluster that are not deleted with its EtcdMembers
}

// CopiedObject is a Pod or an EtcdMember that was created from a backup or an export of the operator's objects. The operator has never used
// it.
type CopiedObject struct{ Kind, Name string }

// Orphan is a volume of this cluster without an EtcdMember.
type Orphan struct {
	Volume, Member string
	Voter          bool // the volume is annotated as a voter's, with the member ID
}

// RecentReplacement is a recorded replacement.
type RecentReplacement struct {
	Member, Reason string
	Ago            time.Duration
	GiveUpReason   string // why the member stays; empty if it is replaced
	Node           string // where the member ran
	HasSuccessor   bool   // a member has been created since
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
	ID       uint64
	Name     string // empty if it has never started
	PeerURL  string
	Member   string // name of the member to which the operator would have given this peer URL; empty if it would not have
	Remains  bool   // the Pod or the volume of that member still exists
	Learner  bool
	External bool // it is an external member of a join whose spec.join was removed
}

// AsMember returns u in the form that invariants take.
func (u UnknownMember) AsMember() Member {
	if u.Learner {
		return Member{ID: u.ID, Role: Learner}
	}
	return Member{ID: u.ID, Role: Voter}
}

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
	// Differs names the fields that an update would change.
	Differs string
}

// RefusedStep is a step that Kubernetes refused.
type RefusedStep struct {
	Step     Step
	Why      string // for messages
	ByQuota  bool   // it would exceed a ResourceQuota
	ForSpare bool   // only the SpareReady condition reports it
}

// StepFailure says why a step has failed.
type StepFailure struct {
	Why     string
	ByQuota bool
}

// FirstRefusal returns why the first step was refused, or "". forSpare selects the steps for a new spare, or all the others.
func (c Cluster) FirstRefusal(forSpare bool) string {
	for _, s := range c.RefusedSteps {
		if s.ForSpare == forSpare && !c.canDoWithout(s.Step) {
			return s.Why
		}
	}
	return ""
}

// canDoWithout reports whether nothing has to wait for a step that has failed.
func (c Cluster) canDoWithout(step Step) bool {
	if IsOptionalCompaction(step) { // compacting a large database may outlast the request timeout
		return true
	}
	if _, isCleanup := step.(SweepData); isCleanup { // a restart may be the remedy: the cleanup Pod has its member's SELinux level
		return true
	}
	// If the Service cannot be updated to exclude a member, the member is defragmented without being drained. After that, the Service is
	// correct as it is.
	isDrained := func(m Member) bool { return m.WithheldReason == ForDefragmentation }
	return step == Apply{ClientService} && !c.Lacks(ClientService) && c.Count(isDrained) > 0
}

// WasRefused reports whether Kubernetes has refused s in this reconcile.
func (c Cluster) WasRefused(s Step) bool {
	return slices.ContainsFunc(c.RefusedSteps, func(b RefusedStep) bool { return b.Step == s })
}

// Lacks reports whether an object of the cluster does not exist yet.
func (c Cluster) Lacks(kind ObjectKind) bool { return slices.Contains(c.Objects, Object{Kind: kind}) }

// Assessment has the conclusions that steps need to build Kubernetes objects.
type Assessment struct {
	Avoid              AvoidedDomains // where a new member should not run
	ReservesDisruption bool           // a ready voter is about to stop responding, so the PDB allows one eviction less
	HoldsEvictions     bool           // drains have to wait for a move, so the PDB allows no eviction
}

// Activities is ongoing work that is not visible in Member, unlike evictions, restarts and defragmentations.
type Activities struct {
	SnapshotRunning Tristate // a member may be sending its database; unknown if the EtcdSnapshots were not read
	Snapshot        string   // name of that EtcdSnapshot
}

// Archiving is what the archivers of a cluster still have to do. It is empty without continuous backup.
type Archiving struct {
	Unsynced bool          // an archiver has yet to upload the latest changes before a pause or a compaction
	Down     bool          // an archiver is not running
	Sealed   bool          // an archive may have an end record, or the paused volumes are being inspected to write one
	Waited   time.Duration // time since the last step, or since the spec has changed
}

// Tristate is a yes or no that may be unknown.
type Tristate int

// The values of Tristate.
const (
	Unknown Tristate = iota
	Yes
	No
)

// IsCorrupt reports whether etcd has raised CORRUPT.
func IsCorrupt(c Cluster) bool {
	return slices.ContainsFunc(c.Alarms, func(a Alarm) bool { return a.Corrupt })
}

// RefusalOf returns why Kubernetes has refused a step in this reconcile, or an empty string.
func (c Cluster) RefusalOf(s Step) string {
	if i := slices.IndexFunc(c.RefusedSteps, func(r RefusedStep) bool { return r.Step == s }); i >= 0 {
		return c.RefusedSteps[i].Why
	}
	return ""
}

// Consistency is the result of comparing the voters' data, as far as it affects membership changes.
type Consistency struct {
	// Pending means that there is no recent comparison, and the wait for one has not timed out.
	Pending bool
	// Requested means that the status has the condition ComparisonRequested. RequestedAgo is its age.
	Requested    bool
	RequestedAgo time.Duration
	// Groups has the names of the voters with equal data, if there are several groups and none has a majority.
	Groups [][]string
	// GivenUp are the members that a user has annotated with replace=diverged.
	GivenUp []string
}

// IsDisputed reports whether the voters' data differs, and no majority shows which data is right.
func (c Cluster) IsDisputed() bool { return len(c.Consistency.Groups) > 1 && c.Join == nil }

// IsMove reports whether a replacement with this reason moves a healthy member to another node, instead of replacing a failed one.
func IsMove(reason string) bool {
	return reason == reasons.NodeCordoned || reason == reasons.NodeCrowded
}

// IsFailure reports whether r replaces a failed member.
func (r RecentReplacement) IsFailure() bool {
	return r.Reason != reasons.Requested && !IsMove(r.Reason)
}
