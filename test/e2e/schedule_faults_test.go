//go:build e2e

package e2e

import (
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestScheduledSnapshotsSurviveFaultsUnderLoad takes a snapshot every minute for three minutes. During one of them the store is
// unavailable, and during another the Pod is deleted. All expected snapshots must exist and be restorable, and no others.
func TestScheduledSnapshotsSurviveFaultsUnderLoad(t *testing.T) {
	parallel(t, 3)
	d := newBucketCluster(t, autoTLS)
	d.awaitReady(3)
	load := d.startLoad()
	at := d.bucket.Location("often", false)
	server, err := url.Parse(at.S3.Endpoint)
	d.Expect(err).NotTo(gomega.HaveOccurred())
	relay := bed.NewRelay(t, server.Host)
	at.S3.Endpoint = "http://" + relay.Address
	d.schedule("* * * * *", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Destination = at })
	d.await("a first snapshot is complete", func() { d.Expect(d.snapshots(v1alpha2.SnapshotComplete)).NotTo(gomega.BeEmpty()) })
	first := time.Now().Truncate(time.Minute).Add(time.Minute)
	name := func(n int) string {
		return "often-" + first.Add(time.Duration(n)*time.Minute).UTC().Format("20060102-150405")
	}
	awaitPhase := func(n int, phase v1alpha2.SnapshotPhase) {
		t.Helper()
		d.await(name(n)+" is "+string(phase), func() { d.Expect(namesOf(d.snapshots(phase))).To(gomega.ContainElement(name(n))) })
	}

	awaitPhase(0, v1alpha2.SnapshotComplete)
	relay.Down(true)
	d.await("the first attempt fails without the store", func() {
		d.Expect(namesOf(d.snapshots(v1alpha2.SnapshotStarted))).To(gomega.ContainElement(name(1)))
		for _, o := range d.snapshots(v1alpha2.SnapshotStarted) {
			d.Expect(o.Status.LastAttemptEndedAt).NotTo(gomega.BeNil())
		}
	})
	relay.Down(false)
	awaitPhase(1, v1alpha2.SnapshotComplete)
	relay.Slow(1 << 10)
	d.await("the Pod of a snapshot runs", func() {
		var pods corev1.PodList
		of := client.MatchingLabels{v1alpha2.LabelSnapshot: name(2)}
		d.Expect(testbed.List(d.ctx, &pods, client.InNamespace(d.namespace), of)).To(gomega.Succeed())
		d.Expect(pods.Items).NotTo(gomega.BeEmpty())
		d.Expect(pods.Items[0].Status.Phase).To(gomega.Equal(corev1.PodRunning))
		d.Expect(testbed.Delete(d.ctx, &pods.Items[0])).To(gomega.Succeed())
	})
	relay.Slow(0)
	awaitPhase(2, v1alpha2.SnapshotComplete)
	d.changeSchedule(`{"spec":{"suspend":true}}`)
	d.await("no snapshot is in progress", func() {
		d.Expect(d.snapshots("", v1alpha2.SnapshotPending, v1alpha2.SnapshotStarted)).To(gomega.BeEmpty())
	})

	all := namesOf(d.snapshots())
	runs := all[slices.Index(all, name(0)):]
	for n := range runs { // there are more than three if the waits above took longer than a minute
		d.Expect(runs[n]).To(gomega.Equal(name(n)))
	}
	d.Expect(len(runs)).To(gomega.BeNumerically(">=", 3))
	d.Expect(namesOf(d.snapshots(v1alpha2.SnapshotComplete))).To(gomega.Equal(all))
	d.Expect(d.storedNames()).To(gomega.Equal(all))
	for _, one := range all {
		d.Expect(d.runPlugin("snapshot", "verify", one, "--wait")).To(gomega.ContainSubstring(one + " is verified"))
	}
	d.stopAndVerify(load)
}
