package resource_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestAMemberRequestsSpaceForItsSnapshotOnlyWhereItWouldBeEvicted(t *testing.T) {
	limitRange := func(pod *corev1.Pod) *corev1.Pod {
		pod = admitOnAutopilot(pod)
		pod.Annotations["kubernetes.io/limit-ranger"] = "LimitRanger plugin set: ephemeral-storage limit for container etcd"
		return pod
	}
	for name, tc := range map[string]struct {
		admit    resource.DryRun
		size     int64
		requests bool
	}{
		"no default limit":                  {(*corev1.Pod).DeepCopy, 2 << 30, false},
		"a failed dry run":                  {func(*corev1.Pod) *corev1.Pod { return nil }, 2 << 30, false},
		"a small snapshot":                  {admitOnAutopilot, 500 << 20, false},
		"a large snapshot":                  {admitOnAutopilot, 2 << 30, true},
		"an unknown size":                   {admitOnAutopilot, 0, true},
		"a refused request":                 {admitOnAutopilot, 11 << 30, false},
		"a LimitRange that is large enough": {limitRange, 900 << 20, false},
		"a LimitRange that is too small":    {limitRange, 2 << 30, true},
		"a LimitRange and an unknown size":  {limitRange, 0, false},
	} {
		m := restoredMember(fullCluster(), volumeLocation())
		m.Spec.Restore.Artifact.SizeBytes = tc.size
		pod := resource.FitSnapshot(m, resource.Pod(m, resource.PodIntent{MayFormCluster: true}), tc.admit)
		if got := ephemeralLimit(pod); (got > 0) != tc.requests || resource.IsStale(m, pod) {
			t.Errorf("%s: the limit is %d; the Pod is stale: %t", name, got, resource.IsStale(m, pod))
		}
	}
}
