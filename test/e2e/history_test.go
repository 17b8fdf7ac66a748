//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// TestHistoryIsDroppedBeforeTheDatabaseIsFull has no retention, and overwrites 100 keys until five times the quota is written.
func TestHistoryIsDroppedBeforeTheDatabaseIsFull(t *testing.T) {
	parallel(t, 3)
	const quota, size = 32 << 20, 16_000
	d := newBucketCluster(t, withSize("2Gi"), func(o *v1alpha2.EtcdCluster) {
		o.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(quota))}
	})
	d.awaitReady(3)
	d.archiveTo(d.bucket.Location("often", true))
	d.awaitTimeline()
	etcd, pods := d.dial(endpoint(d.pod(d.memberNames()[0]))), d.podUIDs()
	first, err := etcd.Put(d.callContext(), "first", "")
	d.Expect(err).NotTo(gomega.HaveOccurred())
	var seen atomic.Int64
	go func() {
		for answer := range etcd.Watch(d.ctx, "hot/", clientv3.WithPrefix(), clientv3.WithRev(first.Header.Revision)) {
			seen.Add(int64(len(answer.Events)))
		}
	}()

	// The first filling is slow, because an idle operator looks only every 30 s.
	const writes = 5 * quota / size
	pace := time.NewTicker(40 * time.Millisecond)
	for n := range writes {
		if n == quota/size {
			pace.Reset(20 * time.Millisecond)
		}
		<-pace.C
		d.Expect(etcd.Put(d.callContext(), fmt.Sprint("hot/", n%100), strings.Repeat("x", size))).Error().NotTo(gomega.HaveOccurred())
	}

	d.await("the watch has seen every write", func() { d.Expect(seen.Load()).To(gomega.BeEquivalentTo(writes)) })
	d.Expect(etcd.Get(d.callContext(), "first", clientv3.WithRev(first.Header.Revision))).Error().
		To(gomega.MatchError(gomega.ContainSubstring("compacted")))
	d.awaitEvent("DroppingHistory")
	t.Logf("the largest file has %s", d.get().Status.DBSize)
	d.Expect(d.podUIDs()).To(gomega.Equal(pods))
	d.proveArchive()
}
