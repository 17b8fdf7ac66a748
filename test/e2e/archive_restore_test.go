//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

func (d *bucketCluster) archiveTo(at v1alpha2.SnapshotLocation) {
	d.t.Helper()
	d.schedule("@every 24h", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
		spec.Continuous, spec.Destination = &v1alpha2.ContinuousBackup{}, at
	})
}

// awaitTimeline waits until the archive follows the present cluster ID.
func (d *bucketCluster) awaitTimeline() {
	d.t.Helper()
	d.awaitFor(archiveLimit, "the present timeline can be restored", func() {
		st := d.getSchedule().Status
		d.Expect(st.Continuous).NotTo(gomega.BeNil(), "%+v", st)
		d.Expect(st.Continuous.Timeline).To(gomega.Equal(d.get().Status.ClusterID))
		d.Expect(st.Continuous.RestorableSince).NotTo(gomega.BeNil(), "%+v", st)
	})
	d.awaitArchiveReason("Following", 0)
}

// awaitArchived waits until the plugin finds a point.
func (c *cluster) awaitArchived(flag, value string) {
	c.t.Helper()
	c.awaitFor(time.Minute, "the archive reaches "+value, func() {
		out, err := c.tryPlugin("restore", c.name, "--in-place", flag, value)
		c.Expect(err).NotTo(gomega.HaveOccurred())
		c.Expect(out).To(gomega.ContainSubstring("the restore point is revision"))
	})
}

func (c *cluster) restoreFromBucket(at v1alpha2.SnapshotLocation, more ...string) {
	c.t.Helper()
	from := strings.Fields(strings.ReplaceAll(backup.FlagsFor(task.FolderOf(at)), "'", ""))
	c.t.Log(c.runPlugin(append(append([]string{"restore", c.name, "--yes"}, from...), more...)...))
}

func (c *cluster) dataOfSecret(name string) map[string][]byte {
	c.t.Helper()
	s := &corev1.Secret{}
	c.Expect(testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: name}, s)).To(gomega.Succeed())
	return s.Data
}

// connectAPIServer starts a kube-apiserver that logs in with the operator's certificate.
func (w *watchedObject) connectAPIServer() (stop func()) {
	w.t.Helper()
	server := &envtest.Environment{ControlPlaneStartTimeout: waitLimit, BinaryAssetsDirectory: testbed.Programs()}
	flags, pair := server.ControlPlane.GetAPIServer().Configure(), w.dataOfSecret(identity.OperatorClientName(w.name))
	flags.Set("etcd-servers", strings.Replace(w.forward(), "http:", "https:", 1))
	flags.Set("etcd-compaction-interval", "0") // the compactor panics after the restore of data without compact_rev_key
	for flag, data := range map[string][]byte{
		"etcd-cafile": []byte(w.connectionMap().Data["ca.crt"]), "etcd-certfile": pair["tls.crt"], "etcd-keyfile": pair["tls.key"],
	} {
		file := filepath.Join(w.t.TempDir(), flag)
		w.Expect(os.WriteFile(file, data, 0o600)).To(gomega.Succeed())
		flags.Set(flag, file)
	}
	config, err := server.Start()
	w.Expect(err).NotTo(gomega.HaveOccurred())
	stop = func() { _ = server.Stop() }
	w.t.Cleanup(stop)
	w.kube, err = client.New(config, client.Options{})
	w.Expect(err).NotTo(gomega.HaveOccurred())
	return stop
}

// replaceNamespace deletes the namespace, and creates an empty one of its name.
func (c *cluster) replaceNamespace() {
	c.t.Helper()
	old, key := &corev1.Namespace{}, client.ObjectKey{Name: c.namespace}
	c.Expect(testbed.Get(c.ctx, key, old)).To(gomega.Succeed())
	empty := &corev1.Namespace{Name: old.Name, Labels: old.Labels, Annotations: old.Annotations}
	c.Expect(testbed.DeleteNamespace(c.ctx, old)).To(gomega.Succeed())
	c.await("the namespace is gone", func() {
		c.Expect(apierrors.IsNotFound(testbed.Get(c.ctx, key, &corev1.Namespace{}))).To(gomega.BeTrue())
	})
	c.Expect(testbed.Create(c.ctx, empty)).To(gomega.Succeed())
}

func TestDeletedObjectsAndADeletedNamespaceComeBackFromTheArchive(t *testing.T) {
	parallel(t, 3)
	c := newClusterWithAuth(t, autoTLS, authenticated, replicas(1))
	d := &bucketCluster{cluster: c, bucket: c.newBucket()}
	at := d.bucket.Location("main", true)
	at.EncryptionSecretRef = &corev1.LocalObjectReference{Name: "keys"}
	at.RequireEncryption = true
	key, err := age.GenerateHybridIdentity()
	c.Expect(err).NotTo(gomega.HaveOccurred())
	giveAccess := func() {
		c.writeStoreSecret(d.bucket, nil)
		c.Expect(testbed.Create(c.ctx, &corev1.Secret{
			Namespace: c.namespace, Name: "keys", StringData: map[string]string{task.KeysFile: key.String()},
		})).To(gomega.Succeed())
	}
	giveAccess()
	first := c.awaitReady(1).Status.ClusterID
	d.archiveTo(at)
	d.awaitTimeline()

	w := &watchedObject{cluster: c}
	stop := w.connectAPIServer()
	w.write("saved")
	w.expect("saved") // takes three seconds
	before := time.Now().Add(-time.Second).UTC().Format(time.RFC3339)
	c.Expect(w.kube.DeleteAllOf(c.ctx, &corev1.ConfigMap{}, client.InNamespace("default"))).To(gomega.Succeed())
	w.expect("")
	c.awaitArchived("--until", before)
	t.Log(c.runPlugin("restore", c.name, "--in-place", "--until", before, "--apply"))
	w.expect("saved")
	c.Expect(c.awaitReady(1).Status.RestoredFrom).To(gomega.HaveField("Timeline", first))

	d.awaitTimeline()
	w.write("in the second timeline")
	c.awaitArchived("--until-revision", w.newest)
	stop()
	c.replaceNamespace()
	giveAccess()
	c.restoreFromBucket(at)
	c.awaitReady(1)
	c.awaitAuth("True")
	for _, user := range []string{"root", "app"} {
		c.Expect(c.doAs(account{user, string(c.dataOfSecret(user)["password"])}, putKey("/app/a"))).To(gomega.Succeed(), user)
	}
	w.connectAPIServer()
	w.expect("in the second timeline")
	w.write("with a higher revision")
}

func TestClusterWithoutVolumesRecoversFromTheArchive(t *testing.T) {
	parallel(t, 3)
	d := newBucketCluster(t)
	d.awaitReady(3)
	at := d.bucket.Location("main", true)
	d.archiveTo(at)
	d.awaitTimeline()
	w := &busyCluster{d.cluster, d.startLoad()}

	t.Log("a point that the archive lacks stops no member")
	members, token := w.memberNames(), intent.RecoveryToken(intent.RestoreToken, w.get().UID, 1)
	request := v1alpha2.RecoverySpec{Token: token, Source: &at, Until: &v1alpha2.ArchiveTarget{Revision: 1 << 40}}
	w.Expect(w.patchSpec(map[string]any{"recovery": request})).To(gomega.Succeed())
	w.awaitFor(archiveLimit, "the restore fails", func() {
		w.Expect(w.get().Status.Recovery).To(gomega.And(gomega.Not(gomega.BeNil()), gomega.HaveField("Phase", v1alpha2.RecoveryFailed)))
	})
	w.Expect(w.get().Status.Recovery.Message).To(gomega.ContainSubstring("you can restore revision"))
	w.Expect(w.memberNames()).To(gomega.Equal(members))
	w.Expect(w.patchSpec(map[string]any{"recovery": nil})).To(gomega.Succeed())

	archived := w.load.Journal.Acked()
	deleted := w.writeKeys(account{})
	w.awaitArchived("--until-revision", strconv.FormatInt(deleted, 10))
	w.Expect(w.runPlugin("archive", w.name, "--changes", "key-")).To(gomega.ContainSubstring("key-0"))
	out := w.runPlugin("restore-keys", w.name, "--prefix", "key-", "--until-revision", strconv.FormatInt(deleted-1, 10), "--apply")
	w.Expect(out).To(gomega.ContainSubstring("key-0"))

	w.breakVolumes(map[string]func(string) error{members[0]: bed.Wipe, members[1]: bed.Wipe, members[2]: bed.Wipe})
	w.awaitQuorumLoss()
	w.awaitFor(archiveLimit, "the plan has the archive", func() {
		w.Expect(w.get().Status.QuorumLoss.Data).To(gomega.HaveField("Kind", v1alpha2.DataInArchive))
	})
	w.recover(3, "--expect", task.URI(task.FolderOf(at)))
	w.expectKeys(archived)
}
