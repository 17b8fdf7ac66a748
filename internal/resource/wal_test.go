package resource_test

import (
	"slices"
	"strings"
	"testing"

	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestTheLogFitsTheVolume(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		volume  string
		options v1alpha2.EtcdOptions
		want    string
	}{
		{"256Mi", v1alpha2.EtcdOptions{}, "100"},
		{"1Gi", v1alpha2.EtcdOptions{}, "106"},
		{"8Gi", v1alpha2.EtcdOptions{}, "1984"},
		{"8Gi", v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(6 << 30))}, "618"},
		{"8Gi", v1alpha2.EtcdOptions{MaxRequestBytes: new(int64(8 << 20))}, "372"},
		{"100Gi", v1alpha2.EtcdOptions{}, "10000"},
		{"1Gi", v1alpha2.EtcdOptions{SnapshotCount: new(int64(50000))}, "50000"},
	} {
		c := plainCluster()
		c.Spec.Storage.Size, c.Spec.Options = apiresource.MustParse(tc.volume), &tc.options
		if args := resource.Pod(member(c), resource.PodIntent{}).Spec.Containers[0].Args; !slices.Contains(args, "--snapshot-count="+tc.want) {
			t.Errorf("on %s, want a snapshot after %s writes: %v", tc.volume, tc.want, args)
		}
	}
}

// The operator compares the flags of a Pod only when a change is reverted before the Pod got it.
func TestAPodWithoutTheDefaultForItsLogIsNotRestarted(t *testing.T) {
	t.Parallel()
	c, changed := plainCluster(), plainCluster()
	changed.Spec.PriorityClassName = "high"
	m := member(c)
	pod := resource.Pod(m, resource.PodIntent{})
	etcd := &pod.Spec.Containers[0]
	etcd.Args = slices.DeleteFunc(etcd.Args, func(arg string) bool { return strings.HasPrefix(arg, "--snapshot-count=") })
	intent.UpdateForRestart(changed, m, m.Spec.PeerURL, true)
	intent.UpdateForRestart(c, m, m.Spec.PeerURL, true)
	if resource.IsStale(m, pod) {
		t.Error("the Pod is stale")
	}
}
