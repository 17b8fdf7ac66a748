package task

import (
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// SplitBrainDetector lists the archive that a promoted cluster has followed, until the Pod stops. Archive.ClusterUID is that of the
// cluster.
const SplitBrainDetector Kind = "look-out"

// The files in the Pod of a standby. They share a volume, so the declared access is never older than the promotion.
const (
	// PromotedPath is a file with the annotation that promotes a standby.
	PromotedPath = "/run/standby/promoted"
	// DeclaredAccessFile lies beside it. It has spec.auth with all passwords, as the JSON of auth.Want.
	DeclaredAccessFile = "declared-access"
	// PromotedWithNewRoot is the content of PromotedPath that lets the declared password of root replace that of the primary.
	PromotedWithNewRoot = "new-root"
)

// AccessRefused: the operator could not log in to the data of a standby.
const AccessRefused Reason = "AccessRefused"

// StandbyState says how far a standby has followed its archive.
type StandbyState struct {
	Reached *v1alpha2.ArchivePoint `json:"reached,omitempty"` // it is on the volume
	Ended   bool                   `json:"ended,omitempty"`   // the primary has stopped there
	Bytes   int64                  `json:"bytes,omitempty"`   // size of the database at its last merge
	Lag     time.Duration          `json:"lag"`               // since the standby last had all of an archive that is alive
	Problem string                 `json:"problem,omitempty"`
	Listed  bool                   `json:"listed,omitempty"`  // the store has answered the last listing
	Primary *Primary               `json:"primary,omitempty"` // nil without data, and from older agents
}

// Primary is what the archive tells a standby about its primary.
type Primary struct {
	// Since, Ancestors and Newer are as in StandbyComparison.
	Since     time.Time               `json:"since,omitzero"`
	Ancestors []v1alpha2.ArchivePoint `json:"ancestors,omitempty"`
	Newer     []v1alpha2.ArchivePoint `json:"newer,omitempty"`
	// Spec has those fields of its last recorded spec that the operator compares. It is nil if none is known.
	Spec *v1alpha2.EtcdClusterSpec `json:"spec,omitempty"`
	// AuthEnabled means that its data requires a login, and RootAccepted that root has the declared password there.
	AuthEnabled  bool `json:"authEnabled,omitempty"`
	RootAccepted bool `json:"rootAccepted,omitempty"`
	// OtherAccess describes the declared users and roles that differ in its data.
	OtherAccess []string `json:"otherAccess,omitempty"`
}

// SplitBrainDetectorState is the last sign of life of another cluster in an archive.
type SplitBrainDetectorState struct {
	End     *v1alpha2.ArchivePoint `json:"end,omitempty"`     // nil if the archive has no other cluster
	Writing bool                   `json:"writing,omitempty"` // that end is recent, and is no end record
	Problem string                 `json:"problem,omitempty"`
}
