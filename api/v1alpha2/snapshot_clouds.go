package v1alpha2

import corev1 "k8s.io/api/core/v1"

// AzureLocation is a location in Azure Blob Storage.
//
// +kubebuilder:validation:XValidation:rule="has(self.credentialsSecretRef) != has(self.workloadIdentity)",message="azure needs exactly one of credentialsSecretRef and workloadIdentity"
type AzureLocation struct {
	// Endpoint is the URL of the storage account, for example https://myaccount.blob.core.windows.net.
	//
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:XValidation:rule="self.matches('^https?://[^/?#@]+(/[a-z0-9]+)?/?$')",message="endpoint must be the URL of the storage account, for example https://myaccount.blob.core.windows.net: a SAS token belongs in the Secret"
	Endpoint string `json:"endpoint"`

	// Container is the name of an existing container.
	//
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9][-a-z0-9]+[a-z0-9]$')",message="container must be a name such as etcd: a path belongs in key"
	Container string `json:"container"`

	// Key is a prefix for new snapshots. For a restore, it is the exact name of the blob.
	//
	// +kubebuilder:validation:MaxLength=800
	// +kubebuilder:validation:XValidation:rule="!self.startsWith('/')",message="key must not start with /"
	// +optional
	Key string `json:"key,omitempty"`

	// CredentialsSecretRef names a Secret with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN.
	// +optional
	CredentialsSecretRef *corev1.LocalObjectReference `json:"credentialsSecretRef,omitempty"`

	// WorkloadIdentity authenticates with a token of a ServiceAccount.
	// +optional
	WorkloadIdentity *AzureIdentity `json:"workloadIdentity,omitempty"`
}

// AzureIdentity is an identity in Microsoft Entra ID that trusts a ServiceAccount.
type AzureIdentity struct {
	// ServiceAccountName is the ServiceAccount of the Pods that access the store.
	// +kubebuilder:validation:MinLength=1
	ServiceAccountName string `json:"serviceAccountName"`
	// TenantID is the ID of the directory.
	// +kubebuilder:validation:Format=uuid
	TenantID string `json:"tenantID"`
	// ClientID is the ID of the managed identity or application.
	// +kubebuilder:validation:Format=uuid
	ClientID string `json:"clientID"`
}

// GCSLocation is a location in Google Cloud Storage.
//
// +kubebuilder:validation:XValidation:rule="has(self.credentialsSecretRef) != has(self.workloadIdentity)",message="gcs needs exactly one of credentialsSecretRef and workloadIdentity"
type GCSLocation struct {
	// Endpoint is the URL of the service. Default https://storage.googleapis.com.
	//
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:XValidation:rule="self.matches('^https?://[^/?#@]+/?$')",message="endpoint must be a URL of scheme http or https without a path"
	// +optional
	Endpoint string `json:"endpoint,omitempty"`

	// Bucket is the name of an existing bucket.
	//
	// +kubebuilder:validation:MaxLength=222
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9][-_.a-z0-9]+[a-z0-9]$')",message="bucket must be a name such as etcd, without gs://: a path belongs in key"
	Bucket string `json:"bucket"`

	// Key is a prefix for new snapshots. For a restore, it is the exact name of the object.
	//
	// +kubebuilder:validation:MaxLength=800
	// +kubebuilder:validation:XValidation:rule="!self.startsWith('/')",message="key must not start with /"
	// +optional
	Key string `json:"key,omitempty"`

	// CredentialsSecretRef names a Secret with the key of a service account in key.json.
	// +optional
	CredentialsSecretRef *corev1.LocalObjectReference `json:"credentialsSecretRef,omitempty"`

	// WorkloadIdentity authenticates with a token of a ServiceAccount.
	// +optional
	WorkloadIdentity *GoogleIdentity `json:"workloadIdentity,omitempty"`
}

// GoogleIdentity is a provider of Workload Identity Federation that trusts this Kubernetes cluster.
type GoogleIdentity struct {
	// ServiceAccountName is the ServiceAccount of the Pods that access the store.
	// +kubebuilder:validation:MinLength=1
	ServiceAccountName string `json:"serviceAccountName"`
	// Provider is projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME.
	//
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:XValidation:rule="self.matches('^projects/[0-9]+/locations/global/workloadIdentityPools/[^/]+/providers/[^/]+$')",message="provider must be projects/NUMBER/locations/global/workloadIdentityPools/POOL/providers/NAME"
	Provider string `json:"provider"`
}
