//go:build e2e

package e2e

import (
	"strconv"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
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
	d.Expect(d.patchSpec(map[string]any{"bootstrap": v1alpha2.BootstrapSpec{Restore: &restore}})).To(gomega.Succeed())
	manifest := v1alpha2.EtcdCluster{ObjectMeta: metav1.ObjectMeta{Namespace: d.namespace, Name: d.name}, Spec: d.awaitReady(1).Spec}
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

func TestBackupsOutliveTheirSecrets(t *testing.T) {
	parallel(t, 1)
	d := newBucketCluster(t, replicas(1))
	newKey := func() map[string]string {
		key, err := age.GenerateHybridIdentity()
		d.Expect(err).NotTo(gomega.HaveOccurred())
		return map[string]string{task.KeysFile: key.String()}
	}
	keys := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: d.namespace, Name: "keys"}, StringData: newKey()}
	d.Expect(testbed.Create(d.ctx, keys)).To(gomega.Succeed())
	at := d.bucket.Location("main", true)
	at.EncryptionSecretRef = &corev1.LocalObjectReference{Name: keys.Name}
	d.awaitReady(1)
	d.archiveTo(at)
	d.awaitTimeline()
	since, oldest := d.getSchedule().Status.Continuous.RestorableSince, d.snapshots()[0].Name

	t.Log("the credentials get a new name")
	before := metav1.ObjectMeta{Namespace: d.namespace, Name: at.S3.CredentialsSecretRef.Name}
	renamed := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: d.namespace, Name: "renamed"}, Data: d.dataOfSecret(before.Name)}
	d.Expect(testbed.Create(d.ctx, renamed)).To(gomega.Succeed())
	d.changeSchedule(`{"spec":{"destination":{"s3":{"credentialsSecretRef":{"name":"renamed"}}}}}`)
	d.Expect(testbed.Delete(d.ctx, &corev1.Secret{ObjectMeta: before})).To(gomega.Succeed())
	d.verifySnapshot(oldest, "Verified")

	t.Log("the key is replaced instead of added")
	keys.StringData = newKey()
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
