//go:build e2e

package e2e

import (
	"strings"
	"testing"

	"github.com/onsi/gomega"
)

// TestUpgradeExerciseOfTheEtcdCourse repeats the upgrade exercise of a course for the official etcd operator, with this operator's API. It
// upgrades from etcd 3.5 to 3.6, which takes a snapshot first, and runs etcdctl in a member before and after. Then it requests 3.8, which
// must be refused with an explanation, and downgrades to 3.5.
func TestUpgradeExerciseOfTheEtcdCourse(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3, autoTLS, withVersion("3.5.35"))
	claim, _ := w.createSharedPVC()
	schedule := w.yearlySchedule(claim)
	schedule.Spec.Suspend = true // the upgrade would use its first snapshot
	w.Expect(testbed.Create(w.ctx, schedule)).To(gomega.Succeed())
	before := w.identity()
	w.Expect(w.etcdctl("endpoint", "health", "--cluster")).To(gomega.HaveLen(3))
	w.Expect(w.etcdctl("put", "course", "taken")).To(gomega.Equal([]string{"OK"}))
	w.changeVersion("3.6.16")
	w.Expect(w.countUpgradeSnapshots("3.6.16")).To(gomega.Equal(1), "snapshots that were taken before the upgrade")
	w.Expect(w.etcdctl("get", "course", "--print-value-only")).To(gomega.Equal([]string{"taken"}))
	starts := w.restartCounts()
	w.expectVersionStalled("3.8.0", "VersionRefused", "3.8.0", starts)
	seen, err := testbed.Kubectl(t, "describe", "etcdcluster", w.name, "--namespace="+w.namespace)
	w.Expect(err).NotTo(gomega.HaveOccurred())
	w.Expect(seen).To(gomega.ContainSubstring("VersionRefused"))
	w.Expect(seen).To(gomega.ContainSubstring(
		"etcd 3.8.0 is not supported; the supported versions are 3.5, 3.6 and 3.7; the next version after 3.6 is 3.7."))
	w.await("the operator's log contains the message", func() {
		operators, err := testbed.OperatorPods(w.ctx)
		w.Expect(err).NotTo(gomega.HaveOccurred())
		logs := ""
		for i := range operators {
			logs += testbed.Logs(w.ctx, &operators[i])
		}
		w.Expect(logs).To(gomega.MatchRegexp(w.namespace + `.*etcd 3\.8\.0 is not supported`))
	})
	w.change(withVersion("3.6.16"))
	w.awaitReady(3)
	w.Expect(w.restartCounts()).To(gomega.Equal(starts), "a container was restarted")
	w.changeVersion("3.5.35")
	w.expectSurvivors(before)
	w.stopAndVerify(w.load)
}

// etcdctl runs etcdctl in a member with kubectl exec and returns the lines of its output.
func (c *cluster) etcdctl(args ...string) []string {
	c.t.Helper()
	const tlsDir = "/etc/etcd/tls/client/"
	out, err := testbed.Kubectl(c.t, append([]string{
		"exec", "--namespace=" + c.namespace, c.leader(), "--container=etcd", "--", "etcdctl", "--endpoints=https://127.0.0.1:2379",
		"--cacert=" + tlsDir + "ca.crt", "--cert=" + tlsDir + "tls.crt", "--key=" + tlsDir + "tls.key",
	}, args...)...)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	return strings.Split(strings.TrimSpace(out), "\n")
}
