package v1alpha2

import corev1 "k8s.io/api/core/v1"

// SnapshotLocation is where a snapshot is stored: in a bucket, or on a PersistentVolumeClaim. Set exactly one of s3, azure,
// gcs and pvc.
//
// +kubebuilder:validation:XValidation:rule="[has(self.s3), has(self.azure), has(self.gcs), has(self.pvc)].filter(x, x).size() == 1",message="name exactly one of s3, azure, gcs and pvc"
// +kubebuilder:validation:XValidation:rule="!has(self.requireEncryption) || !self.requireEncryption || has(self.encryptionSecretRef)",message="requireEncryption needs encryptionSecretRef"
type SnapshotLocation struct {
	// S3 is a location in an S3-compatible store.
	// +optional
	S3 *S3Location `json:"s3,omitempty"`
	// PVC is a location on a PersistentVolumeClaim.
	// +optional
	PVC *PVCLocation `json:"pvc,omitempty"`
	// Azure is a location in Azure Blob Storage.
	// +optional
	Azure *AzureLocation `json:"azure,omitempty"`
	// GCS is a location in Google Cloud Storage.
	// +optional
	GCS *GCSLocation `json:"gcs,omitempty"`

	// EncryptionSecretRef names a Secret with age private keys in keys.txt. New data is encrypted for the first key before it
	// leaves the Pod, and all keys decrypt. Keep a copy outside Kubernetes.
	//
	// +kubebuilder:validation:XValidation:rule="has(self.name) && self.name.size() > 0",message="encryptionSecretRef.name must name a Secret"
	// +optional
	EncryptionSecretRef *corev1.LocalObjectReference `json:"encryptionSecretRef,omitempty"`

	// RequireEncryption makes restores, standbys and verifications refuse snapshots and archived changes that are not encrypted.
	// Without it, a restore reads them, and names them in an Event.
	//
	// +optional
	RequireEncryption bool `json:"requireEncryption,omitempty"`
}

// S3Location is a location in an S3-compatible store.
type S3Location struct {
	// Endpoint is the URL of the store, for example https://s3.example.com:9000.
	//
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:XValidation:rule="self.matches('^https?://[^/?#@]+/?$')",message="endpoint must be a URL of scheme http or https without a path, for example https://s3.example.com:9000: the name of the bucket belongs in bucket, and a path in key"
	Endpoint string `json:"endpoint"`

	// Bucket is the name of an existing bucket. It may include a path, as in etcd/prod or s3://etcd/prod: prod/ is then put before key.
	//
	// +kubebuilder:validation:MinLength=3
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="!self.matches('^https?://')",message="bucket must be a name such as etcd: the URL of the store belongs in endpoint"
	Bucket string `json:"bucket"`

	// Key is a prefix for new snapshots, for example prod/demo. For a restore, it is the exact key of the snapshot.
	//
	// +kubebuilder:validation:MaxLength=800
	// +kubebuilder:validation:XValidation:rule="!self.startsWith('/')",message="key must not start with /"
	// +optional
	Key string `json:"key,omitempty"`

	// CredentialsSecretRef names a Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and also AWS_SESSION_TOKEN if
	// the credentials are temporary. Unset means the identity that the cloud gives to the Pod: the web identity of
	// serviceAccountName, or the identity of the node.
	//
	// +optional
	CredentialsSecretRef *corev1.LocalObjectReference `json:"credentialsSecretRef,omitempty"`

	// ServiceAccountName is the ServiceAccount of the Pods that access the store. Only its identity in the cloud is used.
	// Default: that of the cluster.
	//
	// +optional
	ServiceAccountName string `json:"serviceAccountName,omitempty"`

	// CASecretRef names a Secret with the CAs (PEM) to trust instead of the system's, by default under the key ca.crt.
	//
	// +optional
	CASecretRef *corev1.LocalObjectReference `json:"caSecretRef,omitempty"`

	// CAKey is caSecretRef.key in a manifest.
	CAKey string `json:"-"`

	// Region of the bucket. Unset means that the store is queried for it.
	//
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9._-]*$`
	// +optional
	Region string `json:"region,omitempty"`

	// ForcePathStyle puts the name of the bucket into the path of the URL instead of the host name. Most stores other than
	// Amazon's need it.
	//
	// +optional
	ForcePathStyle bool `json:"forcePathStyle,omitempty"`

	// ServerSideEncryption is requested for each upload. Unset means the default of the bucket.
	//
	// +optional
	ServerSideEncryption S3Encryption `json:"serverSideEncryption,omitzero"`
}

// S3Encryption is how the store encrypts an object.
//
// +kubebuilder:validation:XValidation:rule="!has(self.kmsKeyID) || self.algorithm != 'AES256'",message="kmsKeyID needs the algorithm aws:kms"
type S3Encryption struct {
	// Algorithm is AES256 for keys of the store, or aws:kms.
	//
	// +kubebuilder:validation:Enum=AES256;"aws:kms";"aws:kms:dsse"
	Algorithm string `json:"algorithm"`

	// KMSKeyID is the ID or ARN of the key. Unset means the store's default.
	//
	// +kubebuilder:validation:MaxLength=2048
	// +kubebuilder:validation:Pattern=`^[!-~]+$`
	// +optional
	KMSKeyID string `json:"kmsKeyID,omitempty"`
}

// PVCLocation is a location on a PersistentVolumeClaim in the same namespace.
type PVCLocation struct {
	// ClaimName is the name of the PersistentVolumeClaim.
	// +kubebuilder:validation:MinLength=1
	ClaimName string `json:"claimName"`

	// SubPath is a directory for new snapshots. For a restore, it is the exact file of the snapshot.
	//
	// +kubebuilder:validation:MaxLength=800
	// +kubebuilder:validation:XValidation:rule="!self.startsWith('/') && !self.split('/').exists(p, p == '..')",message="subPath must be relative and must not contain .."
	// +optional
	SubPath string `json:"subPath,omitempty"`
}

// SnapshotUpload is a snapshot that is sent to the first member of a new cluster.
type SnapshotUpload struct {
	// File is the name of the file. The snapshot in it may be compressed, or in a tar archive.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=255
	File string `json:"file"`

	// Checksum of the file: "sha256:" and the hexadecimal digest. Another file is refused.
	//
	// +kubebuilder:validation:Pattern=`^sha256:[0-9a-f]{64}$`
	Checksum string `json:"checksum"`

	// SizeBytes is the size of the file.
	//
	// +kubebuilder:validation:Minimum=1
	SizeBytes int64 `json:"sizeBytes"`
}
