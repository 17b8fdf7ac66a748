package model

import (
	"slices"
	"time"
)

// RecoveryPhase is the progress of a recovery, with the same values as in package v1alpha2.
type RecoveryPhase string

// The phases, in their order.
const (
	RecoveryChecking  RecoveryPhase = "Checking"
	RecoveryStopping  RecoveryPhase = "Stopping"
	RecoveryReplacing RecoveryPhase = "Replacing"
	RecoveryForming   RecoveryPhase = "Forming"
	RecoveryGrowing   RecoveryPhase = "Growing"
	RecoveryComplete  RecoveryPhase = "Complete"
	RecoveryFailed    RecoveryPhase = "Failed" // also the final phase of a canceled or expired recovery
)

// Recovery is the state of a recovery, which rebuilds the cluster in place from one data source. For example, a user restores a snapshot
// into a cluster with the members a, b and c:
//
//	Checking    a, b and c serve. The Pod of d, the successor, restores the snapshot, checks that etcd can open it, and waits.
//	Stopping    a, b and c pause. Up to here, a failure, a timeout or a cancellation resumes them.
//	Replacing   a, b and c are retired (marked as removed), and their PVCs are set aside. There is no way back.
//	Forming     d becomes a member, and serves.
//	Growing     e and f join.
//
// If the source is the volume of a, then d gets its data in the phase Stopping, when a no longer writes to it. After a permanent
// loss of quorum, d need not wait for that, nor for the request: see recovery/preparation.go.
type Recovery struct {
	Phase     RecoveryPhase // of the last recovery, as recorded in status; empty if there was none
	Requested bool          // spec.recovery has a valid new request, which the status does not record yet
	IsInitial bool          // it gives a new cluster its first data: see recovery/initial_data.go
	Inactive  Condition     // why the request in the spec has failed or has no effect; empty otherwise
	Confirmation
	Preparation Preparation // as recorded in status

	HadQuorum      bool     // the cluster had a quorum when the recovery was requested or, later, when members began to stop
	Unpausable     []string // members and spares that lose their data when they stop
	StrayPods      []string // Pods of members whose EtcdMembers are gone
	SafetySnapshot SafetySnapshot

	Sources   []DataSource // candidates to recover from
	Prepared  []DataSource // the volumes of all successors since the last recovery, also if a request names other data
	Voters    int          // how many voters the cluster may have had
	Successor Successor
	Leftovers []Leftover // Pods and PVCs to delete

	Reuse             Reuse
	UnusedDirectories []UnusedData // data directories to delete
}

// Confirmation is what the user has confirmed for the recorded recovery.
type Confirmation struct {
	ConfirmedLoss   LossBound // the data source and possible loss that the user has accepted
	AfterQuorumLoss bool      // valid only while the quorum is lost
	Force           bool      // also valid if the quorum could return, or if not all data can be read
	HasDataSource   bool      // the request names the snapshot or the volumes to recover from
	NodesOff        []string  // nodes that the user has confirmed to be powered off
	Canceled        bool
	Expired         bool
}

// SafetySnapshot is the state of the snapshot that is taken before stopping members that would lose their data.
type SafetySnapshot struct {
	Begun, Complete bool
	Problem         string // why it has failed, or cannot be taken
}

// Leftover is a Pod or a volume that a recovery has created, and no longer needs.
type Leftover struct{ Kind, Name string }

// The kinds of leftovers.
const (
	LeftoverPod = "Pod"
	LeftoverPVC = "PersistentVolumeClaim"
)

// NoEffectPrefix begins the message about a request that the operator refuses.
const NoEffectPrefix = "spec.recovery has no effect: "

// HasStopped reports whether a recovery has begun to stop the members, and the cluster does not serve again yet.
func (r Recovery) HasStopped() bool {
	return r.Phase == RecoveryStopping || r.Phase == RecoveryReplacing || r.Phase == RecoveryForming
}

// IsActive reports whether a recovery has begun, and the cluster does not serve its data yet.
func (r Recovery) IsActive() bool { return r.Phase == RecoveryChecking || r.HasStopped() }

// IsUnpausable reports whether m loses its data when it stops.
func (r Recovery) IsUnpausable(m Member) bool { return slices.Contains(r.Unpausable, m.Name) }

// AwaitsInitialData reports whether a new cluster restores from volumes, and has not passed the point of no return.
func (r Recovery) AwaitsInitialData() bool {
	return r.IsInitial && (r.Phase == RecoveryChecking || r.Phase == RecoveryStopping)
}

// Reuse says whether members that join after a recovery, or a restore from volumes, reuse the previous members' volumes. Those are
// retained, so with one disk per node, or with a storage quota, no new volume can be provisioned. Deleting them is no solution: it would
// lose the previous data, and a released local disk may never become available again.
type Reuse struct {
	Recorded   bool     // the status records that no new volumes are available
	Volumes    []string // volumes that a recovery has set aside, the best first
	Volumeless []string // members for which no free disk exists
	ReusedBy   []string // members that run on a reused volume

	Topologies map[string]Topology // node and zone of each volume; known only while a member is missing or moving
}

// UnusedData is an obsolete data directory that a recovery has left on a PVC, next to the directory of another member.
type UnusedData struct {
	Volume, Directory string
	Since             time.Duration // since it was set aside
	Abandoned         bool          // a successor has left it without ever serving
	Redundant         bool          // another volume has the data of the previous cluster's last leader
	LacksSELinuxLevel bool          // the member on the volume may crash when another Pod mounts it
	Cleanup           CleanupState
}

// Name identifies the directory as PVC/DIRECTORY.
func (u UnusedData) Name() string { return u.Volume + "/" + u.Directory }

// CleanupState is the state of the Pod that deletes unused data.
type CleanupState int

// The states of a cleanup.
const (
	CleanupPending CleanupState = iota
	CleanupRunning
	CleanupDone
)

// RecoveryObstacle is why a recovery waits for a user. Its values are named as in the API.
type RecoveryObstacle string

// The obstacles.
const (
	RecoveryHasNoEffect RecoveryObstacle = "NoEffect"     // the request must not be carried out now
	NoUsableData        RecoveryObstacle = "NoUsableData" // the previous members are retired, and the user may choose another data source
)

// Mark adds the obstacle to the result of a rule.
func (o RecoveryObstacle) Mark(d Decision, ok bool) (Decision, bool) {
	d.RecoveryObstacle = o
	return d, ok
}
