package v1alpha2

import corev1 "k8s.io/api/core/v1"

// BootstrapSpec defines the initial data of a cluster. It has no effect once the cluster has bootstrapped.
type BootstrapSpec struct {
	// Restore starts the cluster from a snapshot.
	// +optional
	Restore *RestoreSpec `json:"restore,omitempty"`
}

// FirstData is the initial data that a user chose, with the annotation start-with, for a cluster that refused to start without that choice.
// It overrides spec.bootstrap.
type FirstData struct {
	// UID of the EtcdCluster, so that the choice does not apply to an EtcdCluster that a backup tool recreates.
	UID string `json:"uid"`

	// Restore is the snapshot or archive. Without it, the cluster starts empty.
	// +optional
	Restore *RestoreSpec `json:"restore,omitempty"`

	// Version is the initial etcd version, if the spec names none.
	// +optional
	Version string `json:"version,omitempty"`
}

// RestoreSpec names the snapshot that a cluster starts from: exactly one of source, snapshotRef, upload and volumes. It has no
// effect once the cluster has bootstrapped.
//
// +kubebuilder:validation:XValidation:rule="[has(self.source), has(self.snapshotRef), has(self.upload), has(self.volumes)].filter(x, x).size() == 1",message="restore needs exactly one of source, snapshotRef and upload, or else volumes"
// +kubebuilder:validation:XValidation:rule="!has(self.until) || has(self.source) && !has(self.source.pvc)",message="until needs the bucket with the archive in source"
// +kubebuilder:validation:XValidation:rule="has(self.until) || !has(self.source) || !has(self.source.s3) || has(self.source.s3.key) && self.source.s3.key.size() > 0",message="source.s3.key must be the exact key of the snapshot"
// +kubebuilder:validation:XValidation:rule="has(self.until) || !has(self.source) || !has(self.source.azure) || has(self.source.azure.key) && self.source.azure.key.size() > 0",message="source.azure.key must be the exact key of the snapshot"
// +kubebuilder:validation:XValidation:rule="has(self.until) || !has(self.source) || !has(self.source.gcs) || has(self.source.gcs.key) && self.source.gcs.key.size() > 0",message="source.gcs.key must be the exact key of the snapshot"
// +kubebuilder:validation:XValidation:rule="!self.?orEmpty.orValue(false) || has(self.until) && !has(self.until.time) && !has(self.until.revision) && !has(self.until.timeline)",message="orEmpty needs until: {}, the end of an archive"
type RestoreSpec struct {
	// Source is the exact location of a snapshot: key or pvc.subPath is required. A snapshot whose name ends in .zst
	// is decompressed.
	//
	// +kubebuilder:validation:XValidation:rule="!has(self.pvc) || has(self.pvc.subPath) && self.pvc.subPath.size() > 0",message="source.pvc.subPath must be the exact file of the snapshot"
	// +optional
	Source *SnapshotLocation `json:"source,omitempty"`

	// Until restores a point in time from a continuous backup. Source must be the schedule's destination. {} means the latest point.
	// +optional
	Until *ArchiveTarget `json:"until,omitempty"`

	// OrEmpty starts the cluster empty if the object store confirms that nothing is stored under the prefix in source. The same manifest
	// then works for the first deployment and for disaster recovery. It can be added to a running cluster.
	// +optional
	OrEmpty bool `json:"orEmpty,omitempty"`

	// SnapshotRef names a complete EtcdSnapshot in the same namespace. It can be a snapshot of any cluster.
	//
	// +kubebuilder:validation:XValidation:rule="has(self.name) && self.name.size() > 0",message="snapshotRef.name must name an EtcdSnapshot"
	// +optional
	SnapshotRef *corev1.LocalObjectReference `json:"snapshotRef,omitempty"`

	// Upload is a snapshot on your own machine. The cluster waits until "kubectl etcd restore --from FILE --apply" sends it.
	// That command also writes this field.
	// +optional
	Upload *SnapshotUpload `json:"upload,omitempty"`

	// Volumes are PVCs of members of a deleted cluster. The one with the newest data is copied. If orphaned members of a cluster with
	// this name still run, and all their PVCs are listed, the operator stops them first.
	//
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=253
	// +listType=set
	// +optional
	Volumes *[]string `json:"volumes,omitempty"` // a pointer, so that Go programs can still compare a RestoreSpec

	// RevisionBump is added to the revision of the snapshot, and all earlier revisions are marked as compacted.
	//
	// Clients that have watched the cluster since before the restore then get an error, and can list again. With 0,
	// revisions are used twice, and such clients miss changes without noticing. With the default, the cluster begins at a
	// time-based revision instead, so that two restores of one snapshot never share a revision.
	//
	// +kubebuilder:default=1000000000
	// +kubebuilder:validation:Minimum=0
	// +optional
	RevisionBump *int64 `json:"revisionBump,omitempty"`
}
