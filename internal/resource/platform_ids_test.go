package resource_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/resource"
)

// OpenShift refuses Pods with a user or group ID outside the range of their namespace, and sets the IDs itself if there are none. So
// with PlatformUserIDs, Pods must have no IDs.
func TestPlatformChoosesUserIDsOfAllPods(t *testing.T) {
	for _, platform := range []bool{false, true} {
		save := saveIntent()
		save.PlatformUserIDs = platform
		for name, pod := range map[string]corev1.PodSpec{
			"member":        resource.Pod(member(plainCluster()), resource.PodIntent{PlatformUserIDs: platform}).Spec,
			"startup check": resource.StartupCheck(plainCluster(), resource.StartupCheckIntent{PlatformUserIDs: platform}).Spec,
			"snapshot":      agentJob(t, storedInS3(), save).Spec.Template.Spec,
		} {
			s := pod.SecurityContext
			if (s.RunAsUser == nil) != platform || (s.RunAsGroup == nil) != platform || (s.FSGroup == nil) != platform {
				t.Errorf("%s, with PlatformUserIDs %t: %+v", name, platform, s)
			}
			if s.RunAsNonRoot == nil || !*s.RunAsNonRoot {
				t.Errorf("%s may run as root", name)
			}
		}
	}
}
