//go:build e2e

package e2e

import (
	"context"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// newStandby creates a standby of d in another namespace, with a schedule that waits for the promotion.
func (d *bucketCluster) newStandby() *bucketCluster {
	d.t.Helper()
	d.awaitTimeline()
	c := &cluster{Gomega: gomega.NewWithT(d.t), t: d.t, ctx: d.ctx, namespace: testbed.Namespace(d.t), name: d.name}
	standby := &bucketCluster{cluster: c, bucket: d.bucket}
	c.writeStoreSecret(d.bucket, nil)
	c.restoreFromBucket(d.getSchedule().Spec.Destination, "--standby")
	standby.archiveTo(d.bucket.Location(c.namespace, true))
	standby.awaitFollowing(d)
	return standby
}

// awaitFollowing waits until a standby has a write that its primary takes now.
func (d *bucketCluster) awaitFollowing(primary *bucketCluster) {
	d.t.Helper()
	revision := primary.writeKeys(account{})
	d.awaitFor(archiveLimit, "the standby follows", func() {
		o := d.get()
		d.Expect(condition(o, v1alpha2.ConditionReady)).To(gomega.HavePrefix("True"))
		d.Expect(o.Status.Standby.Reached.Revision).To(gomega.BeNumerically(">=", revision), "%+v", o.Status.Standby)
	})
	d.Expect(d.runPlugin("status", d.name)).To(gomega.ContainSubstring("STANDBY"))
}

// takeOverAsPlanned stops the load and the primary, promotes the standby, and requires that it has every write.
func (d *bucketCluster) takeOverAsPlanned(primary *bucketCluster, load *traffic.Load) {
	d.t.Helper()
	primary.awaitAcks(load, 20)
	primary.Expect(load.Stop()).To(gomega.Succeed())
	primary.scale(0)
	primary.awaitArchiveReason("Sealed", 0)
	d.awaitFor(archiveLimit, "the standby has the end record", func() {
		d.Expect(d.get().Status.Standby).To(gomega.HaveField("Ended", true))
	})
	d.t.Log(d.runPlugin("promote", d.name, "--timeout", archiveLimit.String()))
	primary.Expect(testbed.Delete(primary.ctx, primary.get())).To(gomega.Succeed())
	d.awaitReady(1)
	d.verify(load)
}

func TestStandbyTakesOverAsPlannedAndAfterALoss(t *testing.T) {
	parallel(t, 3)
	primary := newBucketCluster(t, replicas(1))
	primary.awaitReady(1)
	primary.archiveTo(primary.bucket.Location("first", true))
	var serving atomic.Pointer[cluster]
	serving.Store(primary.cluster)
	load := primary.startLoadWith(func(ctx context.Context, j *traffic.Journal, prefix string, _ traffic.Endpoints, dial traffic.Dialer,
	) *traffic.Load {
		return traffic.Start(ctx, j, prefix, func(ctx context.Context) ([]string, error) { return serving.Load().endpoints(ctx) }, dial)
	})
	standby := primary.newStandby()

	t.Log("the standby follows through its restart, and through an upgrade and a restore of the primary")
	standby.deletePod(standby.memberNames()[0], true)
	standby.awaitFollowing(primary)
	upgrade := map[string]any{"version": "3.7.5"}
	primary.Expect((&busyCluster{primary.cluster, load}).patchSpec(upgrade)).To(gomega.Succeed())
	primary.await("the primary is upgraded", func() { primary.Expect(primary.get().Status.ClusterVersion).To(gomega.Equal("3.7")) })
	primary.awaitReady(1)
	standby.awaitFollowing(primary)
	primary.runPlugin("restore", primary.name, "--in-place", "--from", "present", "--apply")
	primary.awaitReady(1)
	standby.awaitFor(archiveLimit, "the standby asks for the version of the new snapshot", func() {
		standby.Expect(standby.get().Status.Standby.Message).To(gomega.ContainSubstring("spec.version to match the primary"))
	})
	standby.Expect((&busyCluster{standby.cluster, load}).patchSpec(upgrade)).To(gomega.Succeed())
	standby.awaitFollowing(primary)

	for _, way := range []string{"there", "back"} {
		t.Log("a planned switch " + way)
		standby.takeOverAsPlanned(primary, load)
		primary = standby
		serving.Store(primary.cluster)
		load = load.Moved(t.Context(), traffic.Dial)
		standby = primary.newStandby()
	}

	t.Log("the primary is lost with writes that its archiver has not stored")
	primary.Expect(bed.SignalAll(primary.podsOfSchedule(), "etcd-operator", syscall.SIGSTOP)).To(gomega.Succeed())
	primary.awaitAcks(load, 20)
	primary.Expect(load.Stop()).To(gomega.Succeed())
	primary.Expect(testbed.Delete(primary.ctx, primary.get())).To(gomega.Succeed())
	out, err := standby.tryPlugin("promote", standby.name)
	standby.Expect(err).To(gomega.MatchError(gomega.ContainSubstring("no recent end record")), out)
	announced := standby.get().Status.Standby.Reached.Time
	t.Log(standby.runPlugin("promote", standby.name, "--force", "--timeout", archiveLimit.String()))
	standby.awaitReady(1)
	(&busyCluster{standby.cluster, load}).expectKeys(load.Journal.AckedOutside(announced.Time, time.Now()))
}

func TestStandbyOfALargeDatabaseIsPromotedThroughAStub(t *testing.T) {
	parallel(t, 2)
	primary := newBucketCluster(t, replicas(1), func(o *v1alpha2.EtcdCluster) { o.Spec.Storage.Size.Set(1 << 30) })
	primary.awaitReady(1)
	for key := range 70 { // a merge keeps only the last value of a key
		primary.writeMiBAs(anonymous, "large/"+strconv.Itoa(key), 1)
	}
	primary.archiveTo(primary.bucket.Location("first", true))
	standby := primary.newStandby()
	standby.takeOverAsPlanned(primary, primary.startLoad())
	standby.expectRestoredThroughStub()
}
