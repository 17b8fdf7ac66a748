//go:build e2e

package e2e

import (
	"fmt"
	"sync"
	"testing"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// TestLearnersJoinAnIdleClusterWithALongLog covers a problem of etcd. A learner that is more than 5000 entries behind receives a snapshot,
// and etcd then replaces its connections. The learner may lose its first request that way, and becomes ready only after the next write. In
// an idle cluster, the operator must cause that write itself.
func TestLearnersJoinAnIdleClusterWithALongLog(t *testing.T) {
	parallel(t, 3)
	c := newCluster(t)
	c.awaitReady(3)
	const entries = 6000
	c.writeEntries(entries)
	w := &busyCluster{cluster: c}
	for range 3 { // not every learner loses its first request
		victim := follower(c)
		w.expectReplacement(victim, v1alpha2.FailureRequested, func() { w.requestReplacement(victim) })
	}
	w.Expect(w.replacements()).To(gomega.HaveEach(gomega.HaveSuffix(v1alpha2.FailureRequested)))
	etcd := c.dialAll()
	stored, err := etcd.Get(t.Context(), "fill/", clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		t.Fatal(err)
	}
	if stored.Count != entries {
		t.Errorf("%d of %d entries remain", stored.Count, entries)
	}
}

// writeEntries writes the given number of keys below fill/, each as its own entry in etcd's log.
func (c *cluster) writeEntries(entries int) {
	c.t.Helper()
	etcd, next := c.dialAll(), make(chan int)
	var writers sync.WaitGroup
	for range 32 {
		writers.Go(func() {
			for n := range next {
				if _, err := etcd.Put(c.t.Context(), fmt.Sprintf("fill/%d", n), "value"); err != nil {
					c.t.Error(err)
				}
			}
		})
	}
	for n := range entries {
		next <- n
	}
	close(next)
	writers.Wait()
}
