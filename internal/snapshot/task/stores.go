package task

import (
	"cmp"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Store describes one kind of backup destination.
type Store struct {
	// Field is the JSON name of the store's field in SnapshotLocation.
	Field string
	// Scheme is the URI scheme.
	Scheme string
	// IsBucket is set for object stores.
	IsBucket bool
	// Keys are all keys that the client reads from the credentials Secret. Pods mount them, and reconnect when a value changes.
	Keys []string
	// RequiredKeys are groups of alternatives. The Secret must contain one key of each group.
	RequiredKeys [][]string
	// Hints tell the user how to fix a failure.
	Hints Hints

	// fields returns nil if the location does not use this store.
	fields func(v1alpha2.SnapshotLocation) *storeFields
}

// Hints are the store-specific actions in failure messages. {secret} stands for the name of the credentials Secret.
type Hints struct {
	Unreachable, Missing, Failed string
	// Denied is for helper Pods. RestoreDenied is for a member's restore, which only needs read access.
	Denied, RestoreDenied string
	// IdentityDenied and IdentityRestoreDenied are optional. They apply instead if the location has no credentials Secret.
	IdentityDenied, IdentityRestoreDenied string
}

// Stores lists all stores. After you add a field to SnapshotLocation, this command names what is missing:
//
//	go test ./internal/... -run EveryStore
var Stores = []Store{
	{
		Field: "s3", Scheme: "s3", IsBucket: true, Hints: s3Hints, fields: s3Fields,
		Keys:         []string{S3AccessKey, S3SecretKey, S3SessionToken},
		RequiredKeys: [][]string{{S3AccessKey}, {S3SecretKey}},
	},
	{
		Field: "azure", Scheme: "az", IsBucket: true, Hints: cloudHints, fields: azureFields,
		Keys:         []string{AzureKey, AzureSASToken, AzureEndpoint},
		RequiredKeys: [][]string{{AzureKey, AzureSASToken}},
	},
	{
		Field: "gcs", Scheme: "gs", IsBucket: true, Hints: cloudHints, fields: gcsFields,
		Keys:         []string{GoogleKey},
		RequiredKeys: [][]string{{GoogleKey}},
	},
	{Field: "pvc", Scheme: "pvc", Hints: pvcHints, fields: pvcFields},
}

const s3Demands = "; s3:ListBucket is needed too (docs/operations/stores.md lists all permissions)" +
	"; if the bucket's policy demands encryption, set s3.serverSideEncryption"

var (
	s3Hints = Hints{
		Unreachable: "check the store, s3.caSecretRef, s3.forcePathStyle, and the NetworkPolicies of this namespace",
		Missing:     "create the bucket",
		Failed:      "check s3.region, the node's clock, and the object store's logs",
		Denied:      "correct the Secret {secret} of credentialsSecretRef, or grant its S3 user access to the bucket" + s3Demands,
		RestoreDenied: "correct the credentials in the Secret of credentialsSecretRef, which triggers a retry; if they are correct, grant " +
			"s3:GetObject and s3:ListBucket to their S3 user",
		IdentityDenied: "set s3.credentialsSecretRef, or give the cloud identity of s3.serviceAccountName access to the bucket" +
			s3Demands,
		IdentityRestoreDenied: "grant s3:GetObject and s3:ListBucket to the cloud identity of the ServiceAccount in serviceAccountName",
	}
	cloudHints = Hints{
		Unreachable:   "check the store, and the NetworkPolicies of this namespace",
		Missing:       "create the bucket or container",
		Failed:        "check the node's clock, and the object store's logs",
		Denied:        "correct credentialsSecretRef or workloadIdentity, or grant the role listed in docs/operations/stores.md",
		RestoreDenied: "correct the Secret of credentialsSecretRef, or allow the identity to read and list the objects",
	}
	pvcHints = Hints{
		Unreachable:   "check the volume, and the node or server that hosts it",
		Missing:       "check the volume, and the node or server that hosts it",
		Failed:        "check the volume, and the node or server that hosts it",
		Denied:        "fix the permissions on the node or server that hosts the volume",
		RestoreDenied: "make the snapshot file on the volume readable for the group ID that the member's Pod runs with",
	}
)

// storeFields is a uniform view of a location. The string pointers are never nil, and writing through them changes the location.
type storeFields struct {
	bucket          *string // or the container, or the PVC
	key, endpoint   *string
	defaultEndpoint string
	credentials, ca *corev1.LocalObjectReference
	caKey           string
	serviceAccount  string
	audience        string
}

func s3Fields(at v1alpha2.SnapshotLocation) *storeFields {
	s3 := at.S3
	if s3 == nil {
		return nil
	}
	return &storeFields{
		bucket: &s3.Bucket, key: &s3.Key, endpoint: &s3.Endpoint, credentials: s3.CredentialsSecretRef,
		ca: s3.CASecretRef, caKey: s3.CAKey, serviceAccount: s3.ServiceAccountName,
	}
}

func azureFields(at v1alpha2.SnapshotLocation) *storeFields {
	azure := at.Azure
	if azure == nil {
		return nil
	}
	f := &storeFields{bucket: &azure.Container, key: &azure.Key, endpoint: &azure.Endpoint, credentials: azure.CredentialsSecretRef}
	if id := azure.WorkloadIdentity; id != nil {
		f.serviceAccount = id.ServiceAccountName
		f.audience = "api://AzureADTokenExchange"
	}
	return f
}

func gcsFields(at v1alpha2.SnapshotLocation) *storeFields {
	gcs := at.GCS
	if gcs == nil {
		return nil
	}
	f := &storeFields{bucket: &gcs.Bucket, key: &gcs.Key, endpoint: &gcs.Endpoint, credentials: gcs.CredentialsSecretRef}
	f.defaultEndpoint = GoogleEndpoint
	if id := gcs.WorkloadIdentity; id != nil {
		f.serviceAccount = id.ServiceAccountName
		f.audience = "https://iam.googleapis.com/" + id.Provider
	}
	return f
}

func pvcFields(at v1alpha2.SnapshotLocation) *storeFields {
	if at.PVC == nil {
		return nil
	}
	return &storeFields{bucket: &at.PVC.ClaimName, key: &at.PVC.SubPath, endpoint: new("")}
}

// StoreOf returns the store of a location, or the zero Store if the location is empty.
func StoreOf(at v1alpha2.SnapshotLocation) Store {
	for _, s := range Stores {
		if s.fields(at) != nil {
			return s
		}
	}
	return Store{}
}

func fieldsOf(at v1alpha2.SnapshotLocation) *storeFields {
	if s := StoreOf(at); s.fields != nil {
		return s.fields(at)
	}
	return &storeFields{bucket: new(""), key: new(""), endpoint: new("")}
}

// CountStores returns how many stores a location sets. A valid location sets one.
func CountStores(at v1alpha2.SnapshotLocation) (n int) {
	for _, s := range Stores {
		if s.fields(at) != nil {
			n++
		}
	}
	return n
}

// StoreNames lists the fields of all stores for a message, as in "a, b and c".
func StoreNames() string {
	var names []string
	for _, s := range Stores {
		names = append(names, s.Field)
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

// HintsOf returns the hints of a location's store, with Denied and RestoreDenied adapted to its credentials.
func HintsOf(at v1alpha2.SnapshotLocation) Hints {
	hints := StoreOf(at).Hints
	if secret := CredentialsOf(at); secret != nil {
		hints.Denied = strings.ReplaceAll(hints.Denied, "{secret}", secret.Name)
		hints.RestoreDenied = strings.ReplaceAll(hints.RestoreDenied, "{secret}", secret.Name)
		return hints
	}
	hints.Denied = cmp.Or(hints.IdentityDenied, hints.Denied)
	hints.RestoreDenied = cmp.Or(hints.IdentityRestoreDenied, hints.RestoreDenied)
	return hints
}
