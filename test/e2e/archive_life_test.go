//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	quantity "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestOneManifestServesTheFirstDayAndADisaster(t *testing.T) {
	parallel(t, 1)
	d := newBucketCluster(t, replicas(1))
	at := d.bucket.Location("main", true)
	d.awaitReady(1)
	restore := v1alpha2.RestoreSpec{Source: &at, Until: &v1alpha2.ArchiveTarget{}, OrEmpty: true}
	d.change(func(c *v1alpha2.EtcdCluster) { c.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &restore} })
	manifest := v1alpha2.EtcdCluster{Namespace: d.namespace, Name: d.name, Spec: d.awaitReady(1).Spec}
	applyAgain := func() *v1alpha2.EtcdCluster {
		d.replaceNamespace()
		d.writeStoreSecret(d.bucket, nil)
		d.Expect(testbed.Create(d.ctx, manifest.DeepCopy())).To(gomega.Succeed())
		d.archiveTo(at)
		return d.awaitReady(1)
	}

	t.Log("on the first day the prefix is empty")
	first := applyAgain()
	d.Expect(first.Status.RestoredFrom).To(gomega.BeNil())
	d.awaitTimeline()
	last := d.writeKeys(account{})
	d.awaitArchived("--until-revision", strconv.FormatInt(last, 10))

	t.Log("after each disaster the data is back")
	second := applyAgain()
	d.Expect(second.Status.RestoredFrom).To(gomega.HaveField("Revision", last))
	d.awaitTimeline()
	d.Expect(applyAgain().Status.Ancestors).To(gomega.ConsistOf(gomega.HaveField("Timeline", first.Status.ClusterID)))
}

func (d *bucketCluster) newKey() map[string]string {
	key, err := age.GenerateHybridIdentity()
	d.Expect(err).NotTo(gomega.HaveOccurred())
	return map[string]string{task.KeysFile: key.String()}
}

// newEncryptedArchive returns a cluster of one member whose archive can be restored, and the Secret with its key.
func newEncryptedArchive(t *testing.T) (*bucketCluster, *corev1.Secret) {
	d := newBucketCluster(t, replicas(1))
	keys := &corev1.Secret{Namespace: d.namespace, Name: "keys", StringData: d.newKey()}
	d.Expect(testbed.Create(d.ctx, keys)).To(gomega.Succeed())
	at := d.bucket.Location("main", true)
	at.EncryptionSecretRef = &corev1.LocalObjectReference{Name: keys.Name}
	d.awaitReady(1)
	d.archiveTo(at)
	d.awaitTimeline()
	return d, keys
}

func TestBackupsOutliveTheirSecrets(t *testing.T) {
	parallel(t, 1)
	d, keys := newEncryptedArchive(t)
	since, oldest := d.getSchedule().Status.Continuous.RestorableSince, d.snapshots()[0].Name

	t.Log("the credentials get a new name")
	before := metav1.ObjectMeta{Namespace: d.namespace, Name: d.getSchedule().Spec.Destination.S3.CredentialsSecretRef.Name}
	renamed := &corev1.Secret{Namespace: d.namespace, Name: "renamed", Data: d.dataOfSecret(before.Name)}
	d.Expect(testbed.Create(d.ctx, renamed)).To(gomega.Succeed())
	d.changeSchedule(`{"spec":{"destination":{"s3":{"credentialsSecretRef":{"name":"renamed"},"caSecretRef":{"name":"renamed"}}}}}`)
	d.await("the older snapshot follows", func() {
		d.Expect(task.SecretsOf(d.snapshot(oldest).Spec.Destination)).To(gomega.ConsistOf("renamed", keys.Name))
		d.Expect(d.getSchedule().Status.LastVerifiedSnapshot).To(gomega.Equal(oldest)) // so no Pod needs the old Secret any more
	})
	d.Expect(testbed.Delete(d.ctx, &corev1.Secret{ObjectMeta: before})).To(gomega.Succeed())
	d.verifySnapshot(oldest, "Verified")

	t.Log("the key is replaced instead of added")
	keys.StringData = d.newKey()
	d.Expect(testbed.Update(d.ctx, keys)).To(gomega.Succeed())
	replacedAt := time.Now()
	d.awaitFor(archiveLimit, "the status names the missing key", func() {
		ready := meta.FindStatusCondition(d.getSchedule().Status.Conditions, v1alpha2.ConditionReady)
		d.Expect(ready.Reason).To(gomega.Equal("KeyMissing"))
	})
	t.Logf("after %s:\n%s", time.Since(replacedAt), d.runPlugin("archive", d.name))
	d.awaitFor(archiveLimit, "a new base begins the window", func() {
		now := d.getSchedule().Status.Continuous.RestorableSince
		d.Expect(since.Before(now)).To(gomega.BeTrue(), "it begins at %v", now)
	})
	d.awaitArchived("--until-revision", strconv.FormatInt(d.writeKeys(account{}), 10))
	t.Log(d.runPlugin("archive", d.name))
}

func TestArchiverOutlastsTheDeletionOfAMillionKeys(t *testing.T) {
	parallel(t, 3)
	d := newBucketCluster(t, replicas(1), func(c *v1alpha2.EtcdCluster) {
		c.Spec.Options = &v1alpha2.EtcdOptions{MaxTxnOps: new(int32(5000))}
	})
	d.awaitReady(1)
	for batch := range 200 {
		d.Expect(d.doAs(account{}, func(ctx context.Context, etcd *clientv3.Client) error {
			var puts []clientv3.Op
			for i := range 5000 {
				puts = append(puts, clientv3.OpPut(fmt.Sprintf("/app/%03d/%04d", batch, i), ""))
			}
			_, err := etcd.Txn(ctx).Then(puts...).Commit()
			return err
		})).To(gomega.Succeed())
	}
	d.schedule("@every 24h", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
		spec.Continuous = &v1alpha2.ContinuousBackup{}
		spec.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: quantity.MustParse("384Mi")}
	})
	d.awaitTimeline()
	_ = d.doAs(account{}, func(ctx context.Context, etcd *clientv3.Client) error { // etcd may take longer than it lets a client wait
		_, err := etcd.Delete(ctx, "/app/", clientv3.WithPrefix())
		return err
	})
	d.awaitFor(archiveLimit, "the plugin finds the accident", func() {
		d.Expect(d.runPlugin("archive", d.name, "--changes", "/app/", "--deleted")).To(gomega.ContainSubstring("1,000,000"))
	})
	d.awaitArchiveReason("Following", 0)
	for _, pod := range d.podsOfSchedule() {
		d.Expect(pod.Status.ContainerStatuses).To(gomega.HaveEach(gomega.HaveField("RestartCount", int32(0))))
	}
}

func TestOperatorUpgradeContinuesAnEncryptedArchive(t *testing.T) {
	deployRelease(t, releasedWithArchives, "IMG=localhost/etcd-operator:released")
	d, _ := newEncryptedArchive(t)
	first := d.segmentKeys()[0]
	d.writeKeys(account{})
	d.proveArchive()
	before := d.writeKeys(account{})
	d.awaitArchived("--until-revision", strconv.FormatInt(before, 10))
	old := d.podsOfSchedule()[0].Name

	deploy(t)
	d.awaitFor(archiveLimit, "a new archiver has taken over", func() {
		d.Expect(d.podsOfSchedule()).To(gomega.ConsistOf(gomega.HaveField("Name", gomega.Not(gomega.Equal(old)))))
	})
	d.awaitArchived("--until-revision", strconv.FormatInt(d.writeKeys(account{}), 10))
	d.changeSchedule(`{"spec":{"retention":{"keepLast":1}}}`)
	d.awaitFor(archiveLimit, "the first segment is pruned", func() { d.Expect(d.segmentKeys()).NotTo(gomega.ContainElement(first)) })
	t.Log(d.runPlugin("restore", d.name, "--in-place", "--until-revision", strconv.FormatInt(before, 10), "--apply"))
	d.Expect(d.awaitReady(1).Status.RestoredFrom).To(gomega.HaveField("Revision", before))
}
