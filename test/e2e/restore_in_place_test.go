//go:build e2e

package e2e

import (
	"context"
	"io"
	"net"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// forward accepts connections on loopback and forwards each one to the first member that accepts it. So a program keeps one address for
// the cluster, as through its Service.
func (c *cluster) forward() (url string) {
	c.t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			go c.forwardConnection(in)
		}
	}()
	return "http://" + l.Addr().String()
}

func (c *cluster) forwardConnection(in net.Conn) {
	defer in.Close()
	all, err := c.endpoints(c.ctx)
	if err != nil {
		return
	}
	for _, e := range all {
		out, err := net.DialTimeout("tcp", e, callLimit)
		if err != nil {
			continue
		}
		defer out.Close()
		go func() {
			_, _ = io.Copy(out, in)
			_ = out.Close()
		}()
		_, _ = io.Copy(in, out)
		return
	}
}

// TestRestoreInPlaceShowsNoOldObjects runs a kube-apiserver that stores its objects in the cluster. Its watch cache must never keep objects
// from before a restore. The test restores the same snapshot twice, and then goes back to the data that the last restore has replaced.
func TestRestoreInPlaceShowsNoOldObjects(t *testing.T) {
	parallel(t, 3)
	c := newCluster(t)
	c.awaitReady(3)
	server := &envtest.Environment{ControlPlaneStartTimeout: waitLimit, BinaryAssetsDirectory: testbed.Programs()}
	server.ControlPlane.GetAPIServer().Configure().Set("etcd-servers", c.forward()) // instead of envtest's own etcd
	// Its compactor panics after the restore of data without compact_rev_key.
	server.ControlPlane.GetAPIServer().Configure().Set("etcd-compaction-interval", "0")
	config, err := server.Start()
	c.Expect(err).NotTo(gomega.HaveOccurred())
	t.Cleanup(func() { _ = server.Stop() })
	kube, err := client.New(config, client.Options{})
	c.Expect(err).NotTo(gomega.HaveOccurred())

	w := &watchedObject{cluster: c, kube: kube}
	w.write("saved")
	c.runPlugin("schedule", "set", c.name, "--every", "12h", "--keep", "5")
	c.runPlugin("snapshot", "create", c.name, "--name", "saved", "--wait")
	w.write("later")
	w.expect("later")
	for _, from := range []string{"saved", "pvc://main-snapshots/saved.db"} {
		t.Log(c.runPlugin("restore", c.name, "--in-place", "--from", from, "--apply"))
		w.expect("saved")
		w.write("after the restore")
		w.expect("after the restore")
		c.awaitReady(3)
	}
	t.Log(c.runPlugin("restore", c.name, "--in-place", "--from", "previous", "--apply"))
	w.expect("after the restore")
	c.awaitReady(3)
}

// TestRestoreInPlaceFromAnS3Store sets every field of spec.recovery.source.s3. The store uses TLS with a CA of its own.
func TestRestoreInPlaceFromAnS3Store(t *testing.T) {
	parallel(t, 3)
	c := newBucketCluster(t)
	c.awaitReady(3)
	saved := c.writeAndSnapshotDirectly(anonymous)
	c.Expect(c.bucket.Put(c.ctx, "saved.db", saved.snapshot)).To(gomega.Succeed())
	reader := &corev1.ServiceAccount{Namespace: c.namespace, Name: "reader"}
	c.Expect(testbed.Create(c.ctx, reader)).To(gomega.Succeed())
	s3 := c.bucket.Location("saved.db", true).S3
	t.Log(c.runPlugin("restore", c.name, "--in-place", "--apply", "--from", "s3://"+s3.Bucket+"/"+s3.Key, "--endpoint", s3.Endpoint,
		"--region", s3.Region, "--credentials", s3.CredentialsSecretRef.Name, "--ca", s3.CASecretRef.Name, "--service-account", reader.Name))
	c.awaitReady(3)
	c.expectRestored(saved)

	t.Log("a source may be a copy of a destination, with settings that only uploads use")
	formerID, at := c.get().Status.ClusterID, c.bucket.Location("saved.db", true)
	at.S3.ServerSideEncryption = v1alpha2.S3Encryption{Algorithm: "aws:kms", KMSKeyID: "alias/etcd"}
	c.change(func(o *v1alpha2.EtcdCluster) {
		o.Spec.Recovery = &v1alpha2.RecoverySpec{Token: intent.RecoveryToken(intent.RestoreToken, o.UID, time.Now().Unix()), Source: &at}
	})
	c.awaitFor(archiveLimit, "the members are replaced", func() {
		c.Expect(c.get().Status.ClusterID).NotTo(gomega.BeElementOf("", formerID))
	})
	c.awaitReady(3)
	c.expectRestored(saved)
}

// watchedObject is an object in a kube-apiserver. Its resource version may only grow.
type watchedObject struct {
	*cluster
	kube   client.Client
	newest string // highest resource version so far
}

func (w *watchedObject) write(value string) {
	w.t.Helper()
	w.await("the API server accepts "+value, func() {
		o := &corev1.ConfigMap{Namespace: "default", Name: "watched", Data: map[string]string{"value": value}}
		if err := w.kube.Update(w.ctx, o); err != nil {
			w.Expect(w.kube.Create(w.ctx, o)).To(gomega.Succeed())
		}
		w.Expect(isHigher(o.ResourceVersion, w.newest)).To(gomega.BeTrue(), "%s after %s", o.ResourceVersion, w.newest)
		w.newest = o.ResourceVersion
	})
}

// expect waits until the watch cache has the value, and verifies that the value stays for 3 s.
func (w *watchedObject) expect(value string) {
	w.t.Helper()
	w.await("the watch cache has "+value, func() { w.Expect(w.cached(w.ctx)).To(gomega.Equal(value)) })
	w.Consistently(func() (string, error) { return w.cached(w.ctx) }, "3s", "100ms").Should(gomega.Equal(value))
}

// cached returns the value that the API server has in its watch cache. A list with resource version 0 is served from that cache.
func (w *watchedObject) cached(ctx context.Context) (string, error) {
	var list corev1.ConfigMapList
	err := w.kube.List(ctx, &list, client.InNamespace("default"), &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: "0"}})
	for _, o := range list.Items {
		if o.Name == "watched" {
			return o.Data["value"], err
		}
	}
	return "", err
}

// isHigher reports whether resource version a is higher than b. Both are decimal numbers.
func isHigher(a, b string) bool { return len(a) > len(b) || len(a) == len(b) && a > b }
