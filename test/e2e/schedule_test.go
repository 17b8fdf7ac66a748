//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// bucketCluster is a cluster with a bucket for its snapshots.
type bucketCluster struct {
	*cluster
	bucket *bed.Bucket
}

func newBucketCluster(t *testing.T, options ...option) *bucketCluster {
	t.Helper()
	c := newCluster(t, options...)
	bucket, err := testbed.Bucket(t)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	secret, err := bucket.Secret(c.namespace)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.Expect(testbed.Create(c.ctx, secret)).To(gomega.Succeed())
	return &bucketCluster{cluster: c, bucket: bucket}
}

// schedule creates an EtcdSnapshotSchedule named often, which stores snapshots below often/ in the bucket.
func (d *bucketCluster) schedule(when string, set func(*v1alpha2.EtcdSnapshotScheduleSpec)) {
	d.t.Helper()
	o := &v1alpha2.EtcdSnapshotSchedule{
		Namespace: d.namespace, Name: "often",
		Spec: v1alpha2.EtcdSnapshotScheduleSpec{Schedule: when, Destination: d.bucket.Location("often", true)},
	}
	o.Spec.ClusterRef.Name = d.name
	if set != nil {
		set(&o.Spec)
	}
	d.Expect(testbed.Create(d.ctx, o)).To(gomega.Succeed())
}

func (d *bucketCluster) getSchedule() *v1alpha2.EtcdSnapshotSchedule {
	d.t.Helper()
	o := &v1alpha2.EtcdSnapshotSchedule{}
	d.Expect(testbed.Get(d.ctx, client.ObjectKey{Namespace: d.namespace, Name: "often"}, o)).To(gomega.Succeed())
	return o
}

// snapshots returns the EtcdSnapshots in the given phases, or all of them, sorted by name.
func (d *bucketCluster) snapshots(phases ...v1alpha2.SnapshotPhase) (all []v1alpha2.EtcdSnapshot) {
	d.t.Helper()
	var list v1alpha2.EtcdSnapshotList
	d.Expect(testbed.List(d.ctx, &list, client.InNamespace(d.namespace))).To(gomega.Succeed())
	for _, o := range list.Items {
		if len(phases) == 0 || slices.Contains(phases, o.Status.Phase) {
			all = append(all, o)
		}
	}
	slices.SortFunc(all, func(a, b v1alpha2.EtcdSnapshot) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// storedNames returns the names of the stored snapshots, without folder and extension.
func (d *bucketCluster) storedNames() (names []string) {
	d.t.Helper()
	keys, err := d.bucket.Keys(d.ctx)
	d.Expect(err).NotTo(gomega.HaveOccurred())
	for _, key := range keys {
		names = append(names, strings.TrimSuffix(filepath.Base(key), ".db"))
	}
	return names
}

func namesOf(snapshots []v1alpha2.EtcdSnapshot) (names []string) {
	for i := range snapshots {
		names = append(names, snapshots[i].Name)
	}
	return names
}

func (d *bucketCluster) changeSchedule(patch string) {
	d.t.Helper()
	d.Expect(testbed.Patch(d.ctx, d.getSchedule(), client.RawPatch("application/merge-patch+json", []byte(patch)))).To(gomega.Succeed())
}

func TestScheduleTakesVerifiesAndRetainsSnapshots(t *testing.T) {
	parallel(t, 1)
	d := newBucketCluster(t, replicas(1), memory)
	d.awaitReady(1)
	d.schedule("@every 10s", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
		spec.Retention = &v1alpha2.SnapshotRetention{KeepLast: new(int32(2))}
		spec.Verify = &v1alpha2.SnapshotDrill{Period: metav1.Duration{Duration: time.Minute}}
		spec.DeletionPolicy = v1alpha2.SnapshotDelete
	})
	taken := map[string]bool{}
	d.await("five snapshots are complete, and one is verified", func() {
		for _, o := range d.snapshots(v1alpha2.SnapshotComplete) {
			taken[o.Name] = true
		}
		d.Expect(len(taken)).To(gomega.BeNumerically(">=", 5))
		d.Expect(d.getSchedule().Status.LastVerifiedSnapshot).NotTo(gomega.BeEmpty())
	})
	d.changeSchedule(`{"spec":{"suspend":true}}`)
	d.await("only the last two snapshots and the last verified one remain, in Kubernetes and in the bucket", func() {
		left, status := d.snapshots(), d.getSchedule().Status
		d.Expect(status.Active).To(gomega.BeEmpty())
		d.Expect(namesOf(left)).To(gomega.Equal(d.storedNames()))
		d.Expect(namesOf(left)).To(gomega.ContainElements(status.LastSuccessfulSnapshot, status.LastVerifiedSnapshot))
		d.Expect(len(left)).To(gomega.BeNumerically("<=", 3))
		d.Expect(status.ConsecutiveFailures).To(gomega.BeZero())
		for i := range left {
			d.Expect(left[i].Status.Phase).To(gomega.Equal(v1alpha2.SnapshotComplete), left[i].Name)
		}
	})
	d.Expect(testbed.Delete(d.ctx, d.getSchedule())).To(gomega.Succeed())
	d.await("the schedule is deleted with its snapshots and their data", func() {
		d.Expect(d.storedNames()).To(gomega.BeEmpty())
		d.Expect(d.snapshots()).To(gomega.BeEmpty())
		err := testbed.Get(d.ctx, client.ObjectKey{Namespace: d.namespace, Name: "often"}, &v1alpha2.EtcdSnapshotSchedule{})
		d.Expect(apierrors.IsNotFound(err)).To(gomega.BeTrue(), "%v", err)
	})
}

func TestScheduleTakesAFirstSnapshotOnceTheClusterHasData(t *testing.T) {
	parallel(t, 1)
	d := newBucketCluster(t, replicas(1), memory)
	d.schedule("@yearly", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Destination = v1alpha2.SnapshotLocation{} })
	d.awaitReady(1)
	d.put("state", "first")
	d.await("the schedule has a snapshot with the key", func() {
		d.Expect(d.snapshots()).To(gomega.ConsistOf(gomega.HaveField("Status.Artifact", gomega.And(
			gomega.Not(gomega.BeNil()), gomega.HaveField("Revision", gomega.BeNumerically(">", 1))))))
	})
	d.Expect(d.getSchedule().Status.DefaultKeepLast).To(gomega.BeEquivalentTo(10))
}

func TestSnapshotsAreTakenVerifiedDownloadedAndDeleted(t *testing.T) {
	parallel(t, 3)
	d := newBucketCluster(t, autoTLS, memory)
	d.awaitReady(3)
	at := d.bucket.Location("", true).S3
	says := func(want string, args ...string) {
		t.Helper()
		d.Expect(d.runPlugin(args...)).To(gomega.ContainSubstring(want))
	}
	says("first is complete after ", "snapshot", "create", d.name, "--name", "first", "--wait", "--compress",
		"--to", "s3://"+at.Bucket+"/by-hand", "--endpoint", at.Endpoint, "--credentials", "s3", "--ca", "s3", "--region", at.Region)
	says("second is complete after ", "snapshot", "create", d.name, "--name", "second", "--wait")
	says("s3://"+at.Bucket+"/by-hand/first.db.zst", "snapshot", "list", d.name)
	says("second is verified: ", "snapshot", "verify", "second", "--wait")
	says("COMPLETE   verification ok", "snapshot", "describe", "second")
	says("name: second", "restore", "copy", "--from", "second")

	file := filepath.Join(t.TempDir(), "saved.db")
	says("checksum verified", "snapshot", "save", d.name, file)
	saved, err := os.Stat(file)
	d.Expect(err).NotTo(gomega.HaveOccurred())
	d.Expect(saved.Size()).To(gomega.BeNumerically(">", 16<<10))

	says("Its data stays", "snapshot", "delete", "first", "--yes")
	says("and its data at", "snapshot", "delete", "second", "--yes", "--with-data")
	d.Expect(d.snapshots()).To(gomega.BeEmpty())
	keys, err := d.bucket.Keys(d.ctx)
	d.Expect(err).NotTo(gomega.HaveOccurred())
	d.Expect(keys).To(gomega.Equal([]string{"by-hand/first.db.zst"}))
}
