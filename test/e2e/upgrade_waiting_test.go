//go:build e2e

package e2e

import (
	"testing"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// TestWaitingUpgradeHoldsUpNoOtherSettings requests an upgrade. The operator takes a snapshot first, but the PVC for it is missing. The
// status must report that, and other settings must reach all members meanwhile. The upgrade continues when the PVC exists.
func TestWaitingUpgradeHoldsUpNoOtherSettings(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	before := w.identity()
	w.Expect(testbed.Create(w.ctx, w.yearlySchedule("backups"))).To(gomega.Succeed())
	w.change(withVersion("3.7.5"))
	w.awaitNotReady("AwaitingSnapshot", "backups")
	w.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Options = &v1alpha2.EtcdOptions{SnapshotCount: new(int64(7000))} })
	w.await("all members have the new option, but still the old version", func() {
		for _, p := range w.pods() {
			w.Expect(p.Spec.Containers[0].Args).To(gomega.ContainElement("--snapshot-count=7000"))
		}
		w.Expect(w.get().Status.Version).To(gomega.Equal(etcdVersion))
	})
	w.createSharedPVC()
	w.awaitVersion("3.7.5", 3)
	w.Expect(w.countUpgradeSnapshots("3.7.5")).To(gomega.Equal(1), "snapshots that were taken before the upgrade")
	w.expectSurvivors(before)
	w.stopAndVerify(w.load)
}
