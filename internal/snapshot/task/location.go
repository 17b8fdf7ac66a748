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
	// AzureEndpoint is optional. If set, the Secret's credentials are only sent to this endpoint.
	AzureEndpoint = "allowed-endpoint"
	// KeysFile contains the age private keys.
	KeysFile = "keys.txt"
	// IdentityToken is not a Secret key. It is the projected ServiceAccount token that a workload identity uses instead of credentials.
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

// InBucket reports whether a location is in an object store.
func InBucket(at v1alpha2.SnapshotLocation) bool { return StoreOf(at).IsBucket }

// KeyOf returns the key in the bucket, or the path on the volume.
func KeyOf(at v1alpha2.SnapshotLocation) string { return *fieldsOf(at).key }

// WithKey returns a copy of the location with another key or path.
func WithKey(at v1alpha2.SnapshotLocation, key string) v1alpha2.SnapshotLocation {
	at = *at.DeepCopy()
	*fieldsOf(at).key = key
	return at
}

// EndpointOf returns the URL of the store. It is empty for a volume.
func EndpointOf(at v1alpha2.SnapshotLocation) string {
	f := fieldsOf(at)
	return cmp.Or(*f.endpoint, f.defaultEndpoint)
}

// CABundleOf returns the Secret and the key with the store's CA bundle. The Secret is nil if the system CAs apply.
func CABundleOf(at v1alpha2.SnapshotLocation) (secret *corev1.LocalObjectReference, key string) {
	f := fieldsOf(at)
	return f.ca, cmp.Or(f.caKey, TrustKey)
}

// CredentialsOf returns the Secret with the credentials of the store, or nil.
func CredentialsOf(at v1alpha2.SnapshotLocation) *corev1.LocalObjectReference {
	return fieldsOf(at).credentials
}

// ServiceAccountOf returns the ServiceAccount of the Pods that use the store. Empty means the default one.
func ServiceAccountOf(at v1alpha2.SnapshotLocation) string { return fieldsOf(at).serviceAccount }

// AudienceOf returns the audience of IdentityToken, or "" if the store needs none. Users cannot choose it freely, so the token is
// never valid for Kubernetes.
func AudienceOf(at v1alpha2.SnapshotLocation) string { return fieldsOf(at).audience }

// Need is a value that a location needs from a Secret.
type Need struct {
	Secret  string
	Content string   // for messages
	AnyOf   []string // keys
}

// NeedsOf returns the values that a location needs.
func NeedsOf(at v1alpha2.SnapshotLocation) (needs []Need) {
	add := func(secret *corev1.LocalObjectReference, content string, anyOf ...string) {
		if secret != nil {
			needs = append(needs, Need{secret.Name, content, anyOf})
		}
	}
	for _, alternatives := range StoreOf(at).RequiredKeys {
		add(CredentialsOf(at), "the credentials of the store", alternatives...)
	}
	ca, caKey := CABundleOf(at)
	add(ca, "the CAs of the store", caKey)
	add(at.EncryptionSecretRef, "the keys for encryption", KeysFile)
	return needs
}

// MissingKey returns the key that is missing in the data of the Secret, or "". The result is for messages.
func (n Need) MissingKey(data map[string][]byte) string {
	for _, key := range []string{S3AccessKey, S3SecretKey, S3SessionToken} { // Pods get these as variables, which cannot hold NUL bytes
		if slices.Contains(n.AnyOf, S3SecretKey) && slices.Contains(data[key], 0) {
			return key + " in UTF-8 (it has NUL bytes, as in UTF-16)"
		}
	}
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
