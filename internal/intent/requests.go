package intent

import (
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
)

// IsDisabled reports whether an annotation tells the operator to leave c alone. c may be nil.
func IsDisabled(c *v1alpha2.EtcdCluster) bool {
	return c != nil && c.Annotations[v1alpha2.AnnotationReconcile] == v1alpha2.ReconcileDisabled
}

// maxRecorded limits each list in status.requests.
const maxRecorded = 32

func recordedRequests(c *v1alpha2.EtcdCluster) v1alpha2.RecordedRequests {
	return ptr.Deref(c.Status.Requests, v1alpha2.RecordedRequests{})
}

// RecordRequests returns the next status.requests. The spec of c must have WantedVersion.
func RecordRequests(c *v1alpha2.EtcdCluster) *v1alpha2.RecordedRequests {
	next := v1alpha2.RecordedRequests{UsedConsents: slices.Clone(recordedRequests(c).UsedConsents)}
	if at := restartedAt(c); c.Status.Template == nil || at != c.Status.Template.RestartedAt {
		next.RestartedAt = at
	}
	for _, version := range SkippedPatches(c) {
		if IsVersion(version) {
			next.SkippedPatches = appendLimited(next.SkippedPatches, version)
		}
	}
	if mayDowngradeTo(c, c.Spec.Version) {
		next.Downgrade = etcdversion.MinorOf(c.Spec.Version)
	}
	if consent := unusedConsent(c, c.Spec.Version); consent != "" {
		next.UsedConsents = appendLimited(next.UsedConsents, consent)
	}
	if reflect.ValueOf(next).IsZero() {
		return nil
	}
	return &next
}

// appendLimited appends an entry, and drops the oldest ones beyond maxRecorded.
func appendLimited(list []string, entry string) []string {
	return append(list[max(len(list)+1-maxRecorded, 0):], entry)
}

// AnnotateRestart gives c the annotation of its last restart, which a replacement may have removed.
func AnnotateRestart(c *v1alpha2.EtcdCluster) {
	if at := restartedAt(c); at != "" {
		metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationRestartedAt, at)
	}
}

// restartedAt returns when a user last requested a restart. Removing the annotation neither requests nor withdraws one. An empty value
// withdraws it.
func restartedAt(c *v1alpha2.EtcdCluster) string {
	at, isSet := c.Annotations[v1alpha2.AnnotationRestartedAt]
	if !isSet {
		at = recordedRequests(c).RestartedAt
	}
	if at != "" || c.Status.Template == nil {
		return at
	}
	return c.Status.Template.RestartedAt
}

// SkippedPatches returns the versions in the annotation skip-patches, without a leading "v", or those that it had last.
func SkippedPatches(c *v1alpha2.EtcdCluster) (versions []string) {
	list, isSet := c.Annotations[v1alpha2.AnnotationSkipPatches]
	if !isSet {
		return slices.Clone(recordedRequests(c).SkippedPatches)
	}
	for version := range strings.FieldsSeq(strings.ReplaceAll(list, ",", " ")) {
		versions = append(versions, strings.TrimPrefix(version, "v"))
	}
	return versions
}

// MissingConsent returns the value for the annotation allow-downgrade that c needs before its members go back to a version, or "" if it
// needs none. Helm and Flux roll a release back for any of its objects, long after etcd's upgrade has finished.
func MissingConsent(c *v1alpha2.EtcdCluster, version string) string {
	if c.Status.Template == nil || !etcdversion.IsOlder(etcdversion.MinorOf(version), etcdversion.MinorOf(c.Status.Template.Version)) ||
		mayDowngradeTo(c, version) {
		return ""
	}
	consent := version
	for n := 2; slices.Contains(recordedRequests(c).UsedConsents, consent); n++ {
		consent = version + "-" + strconv.Itoa(n)
	}
	return consent
}

func mayDowngradeTo(c *v1alpha2.EtcdCluster, version string) bool {
	minor, rollout := etcdversion.MinorOf(version), c.Status.Rollout
	hasBegun := rollout != nil && rollout.Downgrade != nil && rollout.Downgrade.Target == minor
	return hasBegun || recordedRequests(c).Downgrade == minor || unusedConsent(c, version) != ""
}

// consentForm captures the minor version in a value of the annotation allow-downgrade.
var consentForm = regexp.MustCompile(`^v?(\d+\.\d+)\b.{0,64}$`)

// unusedConsent returns the annotation allow-downgrade if that is for the minor version of version, and has not been recorded.
func unusedConsent(c *v1alpha2.EtcdCluster, version string) string {
	consent := c.Annotations[v1alpha2.AnnotationAllowDowngrade]
	found := consentForm.FindStringSubmatch(consent)
	if found == nil || found[1] != etcdversion.MinorOf(version) || slices.Contains(recordedRequests(c).UsedConsents, consent) {
		return ""
	}
	return consent
}
