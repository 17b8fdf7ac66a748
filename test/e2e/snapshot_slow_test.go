//go:build e2e

package e2e

import (
	"crypto/rand"
	"strconv"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// TestSlowStoreStopsNoWrites takes a snapshot while the store accepts only 16 KiB/s and all data is overwritten twice.
// etcd's quota is twice the size of the data. If the snapshot prevented etcd from reusing freed space, the database would exceed
// the quota.
func TestSlowStoreStopsNoWrites(t *testing.T) {
	parallel(t, 1)
	const keys = 48
	c := newCluster(t, replicas(1), func(o *v1alpha2.EtcdCluster) {
		o.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(2 * keys << 20))}
	})
	c.awaitReady(1)
	etcd, written := c.dialAll(), 0
	write := func() {
		noise := make([]byte, 1<<20)
		_, _ = rand.Read(noise)
		put, err := etcd.Put(c.callContext(), strconv.Itoa(written%keys), string(noise))
		c.Expect(err).NotTo(gomega.HaveOccurred(), "after %d MiB", written)
		if _, err := etcd.Compact(c.callContext(), put.Header.Revision, clientv3.WithCompactPhysical()); err != nil {
			t.Fatalf("compact: %v", err)
		}
		written++
	}
	for written < keys {
		write()
	}
	_, relay, at := c.newRelayedBucket()
	relay.Slow(16 << 10)
	c.createSnapshot("now", at, nil)
	c.await("etcd has sent the snapshot to the agent", func() { // until then, even a fast store would let the database grow
		c.Expect(testbed.Logs(c.ctx, &c.pods()[0])).To(gomega.ContainSubstring("successfully sent database snapshot to client"))
	})
	for written < 3*keys {
		write()
		time.Sleep(100 * time.Millisecond) // etcd frees pages with each commit
	}
	c.Expect(c.snapshot("now").Status.Phase).NotTo(gomega.Equal(v1alpha2.SnapshotComplete), "the store was not slow")
	relay.Slow(0)
	c.awaitComplete("now")
	c.awaitReady(1)
}
