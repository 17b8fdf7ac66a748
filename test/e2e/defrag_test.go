//go:build e2e

package e2e

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// fragmentDatabase writes 1 GB into the database, deletes half of it, and compacts. The database files keep their size, so half of each is
// free space. It ends with 1000 small writes, to give the disk time to finish that work.
func (w *cluster) fragmentDatabase() {
	w.t.Helper()
	const writers, values, size = 4, 1000, 256 << 10
	etcd := w.dial(endpoint(w.pod(w.memberNames()[0])))
	var all sync.WaitGroup
	for writer := range writers {
		all.Go(func() {
			for i := range values {
				key := fmt.Sprintf("fat/%d/%d", writer, i)
				for w.ctx.Err() == nil {
					if _, err := etcd.Put(w.callContext(), key, strings.Repeat("x", size)); err == nil {
						break
					}
				}
			}
		})
	}
	all.Wait()
	w.await("the history is dropped", func() {
		deleted, err := etcd.Delete(w.callContext(), "fat/0", clientv3.WithRange("fat/2"))
		w.Expect(err).NotTo(gomega.HaveOccurred())
		_, err = etcd.Compact(w.callContext(), deleted.Header.Revision)
		w.Expect(err).NotTo(gomega.HaveOccurred())
	})
	for range 1000 {
		w.await("etcd accepts writes", func() {
			_, err := etcd.Put(w.callContext(), "calm", "yes")
			w.Expect(err).NotTo(gomega.HaveOccurred())
		})
	}
}

func TestPolicyDefragmentsALargeDatabaseUnderLoad(t *testing.T) {
	parallel(t, 3)
	c := newCluster(t, replicas(3), withSize("8Gi"))
	c.awaitReady(3)
	c.fragmentDatabase()
	w := c.withServiceClients()
	before := w.identity()
	policy := &v1alpha2.EtcdDefragPolicy{Namespace: w.namespace, Name: "tidy"}
	policy.Spec.ClusterRef.Name, policy.Spec.Rule = w.name, &v1alpha2.DefragRule{FreeShareAbove: "45%"}
	w.Expect(testbed.Create(w.ctx, policy)).To(gomega.Succeed())
	w.await("all members are defragmented", func() {
		var defrags v1alpha2.EtcdDefragList
		w.Expect(testbed.List(w.ctx, &defrags, client.InNamespace(w.namespace))).To(gomega.Succeed())
		w.Expect(defrags.Items).To(gomega.HaveLen(1))
		w.expectNoClientAtASilentMember()
		status := defrags.Items[0].Status
		w.Expect(status.Phase).To(gomega.Equal(v1alpha2.EtcdDefragPhaseComplete), "%+v", status)
		w.Expect(status.Defragmented).To(gomega.BeEquivalentTo(3), "%+v", status)
		for _, m := range status.Members {
			w.Expect(m.ReclaimedBytes).To(gomega.BeNumerically(">", 400<<20), "%+v", m)
			w.t.Logf("%s, %s: %d to %d MiB", m.Name, m.Role, m.DBSizeBefore>>20, m.DBSizeAfter>>20)
		}
	})
	w.awaitReady(3)
	w.awaitAcks(w.load, 20)
	w.expectSurvivors(before)
	for _, name := range w.memberNames() {
		w.awaitInService(name, true)
		w.Expect(w.member(name).Spec.ClientsFreed).NotTo(gomega.BeNil(), name)
	}
	w.stopAndVerify(w.load)
}

// expectNoClientAtASilentMember fails the test if a member is defragmented while the Service leads to it.
func (w *busyCluster) expectNoClientAtASilentMember() {
	for _, name := range w.memberNames() {
		m := w.member(name)
		if d := m.Status.Defragmentation; d != nil && d.StartedAt != nil && d.FinishedAt == nil && m.Spec.WithoutClients == nil {
			w.t.Fatalf("%s is defragmented with its clients", name)
		}
	}
}
