//go:build e2e

package e2e

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// archiveLimit covers the minute between two snapshots for an archive.
const archiveLimit = 4 * time.Minute

func TestArchiveOutlastsItsArchiverAGapAndAPause(t *testing.T) {
	parallel(t, 3)
	d := newBucketCluster(t, autoTLS)
	d.awaitReady(3)
	d.schedule("@every 24h", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
		spec.Continuous, spec.DeletionPolicy = &v1alpha2.ContinuousBackup{}, v1alpha2.SnapshotDelete
	})
	d.awaitArchiveReason("Following", 0)
	first := d.segmentKeys()
	d.Expect(first).NotTo(gomega.BeEmpty())

	t.Log("the archiver is killed, and the proof shows that its successor misses nothing")
	d.writeKeys(account{})
	d.Expect(testbed.Delete(d.ctx, &d.podsOfSchedule()[0], client.GracePeriodSeconds(0))).To(gomega.Succeed())
	d.writeKeys(account{})
	d.proveArchive()

	t.Log("etcd compacts while no archiver runs")
	d.changeSchedule(`{"spec":{"suspend":true}}`)
	d.awaitFor(archiveLimit, "the archiver has stopped", func() { d.Expect(d.podsOfSchedule()).To(gomega.BeEmpty()) })
	compacted := d.writeKeys(account{})
	d.Expect(d.doAs(account{}, func(ctx context.Context, etcd *clientv3.Client) error {
		_, err := etcd.Compact(ctx, compacted, clientv3.WithCompactPhysical())
		return err
	})).To(gomega.Succeed())
	d.changeSchedule(`{"spec":{"suspend":false}}`)
	d.Expect(d.awaitArchiveReason("Following", 1).Gaps[0].ClosedAt).NotTo(gomega.BeNil())

	d.changeSchedule(`{"spec":{"retention":{"keepLast":1}}}`)
	d.awaitFor(archiveLimit, "the first segment is pruned", func() {
		d.Expect(d.segmentKeys()).NotTo(gomega.ContainElement(first[0]), "%+v", d.getSchedule().Status)
	})

	t.Log("the cluster is paused directly after a write")
	last := d.writeKeys(account{})
	d.scale(0)
	d.Expect(d.awaitArchiveReason("Sealed", 1).End).To(gomega.HaveField("Revision", last)) // the gap stays with the verified snapshot
	d.scale(3)
	d.awaitReady(3)
	d.Expect(d.awaitArchiveReason("Following", 1).Sealed).To(gomega.BeFalse())

	d.Expect(testbed.Delete(d.ctx, d.getSchedule())).To(gomega.Succeed())
	d.awaitFor(archiveLimit, "the archive is deleted with its schedule", func() {
		d.Expect(d.storedNames()).To(gomega.BeEmpty())
		d.Expect(d.podsOfSchedule()).To(gomega.BeEmpty())
	})
}

// awaitArchiveReason waits until the condition Archiving has a reason, and the status lists so many gaps.
func (d *bucketCluster) awaitArchiveReason(reason string, gaps int) (archive *v1alpha2.ContinuousStatus) {
	d.t.Helper()
	d.awaitFor(archiveLimit, "the archive is "+reason, func() {
		status := d.getSchedule().Status
		archiving := meta.FindStatusCondition(status.Conditions, v1alpha2.ConditionArchiving)
		d.Expect(archiving).NotTo(gomega.BeNil())
		if archiving.Reason == "ProofFailed" || archiving.Reason == "EndNotReached" {
			gomega.StopTrying(archiving.Message).Now()
		}
		d.Expect(archiving.Reason).To(gomega.Equal(reason), archiving.Message)
		archive = status.Continuous
		d.Expect(archive.Gaps).To(gomega.HaveLen(gaps))
	})
	return archive
}

// proveArchive adds a snapshot to the schedule, and requires that the archive leads to it.
func (d *bucketCluster) proveArchive() {
	d.t.Helper()
	schedule := d.getSchedule()
	d.Expect(testbed.Create(d.ctx, &v1alpha2.EtcdSnapshot{
		Namespace: d.namespace, Name: "second", Labels: map[string]string{v1alpha2.LabelSchedule: schedule.Name},
		Annotations: map[string]string{v1alpha2.AnnotationArchiveBase: "true"},
		Spec:        v1alpha2.EtcdSnapshotSpec{ClusterRef: schedule.Spec.ClusterRef, Destination: schedule.Spec.Destination},
	})).To(gomega.Succeed())
	d.awaitComplete("second")
	d.awaitArchiveReason("Following", 0)
	d.verifySnapshot("second", "Verified")
	proof := d.snapshot("second").Status.Verification.Proof
	d.Expect(proof).To(gomega.HaveField("Outcome", v1alpha2.VerificationVerified), "%+v", proof)
}

func (d *bucketCluster) podsOfSchedule() []corev1.Pod {
	d.t.Helper()
	var pods corev1.PodList
	of := client.MatchingLabels{v1alpha2.LabelSchedule: "often"}
	d.Expect(testbed.List(d.ctx, &pods, client.InNamespace(d.namespace), of)).To(gomega.Succeed())
	return pods.Items
}

func (d *bucketCluster) segmentKeys() []string {
	d.t.Helper()
	keys, err := d.bucket.Keys(d.ctx)
	d.Expect(err).NotTo(gomega.HaveOccurred())
	return slices.DeleteFunc(keys, func(key string) bool { return !strings.Contains(key, "/log/") })
}
