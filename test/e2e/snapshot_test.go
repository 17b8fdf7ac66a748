//go:build e2e

package e2e

import (
	"context"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// createSnapshot creates an EtcdSnapshot of the cluster.
func (c *cluster) createSnapshot(name string, to v1alpha2.SnapshotLocation, set func(*v1alpha2.EtcdSnapshotSpec)) {
	c.t.Helper()
	o := &v1alpha2.EtcdSnapshot{
		Namespace: c.namespace, Name: name,
		Spec: v1alpha2.EtcdSnapshotSpec{Destination: to},
	}
	o.Spec.ClusterRef.Name = c.name
	if set != nil {
		set(&o.Spec)
	}
	c.Expect(testbed.Create(c.ctx, o)).To(gomega.Succeed())
}

func (c *cluster) snapshot(name string) *v1alpha2.EtcdSnapshot {
	c.t.Helper()
	o := &v1alpha2.EtcdSnapshot{}
	c.Expect(testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: name}, o)).To(gomega.Succeed())
	return o
}

// awaitSnapshot waits until a snapshot is in a phase, and one of its conditions has this reason and a message that contains word.
func (c *cluster) awaitSnapshot(name string, phase v1alpha2.SnapshotPhase, kind, reason, word string) *v1alpha2.EtcdSnapshot {
	c.t.Helper()
	began := time.Now()
	var o *v1alpha2.EtcdSnapshot
	c.await("snapshot "+name+" is "+string(phase)+" with "+kind+" "+reason, func() {
		o = c.snapshot(name)
		is := meta.FindStatusCondition(o.Status.Conditions, kind)
		c.Expect(is).NotTo(gomega.BeNil())
		c.Expect(is.Reason + ": " + is.Message).To(gomega.And(gomega.HavePrefix(reason+": "), gomega.ContainSubstring(word)))
		c.Expect(o.Status.Phase).To(gomega.Equal(phase))
		c.Expect(o.Status.Artifact != nil).To(gomega.Equal(phase == v1alpha2.SnapshotComplete), "artifact")
	})
	c.t.Logf("snapshot %s: %s %s after %.1f s", name, kind, reason, time.Since(began).Seconds())
	return o
}

func (c *cluster) awaitComplete(name string) *v1alpha2.EtcdSnapshot {
	c.t.Helper()
	return c.awaitSnapshot(name, v1alpha2.SnapshotComplete, v1alpha2.ConditionReady, "Complete", "stored and read back")
}

// verifySnapshot requests a verification, and waits until condition Verified has this reason.
func (c *cluster) verifySnapshot(name, reason string) {
	c.t.Helper()
	_, err := testbed.Kubectl(c.t, "annotate", "etcdsnapshot/"+name, "--namespace="+c.namespace, "--overwrite",
		v1alpha2.AnnotationVerify+"="+strconv.FormatInt(time.Now().UnixNano(), 10))
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.awaitSnapshot(name, v1alpha2.SnapshotComplete, v1alpha2.ConditionVerified, reason, "")
}

// deleteSnapshot deletes an EtcdSnapshot and waits until it is gone.
func (c *cluster) deleteSnapshot(name string) {
	c.t.Helper()
	o := c.snapshot(name)
	c.Expect(testbed.Delete(c.ctx, o)).To(gomega.Succeed())
	c.await("snapshot "+name+" is gone", func() {
		err := testbed.Get(c.ctx, client.ObjectKeyFromObject(o), o)
		c.Expect(apierrors.IsNotFound(err)).To(gomega.BeTrue(), "%v %+v", err, o.Status.Conditions)
	})
}

func withDataDeletion(s *v1alpha2.EtcdSnapshotSpec) { s.DeletionPolicy = v1alpha2.SnapshotDelete }
func withCompression(s *v1alpha2.EtcdSnapshotSpec)  { s.Compression = v1alpha2.CompressionZstd }

// writeKeys writes 20 keys and deletes one of them. It returns the revision of the deletion.
func (c *cluster) writeKeys(who account) (revision int64) {
	c.t.Helper()
	c.Expect(c.doAs(who, func(ctx context.Context, etcd *clientv3.Client) error {
		for n := range 20 {
			if _, err := etcd.Put(ctx, "key-"+strconv.Itoa(n), "x"); err != nil {
				return err
			}
		}
		gone, err := etcd.Delete(ctx, "key-0")
		if err == nil {
			revision = gone.Header.Revision
		}
		return err
	})).To(gomega.Succeed())
	return revision
}

// expectArtifact verifies that the recorded metadata of a snapshot matches the cluster.
func (c *cluster) expectArtifact(s *v1alpha2.EtcdSnapshot, revision int64) {
	c.t.Helper()
	a, now := s.Status.Artifact, c.get()
	c.Expect(a.Revision).To(gomega.BeNumerically(">=", revision))
	c.Expect(*a.TotalKeys).To(gomega.BeNumerically(">=", 19))
	c.Expect(a.HashKV).NotTo(gomega.BeEmpty())
	c.Expect(a.ClusterID).To(gomega.Equal(now.Status.ClusterID))
	c.Expect(a.EtcdVersion).To(gomega.Equal(now.Spec.Version))
	c.Expect(c.memberNames()).To(gomega.ContainElement(a.Member))
	c.await("the cluster's status has its last snapshot", func() {
		last := c.get().Status.LastSnapshot
		c.Expect(last).NotTo(gomega.BeNil())
		c.Expect(last.Name).To(gomega.Equal(s.Name))
	})
}

// TestSecuredClusterIsSavedToS3OnceTheCredentialsWork takes a compressed snapshot of a cluster with TLS and users. At first the
// credentials of the store are missing, and then wrong.
func TestSecuredClusterIsSavedToS3OnceTheCredentialsWork(t *testing.T) {
	parallel(t, 3)
	c := newClusterWithAuth(t, autoTLS, authenticated, memory)
	store := c.newBucket()
	c.createSnapshot("now", store.Location("db", true), func(s *v1alpha2.EtcdSnapshotSpec) { withCompression(s); withDataDeletion(s) })
	c.awaitReady(3)
	revision := c.writeKeys(account{"root", "root-first"})
	c.awaitSnapshot("now", v1alpha2.SnapshotPending, v1alpha2.ConditionReady, v1alpha2.ReasonSecretMissing, "Secret s3")
	c.writeStoreSecret(store, func(s *corev1.Secret) { s.Data["AWS_SECRET_ACCESS_KEY"] = []byte("it is not this one") })
	c.awaitSnapshot("now", v1alpha2.SnapshotStarted, v1alpha2.ConditionReady, "StoreAccessDenied", "attempt 1 failed")
	c.writeStoreSecret(store, nil)
	saved := c.awaitComplete("now")
	c.expectArtifact(saved, revision)
	keys, err := store.Keys(c.ctx)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.Expect(keys).To(gomega.Equal([]string{"db/now.db.zst"}))
	c.Expect(saved.Status.Artifact.StoredBytes).To(gomega.BeNumerically("<", saved.Status.Artifact.SizeBytes))
	c.verifySnapshot("now", "Verified")

	c.deleteSnapshot("now")
	keys, err = store.Keys(c.ctx)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.Expect(keys).To(gomega.BeEmpty())
	c.expectHidden("root-first", "app-first")
}

// TestClusterWithoutTLSIsSavedToAVolume stores snapshots on a PVC. Then it damages one of them, and deletes it.
func TestClusterWithoutTLSIsSavedToAVolume(t *testing.T) {
	parallel(t, 1)
	c := newCluster(t, replicas(1), memory, withVersion("3.7.5"))
	c.awaitReady(1)
	revision := c.writeKeys(anonymous)
	c.createPVC()
	onto := v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "disk", SubPath: "a/b"}}
	c.createSnapshot("kept", onto, nil)
	c.Expect(c.awaitComplete("kept").Status.Artifact.Revision).To(gomega.BeNumerically(">=", revision))
	c.createSnapshot("now", onto, withDataDeletion)
	c.expectArtifact(c.awaitComplete("now"), revision)
	c.verifySnapshot("now", "Verified")

	dir, err := testbed.VolumeDir(c.ctx, c.namespace, "disk")
	c.Expect(err).NotTo(gomega.HaveOccurred())
	stored := filepath.Join(dir, "a/b/now.db")
	flipBit(c, stored)
	c.verifySnapshot("now", "SnapshotDamaged")
	c.deleteSnapshot("now")
	c.deleteSnapshot("kept")
	c.Expect(stored).NotTo(gomega.BeAnExistingFile())
	c.Expect(filepath.Join(dir, "a/b/kept.db")).To(gomega.BeARegularFile())
}

// createPVC creates a PVC named disk.
func (c *cluster) createPVC() {
	c.t.Helper()
	c.Expect(testbed.Create(c.ctx, &corev1.PersistentVolumeClaim{
		Namespace: c.namespace, Name: "disk",
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("64Mi")}},
		},
	})).To(gomega.Succeed())
}

// flipBit changes one bit in the middle of a file.
func flipBit(c *cluster, path string) {
	c.t.Helper()
	data, err := os.ReadFile(path)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	data[len(data)/2] ^= 1
	c.Expect(os.WriteFile(path, data, 0o644)).To(gomega.Succeed())
}

// TestSnapshotWaitsForItsStoreAndChangesNoForeignObjects starts a snapshot while the store is unreachable. It also
// verifies that a foreign object with the name of a snapshot is neither overwritten nor deleted.
func TestSnapshotWaitsForItsStoreAndChangesNoForeignObjects(t *testing.T) {
	parallel(t, 1)
	c := newCluster(t, replicas(1), memory)
	c.awaitReady(1)
	store := c.newBucket()
	c.writeStoreSecret(store, nil)
	theirs := []byte("content of another user")
	c.Expect(store.Put(c.ctx, "foreign.db", theirs)).To(gomega.Succeed())
	c.createSnapshot("foreign", store.Location("", false), withDataDeletion)
	open := c.createStoreService(store.Location("", false).S3)
	through := store.Location("", false)
	through.S3.Endpoint = "http://store." + c.namespace + ".svc:9000"
	c.createSnapshot("now", through, nil)
	c.awaitSnapshot("now", v1alpha2.SnapshotStarted, v1alpha2.ConditionReady, "StoreUnreachable", "attempt 1 failed")
	open()
	c.Expect(c.awaitComplete("now").Status.Attempts).To(gomega.BeNumerically(">", 1))

	c.awaitSnapshot("foreign", v1alpha2.SnapshotFailed, v1alpha2.ConditionReady, "ForeignObject", "foreign.db")
	c.deleteSnapshot("foreign")
	keys, err := store.Keys(c.ctx)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.Expect(keys).To(gomega.Equal([]string{"foreign.db", "now.db"}))
	left, err := store.Get(c.ctx, "foreign.db")
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.Expect(left).To(gomega.Equal(theirs))
}

// createStoreService creates a Service named store for an S3 server. It has no endpoints until open is called.
func (c *cluster) createStoreService(to *v1alpha2.S3Location) (open func()) {
	c.t.Helper()
	c.Expect(testbed.Create(c.ctx, &corev1.Service{
		Namespace: c.namespace, Name: "store",
		Spec: corev1.ServiceSpec{Ports: []corev1.ServicePort{{Name: "s3", Port: 9000}}},
	})).To(gomega.Succeed())
	at, err := url.Parse(to.Endpoint)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	port, err := strconv.ParseInt(at.Port(), 10, 32)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	return func() {
		c.t.Helper()
		c.Expect(testbed.Create(c.ctx, &discoveryv1.EndpointSlice{
			Namespace: c.namespace, Name: "store", Labels: map[string]string{discoveryv1.LabelServiceName: "store"},
			AddressType: discoveryv1.AddressTypeIPv4,
			Endpoints:   []discoveryv1.Endpoint{{Addresses: []string{at.Hostname()}}},
			Ports:       []discoveryv1.EndpointPort{{Name: new("s3"), Port: new(int32(port))}},
		})).To(gomega.Succeed())
	}
}
