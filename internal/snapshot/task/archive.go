package task

import (
	"encoding/json"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// The kinds that write and maintain the archive of a continuous backup. Their Location is the prefix of the schedule.
const (
	// Archive stores every change of the cluster with the task's ClusterID, until the Pod stops. It follows the Orders in OrdersPath.
	Archive Kind = "archive"
	// Prune deletes the records of snapshots that are gone, and the segments that no remaining snapshot needs.
	Prune Kind = "prune"
)

// ArchiveSettings is the part of a Task that concerns an archive. With it, Save records its snapshot as a base of the archive, and Verify
// proves that the previous base and the segments lead to its snapshot.
type ArchiveSettings struct {
	// Namespace, Cluster and ClusterUID name the EtcdCluster in the record of the timeline.
	Namespace  string `json:"namespace,omitempty"`
	Cluster    string `json:"cluster,omitempty"`
	ClusterUID string `json:"clusterUID,omitempty"`
	// Parent is the point from which the cluster was restored, if it was (Archive, Save).
	Parent *v1alpha2.ArchivePoint `json:"parent,omitempty"`
	// Ancestors are the points from which the parent and the timelines before it began (Archive, Save).
	Ancestors []v1alpha2.ArchivePoint `json:"ancestors,omitempty"`
	// Timelines are known to be of the cluster, also from before it was created again (Prune).
	Timelines []string `json:"timelines,omitempty"`
	// Spec is the spec of the EtcdCluster, for a restore after Kubernetes was lost (Save).
	Spec json.RawMessage `json:"spec,omitempty"`
	// Period is how long changes are collected for one segment (Archive). 0 means DefaultPeriod.
	Period time.Duration `json:"period,omitempty"`
	// KeepSince is the start of the window that stays restorable (Prune). Without it, the window begins at the oldest snapshot.
	KeepSince time.Time `json:"keepSince,omitzero"`
	// Avoid names stored snapshots that the window cannot begin with: they are unusable, or retention does not keep them (Prune).
	Avoid []string `json:"avoid,omitempty"`
	// Erase makes Prune delete all timelines of the cluster that have no snapshot any more.
	Erase bool `json:"erase,omitempty"`
}

// The files, paths and limits in the Pod of an archiver. It also uses ScratchRoot and EtcdTLSRoot.
const (
	// OrdersPath is a file with Orders as JSON, from an annotation of the Pod.
	OrdersPath = "/run/archiver/orders"
	// EtcdLoginRoot contains the password of the user in EnvEtcdUser, and during a change the next one. Both files may be missing.
	EtcdLoginRoot    = "/etcd-login"
	PasswordFile     = "password"
	NextPasswordFile = "next-password"
	// StatePath is the only path on the archiver's ProgressPort: GET returns an ArchiverState as JSON.
	StatePath = "/state"
	// SpoolBytes limits the segments that wait in ScratchRoot for the store. One snapshot may lie there too.
	SpoolBytes = 512 << 20
	// FlushTimeout is how long an archiver tries to store its last changes after SIGTERM.
	FlushTimeout = 20 * time.Second
	// DefaultPeriod is the default of ArchiveSettings.Period.
	DefaultPeriod = 2 * time.Second
)

// Orders are the settings that change while an archiver runs. Only someone who may change its Pod can give them.
type Orders struct {
	// Endpoints are the members.
	Endpoints []Endpoint `json:"endpoints,omitempty"`
	// PublicKey encrypts new segments. It is required if the location has an encryptionSecretRef.
	PublicKey string `json:"publicKey,omitempty"`
	// Sync is any text. After each new one, the archiver stores the present keys, leases and users at once, and then reports it as Synced.
	Sync string `json:"sync,omitempty"`
	// EndAt says that all members have stopped, and that a majority of their volumes has no later revision. If the archive reaches this
	// revision, the archiver writes an end record. When EndAt is 0 again, it withdraws the record.
	EndAt int64 `json:"endAt,omitempty"`
	// Reader is what a restore would have now. The archiver judges the store by it.
	Reader Reader `json:"reader,omitzero"`
	// Newest is the stored name of the newest complete base. The archiver looks for each new one at once.
	Newest string `json:"newest,omitempty"`
	// Pruned changes each time that old segments have been deleted.
	Pruned string `json:"pruned,omitempty"`
	// Spec is the spec of the EtcdCluster. The archiver stores each new one.
	Spec json.RawMessage `json:"spec,omitempty"`
}

// ArchiverState is what an archiver reports about itself.
type ArchiverState struct {
	// Timeline is the cluster ID, in hexadecimal.
	Timeline string `json:"timeline"`
	// Member is the watched member, or empty.
	Member string `json:"member,omitempty"`
	// Stored is the last revision in the store, or 0. A compaction up to it causes no gap, even if the archiver is lost.
	Stored int64 `json:"stored,omitempty"`
	// Lag says that every write that was acknowledged longer ago is in the store. It is 0 while Ended.
	Lag time.Duration `json:"lag"`
	// CaughtUp means that this archiver has once stored all that the cluster had. It can then replace an older one.
	CaughtUp bool `json:"caughtUp,omitempty"`
	// SpooledBytes is the size of the segments that wait for the store.
	SpooledBytes int64 `json:"spooledBytes,omitempty"`
	// Surveyed means that Since and Gaps come from a listing of the store. Earlier versions leave it unset.
	Surveyed bool `json:"surveyed,omitempty"`
	// Since is the time from which all but the gaps can be restored. It is zero if nothing can.
	Since time.Time `json:"since,omitzero"`
	// Unlisted is Orders.Newest, if the store does not list that snapshot.
	Unlisted string `json:"unlisted,omitempty"`
	// Keys are those that restores of the cluster need, also of its earlier timelines.
	Keys []v1alpha2.ArchiveKey `json:"keys,omitempty"`
	// Rival describes another cluster that writes to the same prefix.
	Rival string `json:"rival,omitempty"`
	// AheadUntil is the time of the last segment, if that lies in the future. Until then, new changes get that time.
	AheadUntil time.Time `json:"aheadUntil,omitzero"`
	// NeedsSnapshot is set while the newest changes lack a base: the archive needs a snapshot of this revision or a later one.
	NeedsSnapshot int64 `json:"needsSnapshot,omitempty"`
	// Gaps are the newest gaps, oldest first. All follow Since.
	Gaps []v1alpha2.ArchiveGap `json:"gaps,omitempty"`
	// Synced is the last Orders.Sync that is done.
	Synced string `json:"synced,omitempty"`
	// Ended means that the archive ends with an end record, or may do so at any moment. It is certain if Reason is empty.
	Ended bool `json:"ended,omitempty"`
	// Reason and Message name the present obstacle. They also show brief ones, such as the restart of a member, so judge by Lag.
	Reason  Reason `json:"reason,omitempty"`
	Message string `json:"message,omitempty"`
}

// The reasons that only concern archives.
const (
	// EtcdTooOld: all members run a patch of etcd whose watches lose or repeat events.
	EtcdTooOld Reason = "EtcdTooOld"
	// HistoryDiffers: the cluster has the ID of the archive, but not its history.
	HistoryDiffers Reason = "HistoryDiffers"
	// EndNotReached: the members have stopped with writes that the archive lacks.
	EndNotReached Reason = "EndNotReached"
)

// ArchiveProof is the result of the proof in a Verify. A failed proof does not fail the task, because the snapshot itself is good.
type ArchiveProof struct {
	// Proven means that the previous snapshot and the segments give exactly this snapshot. Broken means that they do not, or are damaged.
	// Neither is set if there was nothing to compare, as for the first snapshot and after a gap, or if the comparison could not finish.
	Proven  bool   `json:"proven,omitempty"`
	Broken  bool   `json:"broken,omitempty"`
	Message string `json:"message"`
}
