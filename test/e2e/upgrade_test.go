//go:build e2e

package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

func TestMinorVersionIsUpgraded(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, withVersion("3.5.35"))
	before := w.identity()
	w.changeVersion(etcdVersion)
	w.expectSurvivors(before)
	w.stopAndVerify(w.load)
}

// TestMinorVersionIsUpgradedInMemory upgrades by replacing one member at a time. A downgrade is impossible.
func TestMinorVersionIsUpgradedInMemory(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, memory)
	before := w.identity()
	w.changeVersion("3.7.5")
	w.Expect(w.identity().ClusterID).To(gomega.Equal(before.ClusterID))
	starts := w.restartCounts()
	w.change(withVersion("3.6.16")) // as in a rollback of Helm
	w.await("the cluster keeps its version, and says why", func() {
		w.Expect(condition(w.get(), v1alpha2.ConditionUpgradeReady)).To(gomega.MatchRegexp("^False DowngradeNotAllowed.*impossible"))
	})
	w.awaitReady(3)
	w.Expect(w.restartCounts()).To(gomega.Equal(starts), "a container was restarted")
	w.stopAndVerify(w.load)
}

// yearlySchedule returns a schedule that defines where snapshots are stored. It has no run during a test.
func (c *cluster) yearlySchedule(claim string) *v1alpha2.EtcdSnapshotSchedule {
	o := &v1alpha2.EtcdSnapshotSchedule{}
	o.Namespace, o.Name = c.namespace, "yearly"
	o.Spec.ClusterRef.Name, o.Spec.Schedule = c.name, "0 0 1 1 *"
	o.Spec.Destination = v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: claim}}
	return o
}

// countUpgradeSnapshots returns the number of complete snapshots that were taken before the upgrade to a version.
func (c *cluster) countUpgradeSnapshots(version string) (n int) {
	c.t.Helper()
	var all v1alpha2.EtcdSnapshotList
	c.Expect(testbed.List(c.ctx, &all, client.InNamespace(c.namespace))).To(gomega.Succeed())
	for _, s := range all.Items {
		if s.Labels[v1alpha2.LabelBeforeVersion] == version && s.Status.Phase == v1alpha2.SnapshotComplete {
			n++
		}
	}
	return n
}

// changeVersion changes the version and waits until all members run it. At most one voter may be stopped at any time.
func (w *busyCluster) changeVersion(version string) {
	w.t.Helper()
	size := int(w.get().Status.ReadyMembers)
	from, stopped, began := w.get().Status.Version, w.watchStopped(), time.Now()
	w.load.Journal.TakeGap()
	w.change(func(o *v1alpha2.EtcdCluster) { intent.RequestVersion(o, version) })
	w.awaitVersion(version, size)
	w.t.Logf("etcd %s to %s with %d members: %.1f s, longest gap %d ms", from, version, size, time.Since(began).Seconds(),
		w.load.Journal.TakeGap().Took.Milliseconds())
	w.Expect(stopped()).To(gomega.BeNumerically("<=", 1), "highest number of members that were stopped at once")
	w.verify(w.load)
}

// awaitVersion waits until status and all members report the version.
func (w *busyCluster) awaitVersion(version string, size int) {
	w.t.Helper()
	minor := version[:strings.LastIndex(version, ".")]
	w.await("all members run "+version, func() {
		o := w.get()
		w.Expect(condition(o, v1alpha2.ConditionReady)).To(gomega.HavePrefix("True"))
		w.Expect(condition(o, v1alpha2.ConditionUpgradeReady)).To(gomega.BeEmpty())
		w.Expect(o.Status.Version).To(gomega.Equal(version))
		w.Expect(o.Status.Template.Version).To(gomega.Equal(version))
		w.Expect(o.Status.UpdatedMembers).To(gomega.BeEquivalentTo(size))
		if r := o.Status.Rollout; r != nil {
			w.Expect(r.Downgrade).To(gomega.BeNil())
			w.Expect(r.Failed).To(gomega.BeNil())
			w.Expect(r.Checks).To(gomega.BeEmpty())
		}
		all, err := w.endpoints(w.ctx)
		w.Expect(err).NotTo(gomega.HaveOccurred())
		w.Expect(all).To(gomega.HaveLen(size))
		for _, one := range all {
			st, err := w.dial(one).Status(w.callContext(), one)
			w.Expect(err).NotTo(gomega.HaveOccurred())
			w.Expect(st.Version).To(gomega.Equal(version))
			if minor != "3.5" { // etcd 3.5 does not report the version of its data
				w.Expect(st.StorageVersion).To(gomega.HavePrefix(minor+"."), one)
				w.Expect(st.DowngradeInfo.GetEnabled()).To(gomega.BeFalse(), one)
			}
		}
	})
}

// expectVersionRefused verifies that the API server rejects a version with an explanation, and that no member restarts.
func (w *busyCluster) expectVersionRefused(version, why string) {
	w.t.Helper()
	starts := w.restartCounts()
	o := w.get()
	withVersion(version)(o)
	w.Expect(testbed.Update(w.ctx, o)).To(gomega.MatchError(gomega.ContainSubstring(why)))
	w.Expect(w.restartCounts()).To(gomega.Equal(starts), "a container was restarted")
}

// expectVersionStalled sets a version that the API server accepts, and waits until the status reports why the cluster cannot change to it.
// No member may restart: the restart counts must still equal starts.
func (w *busyCluster) expectVersionStalled(version, reason, why string, starts map[string]int32) {
	w.t.Helper()
	w.change(withVersion(version))
	w.await("Ready reports why the cluster cannot change to "+version, func() {
		w.Expect(condition(w.get(), v1alpha2.ConditionReady)).To(gomega.And(gomega.HavePrefix("False "+reason), gomega.ContainSubstring(why)))
	})
	w.Expect(w.restartCounts()).To(gomega.Equal(starts), "a container was restarted")
	w.Expect(condition(w.get(), v1alpha2.ConditionAvailable)).To(gomega.HavePrefix("True"))
}

// TestUnavailableVersionReachesNoMember requests unsupported and missing versions. Each is refused with an explanation, and the
// previous version can be set again.
func TestUnavailableVersionReachesNoMember(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, withVersion("3.5.35"))
	before, starts := w.identity(), w.restartCounts()
	w.expectVersionRefused("3.7.5", "set version to 3.6.18 first")
	w.expectVersionRefused("4.0.0", "version must be of a supported minor")
	w.expectVersionStalled("3.6.99", "RehearsalFailed", "etcd:v3.6.99", starts) // this image does not exist
	w.change(withVersion("3.5.35"))
	w.awaitReady(3)
	w.Expect(w.restartCounts()).To(gomega.Equal(starts), "a container was restarted")
	w.expectSurvivors(before)
	w.stopAndVerify(w.load)
}
