package resource

import (
	"math"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

func grownCluster() *v1alpha2.EtcdCluster {
	c := &v1alpha2.EtcdCluster{}
	c.Spec.Version, c.Spec.Storage.Size, c.Status.GrownVolumeSize = "3.6.16", resource.MustParse("1Gi"), new(resource.MustParse("2Gi"))
	return c
}

func TestTheQuotaFollowsOnlyGrowthThatWasGranted(t *testing.T) {
	m := Member(grownCluster(), MemberIntent{})
	m.Spec.VolumeGrowth = intent.Growth(4<<30, 2<<30)
	if quota, size := memberpod.QuotaOfPod(Pod(m, PodIntent{})), PVC(m).Spec.Resources.Requests.Storage(); quota != 1<<30 ||
		size.String() != "4Gi" {
		t.Errorf("the quota is %d, and the claim requests %s", quota, size)
	}
}

func TestGrowthCarriesOverToVolumesButNotToMemory(t *testing.T) {
	c := grownCluster()
	c.Spec.Storage.MaxSize = new(resource.MustParse("1500Mi"))
	if s := intent.StorageForRestore(c); s.Size.String() != "2Gi" || s.MaxSize.String() != "2Gi" {
		t.Errorf("a copy of the cluster gets %s of at most %s", &s.Size, s.MaxSize)
	}
	c.Spec.Storage.Medium = v1alpha2.StorageMediumMemory
	if size := intent.UsableSize(Member(c, MemberIntent{})); size.String() != "1Gi" {
		t.Errorf("a member in memory counts on %s", &size)
	}
}

func TestLongestLogFollowsTheOptions(t *testing.T) {
	for want, o := range map[int64]v1alpha2.EtcdOptions{
		1692 << 20:                 {SnapshotCount: new(int64(1000))},
		6400 << 20:                 {MaxWALs: new(int32(99))},
		1<<60 + intent.WalOverhead: {SnapshotCount: new(int64(math.MaxInt64)), MaxRequestBytes: new(int64(1 << 20))},
	} {
		c := grownCluster()
		c.Spec.Options = &o
		if got := memberpod.MaxWALBytes(Pod(Member(c, MemberIntent{}), PodIntent{})); got != want {
			t.Errorf("got %d bytes, want %d", got, want)
		}
	}
}
