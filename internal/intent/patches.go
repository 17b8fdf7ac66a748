package intent

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/timetable"
)

// patchedVersion raises version to the patch that c has reached or is rolling out. If updateStrategy.patches is removed, that patch
// stays until spec.version changes.
func patchedVersion(c *v1alpha2.EtcdCluster, version string) string {
	isOn := c.Spec.UpdateStrategy.Patches != nil
	if t := c.Status.Template; t != nil && isOn {
		version = RaiseToPatch(c, version, t.Version)
	}
	if p := c.Status.Patches; p != nil && (isOn || p.SpecVersion == c.Spec.Version) {
		version = RaiseToPatch(c, version, p.Version)
		version = RaiseToPatch(c, version, p.Target)
	}
	return version
}

// RaiseToPatch returns patch if it is a newer patch of version and c does not skip it. Otherwise it returns version.
func RaiseToPatch(c *v1alpha2.EtcdCluster, version, patch string) string {
	if etcdversion.IsNewerPatch(patch, version) && !slices.Contains(SkippedPatches(c), patch) {
		return patch
	}
	return version
}

// HasFailedPatch reports whether a scheduled patch has failed, and the user has not skipped it since.
func HasFailedPatch(c *v1alpha2.EtcdCluster) bool {
	p := c.Status.Patches
	return p != nil && p.Failed != "" && !slices.Contains(SkippedPatches(c), p.Failed)
}

// changesOnlyVersion reports whether a failure of the rollout of c can have no cause in the spec other than the version.
func changesOnlyVersion(c *v1alpha2.EtcdCluster) bool {
	recorded := c.Status.Template
	if recorded == nil {
		return false
	}
	desired := Template(c)
	desired.Version = recorded.Version
	desired.RestartedAt = recorded.RestartedAt
	return StartHash(desired) == StartHash(*recorded)
}

// IsVersionRolledBack reports whether a member has failed in the current rollout, and that rollout changes only the version.
func IsVersionRolledBack(c *v1alpha2.EtcdCluster) bool {
	f := FailedRollout(c)
	return f != nil && f.RetryTime == nil && f.Template == TemplateHash(Template(WithWantedVersion(c))) && changesOnlyVersion(c)
}

// RequestVersion sets spec.version, skips the patches that would override it, and allows a downgrade.
func RequestVersion(c *v1alpha2.EtcdCluster, version string) {
	c.Spec.Version = version
	if consent := MissingConsent(c, version); consent != "" {
		metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationAllowDowngrade, consent)
	}
	for patch := patchedVersion(c, version); patch != version; patch = patchedVersion(c, version) {
		metav1.SetMetaDataAnnotation(&c.ObjectMeta, v1alpha2.AnnotationSkipPatches, strings.Join(append(SkippedPatches(c), patch), ","))
	}
}

// WithWantedVersion returns c, or a shallow copy, with WantedVersion in its spec. The hashes in the status are computed from that.
func WithWantedVersion(c *v1alpha2.EtcdCluster) *v1alpha2.EtcdCluster {
	version := WantedVersion(c)
	if version == c.Spec.Version {
		return c
	}
	resolved := *c
	resolved.Spec.Version = version
	return &resolved
}

// PatchTimes parses updateStrategy.patches, which must be set. next returns the first run after a time.
func PatchTimes(c *v1alpha2.EtcdCluster, now time.Time) (next func(time.Time) time.Time, err error) {
	const path = "spec.updateStrategy.patches."
	p := c.Spec.UpdateStrategy.Patches
	next, err = timetable.Parse(p.Schedule, p.TimeZone, c.CreationTimestamp.Time)
	if err != nil {
		return nil, errors.New(strings.ReplaceAll(err.Error(), "spec.", path))
	}
	if next(now).IsZero() {
		return nil, fmt.Errorf("%sschedule: %q never runs: use a date that exists", path, p.Schedule)
	}
	return next, nil
}
