//go:build e2e

package e2e

import (
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// TestMembersAreReplacedIfTheirVolumesCannotChange requests a larger size from a StorageClass that does not support
// expansion, then memory, volumes again, and another StorageClass. Each change replaces all members.
func TestMembersAreReplacedIfTheirVolumesCannotChange(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, withStorageClass("fixed", "256Mi"))
	for _, change := range []option{
		withSize("1Gi"),
		func(o *v1alpha2.EtcdCluster) { o.Spec.Storage.Medium = v1alpha2.StorageMediumMemory },
		func(o *v1alpha2.EtcdCluster) { o.Spec.Storage.Medium = v1alpha2.StorageMediumDefault },
		func(o *v1alpha2.EtcdCluster) { o.Spec.Storage.StorageClassName = new("standard") },
	} {
		before := w.identity()
		w.change(change)
		w.await("all members are replaced", func() {
			o := w.get()
			w.Expect(condition(o, v1alpha2.ConditionReady)).To(gomega.HavePrefix("True"))
			w.Expect(o.Status.UpdatedMembers).To(gomega.BeEquivalentTo(3))
			for _, name := range w.memberNames() {
				w.Expect(before.Members).NotTo(gomega.HaveKey(name))
			}
		})
		w.Expect(w.identity().ClusterID).To(gomega.Equal(before.ClusterID))
		w.verify(w.load)
	}
	w.stopAndVerify(w.load)
}

// TestOnDeleteUpdatesMembersWhenTheirPodsAreDeleted uses update strategy OnDelete. The operator must not restart any member
// itself.
func TestOnDeleteUpdatesMembersWhenTheirPodsAreDeleted(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	before, starts := w.identity(), w.restartCounts()
	w.change(func(o *v1alpha2.EtcdCluster) {
		o.Spec.UpdateStrategy.Type = v1alpha2.UpdateOnDelete
		o.Spec.Options = &v1alpha2.EtcdOptions{SnapshotCount: new(int64(7000))}
	})
	w.awaitCondition(v1alpha2.ConditionReady, "False AwaitingPodDeletion")
	w.Expect(w.restartCounts()).To(gomega.Equal(starts), "a container was restarted")
	for _, name := range w.memberNames() {
		w.deletePod(name, true)
		w.await(name+" has its new settings", func() {
			p := w.pod(name)
			w.Expect(p.Spec.Containers[0].Args).To(gomega.ContainElement("--snapshot-count=7000"))
			w.Expect(p.Status.Conditions).To(gomega.ContainElement(gomega.And(
				gomega.HaveField("Type", corev1.PodReady), gomega.HaveField("Status", corev1.ConditionTrue))))
		})
	}
	w.awaitReady(3)
	w.Expect(w.get().Status.UpdatedMembers).To(gomega.BeEquivalentTo(3))
	w.expectSurvivors(before)
	w.stopAndVerify(w.load)
}
