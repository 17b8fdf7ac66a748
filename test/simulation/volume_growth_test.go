package simulation

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// newGrowingWorld runs etcd 3.5. It reports no quota, so the flag of the Pod counts, which the fake ignores.
func newGrowingWorld(t *testing.T, members int32, kind storageKind, limit string) *world {
	t.Helper()
	w := newWorld(t, 1)
	w.useStorage(kind)
	w.create(members, "")
	w.change(func(s *v1alpha2.EtcdClusterSpec) {
		s.Version, s.Storage.Size, s.Storage.MaxSize = "3.5.35", apiresource.MustParse("1Gi"), new(apiresource.MustParse(limit))
	})
	w.waitFor("the cluster is ready", w.ready)
	w.recordIdentities()
	return w
}

// waitWithData sets the size of all databases in each turn, because the fake forgets it in a restart.
func (w *world) waitWithData(bytes int64, what string, done func() bool) {
	w.t.Helper()
	w.waitFor(what, func() bool {
		for _, p := range w.kubelet.processes {
			p.SetDBSize(bytes, bytes)
		}
		return done() && w.ready()
	})
}

func (w *world) volumesHave(size string) bool {
	return !slices.ContainsFunc(w.claims(), func(c corev1.PersistentVolumeClaim) bool { return c.Status.Capacity.Storage().String() != size })
}

func (w *world) podsHaveQuota(bytes int64) bool {
	return !slices.ContainsFunc(w.members(), func(m v1alpha2.EtcdMember) bool {
		pod := (&history{world: w}).findPod(m.Name)
		return pod == nil || memberpod.QuotaOfPod(pod) != bytes
	})
}

func (w *world) growthBlockedBy(reason string) func() bool {
	return func() bool {
		c := meta.FindStatusCondition(w.cluster().Status.Conditions, v1alpha2.ConditionVolumeGrowthBlocked)
		return c != nil && c.Reason == reason
	}
}

func TestVolumesGrowWithTheDatabaseAndKeepTheirSize(t *testing.T) {
	w := newGrowingWorld(t, 3, zonalFirstConsumer, "3Gi")
	generation := w.cluster().Generation
	w.waitWithData(300<<20, "volumes double without a restart", func() bool { return w.volumesHave("2Gi") && w.podsHaveQuota(512<<20) })
	w.waitWithData(480<<20, "the quota follows", func() bool { return w.podsHaveQuota(1 << 30) })
	w.waitWithData(1200<<20, "the limit is reported", w.growthBlockedBy(v1alpha2.ReasonVolumeLimitReached))
	w.verifySameMembers()
	if w.cluster().Generation != generation {
		t.Error("the operator has changed the spec")
	}

	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.Storage.MaxSize = nil })
	c := w.cluster()
	c.Status = v1alpha2.EtcdClusterStatus{}
	w.must(w.store.Status().Update(t.Context(), c))
	w.waitFor("the status is back", w.ready)
	w.scale(4)
	w.setPullSecret("another")
	w.waitWithData(1200<<20, "old and new members have the room", func() bool { return w.volumesHave("3Gi") && w.podsHaveQuota(1536<<20) })
	w.verify()
}

func TestGrowthRestartsNoClusterOfOneOrTwo(t *testing.T) {
	for _, members := range []int32{1, 2} {
		w := newGrowingWorld(t, members, networkDisks, "8Gi")
		w.waitWithData(480<<20, "the restart is left to the user", w.growthBlockedBy(v1alpha2.ReasonGrowthNeedsRestart))
		if !w.podsHaveQuota(512 << 20) {
			t.Fatalf("one of %d members has restarted", members)
		}
		w.waitFor("all members record the new size", func() bool {
			return !slices.ContainsFunc(w.members(), func(m v1alpha2.EtcdMember) bool { return new(intent.UsableSize(&m)).Value() < 2<<30 })
		})
		for _, m := range w.members() {
			w.deletePod(m.Name)
		}
		w.waitFor("new Pods have the larger quota", func() bool { return w.podsHaveQuota(1<<30) && w.countServing() == int(members) })
		w.verify()
	}
}

func TestGrowthReplacesNoMemberWhoseVolumeIsFixed(t *testing.T) {
	w := newGrowingWorld(t, 3, localDisks, "100Gi")
	w.waitWithData(5<<30, "members use the disks that they have", func() bool { return w.podsHaveQuota(2 << 30) })
	w.waitFor("the class is reported", w.growthBlockedBy(v1alpha2.ReasonVolumeCannotGrow))
	w.verifySameMembers()
}

func TestGrowthRenewsTheSpare(t *testing.T) {
	w := newGrowingWorld(t, 3, zonalFirstConsumer, "8Gi")
	w.change(func(s *v1alpha2.EtcdClusterSpec) { s.MemberReplacement.Spare = true })
	w.waitFor("the spare has a volume", func() bool { return len(w.claims()) == 4 && w.volumesHave("1Gi") })
	w.waitWithData(300<<20, "all four volumes are larger", func() bool { return len(w.claims()) == 4 && w.volumesHave("2Gi") })
}
