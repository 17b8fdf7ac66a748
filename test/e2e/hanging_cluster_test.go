//go:build e2e

package e2e

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestHangingClusterDoesNotDelayOthers stops the only member of one of eight clusters with SIGSTOP. It keeps its connections but never
// answers, so each call of the operator to it lasts until its timeout. The operator must still scale and pause the other clusters.
func TestHangingClusterDoesNotDelayOthers(t *testing.T) {
	parallel(t, 14)
	namespace := testbed.Namespace(t)
	var crowd []*cluster
	for n := range 8 {
		crowd = append(crowd, newClusterIn(t, namespace, fmt.Sprintf("crowd-%d", n), replicas(1)))
	}
	for _, c := range crowd {
		c.awaitReady(1)
	}
	stopped, others := crowd[0], crowd[1:]
	pod := stopped.pods()[0]
	stopped.Expect(bed.Signal(&pod, "etcd", syscall.SIGSTOP)).To(gomega.Succeed())
	t.Cleanup(func() {
		if err := bed.Signal(&pod, "etcd", syscall.SIGCONT); err != nil {
			t.Log(err) // the kubelet may have killed it
		}
	})
	stopped.awaitCondition(v1alpha2.ConditionAvailable, "False")

	began := time.Now()
	for _, c := range others[:3] {
		c.scale(3)
	}
	for _, c := range others[:3] {
		c.awaitReady(3)
	}
	t.Logf("three clusters grew from 1 to 3 members in %.1f s while another one did not respond", time.Since(began).Seconds())
	for _, c := range others[3:] {
		c.scale(0)
	}
	for _, c := range others[3:] {
		c.awaitCondition(v1alpha2.ConditionReady, "True Paused")
	}
	stopped.Expect(condition(stopped.get(), v1alpha2.ConditionAvailable)).To(gomega.HavePrefix("False"))
}
