package task

import (
	"encoding/json"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Task kinds for the archive of a continuous backup. Their Location is the schedule's prefix.
const (
	// Archive stores every change of the cluster with the task's ClusterID, until the Pod stops. It reloads its Orders from OrdersPath.
	Archive Kind = "archive"
	// Prune deletes the base records of snapshots that are gone, and the segments that no remaining snapshot needs.
	Prune Kind = "prune"
)

// ArchiveSettings is the archive-related part of a Task. If it is set, Save registers the snapshot as a base snapshot of the archive, and
// Verify checks that replaying the segments on the previous one reproduces it. Parentheses name the task kinds that use a field.
type ArchiveSettings struct {
	// Namespace, Cluster and ClusterUID name the EtcdCluster in the record of the timeline.
	Namespace  string `json:"namespace,omitempty"`
	Cluster    string `json:"cluster,omitempty"`
	ClusterUID string `json:"clusterUID,omitempty"`
	// Parent is the point from which the cluster was restored, if it was (Archive, Save).
	Parent *v1alpha2.ArchivePoint `json:"parent,omitempty"`
	// Ancestors are the restore points of the parent timeline and of its own ancestors (Archive, Save).
	Ancestors []v1alpha2.ArchivePoint `json:"ancestors,omitempty"`
	// Timelines are known to belong to the cluster, including those from before it was recreated (Prune).
	Timelines []string `json:"timelines,omitempty"`
	// Spec is the spec of the EtcdCluster, for a restore after Kubernetes was lost (Save).
	Spec json.RawMessage `json:"spec,omitempty"`
	// Period is how long changes are collected for one segment (Archive). 0 means DefaultPeriod.
	Period time.Duration `json:"period,omitempty"`
	// KeepSince is the start of the window that stays restorable (Prune). Without it, the window begins at the oldest snapshot.
	KeepSince time.Time `json:"keepSince,omitzero"`
	// Avoid names snapshots that must not start the window, because they are unusable or about to expire (Prune).
	Avoid []string `json:"avoid,omitempty"`
	// Erase makes Prune delete all timelines of the cluster that have no snapshot any more.
	Erase bool `json:"erase,omitempty"`
}

// The files, paths and limits in the Pod of an archiver. It also uses ScratchRoot and EtcdTLSRoot.
const (
	// OrdersPath is a file with Orders as JSON, from an annotation of the Pod.
	OrdersPath = "/run/archiver/orders"
	// EtcdLoginRoot contains the password of EnvEtcdUser, and during a rotation also the next password. Both files are optional.
	EtcdLoginRoot    = "/etcd-login"
	PasswordFile     = "password"
	NextPasswordFile = "next-password"
	// StatePath is the only path on the archiver's ProgressPort: GET returns an ArchiverState as JSON.
	StatePath = "/state"
	// SpoolBytes limits the segments queued for upload in ScratchRoot. The directory may also hold one snapshot.
	SpoolBytes = 512 << 20
	// FlushTimeout is how long an archiver tries to store its last changes after SIGTERM.
	FlushTimeout = 20 * time.Second
	// DefaultPeriod is the default of ArchiveSettings.Period.
	DefaultPeriod = 2 * time.Second
)

// Orders are the archiver's dynamic configuration. They arrive in a Pod annotation, so changing them requires write access to the Pod.
type Orders struct {
	// Endpoints are the members.
	Endpoints []Endpoint `json:"endpoints,omitempty"`
	// PublicKey encrypts new segments. It is required if the location has an encryptionSecretRef.
	PublicKey string `json:"publicKey,omitempty"`
	// Sync is an opaque token. When it changes, the archiver immediately uploads all keys, leases and users, then echoes it in Synced.
	Sync string `json:"sync,omitempty"`
	// EndAt says that all members have stopped, and that a majority of their volumes has no later revision. If the archive reaches this
	// revision, the archiver writes an end record. When EndAt is 0 again, it withdraws the record.
	EndAt int64 `json:"endAt,omitempty"`
	// Reader describes what a restore could read now. The archiver reports only such objects as restorable.
	Reader Reader `json:"reader,omitzero"`
	// Newest is the object name of the newest complete base snapshot. A change makes the archiver list the store immediately.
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
	// Lag bounds the data loss: every write acknowledged longer ago is in the store. It is 0 while Ended.
	Lag time.Duration `json:"lag"`
	// CaughtUp means that this archiver has reached the cluster's current revision at least once. It can then replace an older archiver.
	CaughtUp bool `json:"caughtUp,omitempty"`
	// SpooledBytes is the size of the segments queued for upload.
	SpooledBytes int64 `json:"spooledBytes,omitempty"`
	// Surveyed means that Since and Gaps come from a listing of the store.
	Surveyed bool `json:"surveyed,omitempty"`
	// Since is the earliest restorable time; Gaps lists the exceptions. It is zero if nothing is restorable.
	Since time.Time `json:"since,omitzero"`
	// Unlisted is Orders.Newest, if the store does not list that snapshot.
	Unlisted string `json:"unlisted,omitempty"`
	// Keys are the encryption keys that restores of the cluster need, including restores of its earlier timelines.
	Keys []v1alpha2.ArchiveKey `json:"keys,omitempty"`
	// OtherWriter describes another cluster that writes to the same prefix.
	OtherWriter string `json:"rival,omitempty"`
	// AheadUntil is the timestamp of the last segment, if it is in the future. Until then, new changes get that timestamp.
	AheadUntil time.Time `json:"aheadUntil,omitzero"`
	// NeedsSnapshot is set while the newest changes lack a base snapshot. It is the minimum revision of that snapshot.
	NeedsSnapshot int64 `json:"needsSnapshot,omitempty"`
	// Gaps are the newest gaps, oldest first. All follow Since.
	Gaps []v1alpha2.ArchiveGap `json:"gaps,omitempty"`
	// Synced is the last Orders.Sync that is done.
	Synced string `json:"synced,omitempty"`
	// Ended means that an end record is stored, or is being written or withdrawn. With an empty Reason, it is stored for certain.
	Ended bool `json:"ended,omitempty"`
	// Reason and Message describe the current error. It may be transient, such as a member restart, so use Lag to judge health.
	Reason  Reason `json:"reason,omitempty"`
	Message string `json:"message,omitempty"`
}

// The reasons that only concern archives.
const (
	// EtcdTooOld: all members run a patch of etcd whose watches lose or repeat events.
	EtcdTooOld Reason = "EtcdTooOld"
	// HistoryDiffers: the cluster ID matches the archive, but the revision history does not.
	HistoryDiffers Reason = "HistoryDiffers"
	// EndNotReached: the members have stopped with writes that the archive lacks.
	EndNotReached Reason = "EndNotReached"
)

// ArchiveProof is the result of archive verification. A failure does not fail the Verify task, because the snapshot itself is intact.
type ArchiveProof struct {
	// Proven means that the previous snapshot plus the segments reproduce this snapshot. Broken means that they differ, or are damaged.
	// Neither is set if there was nothing to compare, as for the first snapshot and after a gap, or if the comparison could not finish.
	Proven  bool   `json:"proven,omitempty"`
	Broken  bool   `json:"broken,omitempty"`
	Message string `json:"message"`
}
