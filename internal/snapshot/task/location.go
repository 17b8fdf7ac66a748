package task

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// The keys in the Secrets of a location.
//
//nolint:gosec // the names of keys, not their values
const (
	S3SessionToken = "AWS_SESSION_TOKEN"
	AzureKey       = "AZURE_STORAGE_KEY"
	AzureSASToken  = "AZURE_STORAGE_SAS_TOKEN"
	GoogleKey      = "key.json"
	// AzureEndpoint is optional. It names the only endpoint that gets the credentials beside it.
	AzureEndpoint = "allowed-endpoint"
	// KeysFile has the private keys of age.
	KeysFile = "keys.txt"
	// IdentityToken is in no Secret. It is the file with the token of a workload identity, in place of the credentials.
	IdentityToken = "identity-token"
)

const (
	// StoreLoginRoot has a file for each key of the store's credentials.
	StoreLoginRoot = "/store-login"
	// KeysRoot contains KeysFile.
	KeysRoot = "/backup-keys"
)

// GoogleEndpoint is the default endpoint of Google Cloud Storage.
const GoogleEndpoint = "https://storage.googleapis.com"

// parts are what all kinds of locations have in common.
type parts struct {
	root           string  // the URI without the key
	key            *string // points into the location
	endpoint       string
	credentials    *corev1.LocalObjectReference
	serviceAccount string
	audience       string
}

func partsOf(at v1alpha2.SnapshotLocation) parts {
	p := parts{key: new("")}
	switch s3, azure, gcs := at.S3, at.Azure, at.GCS; {
	case s3 != nil:
		p = parts{root: "s3://" + s3.Bucket + "/", key: &s3.Key, endpoint: s3.Endpoint, credentials: s3.CredentialsSecretRef}
		p.serviceAccount = s3.ServiceAccountName
	case azure != nil:
		p = parts{root: "az://" + azure.Container + "/", key: &azure.Key, endpoint: azure.Endpoint, credentials: azure.CredentialsSecretRef}
		if id := azure.WorkloadIdentity; id != nil {
			p.serviceAccount = id.ServiceAccountName
			p.audience = "api://AzureADTokenExchange"
		}
	case gcs != nil:
		p = parts{root: "gs://" + gcs.Bucket + "/", key: &gcs.Key, credentials: gcs.CredentialsSecretRef}
		p.endpoint = cmp.Or(gcs.Endpoint, GoogleEndpoint)
		if id := gcs.WorkloadIdentity; id != nil {
			p.serviceAccount = id.ServiceAccountName
			p.audience = "https://iam.googleapis.com/" + id.Provider
		}
	case at.PVC != nil:
		p = parts{root: "pvc://" + at.PVC.ClaimName + "/", key: &at.PVC.SubPath}
	}
	return p
}

// InBucket reports whether a location is in an object store.
func InBucket(at v1alpha2.SnapshotLocation) bool {
	return at.S3 != nil || at.Azure != nil || at.GCS != nil
}

// KeyOf returns the key in the bucket, or the path on the volume.
func KeyOf(at v1alpha2.SnapshotLocation) string { return *partsOf(at).key }

// WithKey returns a copy of the location with another key or path.
func WithKey(at v1alpha2.SnapshotLocation, key string) v1alpha2.SnapshotLocation {
	at = *at.DeepCopy()
	*partsOf(at).key = key
	return at
}

// EndpointOf returns the URL of the store. It is empty for a volume.
func EndpointOf(at v1alpha2.SnapshotLocation) string { return partsOf(at).endpoint }

// CredentialsOf returns the Secret with the credentials of the store, or nil.
func CredentialsOf(at v1alpha2.SnapshotLocation) *corev1.LocalObjectReference {
	return partsOf(at).credentials
}

// ServiceAccountOf returns the ServiceAccount of the Pods that use the store. Empty means the default one.
func ServiceAccountOf(at v1alpha2.SnapshotLocation) string { return partsOf(at).serviceAccount }

// AudienceOf returns the audience of IdentityToken, or "" if the store needs none. Users cannot choose it freely, so the token is
// never valid for Kubernetes.
func AudienceOf(at v1alpha2.SnapshotLocation) string { return partsOf(at).audience }

// Need is a value that a location needs from a Secret.
type Need struct {
	Secret  string
	Content string   // for messages
	AnyOf   []string // keys
}

// NeedsOf returns the values that a location needs.
func NeedsOf(at v1alpha2.SnapshotLocation) (needs []Need) {
	const credentials = "the credentials of the store"
	add := func(secret *corev1.LocalObjectReference, content string, anyOf ...string) {
		if secret != nil {
			needs = append(needs, Need{secret.Name, content, anyOf})
		}
	}
	switch login := CredentialsOf(at); {
	case at.S3 != nil:
		add(login, credentials, S3AccessKey)
		add(login, credentials, S3SecretKey)
		add(at.S3.CASecretRef, "the CAs of the store", cmp.Or(at.S3.CAKey, TrustKey))
	case at.Azure != nil:
		add(login, credentials, AzureKey, AzureSASToken)
	case at.GCS != nil:
		add(login, credentials, GoogleKey)
	}
	add(at.EncryptionSecretRef, "the keys for encryption", KeysFile)
	return needs
}

// Lacks returns the key that is missing in the data of the Secret, or "".
func (n Need) Lacks(data map[string][]byte) string {
	if slices.ContainsFunc(n.AnyOf, func(key string) bool { return len(bytes.TrimSpace(data[key])) > 0 }) {
		return ""
	}
	return strings.Join(n.AnyOf, " or ")
}

// SecretsOf returns the names of the Secrets that a location needs.
func SecretsOf(at v1alpha2.SnapshotLocation) (names []string) {
	for _, need := range NeedsOf(at) {
		if !slices.Contains(names, need.Secret) {
			names = append(names, need.Secret)
		}
	}
	return names
}
