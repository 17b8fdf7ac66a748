//go:build e2e

package e2e

import (
	"testing"
	"time"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestOnlyTheClusterWithAScheduleIsPatched(t *testing.T) {
	const from, to = "3.6.14", "3.6.16"
	listImages(t, from, to)
	other := newCluster(t, replicas(1), withVersion(from))
	w := newBusyCluster(t, 3, withVersion(from))
	other.awaitReady(1)
	before := w.identity()
	otherStarts := other.restartCounts()
	stopped := w.watchStopped()

	run := time.Now().Add(70 * time.Second).Truncate(time.Minute).In(time.FixedZone("Tokyo", 9*60*60))
	w.change(func(o *v1alpha2.EtcdCluster) {
		o.Spec.UpdateStrategy.Patches = &v1alpha2.PatchSchedule{Schedule: run.Format("4 15 * * *"), TimeZone: "Asia/Tokyo"}
	})
	w.await("a run has chosen the patch", func() { w.Expect(w.get().Status.WantedVersion).To(gomega.Equal(to)) })
	w.Expect(time.Now()).To(gomega.BeTemporally(">=", run), "the run was early")
	w.awaitVersion(to, 3)

	w.Expect(w.get().Spec.Version).To(gomega.Equal(from))
	w.Expect(stopped()).To(gomega.BeNumerically("<=", 1), "highest number of members that were stopped at once")
	w.expectSurvivors(before)
	w.stopAndVerify(w.load)
	w.Expect(other.get().Status.Version).To(gomega.Equal(from))
	w.Expect(other.restartCounts()).To(gomega.Equal(otherStarts))
}
