package backup

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// LocationFlags are the flags that describe the store of a snapshot.
type LocationFlags struct {
	endpoint, region, credentials, ca, serviceAccount string
	pathStyle                                         bool
	flags                                             *pflag.FlagSet // nil if the command does not have these flags
}

// AddFlags adds the flags to a command.
func (p *LocationFlags) AddFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&p.endpoint, "endpoint", "",
		"URL of the S3 store, for example https://s3.example.com:9000 (default: that of Amazon S3 in --region)")
	flags.StringVar(&p.region, "region", "", "Region of the bucket (default: the store is queried for it)")
	flags.StringVar(&p.credentials, "credentials", "",
		"Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY (default: the identity that the cloud gives to the Pod)")
	flags.StringVar(&p.ca, "ca", "", "Secret whose ca.crt is trusted instead of the system's CAs; NAME/KEY for another key")
	flags.StringVar(&p.serviceAccount, "service-account", "", "ServiceAccount whose identity in the cloud is used")
	flags.BoolVar(&p.pathStyle, "path-style", false,
		"Put the bucket into the path of the URL instead of the host name (default: true, except for Amazon S3)")
	p.flags = flags
}

func (p *LocationFlags) given(flag string) bool { return p.flags != nil && p.flags.Changed(flag) }

// IsLocation reports whether text is a URI, and not the name of an object.
func IsLocation(text string) bool { return strings.Contains(text, "://") }

// CheckUnused returns an error if flags for an S3 store are set. Callers use it when the command names no s3:// location.
func (p *LocationFlags) CheckUnused() error {
	if p.endpoint+p.region+p.credentials+p.ca+p.serviceAccount != "" {
		return errors.New("--endpoint, --region, --credentials, --ca and --service-account describe an S3 store: use them with a location " +
			"such as s3://bucket/key")
	}
	return nil
}

// Parse converts s3://bucket/key or pvc://claim/path, and the flags, into a location. before is the S3 location that is being changed,
// or nil. Fields whose flags are not given keep the values that they have in before.
func (p *LocationFlags) Parse(uri string, before *v1alpha2.S3Location) (v1alpha2.SnapshotLocation, error) {
	scheme, rest, _ := strings.Cut(uri, "://")
	scheme = strings.ToLower(scheme)
	first, below, _ := strings.Cut(rest, "/")
	switch {
	case first != "" && scheme == "pvc":
		return v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: first, SubPath: below}}, p.CheckUnused()
	case first != "" && scheme == "s3":
		at := &v1alpha2.S3Location{}
		if before != nil {
			at = before.DeepCopy()
		}
		at.Bucket, at.Key = first, below
		return v1alpha2.SnapshotLocation{S3: at}, p.applyTo(at)
	}
	return v1alpha2.SnapshotLocation{}, fmt.Errorf("%q is not a location: use s3://bucket/prefix or pvc://claim/directory", uri)
}

// FlagsFor is the reverse of Parse: it returns --from and the flags of the store for a location, to suggest a command to the user.
func FlagsFor(at v1alpha2.SnapshotLocation) string {
	text := "--from " + ui.ShellWord(task.URI(at))
	if at.S3 == nil {
		return text
	}
	nameOf := func(secret *corev1.LocalObjectReference) string {
		return ptr.Deref(secret, corev1.LocalObjectReference{}).Name
	}
	for _, flag := range [][2]string{
		{"endpoint", at.S3.Endpoint}, {"region", at.S3.Region}, {"credentials", nameOf(at.S3.CredentialsSecretRef)},
		{"ca", strings.TrimSuffix(nameOf(at.S3.CASecretRef)+"/"+at.S3.CAKey, "/")}, {"service-account", at.S3.ServiceAccountName},
	} {
		if flag[1] != "" {
			text += fmt.Sprintf(" --%s %s", flag[0], ui.ShellWord(flag[1]))
		}
	}
	if at.S3.ForcePathStyle != needsPathStyle(at.S3.Endpoint) {
		text += fmt.Sprintf(" --path-style=%t", at.S3.ForcePathStyle)
	}
	return text
}

// applyTo sets the fields whose flags are given, and those that depend on them. With Amazon S3, a new region also changes the endpoint.
// A new endpoint also resets the path style to the default for that endpoint, unless --path-style is given.
func (p *LocationFlags) applyTo(at *v1alpha2.S3Location) error {
	before := at.Endpoint
	if p.region != "" && at.Endpoint == amazonEndpoint(at.Region) {
		at.Endpoint = ""
	}
	setGiven(p, "endpoint", &at.Endpoint, p.endpoint)
	setGiven(p, "region", &at.Region, p.region)
	setGiven(p, "service-account", &at.ServiceAccountName, p.serviceAccount)
	setGiven(p, "credentials", &at.CredentialsSecretRef, secretNamed(p.credentials))
	ca, key, _ := strings.Cut(p.ca, "/")
	setGiven(p, "ca", &at.CASecretRef, secretNamed(ca))
	setGiven(p, "ca", &at.CAKey, key)
	switch {
	case ca == "" && p.ca != "":
		return fmt.Errorf("--ca %s names no Secret: use NAME or NAME/KEY", p.ca)
	case at.Endpoint == "" && at.Region == "":
		return errors.New("the address of the S3 store is missing: add --endpoint https://..., or --region for Amazon S3")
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
