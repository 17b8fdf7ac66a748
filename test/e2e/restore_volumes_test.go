//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mattn/go-shellwords"
	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

func (c *cluster) deleteWith(cascade string) {
	c.t.Helper()
	out, err := testbed.Kubectl(c.t, "-n", c.namespace, "delete", "etcdcluster", c.name, "--cascade="+cascade)
	c.Expect(err).NotTo(gomega.HaveOccurred(), out)
}

func TestRetainedVolumeIsRestoredWithoutItsPassword(t *testing.T) {
	parallel(t, 1)
	class := testbed.ZonalVolumes(t, storagev1.VolumeBindingWaitForFirstConsumer, bed.TwoZones)
	manifest := []option{replicas(1), encryptedOnly, authenticated, func(o *v1alpha2.EtcdCluster) {
		o.Spec.Storage.StorageClassName = &class
	}}
	c := newClusterWithAuth(t, manifest...)
	c.awaitReady(1)
	c.Expect(c.doAs(account{"app", "app-first"}, putKey("/app/last"))).To(gomega.Succeed())
	c.deleteWith("foreground")

	c.writePassword("root", "root-second")
	c.create(manifest...)
	c.awaitNotReady("VolumesRetained", "--from volumes")
	t.Log(c.runPlugin("restore", c.name, "--from", "volumes", "--apply"))
	c.awaitReady(1)
	c.Expect(c.doAs(account{"root", "root-second"}, func(ctx context.Context, etcd *clientv3.Client) error {
		got, err := etcd.Get(ctx, "/app/last")
		if err == nil {
			c.Expect(got.Kvs).To(gomega.HaveLen(1))
		}
		return err
	})).To(gomega.Succeed())
}

func TestOrphanedMembersLoseNoWriteInARestore(t *testing.T) {
	parallel(t, 3)
	c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: testbed.Namespace(t), name: "main"}
	c.create()
	c.awaitReady(3)
	one := c.claims()[0].Name
	load := c.startLoad()
	c.deleteWith("orphan")
	c.create(func(o *v1alpha2.EtcdCluster) { o.Spec.NodeSelector = map[string]string{"no": "such-node"} })
	c.awaitNotReady("VolumesRetained", "--from volumes")
	c.runPlugin("restore", c.name, "--from", "volume/"+one, "--apply")
	c.awaitNotReady("VolumesRetained", "may still accept writes")
	c.awaitAcks(load, 20)

	t.Log(c.runPlugin("restore", c.name, "--from", "volumes", "--apply"))
	c.awaitNotReady("", "node affinity/selector")
	c.awaitAcks(load, 20)
	out, err := testbed.Kubectl(t, "-n", c.namespace, "patch", "etcdcluster", c.name, "--type=merge", "-p", `{"spec":{"nodeSelector":null}}`)
	c.Expect(err).NotTo(gomega.HaveOccurred(), out)
	c.awaitReady(3)
	c.awaitAcks(load, 20)
	c.stopAndVerify(load)
}

func TestSnapshotWithAuthenticationNeedsNoOldManifest(t *testing.T) {
	parallel(t, 2)
	c := newClusterWithAuth(t, replicas(1), encryptedOnly, authenticated)
	c.awaitReady(1)
	saved := c.writeAndSnapshotDirectly(account{"root", "root-first"})
	file := filepath.Join(t.TempDir(), "old.db")
	c.Expect(os.WriteFile(file, saved.snapshot, 0o600)).To(gomega.Succeed())
	c.Expect(c.runPlugin("restore", "other", "--from", file)).To(gomega.ContainSubstring("tls:"))

	bucket := c.newBucket()
	c.writeStoreSecret(bucket, nil)
	c.Expect(bucket.Put(c.ctx, "old.db", saved.snapshot)).To(gomega.Succeed())
	c.recreate(replicas(1), restoredFrom(bucket.Location("old.db", false)))
	c.awaitNotReady(v1alpha2.ReasonAuthRequired, "spec.tls.client")
	advice := meta.FindStatusCondition(c.get().Status.Conditions, v1alpha2.ConditionReady).Message
	_, command, found := strings.Cut(advice, "run: kubectl ")
	c.Expect(found).To(gomega.BeTrue(), advice)
	args, err := shellwords.Parse(command)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	out, err := testbed.Kubectl(t, args...)
	c.Expect(err).NotTo(gomega.HaveOccurred(), out)
	c.secured.Store(true)
	c.awaitReady(1)
	c.expectRestored(saved)
}

func TestImageWithoutEtcdutlIsReported(t *testing.T) {
	parallel(t, 1)
	const suffix = "-bare"
	etcd := filepath.Join(testbed.Programs(), "etcd-v"+etcdVersion, "etcd")
	if err := testbed.Image(t, bed.EtcdImage(etcdVersion+suffix), etcd+"=/usr/local/bin/etcd"); err != nil {
		t.Fatal(err)
	}
	c := newCluster(t, replicas(1), func(o *v1alpha2.EtcdCluster) { o.Spec.ImageTagSuffix = suffix })
	c.Expect(c.awaitReady(1).Status.Risks).To(gomega.ContainElement("NoEtcdutl"))

	out, err := testbed.Kubectl(t, "-n", c.namespace, "patch", "etcdcluster", c.name, "--type=merge",
		"-p", `{"spec":{"options":{"logLevel":"warn"}}}`)
	c.Expect(err).NotTo(gomega.HaveOccurred(), out)
	c.await("the image blocks no rollout", func() {
		c.Expect(fmt.Sprint(c.pods())).To(gomega.ContainSubstring("--log-level=warn"))
	})

	c.followAdvice("NoEtcdutl", func() { c.change(func(o *v1alpha2.EtcdCluster) { o.Spec.ImageTagSuffix = "" }) })
	c.Expect(c.awaitReady(1).Status.Risks).NotTo(gomega.ContainElement("NoEtcdutl"))
}
