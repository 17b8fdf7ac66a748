package intent

import (
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Controllers that read the stored EtcdCluster must recognize a failed version that spec.version does not name.
func TestFailedVersionOutsideTheSpecIsNotUsed(t *testing.T) {
	for stored, patches := range map[string]*v1alpha2.PatchStatus{"": nil, "3.6.11": {SpecVersion: "3.6.11", Target: "3.6.17"}} {
		c := &v1alpha2.EtcdCluster{}
		c.Spec.Version = "3.6.17"
		c.Status = v1alpha2.EtcdClusterStatus{
			WantedVersion: "3.6.17", Patches: patches, Template: &v1alpha2.MemberTemplate{Version: "3.6.11"},
			Rollout: &v1alpha2.RolloutStatus{Failed: &v1alpha2.FailedRollout{Template: TemplateHash(Template(c))}},
		}
		c.Spec.Version = stored
		if got := WantedVersion(WithoutFailedSettings(c)); got != "3.6.11" || c.Spec.Version != stored {
			t.Errorf("spec.version %q: got %s, and the spec has %q", stored, got, c.Spec.Version)
		}
	}
}

func TestRequestVersionSkipsAllPatchesThatOverrideIt(t *testing.T) {
	for version, want := range map[string]string{"3.6.14": "3.6.17,3.6.16", "3.6.16": "3.6.17", "3.6.18": "", "3.5.35": "", "new": ""} {
		c := &v1alpha2.EtcdCluster{}
		c.Spec.UpdateStrategy.Patches = &v1alpha2.PatchSchedule{}
		c.Status.Patches = &v1alpha2.PatchStatus{Version: "3.6.16", Target: "3.6.17"}
		RequestVersion(c, version)
		if got := c.Annotations[v1alpha2.AnnotationSkipPatches]; got != want || WantedVersion(c) != version {
			t.Errorf("%s: gets %s and skips %q, want %q", version, WantedVersion(c), got, want)
		}
	}
}

func TestASkippedPatchMayBeWrittenAsItsTag(t *testing.T) {
	c := &v1alpha2.EtcdCluster{}
	c.Annotations = map[string]string{v1alpha2.AnnotationSkipPatches: "3.6.15, v3.6.16"}
	if got := RaiseToPatch(c, "3.6.14", "3.6.16"); got != "3.6.14" {
		t.Errorf("the cluster gets %s", got)
	}
}
