package backup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// LocationFlags are the flags that describe the store of a snapshot.
type LocationFlags struct {
	endpoint, region, credentials, ca, serviceAccount string
	identity, encryption, sse, sseKey                 string
	pathStyle, requireEncryption                      bool
	flags                                             *pflag.FlagSet // nil if the command does not have these flags
}

// AddFlags adds the flags to a command.
func (p *LocationFlags) AddFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&p.endpoint, "endpoint", "",
		"Object store or Azure storage account URL, such as https://s3.example.com:9000 (default: Amazon S3 in --region, or Google's)")
	flags.StringVar(&p.region, "region", "", "Region of the bucket (default: the store is queried for it)")
	flags.StringVar(&p.credentials, "credentials", "",
		"Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AZURE_STORAGE_KEY, or key.json (default for S3: the Pod's identity)")
	flags.StringVar(&p.ca, "ca", "", "Secret whose ca.crt is trusted instead of the system's CAs; NAME/KEY for another key")
	flags.StringVar(&p.serviceAccount, "service-account", "", "ServiceAccount for cloud workload identity")
	flags.StringVar(&p.identity, "identity", "",
		"Workload identity of --service-account: TENANT-ID/CLIENT-ID for Azure, the provider for Google")
	flags.StringVar(&p.encryption, "encryption", "", "Secret with age private keys in keys.txt, to encrypt and decrypt")
	flags.BoolVar(&p.requireEncryption, "require-encryption", false, "Refuse to restore snapshots and changes that are not encrypted")
	flags.BoolVar(&p.pathStyle, "path-style", false,
		"Put the bucket into the path of the URL instead of the host name (default: true, except for Amazon S3)")
	p.flags = flags
}

// addUploadFlags adds the flags of a command that writes to the store.
func (p *LocationFlags) addUploadFlags(cmd *cobra.Command) {
	p.AddFlags(cmd)
	p.flags.StringVar(&p.sse, "sse", "", "Server-side encryption to request from S3: AES256, aws:kms or aws:kms:dsse (default: the bucket's)")
	p.flags.StringVar(&p.sseKey, "sse-kms-key-id", "", "ID or ARN of the key for --sse aws:kms")
}

var errSSE = errors.New("--sse and --sse-kms-key-id need a location in S3, such as s3://bucket/key")

func (p *LocationFlags) given(flag string) bool { return p.flags != nil && p.flags.Changed(flag) }

// IsLocation reports whether text is a URI, and not the name of an object.
func IsLocation(text string) bool { return strings.Contains(text, "://") }

// CheckUnused returns an error if flags for a store are set. Callers use it when the command names no location.
func (p *LocationFlags) CheckUnused() error {
	if p.requireEncryption {
		return errors.New("--require-encryption needs a location: use it with one such as s3://bucket/key, and with --encryption")
	}
	return p.CheckNoStore()
}

// RequiresEncryption reports whether --require-encryption is set.
func (p *LocationFlags) RequiresEncryption() bool { return p.requireEncryption }

// CheckNoStore is like CheckUnused, for callers that apply --require-encryption to the destination of a schedule.
func (p *LocationFlags) CheckNoStore() error {
	if p.encryption != "" {
		return errors.New("--encryption needs a location: use it with one such as s3://bucket/key or pvc://claim/directory")
	}
	return p.checkNoBucket()
}

func (p *LocationFlags) checkNoBucket() error {
	if p.sse+p.sseKey != "" {
		return errSSE
	}
	if p.endpoint+p.region+p.credentials+p.ca+p.serviceAccount+p.identity != "" {
		return errors.New("--endpoint, --region, --credentials, --ca, --service-account and --identity describe a store: use them with a " +
			"location such as s3://bucket/key")
	}
	return nil
}

// Parse converts a URI such as s3://bucket/key, and the flags, into a location. before is the location that is being changed, or nil.
// Fields whose flags are not given keep the values that they have in before.
func (p *LocationFlags) Parse(uri string, before *v1alpha2.SnapshotLocation) (v1alpha2.SnapshotLocation, error) {
	scheme, rest, _ := strings.Cut(uri, "://")
	bucket, path, _ := strings.Cut(rest, "/")
	before = cmp.Or(before.DeepCopy(), &v1alpha2.SnapshotLocation{})
	at := v1alpha2.SnapshotLocation{EncryptionSecretRef: before.EncryptionSecretRef, RequireEncryption: before.RequireEncryption}
	scheme = strings.ToLower(scheme)
	switch {
	case bucket != "" && scheme == "pvc":
		at.PVC = &v1alpha2.PVCLocation{ClaimName: bucket, SubPath: path}
	case bucket != "" && scheme == "s3":
		at.S3 = cmp.Or(before.S3, &v1alpha2.S3Location{})
		at.S3.Bucket = bucket
		at.S3.Key = path
	case bucket != "" && scheme == "az":
		at.Azure = cmp.Or(before.Azure, &v1alpha2.AzureLocation{})
		at.Azure.Container = bucket
		at.Azure.Key = path
	case bucket != "" && scheme == "gs":
		at.GCS = cmp.Or(before.GCS, &v1alpha2.GCSLocation{})
		at.GCS.Bucket = bucket
		at.GCS.Key = path
	default:
		return at, fmt.Errorf("%q is not a location: use s3://bucket/prefix, az://container/prefix, gs://bucket/prefix or "+
			"pvc://claim/directory", uri)
	}
	err := p.applyTo(&at)
	return at, err
}

// FlagsFor is the reverse of Parse: it returns --from and the flags of the store for a location, to suggest a command to the user.
func FlagsFor(at v1alpha2.SnapshotLocation) string {
	text := "--from " + ui.ShellWord(task.URI(at))
	nameOf := func(secret *corev1.LocalObjectReference) string {
		return ptr.Deref(secret, corev1.LocalObjectReference{}).Name
	}
	s3 := ptr.Deref(at.S3, v1alpha2.S3Location{})
	for _, flag := range [][2]string{
		{"endpoint", task.EndpointOf(at)}, {"region", s3.Region}, {"credentials", nameOf(task.CredentialsOf(at))},
		{"ca", strings.TrimSuffix(nameOf(s3.CASecretRef)+"/"+s3.CAKey, "/")}, {"service-account", task.ServiceAccountOf(at)},
		{"identity", identityOf(at)}, {"encryption", nameOf(at.EncryptionSecretRef)},
	} {
		if flag[1] != "" {
			text += fmt.Sprintf(" --%s %s", flag[0], ui.ShellWord(flag[1]))
		}
	}
	if at.RequireEncryption {
		text += " --require-encryption"
	}
	if at.S3 != nil && s3.ForcePathStyle != needsPathStyle(s3.Endpoint) {
		text += fmt.Sprintf(" --path-style=%t", s3.ForcePathStyle)
	}
	return text
}

// identityOf returns the value of --identity for a location.
func identityOf(at v1alpha2.SnapshotLocation) string {
	switch {
	case at.Azure != nil && at.Azure.WorkloadIdentity != nil:
		return at.Azure.WorkloadIdentity.TenantID + "/" + at.Azure.WorkloadIdentity.ClientID
	case at.GCS != nil && at.GCS.WorkloadIdentity != nil:
		return at.GCS.WorkloadIdentity.Provider
	}
	return ""
}

// applyTo sets the fields whose flags are given, and those that depend on them.
func (p *LocationFlags) applyTo(at *v1alpha2.SnapshotLocation) error {
	setGiven(p, "encryption", &at.EncryptionSecretRef, secretNamed(p.encryption))
	setGiven(p, "require-encryption", &at.RequireEncryption, p.requireEncryption)
	switch {
	case at.RequireEncryption && at.EncryptionSecretRef == nil:
		return errors.New("the location requires encryption, but has no keys: add --encryption, or --require-encryption=false")
	case at.PVC != nil:
		return p.checkNoBucket()
	case at.S3 != nil && p.identity != "":
		return errors.New("--identity is for az:// and gs://: S3 needs only --service-account")
	case at.S3 != nil:
		return p.applyToS3(at.S3)
	case p.sse+p.sseKey != "":
		return errSSE
	case p.region+p.ca != "" || p.pathStyle:
		return errors.New("--region, --ca and --path-style are only for s3://")
	}
	return p.applyToCloud(*at)
}

// applyToCloud changes a location in Azure or Google Cloud. A new Secret replaces a workload identity, and the other way round.
func (p *LocationFlags) applyToCloud(at v1alpha2.SnapshotLocation) error {
	secret, account, identity := secretNamed(p.credentials), p.serviceAccount, p.identity
	if secret == nil {
		account = cmp.Or(account, task.ServiceAccountOf(at))
		identity = cmp.Or(identity, identityOf(at))
	}
	if identity == "" {
		secret = cmp.Or(secret, task.CredentialsOf(at))
	}
	hasOneMethod := (secret != nil) != (identity != "")
	identityIncomplete := (account != "") != (identity != "")
	if !hasOneMethod || identityIncomplete {
		return fmt.Errorf("%s needs either --credentials, or --service-account with --identity", task.URI(at))
	}
	if gcs := at.GCS; gcs != nil {
		gcs.CredentialsSecretRef = secret
		gcs.WorkloadIdentity = nil
		if secret == nil {
			gcs.WorkloadIdentity = &v1alpha2.GoogleIdentity{ServiceAccountName: account, Provider: identity}
		}
		setGiven(p, "endpoint", &gcs.Endpoint, p.endpoint)
		return nil
	}
	at.Azure.CredentialsSecretRef = secret
	at.Azure.WorkloadIdentity = nil
	if secret == nil {
		tenant, client, _ := strings.Cut(identity, "/")
		at.Azure.WorkloadIdentity = &v1alpha2.AzureIdentity{ServiceAccountName: account, TenantID: tenant, ClientID: client}
	}
	setGiven(p, "endpoint", &at.Azure.Endpoint, p.endpoint)
	if at.Azure.Endpoint == "" {
		return errors.New("the storage account is missing: add --endpoint https://ACCOUNT.blob.core.windows.net")
	}
	return nil
}

// applyToS3 changes a location in S3. With Amazon S3, a new region also changes the endpoint. A new endpoint also resets the path
// style to the default for that endpoint, unless --path-style is given.
func (p *LocationFlags) applyToS3(at *v1alpha2.S3Location) error {
	before := at.Endpoint
	if p.region != "" && at.Endpoint == amazonEndpoint(at.Region) {
		at.Endpoint = ""
	}
	setGiven(p, "endpoint", &at.Endpoint, p.endpoint)
	setGiven(p, "region", &at.Region, p.region)
	setGiven(p, "service-account", &at.ServiceAccountName, p.serviceAccount)
	setGiven(p, "credentials", &at.CredentialsSecretRef, secretNamed(p.credentials))
	setGiven(p, "sse", &at.ServerSideEncryption, v1alpha2.S3Encryption{Algorithm: p.sse})
	setGiven(p, "sse-kms-key-id", &at.ServerSideEncryption.KMSKeyID, p.sseKey)
	ca, key, _ := strings.Cut(p.ca, "/")
	setGiven(p, "ca", &at.CASecretRef, secretNamed(ca))
	setGiven(p, "ca", &at.CAKey, key)
	switch {
	case !slices.Contains([]string{"", "AES256", "aws:kms", "aws:kms:dsse"}, p.sse):
		return fmt.Errorf("--sse %s is not AES256, aws:kms or aws:kms:dsse", p.sse)
	case p.sseKey != "" && !strings.HasPrefix(at.ServerSideEncryption.Algorithm, "aws:kms"):
		return errors.New("--sse-kms-key-id needs --sse aws:kms")
	case ca == "" && p.ca != "":
		return fmt.Errorf("--ca %s names no Secret: use NAME or NAME/KEY", p.ca)
	case at.Endpoint == "" && at.Region == "":
		return errors.New("the S3 endpoint is missing: add --endpoint https://..., or --region for Amazon S3")
	case at.Endpoint == "":
		at.Endpoint = amazonEndpoint(at.Region)
	}
	if at.Endpoint != before {
		at.ForcePathStyle = needsPathStyle(at.Endpoint)
	}
	setGiven(p, "path-style", &at.ForcePathStyle, p.pathStyle)
	return nil
}

func setGiven[T any](p *LocationFlags, flag string, field *T, value T) {
	if p.given(flag) {
		*field = value
	}
}

func needsPathStyle(endpoint string) bool { return !strings.Contains(endpoint, ".amazonaws.com") }

func amazonEndpoint(region string) string { return "https://s3." + region + ".amazonaws.com" }

func secretNamed(name string) *corev1.LocalObjectReference {
	if name == "" {
		return nil
	}
	return &corev1.LocalObjectReference{Name: name}
}
