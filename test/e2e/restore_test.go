//go:build e2e

package e2e

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/onsi/gomega"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// restoredFrom creates the cluster from a stored snapshot.
func restoredFrom(source v1alpha2.SnapshotLocation) option {
	return func(o *v1alpha2.EtcdCluster) {
		o.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{Source: &source}}
	}
}

func withVersion(v string) option { return func(o *v1alpha2.EtcdCluster) { o.Spec.Version = v } }

// savedState describes a snapshot and the data in it.
type savedState struct {
	snapshot []byte
	revision int64 // of the write that followed the snapshot
	lease    clientv3.LeaseID
	who      account // account with access to everything
	users    []string
}

// writeAndSnapshotDirectly writes data and takes a snapshot of it with etcd's client, without the operator. Then it writes the key "late",
// which is not in the snapshot.
func (c *cluster) writeAndSnapshotDirectly(who account) *savedState {
	c.t.Helper()
	p := &savedState{who: who}
	c.Expect(c.doAs(who, func(ctx context.Context, etcd *clientv3.Client) error {
		lease, err := etcd.Grant(ctx, 3600)
		if err != nil {
			return err
		}
		p.lease = lease.ID
		for _, put := range []struct {
			key, value string
			options    []clientv3.OpOption
		}{{"a", "1", nil}, {"b", "1", nil}, {"a", "2", nil}, {"leased", "x", []clientv3.OpOption{clientv3.WithLease(lease.ID)}}} {
			if _, err := etcd.Put(ctx, put.key, put.value, put.options...); err != nil {
				return err
			}
		}
		if _, err = etcd.Delete(ctx, "b"); err != nil {
			return err
		}
		if users, err := etcd.UserList(ctx); err == nil {
			p.users = users.Users
		}
		stream, err := etcd.Snapshot(c.ctx) // a large snapshot takes longer than callLimit
		if err != nil {
			return err
		}
		defer stream.Close()
		if p.snapshot, err = io.ReadAll(stream); err != nil {
			return err
		}
		after, err := etcd.Put(c.callContext(), "late", "x")
		if err == nil {
			p.revision = after.Header.Revision
		}
		return err
	})).To(gomega.Succeed())
	return p
}

// expectRestored verifies that the cluster has exactly the data of the snapshot. Watches that continue from before the restore
// must fail, because they would miss changes.
func (c *cluster) expectRestored(p *savedState) {
	c.t.Helper()
	c.Expect(c.doAs(p.who, func(ctx context.Context, etcd *clientv3.Client) error {
		all, err := etcd.Get(ctx, "", clientv3.WithPrefix(), clientv3.WithKeysOnly())
		if err != nil {
			return err
		}
		var keys []string
		for _, kv := range all.Kvs {
			keys = append(keys, string(kv.Key))
		}
		c.Expect(keys).To(gomega.Equal([]string{"a", "leased"}))
		c.Expect(all.Header.Revision).To(gomega.BeNumerically(">", p.revision+900_000_000)) // a restore raises the revision
		a, err := etcd.Get(ctx, "a")
		if err != nil {
			return err
		}
		c.Expect(string(a.Kvs[0].Value)).To(gomega.Equal("2"))
		lease, err := etcd.TimeToLive(ctx, p.lease, clientv3.WithAttachedKeys())
		if err != nil {
			return err
		}
		c.Expect(lease.TTL).To(gomega.BeNumerically(">", 0))
		c.Expect(lease.Keys).To(gomega.Equal([][]byte{[]byte("leased")}))
		if users, err := etcd.UserList(ctx); err == nil {
			c.Expect(users.Users).To(gomega.Equal(p.users))
		}
		c.await("a watch from before the restore fails with ErrCompacted", func() { // a member may not know a new authentication token yet
			watched := <-etcd.Watch(ctx, "a", clientv3.WithRev(p.revision+1))
			c.Expect(watched.Err()).To(gomega.MatchError(rpctypes.ErrCompacted))
		})
		return nil
	})).To(gomega.Succeed())
}

// anonymous connects without authentication.
var anonymous = account{}

// recreate deletes the EtcdCluster and creates it again with the same name, without waiting for its remaining objects. Backup tools do the
// same when they restore a cluster.
func (c *cluster) recreate(options ...option) {
	c.t.Helper()
	c.giveUpVolumes()
	o := c.get()
	c.Expect(testbed.Delete(c.ctx, o)).To(gomega.Succeed())
	c.await("the EtcdCluster is deleted", func() {
		err := testbed.Get(c.ctx, client.ObjectKeyFromObject(o), &v1alpha2.EtcdCluster{})
		c.Expect(client.IgnoreNotFound(err)).NotTo(gomega.HaveOccurred())
		c.Expect(err).To(gomega.HaveOccurred())
	})
	c.create(options...)
}

func (c *cluster) newBucket() *bed.Bucket {
	c.t.Helper()
	b, err := testbed.Bucket(c.t)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	return b
}

// writeStoreSecret creates or updates the Secret with the credentials of the store.
func (c *cluster) writeStoreSecret(b *bed.Bucket, change func(*corev1.Secret)) {
	c.t.Helper()
	s, err := b.Secret(c.namespace)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	if change != nil {
		change(s)
	}
	if err := testbed.Update(c.ctx, s); err != nil {
		c.Expect(testbed.Create(c.ctx, s)).To(gomega.Succeed())
	}
}

// createSharedPVC creates a PVC for snapshots and returns its name and its folder on this machine.
func (c *cluster) createSharedPVC() (claim, dir string) {
	c.t.Helper()
	class, err := testbed.SharedVolumes(c.t, 1)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	o := &corev1.PersistentVolumeClaim{
		Namespace: c.namespace, Name: "backups",
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}, StorageClassName: &class,
			Resources: corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
		},
	}
	c.Expect(testbed.Create(c.ctx, o)).To(gomega.Succeed())
	return o.Name, testbed.SharedDir(class, 0)
}

// storeFile writes a file into the folder of a PVC.
func (c *cluster) storeFile(dir, file string, data []byte) {
	c.t.Helper()
	path := filepath.Join(dir, file)
	c.Expect(os.MkdirAll(filepath.Dir(path), 0o755)).To(gomega.Succeed())
	c.Expect(os.WriteFile(path, data, 0o644)).To(gomega.Succeed())
}

// awaitNotReady waits until Ready is False with this reason, and its message contains word.
func (c *cluster) awaitNotReady(reason, word string) {
	c.t.Helper()
	began := time.Now()
	c.await(reason+" is reported", func() {
		c.Expect(condition(c.get(), v1alpha2.ConditionReady)).To(gomega.And(gomega.HavePrefix("False "+reason), gomega.ContainSubstring(word)))
	})
	c.t.Logf("%s after %.1f s: %s", reason, time.Since(began).Seconds(), condition(c.get(), v1alpha2.ConditionReady))
}

// TestDeletedClusterIsRestoredUnderItsName saves a cluster with one member, TLS and users to S3, deletes it, and restores it with three
// members.
func TestDeletedClusterIsRestoredUnderItsName(t *testing.T) {
	parallel(t, 3)
	c := newClusterWithAuth(t, encryptedOnly, authenticated, replicas(1))
	c.awaitReady(1)
	root := account{"root", "root-first"}
	p := c.writeAndSnapshotDirectly(root)
	before := c.get()

	store := c.newBucket()
	c.writeStoreSecret(store, nil)
	c.Expect(store.Put(c.ctx, "db/now.db", p.snapshot)).To(gomega.Succeed())
	c.recreate(encryptedOnly, authenticated, replicas(3), restoredFrom(store.Location("db/now.db", true)))
	now := c.awaitReady(3)
	c.Expect(now.Status.ClusterID).NotTo(gomega.Equal(before.Status.ClusterID))
	c.expectRestored(p)
	c.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Bootstrap = nil })
	c.awaitReady(3)
	c.Expect(c.doAs(account{"app", "app-first"}, putKey("/app/a"))).To(gomega.Succeed())
	c.Expect(c.doAs(anonymous, putKey("a"))).To(gomega.MatchError(rpctypes.ErrUserEmpty))
	c.expectFetchedOnce()
	c.createSnapshot("after-the-restore", store.Location("db", false), nil)
	c.awaitComplete("after-the-restore")
}

// expectFetchedOnce verifies that only the member that founded the cluster restores the snapshot. Unless its data is in memory, it also
// deletes the Pod of that member: the next Pod must not fetch the snapshot again.
func (c *cluster) expectFetchedOnce() {
	c.t.Helper()
	for _, m := range c.members() {
		c.Expect(m.Spec.Restore != nil).To(gomega.Equal(m.Spec.Bootstrap), m.Name)
	}
	first := slices.IndexFunc(c.members(), func(m v1alpha2.EtcdMember) bool { return m.Spec.Bootstrap })
	name := c.members()[first].Name
	if c.get().Spec.Storage.Medium == v1alpha2.StorageMediumMemory {
		return
	}
	c.deletePod(name, true)
	for _, init := range c.pod(name).Spec.InitContainers {
		c.Expect(init.Name).To(gomega.Equal("install-launcher"), "init containers of the second Pod")
	}
	c.awaitReady(int32(len(c.members())))
}

// TestRestoreReportsMistakesAndContinuesWhenTheyAreCorrected starts a restore with several mistakes. Each is reported, and the
// restore continues as soon as it is corrected.
func TestRestoreReportsMistakesAndContinuesWhenTheyAreCorrected(t *testing.T) {
	parallel(t, 2)
	old := newCluster(t, replicas(1))
	old.awaitReady(1)
	p := old.writeAndSnapshotDirectly(anonymous)

	store := old.newBucket()
	c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: old.namespace, name: "new"}
	c.create(replicas(1), memory, restoredFrom(store.Location("db/now.db", false)))
	c.watchInvariants()
	c.awaitNotReady(v1alpha2.FailureRestore, "Secret s3")
	c.writeStoreSecret(store, func(s *corev1.Secret) { s.Data["AWS_SECRET_ACCESS_KEY"] = []byte("it is not this one") })
	c.awaitNotReady(v1alpha2.FailureRestore, "StoreAccessDenied")
	c.writeStoreSecret(store, nil)
	c.awaitNotReady(v1alpha2.FailureRestore, "SnapshotMissing")

	flipped := slices.Clone(p.snapshot)
	flipped[len(flipped)/2] ^= 1
	c.Expect(store.Put(c.ctx, "db/now.db", flipped)).To(gomega.Succeed())
	c.retryFetch(store)
	c.awaitNotReady(v1alpha2.FailureRestore, "SnapshotDamaged")
	c.deletePod(c.memberNames()[0], true)

	c.Expect(store.Put(c.ctx, "db/now.db", p.snapshot)).To(gomega.Succeed())
	c.retryFetch(store)
	c.awaitReady(1)
	c.expectRestored(p)
}

// retryFetch changes the Secret of the store, so that the operator retries at once. Otherwise the test would wait for the kubelet, which
// retries with growing delays.
func (c *cluster) retryFetch(b *bed.Bucket) {
	c.t.Helper()
	c.writeStoreSecret(b, func(s *corev1.Secret) { s.Annotations = map[string]string{"hurry": time.Now().String()} })
}

// TestSnapshotOfANewerMinorVersionIsRefused tries to restore a snapshot of etcd 3.7 into a cluster of etcd 3.6. The restore continues as
// soon as the version is corrected.
func TestSnapshotOfANewerMinorVersionIsRefused(t *testing.T) {
	parallel(t, 2)
	old := newCluster(t, replicas(1), withVersion("3.7.5"))
	old.awaitReady(1)
	p := old.writeAndSnapshotDirectly(anonymous)
	claim, dir := old.createSharedPVC()
	old.storeFile(dir, "db/now.db", p.snapshot)
	source := v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: claim, SubPath: "db/now.db"}}

	c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: old.namespace, name: "new"}
	c.create(replicas(1), restoredFrom(source))
	c.awaitNotReady(v1alpha2.FailureSnapshotTooNew, "spec.version")
	c.Expect(condition(c.get(), v1alpha2.ConditionStalled)).To(gomega.HavePrefix("True"))

	c.change(withVersion("3.7.5"))
	c.awaitReady(1)
	c.expectRestored(p)
	c.await("the Pod no longer mounts the claim with the snapshot", func() {
		for _, v := range c.pod(c.memberNames()[0]).Spec.Volumes {
			c.Expect(v.PersistentVolumeClaim == nil || v.PersistentVolumeClaim.ClaimName != claim).To(gomega.BeTrue())
		}
	})
	c.awaitReady(1)
	c.expectRestored(p)
}
