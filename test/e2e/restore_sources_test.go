//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// restoreCase is a combination of versions, store and settings for a restore.
type restoreCase struct {
	from, to           string // versions of etcd before and after
	store, security    string
	members            int32
	memory, compressed bool
}

func (r restoreCase) String() string {
	return fmt.Sprintf("%s to %s from %s, %s, %d members, memory %t, compressed %t", r.from, r.to, r.store, r.security, r.members, r.memory,
		r.compressed)
}

// restoreCases returns combinations in which each pair of properties occurs.
func restoreCases() (all []restoreCase) {
	stores, securities := []string{"S3", "S3 over TLS", "a claim", "an EtcdSnapshot"}, []string{"plain", "mutual", "passwords"}
	for i, v := range [][2]string{
		{"3.5.35", "3.5.35"}, {"3.6.16", "3.6.16"}, {"3.7.5", "3.7.5"}, {"3.5.35", "3.6.16"}, {"3.6.16", "3.7.5"}, {"3.5.35", "3.7.5"},
	} {
		for j, store := range stores {
			members := []int32{1, 3}[(i+j)%2]
			all = append(all, restoreCase{v[0], v[1], store, securities[(i+j)%3], members, (i/2+j)%2 == 1, (i/3+j/2)%2 == 1})
		}
	}
	return all
}

func TestEveryKindOfRestore(t *testing.T) {
	for _, r := range restoreCases() {
		t.Run(r.String(), func(t *testing.T) {
			parallel(t, 4)
			r.run(t)
		})
	}
}

func (r restoreCase) run(t *testing.T) {
	options := map[string][]option{
		"plain": nil, "mutual": {autoTLS}, "passwords": {encryptedOnly, authenticated},
	}[r.security]
	who := anonymous
	if r.security == "passwords" {
		who = account{"root", "root-first"}
	}
	old := newClusterWithAuth(t, append(options, withVersion(r.from), replicas(1))...)
	old.awaitReady(1)
	p := old.writeAndSnapshotDirectly(who)

	options = append(options, withVersion(r.to), replicas(r.members), r.saveSnapshot(old, p))
	if r.memory {
		options = append(options, memory)
	}
	old.restoreInto("new", p, options...)
}

// restoreInto creates another cluster from a snapshot and verifies its data.
func (c *cluster) restoreInto(name string, p *savedState, options ...option) {
	c.t.Helper()
	back := &cluster{Gomega: c.Gomega, t: c.t, ctx: c.ctx, namespace: c.namespace, name: name}
	back.create(options...)
	back.watchInvariants()
	back.awaitReady(*back.get().Spec.Replicas)
	back.expectRestored(p)
	back.expectFetchedOnce()
	back.expectRestored(p)
}

// deleteKeyWrittenAfterSnapshot deletes the key that writeAndSnapshotDirectly wrote after its snapshot. New snapshots then have the
// same data.
func (c *cluster) deleteKeyWrittenAfterSnapshot(p *savedState) {
	c.t.Helper()
	c.Expect(c.doAs(p.who, func(ctx context.Context, etcd *clientv3.Client) error {
		_, err := etcd.Delete(ctx, "late")
		return err
	})).To(gomega.Succeed())
}

// saveSnapshot stores the snapshot and returns the option to restore it.
func (r restoreCase) saveSnapshot(old *cluster, p *savedState) option {
	key, data := "db/now.db", p.snapshot
	if r.compressed && r.store != "an EtcdSnapshot" {
		pack, err := zstd.NewWriter(nil)
		old.Expect(err).NotTo(gomega.HaveOccurred())
		key, data = "db/now.db.zst", pack.EncodeAll(p.snapshot, nil)
	}
	switch r.store {
	case "a claim":
		claim, dir := old.createSharedPVC()
		old.storeFile(dir, key, data)
		return restoredFrom(v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: claim, SubPath: key}})
	case "an EtcdSnapshot":
		return r.saveByOperator(old, p)
	}
	store := old.newBucket()
	old.writeStoreSecret(store, nil)
	old.Expect(store.Put(old.ctx, key, data)).To(gomega.Succeed())
	return restoredFrom(store.Location(key, r.store == "S3 over TLS"))
}

// saveByOperator creates an EtcdSnapshot. The operator takes the snapshot while the new cluster waits for it.
func (r restoreCase) saveByOperator(old *cluster, p *savedState) option {
	store := old.newBucket()
	old.writeStoreSecret(store, nil)
	old.deleteKeyWrittenAfterSnapshot(p)
	s := &v1alpha2.EtcdSnapshot{
		Namespace: old.namespace, Name: "now",
		Spec: v1alpha2.EtcdSnapshotSpec{
			ClusterRef: corev1.LocalObjectReference{Name: old.name}, Destination: store.Location("db", false),
		},
	}
	if r.compressed {
		s.Spec.Compression = v1alpha2.CompressionZstd
	}
	old.Expect(testbed.Create(old.ctx, s)).To(gomega.Succeed())
	return restoredFromSnapshot(s.Name)
}

func restoredFromSnapshot(snapshot string) option {
	return func(o *v1alpha2.EtcdCluster) {
		o.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{SnapshotRef: &corev1.LocalObjectReference{Name: snapshot}}}
	}
}

// TestInterruptedRestoreIsRepeated kills the launcher while etcdutl restores, and deletes the Pod during the next attempt.
func TestInterruptedRestoreIsRepeated(t *testing.T) {
	parallel(t, 2)
	old := newCluster(t, replicas(1))
	old.awaitReady(1)
	old.writeMiB(100)
	p := old.writeAndSnapshotDirectly(anonymous)
	t.Logf("the snapshot has %d MiB", len(p.snapshot)>>20)
	claim, dir := old.createSharedPVC()
	old.storeFile(dir, "now.db", p.snapshot)

	c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: old.namespace, name: "new"}
	c.create(replicas(1), restoredFrom(v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: claim, SubPath: "now.db"}}))
	c.watchInvariants()
	c.awaitRestoreTool()
	c.Expect(bed.Signal(c.pod(c.memberNames()[0]), "etcd-launcher", syscall.SIGKILL)).To(gomega.Succeed())
	c.awaitRestoreTool()
	c.deletePod(c.memberNames()[0], true)
	c.awaitReady(1)
	c.expectRestored(p)
	c.expectFetchedOnce()
	c.expectRestored(p)
}

// awaitRestoreTool waits until the launcher runs the agent or etcdutl in the Pod of the first member.
func (c *cluster) awaitRestoreTool() {
	c.t.Helper()
	c.Eventually(func() bool {
		var members v1alpha2.EtcdMemberList
		if testbed.List(c.ctx, &members, c.selectOwn()...) != nil || len(members.Items) == 0 {
			return false
		}
		pod := &corev1.Pod{}
		if testbed.Get(c.ctx, client.ObjectKeyFromObject(&members.Items[0]), pod) != nil {
			return false
		}
		agents, _ := bed.Processes(pod, "restore-agent")
		tools, _ := bed.Processes(pod, "etcdutl")
		return len(agents)+len(tools) > 0
	}).WithTimeout(waitLimit).WithPolling(5*time.Millisecond).Should(gomega.BeTrue(), "the restore runs")
}

// TestClusterWaitsForItsSnapshot creates a cluster before the EtcdSnapshot that it refers to. Its status reports what
// it waits for.
func TestClusterWaitsForItsSnapshot(t *testing.T) {
	parallel(t, 2)
	old := newCluster(t, replicas(1))
	old.awaitReady(1)
	p := old.writeAndSnapshotDirectly(anonymous)
	c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: old.namespace, name: "new"}
	c.create(replicas(1), restoredFromSnapshot("now"))
	c.awaitNotReady(v1alpha2.ReasonRestoring, "waiting for EtcdSnapshot now")
	c.Expect(c.members()).To(gomega.BeEmpty())
	var services corev1.ServiceList
	c.Expect(testbed.List(c.ctx, &services, c.selectOwn()...)).To(gomega.Succeed())
	c.Expect(services.Items).To(gomega.BeEmpty())
	restoreCase{store: "an EtcdSnapshot"}.saveSnapshot(old, p)
	c.awaitReady(1)
	c.expectRestored(p)
	restore := c.members()[0].Spec.Restore
	c.Expect(restore.Snapshot).To(gomega.Equal("now"))
	c.Expect(strings.HasPrefix(restore.Artifact.Checksum, "sha256:")).To(gomega.BeTrue())
}
