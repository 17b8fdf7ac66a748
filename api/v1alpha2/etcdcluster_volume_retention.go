package v1alpha2

// VolumeRetention defines whether a volume is deleted when it is no longer needed.
//
// +kubebuilder:validation:Enum=Delete;Retain
type VolumeRetention string

const (
	// VolumeDelete: the volume is deleted.
	VolumeDelete VolumeRetention = "Delete"
	// VolumeRetain: the volume stays until a user deletes it.
	VolumeRetain VolumeRetention = "Retain"
)

// PersistentVolumeClaimRetentionPolicy defines which volumes are deleted and which are retained, as in a StatefulSet.
// It does not apply to volumes of members that were lost and replaced: see storage.replacedVolumeTTLSeconds.
type PersistentVolumeClaimRetentionPolicy struct {
	// WhenDeleted applies to the volumes that exist when the EtcdCluster is deleted. Default: Retain. Their
	// PersistentVolumeClaims and the operator's CAs then have no owner reference, so they stay.
	//
	// +optional
	WhenDeleted VolumeRetention `json:"whenDeleted,omitempty"`

	// WhenScaled applies to the volumes of members that are removed because replicas was reduced.
	//
	// With Retain, they are set aside with the label etcd-operator.cozystack.io/set-aside=ScaledDown and are never used
	// again. They stay even if this policy is changed back. The policy whenDeleted applies to them too.
	//
	// +kubebuilder:default=Delete
	// +optional
	WhenScaled VolumeRetention `json:"whenScaled,omitempty"`
}

// RestoredVolumesStatus names the PVCs that this cluster was restored from. A deleted cluster with the same name left them. The operator no
// longer uses them, and deletes them after storage.replacedVolumeTTLSeconds, once this cluster has all its members.
type RestoredVolumesStatus struct {
	// Names are the names of the PVCs.
	// +listType=atomic
	Names []string `json:"names"`
}
