package model

import (
	"fmt"
	"strings"
)

// Ref identifies a member by its EtcdMember and its ID in etcd. Steps contain a Ref instead of a Member, so that two steps are equal
// if they mean the same, whatever else was observed of the member.
type Ref struct {
	Name string
	ID   uint64
}

// Step is one change in Kubernetes or etcd. A reconcile takes at most one. Steps are comparable.
//
//sumtype:decl
type Step interface{ effect() Effect }

// StepName returns the name of a step for metrics and messages, such as Promote.
func StepName(s Step) string {
	_, name, _ := strings.Cut(fmt.Sprintf("%T", s), ".")
	return name
}

// Nothing changes nothing.
type Nothing struct{}

// Forming a cluster.
type (
	// Apply creates or corrects an object that belongs to the cluster as a whole: a Service or the PodDisruptionBudget.
	Apply struct{ Object ObjectKind }
	// NameInitialMembers records the names of the initial members in status.
	NameInitialMembers struct{ Count int }
	// CreateInitialMember creates the EtcdMember of a recorded initial member.
	CreateInitialMember struct{ Name string }
	// RecordCluster records etcd's cluster ID in status. The cluster keeps that ID.
	RecordCluster struct{ ClusterID uint64 }
	// RecordMember records a member's ID, its volume and whether it votes in the status of its EtcdMember.
	RecordMember struct {
		Member Ref
		Voter  bool
	}
)

// Adding a member.
type (
	// CreateMember creates the EtcdMember of an additional member.
	CreateMember struct{}
	// CreateSpare creates the EtcdMember of a spare.
	CreateSpare struct{}
	// EnlistSpare records that a spare is an ordinary new member from now on.
	EnlistSpare struct{ Name string }
	// AddLearner adds a member to etcd as a learner.
	AddLearner struct{ Name string }
	// GrantEmptyStart permits a member to start on an empty volume, once.
	GrantEmptyStart struct{ Member Ref }
	// AdmitMember writes etcd's current member list into the EtcdMember of a learner, so that its Pod may start.
	AdmitMember struct{ Member Ref }
	// Nudge writes a no-op Raft entry to etcd. A learner may need one more entry before it serves; see awaitStart.
	Nudge struct{ Member Ref }
	// Promote makes a learner that has caught up a voter.
	Promote struct{ Member Ref }
)

// Moving leadership and clients.
type (
	// MoveLeader transfers leadership from a member that is about to stop to another one.
	MoveLeader struct{ From, To Ref }
	// RelieveLeader does the same for a slow member, and first records the attempt in status.
	RelieveLeader struct{ From, To Ref }
	// WithholdClients records in an EtcdMember that the client Service must exclude it.
	WithholdClients struct{ Name, Reason string }
	// ReturnClients deletes that record.
	ReturnClients struct{ Name string }
	// KeepPod cancels a pending FreeClients.
	KeepPod struct{ Name string }
	// FreeClients recreates the Pod of a stuck member with unchanged settings, so that its clients reconnect.
	FreeClients struct {
		Name  string
		Times int // consecutive such restarts, including this one
	}
	// BeginRestart records in status that the container of a member restarts next.
	BeginRestart struct{ Name string }
	// RequestRestart asks the member's launcher for that restart.
	RequestRestart struct{ Name string }
	// WithdrawRestart cancels the request.
	WithdrawRestart struct{ Name string }
	// EndRestart deletes the record.
	EndRestart struct{}
	// UpdatePeerURL changes the peer URL of a member in etcd's member list. The other members then connect to it there.
	UpdatePeerURL struct {
		Member Ref
		URL    string
	}
)

// Removing a member.
type (
	// RecordReplacement records in status that a member has to be replaced, before anything is done about it.
	RecordReplacement struct{ Name, Reason string }
	// GiveUpMove records in status that a member stays on its node after all, and why.
	GiveUpMove struct{ Name, Why string }
	// MarkLeaving records in an EtcdMember that it has to be removed, and whether its volume is kept.
	MarkLeaving struct {
		Name, Reason string
		Keep         bool
	}
	// Remove removes a member from etcd.
	Remove struct{ Member Ref }
	// ConfirmRemoval records that etcd no longer lists a leaving member, so that its Pod and volume may be deleted.
	ConfirmRemoval struct{ Name string }
	// DeleteMember deletes the EtcdMember of a removed member whose Pod and volume are gone.
	DeleteMember struct{ Name string }
	// RemoveUnknownMember removes a member from etcd that has no EtcdMember.
	RemoveUnknownMember struct{ ID uint64 }
)

// Volumes and objects without a member.
type (
	// AdoptVolume creates the EtcdMember of an existing volume again.
	AdoptVolume struct{ Name string }
	// RestoreRecord copies the member ID from the annotation of a volume into the status of its EtcdMember, and records it as a voter.
	RestoreRecord struct{ Name string }
	// SetAside takes a volume that no voter needs out of use. The volume is kept for a while.
	SetAside struct{ Volume string }
	// DropVolume deletes a volume that was set aside: it has expired, or it is empty and uses quota that a new one needs.
	DropVolume struct{ Volume string }
	// DeleteCopy deletes a Pod or an EtcdMember that was created from a backup or an export.
	DeleteCopy CopiedObject
	// StopPreviousMember deletes an orphaned EtcdMember of a previous cluster. Its Pod goes with it, and its volume stays.
	StopPreviousMember struct{ Name string }
)

// Alarms and space in the database.
type (
	// DisarmAlarm disarms an alarm whose cause is gone.
	DisarmAlarm struct{ Alarm Alarm }
	// Defragment frees the space of deleted data in the database of a member.
	Defragment struct{ Member Ref }
	// DefragmentOnRequest does the same for an EtcdDefrag, and records in the EtcdMember that it has begun.
	DefragmentOnRequest struct{ Member Ref }
	// RecordDefragmentation records the result of a requested defragmentation.
	RecordDefragmentation struct {
		Member Ref
		Reason string // why the database is unchanged; empty if it was defragmented
	}
	// ScheduleCompaction records in status that a compaction up to the current revision is planned. The step does not contain that revision,
	// because it changes with every write.
	ScheduleCompaction struct{}
	// Compact compacts up to a revision after etcd has raised NOSPACE.
	Compact struct{ Revision int64 }
	// CompactEarly compacts up to a revision while etcd still accepts writes.
	CompactEarly struct{ Revision int64 }
	// CompactTwice runs two compactions of one revision each, ending at Revision, so that no leader asks for the hash of the last compaction.
	CompactTwice struct{ Revision int64 }
	// LeadForHash transfers leadership to the member without the hash.
	LeadForHash struct{ From, To Ref }
)

// Standbys.
type (
	// RenewStandby gives all settings in the spec and a new Pod to the member of a standby, which has never run etcd.
	RenewStandby struct{ Name string }
	// RecordStandbyMember records that member as the initial one, after the status was lost.
	RecordStandbyMember struct{ Name string }
	// RecordPromotion records that a standby may serve. With KeepsAccess, the primary's users and passwords take precedence over spec.auth.
	RecordPromotion struct{ KeepsAccess bool }
)

// Rolling out settings.
type (
	// UpdateMember writes the settings that need a restart into an EtcdMember, and the desired peer URL once etcd lists it. Then the
	// operator replaces the Pod. If ByHand is set, it waits until a user deletes the Pod.
	UpdateMember struct {
		Name   string
		ByHand bool
	}
	// UpdateLiveFields writes the settings that need no restart into an EtcdMember.
	UpdateLiveFields struct{ Name string }
	// BeginResize writes new CPU and memory into an EtcdMember, and records there that its running Pod lacks them.
	BeginResize struct{ Name string }
	// ResizePod requests an in-place resize of the member's Pod, and records the response.
	ResizePod struct{ Name string }
	// FinishResize records that the Pod runs with the new resources.
	FinishResize struct{ Name string }
	// AddMemory gives an EtcdMember the memory that the cluster asks for, and marks it. It gets a new Pod unless its data is in memory.
	AddMemory struct{ Name string }
	// UnmarkMemory removes that mark.
	UnmarkMemory struct{ Name string }
	// TakeRecommendation records in status the requests that members get instead of the requests in the spec.
	TakeRecommendation struct {
		Requests     Amounts
		ScalesLimits bool
		Method       ResizeMethod
	}
	// WithdrawRecommendation puts the previous requests back.
	WithdrawRecommendation struct{ Why string }
	// RecordTemplate records the settings of all members in status, to roll back to.
	RecordTemplate struct{}
	// RecordFailure records in status that a member failed to start with the settings in the spec.
	RecordFailure struct {
		Name, Reason string
		Retry        bool // the operator retries them by itself
	}
	// ForgetFailure deletes that record, so that the settings are retried.
	ForgetFailure struct{}
	// CheckRefusal deletes that record if a dry run shows that Kubernetes accepts a new member now. Otherwise it postpones the retry.
	CheckRefusal struct{}
	// StartStartupCheck creates the startup check Pod.
	StartStartupCheck struct{}
	// RecordStartupCheck records the result of a startup check in status.
	RecordStartupCheck struct {
		Result  StartupResult
		Message string
	}
	// EndStartupCheck deletes the startup check Pod. If Forced is set, it does not wait for the Pod's node.
	EndStartupCheck struct{ Forced bool }
)

// Volumes.
type (
	// ExpandVolumeOf writes the size that the spec asks for into an EtcdMember. Its volume is then expanded in place.
	ExpandVolumeOf struct{ Name string }
	// GrowVolumeOf records the requested and the reached volume size in an EtcdMember, in bytes.
	GrowVolumeOf struct {
		Name               string
		Requested, Reached int64
	}
	// InheritVolume sets aside a volume of the previous cluster that this one was restored from.
	InheritVolume struct{ Volume string }
	// SetVolumeRetention sets whether a volume stays when the cluster is deleted.
	SetVolumeRetention Ownership
)

// Changing the minor version.
type (
	// TakeSnapshotNow creates an EtcdSnapshot before the minor version changes.
	TakeSnapshotNow struct{}
	// RecordDowngrade records the phase of a downgrade in status. The zero Downgrade means that there is none.
	RecordDowngrade struct{ Downgrade Downgrade }
	// EnableDowngrade lets etcd prepare the cluster for the previous minor version.
	EnableDowngrade struct{ Target string }
	// CancelDowngrade cancels the downgrade in etcd.
	CancelDowngrade struct{}
)

// Joins and legacy adoptions.
type (
	// BeginJoin records the ID of the external cluster and its members in status.
	BeginJoin struct{}
	// FinishJoin records in status that no external member is left. From then on the cluster is an ordinary one.
	FinishJoin struct{}
	// RecordTakeOver records the phase of a legacy adoption in status.
	RecordTakeOver struct{ Phase LegacyAdoptionPhase }
	// ShareVolume makes the cluster a second owner of the volume of an inherited member: one that version 0.5 of the operator created.
	ShareVolume struct{ Name string }
	// ConvertMember records the address, the data directory and the settings of an inherited member in its EtcdMember.
	ConvertMember struct{ Name string }
	// ReleaseMember removes the finalizer of operator 0.5 from the EtcdMember of a member that has left etcd.
	ReleaseMember struct{ Name string }
)

// Pausing.
type (
	// PauseMember stops a member's Pod and keeps its volume and its etcd membership.
	PauseMember struct{ Name string }
	// ResumeMember lets a paused member start again.
	ResumeMember struct{ Name string }
)

// Recoveries.
type (
	// BeginRecovery records in status that the operator carries out the recovery that the spec asks for.
	BeginRecovery struct{ Phase RecoveryPhase }
	// RecordRecovery records the progress of a recovery in status.
	RecordRecovery struct {
		Phase RecoveryPhase
		Why   string // why it failed
	}
	// ReadData creates an inspection Pod, which reads a data source without changing it.
	ReadData struct{ Source string }
	// SendData creates the Pod that sends a data source to a speculative successor.
	SendData struct{ Source string }
	// DeleteLeftover deletes a Pod or a volume that a recovery has created.
	DeleteLeftover Leftover
	// NameSuccessor records the first new member of a recovery in status, and in Beside the previous member's PVC that it shares, if any.
	NameSuccessor struct {
		Beside      string
		Speculative bool
	}
	// SwitchSettings records which settings the successor of a recovery gets, and discards the current successor.
	SwitchSettings struct{ ToProven bool }
	// CreateSuccessorVolume creates the successor's volume, or records its directory on the shared one.
	CreateSuccessorVolume struct{}
	// CreateSuccessorPod creates the successor's Pod, which restores the data and then waits.
	CreateSuccessorPod struct{ Source string }
	// RecordSuccessor records that Pod and its volume in status.
	RecordSuccessor struct{}
	// ConnectSuccessor gives the successor the address of the Pod that streams the data.
	ConnectSuccessor struct{ Source string }
	// SavePresentData takes the safety snapshot of a recovery, before members stop that would lose their data.
	SavePresentData struct{}
	// BeginStop records in status that the members pause for a recovery.
	BeginStop struct{}
	// ChooseData records in status from which copy of the data the cluster is re-bootstrapped. It is the point of no return.
	ChooseData struct{ Source string }
	// RecordReuse records in status that new members reuse volumes that a recovery has set aside.
	RecordReuse struct{}
	// CreateHeir creates the EtcdMember of an additional member that reuses a volume that a recovery has set aside.
	CreateHeir struct{ Volume string }
	// SweepData creates a cleanup Pod that deletes an unused data directory.
	SweepData struct{ Volume, Directory string }
	// ForgetData records on the volume that this directory is gone.
	ForgetData struct{ Volume, Directory string }
	// RetireMember marks a member as removed during a recovery, when no etcd is left to remove it from. Its volume is set aside.
	RetireMember struct{ Name string }
	// FormAgain re-bootstraps the cluster: one status write clears the cluster ID, and sets a new cluster token and initial member.
	FormAgain struct{}
)

// IsOptionalCompaction reports whether a step compacts a database that accepts writes. The cluster stays ready, even if it fails.
func IsOptionalCompaction(step Step) bool {
	switch step.(type) {
	case CompactEarly, CompactTwice:
		return true
	default:
		return false
	}
}
