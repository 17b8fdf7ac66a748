//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// withStorageClass uses a StorageClass of the testbed that enforces the size of volumes.
func withStorageClass(class, size string) option {
	return func(o *v1alpha2.EtcdCluster) {
		o.Spec.Storage.StorageClassName, o.Spec.Storage.Size = &class, resource.MustParse(size)
	}
}

func withSize(size string) option {
	return func(o *v1alpha2.EtcdCluster) { o.Spec.Storage.Size = resource.MustParse(size) }
}

// awaitVolumeSize waits until all volumes have the given size, and verifies the size of their file systems.
func (w *busyCluster) awaitVolumeSize(size string) {
	w.t.Helper()
	want := resource.MustParse(size)
	w.await("all volumes have "+size, func() {
		for _, m := range w.get().Status.Members {
			w.Expect(m.VolumeSize).NotTo(gomega.BeNil(), m.Name)
			w.Expect(m.VolumeSize.String()).To(gomega.Equal(size), m.Name)
		}
	})
	w.awaitReady(int32(len(w.memberNames())))
	for _, name := range w.memberNames() {
		script := fmt.Sprintf(`test "$(stat -f -c '%%S %%b' "$1" | awk '{print $1*$2}')" -eq %d`, want.Value())
		w.Expect(testbed.OnNode(w.ctx, w.pod(name).Spec.NodeName, script, w.volumeDir(name))).To(gomega.Succeed())
	}
}

// podUIDs returns the UIDs of the members' Pods by name.
func (c *cluster) podUIDs() map[string]types.UID {
	c.t.Helper()
	uids := map[string]types.UID{}
	for _, p := range c.pods() {
		uids[p.Name] = p.UID
	}
	return uids
}

func TestVolumesGrowWhileMembersRun(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, withStorageClass("expandable", "256Mi"))
	before, starts := w.identity(), w.podUIDs()
	w.change(withSize("1Gi"))
	w.awaitVolumeSize("1Gi")
	w.expectSurvivors(before)
	w.Expect(w.podUIDs()).To(gomega.Equal(starts), "a Pod was recreated")
	w.stopAndVerify(w.load)
}

// TestVolumeGrowsByItselfUpToTheLimit starts with room for a database of 6 MiB beside the usual log, and allows room for 25 MiB.
func TestVolumeGrowsByItselfUpToTheLimit(t *testing.T) {
	parallel(t, 1)
	w := newBusyCluster(t, 1, withStorageClass("expandable", "400Mi"))
	starts, etcd := w.podUIDs(), w.dial(endpoint(w.pod(w.memberNames()[0])))
	w.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Storage.MaxSize = new(resource.MustParse("448Mi")) })
	for i := range 30 {
		w.await("etcd stores a large value", func() {
			_, err := etcd.Put(w.callContext(), fmt.Sprint("fat", i), strings.Repeat("x", 1<<20))
			w.Expect(err).NotTo(gomega.HaveOccurred())
		})
	}
	w.awaitVolumeSize("448Mi")
	w.awaitCondition(v1alpha2.ConditionVolumeGrowthBlocked, "True VolumeLimitReached")
	w.awaitEvent(v1alpha2.ReasonVolumeLimitReached)
	w.Expect(w.get().Spec.Storage.Size.String()).To(gomega.Equal("400Mi"))
	w.Expect(w.podUIDs()).To(gomega.Equal(starts), "a Pod was recreated")
	w.stopAndVerify(w.load)
}

// TestVolumeSizeAboveAQuotaIsReportedAndCanBeReverted requests larger volumes than a ResourceQuota allows. As no volume has grown, the
// size in the spec can be reduced again.
func TestVolumeSizeAboveAQuotaIsReportedAndCanBeReverted(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, withStorageClass("expandable", "256Mi"))
	before, starts := w.identity(), w.podUIDs()
	w.setQuota(corev1.ResourceList{corev1.ResourceRequestsStorage: resource.MustParse("1000Mi")})
	w.change(withSize("1Gi"))
	w.await("status reports that the expansion was refused", func() {
		stalled := condition(w.get(), v1alpha2.ConditionStalled)
		w.Expect(stalled).To(gomega.HavePrefix("True VolumeExpansionRefused"))
	})
	w.awaitAcks(w.load, 20)
	w.change(withSize("256Mi"))
	w.awaitReady(3)
	w.awaitVolumeSize("256Mi")
	w.expectSurvivors(before)
	w.Expect(w.podUIDs()).To(gomega.Equal(starts), "a Pod was recreated")
	w.stopAndVerify(w.load)
}

// TestFullClusterAcceptsWritesAfterItsVolumeGrows raises etcd's quota and the volume size at once. This StorageClass expands
// volumes only when a Pod starts, so one restart must be enough for both.
func TestFullClusterAcceptsWritesAfterItsVolumeGrows(t *testing.T) {
	parallel(t, 3)
	quota := func(bytes int64) option {
		return func(o *v1alpha2.EtcdCluster) { o.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: &bytes} }
	}
	w := newBusyCluster(t, 1, withStorageClass("expandable-offline", "256Mi"), quota(10<<20))
	before, name := w.identity(), w.memberNames()[0]
	etcd := w.dial(endpoint(w.pod(name)))
	w.await("etcd rejects writes", func() {
		_, err := etcd.Put(w.callContext(), "fat", strings.Repeat("x", 512<<10))
		w.Expect(err).To(gomega.MatchError(gomega.ContainSubstring("database space exceeded")))
	})
	w.awaitCondition(v1alpha2.ConditionAvailable, "False NoSpaceAlarm")
	w.awaitEvent(v1alpha2.ReasonNoSpaceAlarm)
	w.change(quota(5 << 20))
	w.awaitCondition(v1alpha2.ConditionReady, "False QuotaBelowDatabase")
	w.change(func(o *v1alpha2.EtcdCluster) {
		quota(100 << 20)(o)
		withSize("512Mi")(o)
	})
	w.awaitCondition(v1alpha2.ConditionAvailable, "True")
	w.awaitEvent("DisarmingAlarm")
	w.awaitAcks(w.load, 20)
	w.awaitVolumeSize("512Mi")
	w.expectSurvivors(before)
	w.Expect(w.member(name).Spec.Start).To(gomega.BeEquivalentTo(1), "the member was restarted more than once")
	w.stopAndVerify(w.load)
}

// TestFullClusterAcceptsWritesAfterKeysAreDeleted fills the database up to etcd's quota, and then only deletes keys and compacts. The
// operator must defragment the members and disarm the NOSPACE alarm.
func TestFullClusterAcceptsWritesAfterKeysAreDeleted(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, func(o *v1alpha2.EtcdCluster) {
		o.Spec.Storage.Size = resource.MustParse("1Gi")
		o.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(32 << 20))}
	})
	before := w.identity()
	etcd := w.dial(endpoint(w.pod(w.memberNames()[0])))
	w.put("last", "yes")
	w.await("etcd rejects writes", func() {
		_, err := etcd.Put(w.callContext(), "fat", strings.Repeat("x", 512<<10))
		w.Expect(err).To(gomega.MatchError(gomega.ContainSubstring("database space exceeded")))
	})
	w.awaitCondition(v1alpha2.ConditionAvailable, "False NoSpaceAlarm")
	w.await("the history is deleted", func() {
		deleted, err := etcd.Delete(w.callContext(), "fat")
		w.Expect(err).NotTo(gomega.HaveOccurred())
		_, err = etcd.Compact(w.callContext(), deleted.Header.Revision)
		w.Expect(err).NotTo(gomega.HaveOccurred())
	})
	w.await("etcd counts the free space, which it does at the next change", func() {
		_, err := etcd.Delete(w.callContext(), "last")
		w.Expect(err).NotTo(gomega.HaveOccurred())
	})
	w.awaitCondition(v1alpha2.ConditionAvailable, "True")
	w.awaitEvent("Defragmenting")
	w.awaitAcks(w.load, 20)
	w.expectSurvivors(before)
	w.stopAndVerify(w.load)
}

// TestFullClusterThatCompactsByRevisionAcceptsWritesAgain only deletes keys. etcd would compact after 100,000 more revisions, which the
// alarm prevents.
func TestFullClusterThatCompactsByRevisionAcceptsWritesAgain(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, withSize("1Gi"), func(o *v1alpha2.EtcdCluster) {
		o.Spec.Options = &v1alpha2.EtcdOptions{
			QuotaBackendBytes: new(int64(32 << 20)), AutoCompactionMode: "revision", AutoCompactionRetention: "100000",
		}
	})
	before, keys := w.identity(), 0
	etcd := w.dial(endpoint(w.pod(w.memberNames()[0])))
	w.await("etcd rejects writes", func() {
		keys++
		_, err := etcd.Put(w.callContext(), fmt.Sprint("fat/", keys), strings.Repeat("x", 512<<10))
		w.Expect(err).To(gomega.MatchError(gomega.ContainSubstring("database space exceeded")))
	})
	w.awaitCondition(v1alpha2.ConditionAvailable, "False NoSpaceAlarm")
	w.await("the keys are deleted", func() {
		_, err := etcd.Delete(w.callContext(), "fat/", clientv3.WithPrefix())
		w.Expect(err).NotTo(gomega.HaveOccurred())
	})
	w.awaitCondition(v1alpha2.ConditionAvailable, "True")
	w.awaitAcks(w.load, 20)
	w.expectSurvivors(before)
	w.stopAndVerify(w.load)
}

// TestFullClusterAcceptsWritesAfterLeakedLeasesAreRevoked follows the advice in the status. A key with a lease must survive that.
func TestFullClusterAcceptsWritesAfterLeakedLeasesAreRevoked(t *testing.T) {
	parallel(t, 3)
	c := newCluster(t, withSize("1Gi"), func(o *v1alpha2.EtcdCluster) {
		o.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(1 << 20))}
	})
	c.awaitReady(3)
	etcd := c.dial(endpoint(c.pod(c.memberNames()[0])))
	const day = 86400
	c.await("a key has a lease", func() {
		lease, err := etcd.Grant(c.callContext(), day)
		c.Expect(err).NotTo(gomega.HaveOccurred())
		_, err = etcd.Put(c.callContext(), "session", "alive", clientv3.WithLease(lease.ID))
		c.Expect(err).NotTo(gomega.HaveOccurred())
	})
	var leaking sync.WaitGroup
	for range 50 {
		leaking.Go(func() {
			for range 1000 {
				if _, err := etcd.Grant(c.ctx, day); err != nil && strings.Contains(err.Error(), "database space exceeded") {
					return
				}
			}
		})
	}
	leaking.Wait()
	c.awaitCondition(v1alpha2.ConditionAvailable, "False NoSpaceAlarm")
	advice := gomega.ContainSubstring("revoke-leases " + c.name)
	c.await("the status names the leases", func() {
		c.Expect(c.get().Status.Conditions).To(gomega.ContainElement(gomega.HaveField("Message", advice)))
	})
	c.Expect(c.runPlugin("usage", c.name)).To(advice)
	c.Expect(c.runPlugin("revoke-leases", c.name, "--idle", "0s", "--yes")).To(gomega.ContainSubstring("kept 1 with keys"))
	c.awaitCondition(v1alpha2.ConditionAvailable, "True")
	c.await("etcd accepts writes, and has kept the key", func() {
		_, err := etcd.Put(c.callContext(), "after", "yes")
		c.Expect(err).NotTo(gomega.HaveOccurred())
		kept, err := etcd.Get(c.callContext(), "session")
		c.Expect(err).NotTo(gomega.HaveOccurred())
		c.Expect(kept.Kvs).To(gomega.HaveLen(1))
	})
}

// TestRetainedVolumesAreNotUsedByTheNextCluster deletes a cluster that retains its volumes, and creates another with the same name, which
// must leave these volumes alone. Before that, it verifies that scaling down keeps a member's volume only if whenScaled is Retain.
func TestRetainedVolumesAreNotUsedByTheNextCluster(t *testing.T) {
	parallel(t, 3)
	retain := func(whenScaled v1alpha2.VolumeRetention) option {
		return func(o *v1alpha2.EtcdCluster) {
			o.Spec.Storage.PersistentVolumeClaimRetentionPolicy = &v1alpha2.PersistentVolumeClaimRetentionPolicy{
				WhenDeleted: v1alpha2.VolumeRetain, WhenScaled: whenScaled,
			}
		}
	}
	w := newBusyCluster(t, 3, retain(v1alpha2.VolumeDelete))
	w.stopAndVerify(w.load)
	w.scale(2)
	w.awaitReady(2)
	w.await("the volume of the removed member is deleted", func() { w.Expect(w.claims()).To(gomega.HaveLen(2)) })
	first := w.identity()
	w.change(retain(v1alpha2.VolumeRetain))
	w.scale(1)
	w.awaitReady(1)
	w.await("no claim has an owner, and one is set aside", func() {
		aside := 0
		for _, claim := range w.claims() {
			w.Expect(claim.OwnerReferences).To(gomega.BeEmpty(), claim.Name)
			if claim.Labels[v1alpha2.LabelSetAside] == v1alpha2.SetAsideScaledDown {
				aside++
			}
		}
		w.Expect(aside).To(gomega.Equal(1))
	})
	w.Expect(testbed.Delete(w.ctx, w.get(), client.PropagationPolicy(metav1.DeletePropagationForeground))).To(gomega.Succeed())
	w.await("the EtcdCluster is deleted", func() {
		var list v1alpha2.EtcdClusterList
		w.Expect(testbed.List(w.ctx, &list, client.InNamespace(w.namespace))).To(gomega.Succeed())
		w.Expect(list.Items).To(gomega.BeEmpty())
	})
	w.create()
	w.runOffer("start empty")
	w.awaitReady(3)
	for name, uid := range first.Volumes {
		claim := w.claim(strings.TrimPrefix(name, "data-"))
		w.Expect(claim.UID).To(gomega.BeEquivalentTo(uid))
		w.Expect(claim.DeletionTimestamp).To(gomega.BeNil())
		w.Expect(testbed.DeleteByHand(w.ctx, claim)).To(gomega.Succeed())
	}
}
