package task

import (
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// SplitBrainDetector polls the old primary's archive after a promotion, until the Pod stops. Archive.ClusterUID is the promoted cluster.
const SplitBrainDetector Kind = "look-out"

// Files in the standby Pod. They share one volume, which the kubelet updates atomically, so spec.auth is never older than the promotion.
const (
	// PromotedPath is a file with the annotation that promotes a standby.
	PromotedPath = "/run/standby/promoted"
	// DeclaredAccessFile is in the same directory. It contains spec.auth with all passwords, as the JSON of auth.Want.
	DeclaredAccessFile = "declared-access"
	// PromotedWithNewRoot in PromotedPath replaces the primary's root password with the declared one.
	PromotedWithNewRoot = "new-root"
)

// AccessRefused: the operator could not authenticate to an etcd that runs on the standby's data.
const AccessRefused Reason = "AccessRefused"

// StandbyState says how far a standby has followed its archive.
type StandbyState struct {
	Reached *v1alpha2.ArchivePoint `json:"reached,omitempty"` // newest point on the standby's volume
	Ended   bool                   `json:"ended,omitempty"`   // the primary has stopped cleanly at Reached
	Bytes   int64                  `json:"bytes,omitempty"`   // size of the database at its last merge
	Lag     time.Duration          `json:"lag"`               // time since the standby was last caught up with a live archive
	Problem string                 `json:"problem,omitempty"`
	Listed  bool                   `json:"listed,omitempty"`  // the last listing of the store succeeded
	Primary *Primary               `json:"primary,omitempty"` // nil without data; a running Pod may never report it
}

// Primary is what the archive tells a standby about its primary.
type Primary struct {
	// Since, Ancestors and Newer are documented in v1alpha2.StandbyComparison.
	Since     time.Time               `json:"since,omitzero"`
	Ancestors []v1alpha2.ArchivePoint `json:"ancestors,omitempty"`
	Newer     []v1alpha2.ArchivePoint `json:"newer,omitempty"`
	// Spec has the compared fields of the primary's last recorded spec. It is nil if none is known.
	Spec *v1alpha2.EtcdClusterSpec `json:"spec,omitempty"`
	// AuthEnabled means that the primary requires authentication. RootAccepted means that it accepts the standby's root password.
	AuthEnabled  bool `json:"authEnabled,omitempty"`
	RootAccepted bool `json:"rootAccepted,omitempty"`
	// OtherAccess describes the declared users and roles that differ on the primary.
	OtherAccess []string `json:"otherAccess,omitempty"`
}

// SplitBrainDetectorState is the latest activity of another cluster in an archive.
type SplitBrainDetectorState struct {
	End     *v1alpha2.ArchivePoint `json:"end,omitempty"`     // nil if the archive has no other cluster
	Writing bool                   `json:"writing,omitempty"` // End is recent, and the cluster has not recorded a clean stop
	Problem string                 `json:"problem,omitempty"`
}
