package resource_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// etcd does not answer the liveness probe while it reads its database: 5 GB that a learner has received took more than seven minutes.
func TestLivenessProbeAllowsForALargeDatabase(t *testing.T) {
	for quota, want := range map[int64]int32{512 << 20: 8, 2 << 30: 21, 8 << 30: 85, 100 << 30: 120} {
		c := plainCluster()
		c.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: &quota}
		if got := resource.Pod(member(c), resource.PodIntent{}).Spec.Containers[0].LivenessProbe.FailureThreshold; got != want {
			t.Errorf("with a quota of %d, a member is restarted after %d failures, want %d", quota, got, want)
		}
	}
}

// Pods of version 0.5 of the operator are unready during NOSPACE, so no rollout would reach them.
func TestOnlyAProbeThatADefragmentationBlocksCanBeTooShort(t *testing.T) {
	c := plainCluster()
	c.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(8 << 30))}
	pod := resource.Pod(member(c), resource.PodIntent{})
	probe := pod.Spec.Containers[0].LivenessProbe
	probe.FailureThreshold = 3
	if !resource.NeedsLongerProbe(member(c), pod, 2<<30) {
		t.Error("three failures of /livez count as enough for 2 GiB")
	}
	probe.ProbeHandler = corev1.ProbeHandler{TCPSocket: &corev1.TCPSocketAction{}}
	if resource.NeedsLongerProbe(member(c), pod, 2<<30) {
		t.Error("a probe that only connects counts as too short")
	}
}

func TestQuotaFitsVolume(t *testing.T) {
	const gib = 1 << 30
	for name, tc := range map[string]struct {
		chosen *int64 // spec.options.quotaBackendBytes
		volume string
		want   int64
	}{
		"if unset, half of the volume":                  {nil, "1Gi", gib / 2},
		"if unset, at most etcd's default of 2 GiB":     {nil, "100Gi", 2 * gib},
		"the user's choice, even above the volume size": {new(int64(8 * gib)), "1Gi", 8 * gib},
		"0 is etcd's default":                           {new(int64(0)), "1Gi", 2 * gib},
	} {
		t.Run(name, func(t *testing.T) {
			c := plainCluster()
			c.Spec.Storage.Size, c.Spec.Options = apiresource.MustParse(tc.volume), &v1alpha2.EtcdOptions{QuotaBackendBytes: tc.chosen}
			if got := intent.Quota(c.Spec.Options, c.Spec.Storage.Size); got != tc.want {
				t.Errorf("the quota is %d, want %d", got, tc.want)
			}
			if got := memberpod.QuotaOfPod(resource.Pod(member(c), resource.PodIntent{})); got != tc.want {
				t.Errorf("etcd gets %d, want %d", got, tc.want)
			}
		})
	}
	if got := memberpod.QuotaOfPod(&corev1.Pod{}); got != 2*gib {
		t.Errorf("a Pod without the flag has %d", got)
	}
}

func TestOnlyASpareStartsWithALargerQuota(t *testing.T) {
	c := plainCluster()
	c.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(1600))}
	for votes, want := range map[bool]int64{false: 1700, true: 1600} {
		m := resource.Member(c, resource.MemberIntent{Spare: true})
		m.Status.IsVoter = votes
		if got := memberpod.QuotaOfPod(resource.Pod(m, resource.PodIntent{})); got != want {
			t.Errorf("as a voter: %t; got %d, want %d", votes, got, want)
		}
	}
}
