// Package task defines how the operator and its snapshot agents communicate. An agent has no access to Kubernetes. It receives a Task
// through its arguments and environment variables, and returns a Report as its termination message.
package task

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Kind is the kind of a task.
type Kind string

const (
	// Save streams a snapshot from a member to the store, and verifies the stored copy.
	Save Kind = "save"
	// Delete deletes the data that a Save has stored, and nothing else.
	Delete Kind = "delete"
	// Fetch downloads a stored snapshot to a file, and checks it.
	Fetch Kind = "fetch"
	// Inspect reads the data directory of a member, and changes nothing.
	Inspect Kind = "inspect"
	// Verify restores a stored snapshot into a temporary member, and compares the data.
	Verify Kind = "drill"
	// Send serves a snapshot or a member's data directory from a volume to a Fetch in another Pod.
	Send Kind = "send"
	// Reach waits until the Send Pod responds.
	Reach Kind = "reach"
	// Cleanup deletes a data directory that no member uses.
	Cleanup Kind = "sweep"
)

// Task is the argument of "etcd-operator snapshot <kind> --task=<JSON>". It contains no secrets.
type Task struct {
	// Snapshot is the name of the EtcdSnapshot.
	Snapshot string `json:"snapshot,omitempty"`
	// UID is the UID of the EtcdSnapshot. It is stored with the data and identifies its owner.
	UID string `json:"uid,omitempty"`

	// Location is the location in the store. For Save it is the prefix from the EtcdSnapshot, for all other kinds the exact object.
	Location v1alpha2.SnapshotLocation `json:"location"`
	// MemberData means that Location is the data directory of a member on its volume. Fetch then copies the directory.
	MemberData bool `json:"memberData,omitempty"`
	// SkipScan lets Inspect read only the WAL and the header of the database.
	SkipScan bool `json:"skipScan,omitempty"`
	// SnapDir is where Fetch puts the directory "snap" of MemberData, which has the database. If it is empty, all is below File.
	SnapDir string `json:"snapDir,omitempty"`
	// InstallTo is where Fetch leaves a copy of the agent, if the launcher should restore the database through a stub.
	InstallTo string `json:"installTo,omitempty"`
	// Until is the target of a point-in-time restore (Fetch). If it is set, Location is the prefix of an archive.
	Until *Until `json:"until,omitempty"`
	// Access says how Fetch changes authentication in the data. For AccessRoot, the password is in EnvEtcdPassword.
	Access v1alpha2.RestoredAccess `json:"access,omitempty"`
	// InitialAuth makes Fetch turn authentication on in a snapshot that has it off. A password for root is in EnvEtcdPassword.
	InitialAuth v1alpha2.RootLogin `json:"initialAuth,omitempty"`
	// RemovedUsers are deleted from a snapshot with AccessRoot. They stay in MemberData, or etcd would reject their writes on WAL replay.
	RemovedUsers []string `json:"removedUsers,omitempty"`
	// AcceptsCorrupt lets Fetch copy the data of a member for which etcd has raised CORRUPT. A user has named that data.
	AcceptsCorrupt bool `json:"acceptsCorrupt,omitempty"`
	// Upload is the name of the file that a user uploads for Fetch. Then Location is empty.
	Upload string `json:"upload,omitempty"`
	// FromSender means that Fetch gets the data of Location from the Sender in the file SenderPath.
	FromSender bool `json:"fromSender,omitempty"`
	// Sender is the name and the address under which Send offers the data.
	Sender Sender `json:"sender,omitzero"`
	// Quota is etcd's backend quota in bytes. Fetch rejects a snapshot that reaches it. 0 accepts any size.
	Quota int64 `json:"quota,omitempty"`
	// MaxBytes limits the snapshot that is read, and the data that is merged from an archive. 0 means a limit above any database.
	MaxBytes int64 `json:"maxBytes,omitempty"`
	// Exact means that Location is the exact object, also for Save.
	Exact       bool                         `json:"exact,omitempty"`
	Compression v1alpha2.SnapshotCompression `json:"compression,omitempty"`

	// Adopt means that Save reads and describes the snapshot that an earlier EtcdSnapshot of this name has stored. It writes nothing.
	Adopt bool `json:"adopt,omitempty"`
	// OriginalUID is the UID of that EtcdSnapshot, empty if it is unknown.
	OriginalUID string `json:"originalUID,omitempty"`
	// Endpoints are the members that can provide the snapshot. Save prefers a healthy follower. For Fetch, it is one
	// member that has survived a loss of quorum, and Location is empty.
	Endpoints []Endpoint `json:"endpoints,omitempty"`
	// ClusterID is the expected cluster ID of the members, in hexadecimal; empty if it is unknown.
	ClusterID string `json:"clusterID,omitempty"`
	// ServerName is the expected name in the members' certificates, if it differs from the host of the endpoint.
	ServerName string `json:"serverName,omitempty"`
	// Archive is set if the task belongs to a continuous backup.
	Archive *ArchiveSettings `json:"archive,omitempty"`

	// Expect contains the known facts about the stored snapshot. Empty fields are not compared.
	Expect v1alpha2.SnapshotArtifact `json:"expect,omitzero"`
	// EtcdVersion is the version of etcd that will use the data (Fetch, Verify). A snapshot from a newer minor version is refused.
	EtcdVersion string `json:"etcdVersion,omitempty"`
	// File is the file that Fetch writes.
	File string `json:"file,omitempty"`
	// DataDir is etcd's data directory. If it contains data already, nothing is fetched.
	DataDir string `json:"dataDir,omitempty"`
}

// IsFromArchive reports whether a Fetch restores a point of an archive.
func (t Task) IsFromArchive() bool { return t.Until != nil }

// MaxBytesFor returns Task.MaxBytes for a cluster with a quota. It exceeds the quota, because a base snapshot also contains old
// revisions, which the restore compacts away.
func MaxBytesFor(quota int64) int64 {
	const advised, limit = 8 << 30, 1 << 50 // etcd advises against a larger database; the cap prevents an overflow
	return 2 * min(max(quota, advised), limit)
}

// Encode returns the task as an argument. It escapes every $, because Kubernetes replaces $(NAME) in arguments with environment variables,
// some of which come from Secrets. So a name that a user chooses cannot insert a secret.
func (t Task) Encode() (string, error) {
	text, err := json.Marshal(t)
	if err != nil {
		return "", fmt.Errorf("encode the task: %w", err)
	}
	return strings.ReplaceAll(string(text), "$", `\u0024`), nil
}

// Sender is a Pod that sends the data of a volume.
type Sender struct {
	Name    string `json:"name"`
	Address string `json:"address"`          // host and port
	Source  string `json:"source,omitempty"` // name of the data
	InUse   bool   `json:"inUse,omitempty"`  // a member may still write to the data, so it must not be fetched yet
}

// Endpoint is the client endpoint of a member.
type Endpoint struct {
	Member string `json:"member"`
	URL    string `json:"url"`
	// MinPingInterval is the shortest interval at which the member allows pings, if it is not etcd's default.
	MinPingInterval time.Duration `json:"minPingInterval,omitempty"`
	// Preferred means that the agent tries this member first. After a failed attempt, the operator prefers another member for the next one.
	Preferred bool `json:"preferred,omitempty"`
}

// The paths, variables and ports in the Pod of an agent. The files with certificates are optional.
const (
	// VolumeRoot is the mount path of a PVC location's volume.
	VolumeRoot = "/snapshots"
	// ScratchRoot is an emptyDir for temporary files.
	ScratchRoot = "/scratch"
	// EtcdTLSRoot contains ca.crt to verify etcd, and the client certificate for etcd in tls.crt and tls.key.
	EtcdTLSRoot = "/etcd-tls"
	// StoreCARoot contains ca.crt to verify the S3 store.
	StoreCARoot = "/store-ca"
	// TransferTLSRoot contains the certificate that both sides of a Send use. It is issued for SenderHost.
	TransferTLSRoot = "/transfer-tls"
	SenderHost      = "sender"
	// SenderPath is a file with a Sender as JSON. It is empty until the operator names one.
	SenderPath = "/run/recovery/sender"
	// EnvEtcdUser and EnvEtcdPassword are the variables with the credentials for etcd.
	EnvEtcdUser     = "ETCD_USER"
	EnvEtcdPassword = "ETCD_PASSWORD"
	// ProgressPort is the port on which the agent reports its progress: GET /progress returns a SnapshotProgress as JSON.
	ProgressPort = 8080
	// UploadPath is the path on the same port to which a user sends a snapshot: PUT /snapshot.
	UploadPath = "/snapshot"
	// StepWaiting is the step of a SnapshotProgress while Fetch waits for a user to send the snapshot. A Pod that is already running
	// may report an empty step instead.
	StepWaiting = "Waiting"
	// TerminationPath is the file into which the agent writes its Report.
	TerminationPath = "/dev/termination-log"
)

// Secret keys of an S3 store: the credentials, and the CA bundle.
const (
	S3AccessKey = "AWS_ACCESS_KEY_ID"
	S3SecretKey = "AWS_SECRET_ACCESS_KEY" //nolint:gosec // the name of a key, not its value
	TrustKey    = "ca.crt"
)

// Reason is the reason why a task has failed. It becomes the reason of a condition.
type Reason string

const (
	// NoHealthyMember: no member responded, or none could provide a snapshot.
	NoHealthyMember Reason = "NoHealthyMember"
	// StreamBroken: the stream of the member ended early, or its checksum is wrong.
	StreamBroken Reason = "StreamBroken"
	// EtcdAccessDenied: etcd rejected the credentials.
	EtcdAccessDenied Reason = "EtcdAccessDenied"
	// StoreUnreachable: the store does not respond, or the connection broke.
	StoreUnreachable Reason = "StoreUnreachable"
	// StoreAccessDenied: the store rejected the credentials, or they lack a permission.
	StoreAccessDenied Reason = "StoreAccessDenied"
	// StoreMissing: the bucket does not exist.
	StoreMissing Reason = "StoreMissing"
	// StoreFull: there is no space left.
	StoreFull Reason = "StoreFull"
	// StoreFailed: the store returned any other error.
	StoreFailed Reason = "StoreFailed"
	// ForeignObject: there is another object with the name of the snapshot. It is left unchanged. Retrying does not help.
	ForeignObject Reason = "ForeignObject"
	// ReadBackDiffers: the stored data differs from the sent data.
	ReadBackDiffers Reason = "ReadBackDiffers"
	// SnapshotMissing: nothing is stored there.
	SnapshotMissing Reason = "SnapshotMissing"
	// SnapshotCold: the object must be restored in the store before it can be read. Retrying soon does not help.
	SnapshotCold Reason = "SnapshotCold"
	// ObjectLocked: the store keeps the object from being deleted.
	ObjectLocked Reason = "ObjectLocked"
	// SnapshotDamaged: the stored snapshot is incomplete, or not the one that was saved.
	SnapshotDamaged Reason = "SnapshotDamaged"
	// KeyMissing: no private key opens the encrypted data, or the keys are invalid.
	KeyMissing Reason = "KeyMissing"
	// ChecksumMissing: the stored file is a plain copy of a database, not a snapshot.
	ChecksumMissing Reason = "ChecksumMissing"
	// SnapshotTooNew: the snapshot is from a newer minor version than the etcd that will use it.
	SnapshotTooNew Reason = "SnapshotTooNew"
	// ScratchFull: the node or the member's volume has no space for the copy, or its disk fails.
	ScratchFull Reason = "ScratchFull"
	// VerificationFailed: the data of the restored member differs from the saved data.
	VerificationFailed Reason = "DrillFailed"
	// Interrupted: the Pod was stopped, or ended without a report.
	Interrupted Reason = "Interrupted"
	// BadTask: the task is invalid. Retrying does not help.
	BadTask Reason = "BadTask"
)

// IsPermanent reports whether retrying does not help.
func (r Reason) IsPermanent() bool { return r == ForeignObject || r == BadTask || r == SnapshotCold }

// IsStoredDataBad reports whether the stored data is missing or differs from the saved data.
func (r Reason) IsStoredDataBad() bool {
	return r == SnapshotMissing || r == SnapshotDamaged || r == ReadBackDiffers || r == VerificationFailed
}

// Report is the result of a task. Artifact is set if and only if a snapshot was saved. A Report fits into the 4,096 bytes of a termination
// message.
type Report struct {
	Succeeded bool                       `json:"succeeded"`
	Reason    Reason                     `json:"reason,omitempty"`
	Message   string                     `json:"message,omitempty"` // after a Fetch that has succeeded, it names any unencrypted objects
	Artifact  *v1alpha2.SnapshotArtifact `json:"artifact,omitempty"`
	Member    *MemberData                `json:"member,omitempty"`  // the data directory that was inspected, or fetched from a sender
	Point     *v1alpha2.ArchivePoint     `json:"point,omitempty"`   // the point or snapshot that was fetched, if its cluster is known
	Proof     *ArchiveProof              `json:"proof,omitempty"`   // set by a Verify with ArchiveSettings
	StoredAt  time.Time                  `json:"storedAt,omitzero"` // when an adopted snapshot was stored
	EndedAt   time.Time                  `json:"endedAt,omitzero"`
	// Ancestors are the restore points from which Point's timeline and its ancestors began.
	Ancestors []v1alpha2.ArchivePoint `json:"ancestors,omitempty"`
	// PrefixKeys are the keys that the snapshots in the prefix need, after a Save.
	PrefixKeys []string `json:"prefixKeys,omitempty"`
	// Listing has the snapshots in the prefix, after a Save or a Verify. It is nil if they could not be listed.
	Listing *Listing `json:"listing,omitempty"`
}

// MemberData is what the data directory of a member contains.
type MemberData struct {
	ClusterID string    `json:"clusterID"`          // in hexadecimal
	MemberID  string    `json:"memberID"`           // in hexadecimal
	Term      uint64    `json:"term"`               // of the last entry in the WAL
	Index     uint64    `json:"index"`              // of the last entry in the WAL
	Revision  int64     `json:"revision"`           // upper bound of the newest revision; 0 while etcd runs
	WrittenAt time.Time `json:"writtenAt"`          // when the WAL was last written; etcd also writes it when it starts or stops
	Bytes     int64     `json:"bytes,omitempty"`    // size of the database
	LogBytes  int64     `json:"logBytes,omitempty"` // size of the WAL
}

// A termination message has at most maxReport bytes. maxMessage leaves space for the rest of the report.
const (
	maxReport  = 4096
	maxMessage = 1024
)

// Encode returns the termination message. It contains no secrets, because the errors in it name locations but no credentials.
func (r Report) Encode() ([]byte, error) {
	if text, _ := json.Marshal(r); len(text) > maxReport { // the result matters more
		r.Listing = nil
	}
	for limit := maxMessage; ; limit /= 2 {
		r.Message = strings.ToValidUTF8(r.Message[:min(limit, len(r.Message))], "")
		text, err := json.Marshal(r)
		if err != nil {
			return nil, fmt.Errorf("encode the report: %w", err)
		}
		if len(text) <= maxReport || limit == 0 { // JSON writes some characters with six bytes
			return text, nil
		}
	}
}

// ParseReport parses a termination message. An agent without a report was interrupted.
func ParseReport(message string) Report {
	var r Report
	if err := json.Unmarshal([]byte(message), &r); err != nil {
		return Report{Reason: Interrupted, Message: "the container exited without reporting a result"}
	}
	return r
}
