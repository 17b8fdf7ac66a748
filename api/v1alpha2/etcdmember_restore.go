package v1alpha2

// MemberRestore is the snapshot that a member's initial data is restored from. The operator records it when it creates
// the cluster, and does not look it up again.
type MemberRestore struct {
	// Source is the exact location of the snapshot. It is unset for an upload.
	// +optional
	Source SnapshotLocation `json:"source,omitzero"`

	// Until is the point to restore if source has an archive.
	// +optional
	Until *ArchiveTarget `json:"until,omitempty"`

	// Avoid names snapshots of the archive that are damaged or may have wrong values. The restore replays from an older one, if it can.
	//
	// +listType=atomic
	// +optional
	Avoid []string `json:"avoid,omitempty"`

	// OrEmpty is true if the member starts empty when nothing is stored under the prefix in source.
	// +optional
	OrEmpty bool `json:"orEmpty,omitempty"`

	// Standby is true if the member follows the archive until the cluster is promoted.
	// +optional
	Standby bool `json:"standby,omitempty"`

	// Upload is the name of the file that the user uploads.
	// +optional
	Upload string `json:"upload,omitempty"`

	// Snapshot is the name of the EtcdSnapshot, if the cluster was restored from one.
	// +optional
	Snapshot string `json:"snapshot,omitempty"`

	// Artifact describes the snapshot as recorded in that EtcdSnapshot. The downloaded file must match it.
	// +optional
	Artifact *SnapshotArtifact `json:"artifact,omitempty"`

	// MemberData is true if source is the data directory of a former member, not a snapshot.
	// +optional
	MemberData bool `json:"memberData,omitempty"`

	// Prepared is true if a recovery has restored the data before the member was created.
	// +optional
	Prepared bool `json:"prepared,omitempty"`

	// Access changes authentication in the restored data: Root turns it on, with the root password that the operator knows, and Everyone
	// turns it off. Unset keeps the users and passwords in the data.
	// +optional
	Access RestoredAccess `json:"access,omitempty"`

	// RevisionBump is added to the revision of the snapshot, and all earlier revisions are marked as compacted. 0 keeps
	// the revisions.
	// +optional
	RevisionBump int64 `json:"revisionBump,omitempty"`

	// MinRevision is the lowest revision at which the restored cluster begins.
	// +optional
	MinRevision int64 `json:"minRevision,omitempty"`
}

// RestoredAccess says how authentication in restored data changes before the first start.
//
// +kubebuilder:validation:Enum=Root;Everyone
type RestoredAccess string

const (
	// AccessRoot: authentication is on, and root has the password that the operator knows. The operator then sets the
	// passwords of all users in spec.auth of the cluster.
	AccessRoot RestoredAccess = "Root"
	// AccessEveryone: authentication is off.
	AccessEveryone RestoredAccess = "Everyone"
)

const (
	// AnnotationStoreAccess on a member Pod identifies the Secrets for downloading the snapshot, in the versions
	// that they had when the Pod was created.
	AnnotationStoreAccess = "etcd-operator.cozystack.io/store-access"
)
