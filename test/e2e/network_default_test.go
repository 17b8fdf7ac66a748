//go:build e2e

package e2e

import (
	"testing"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func exposed(o *v1alpha2.EtcdCluster) { o.Spec.ExposeWithoutAuthentication = true }

// TestNewClusterWithoutAuthenticationAdmitsOnlyItsNamespace also saves, restores and monitors the cluster.
func TestNewClusterWithoutAuthenticationAdmitsOnlyItsNamespace(t *testing.T) {
	parallel(t, 3)
	namespace := testbed.Namespace(t)
	testbed.EnforcePolicies(t, namespace)
	c := newClusterIn(t, namespace, "main")
	c.awaitReady(3)
	c.startClientPods("shop")
	outside := testbed.Namespace(t)
	c.startClientPodsIn(outside, "stranger")
	awaitStranger := func(want string) {
		t.Helper()
		c.await("a write from another namespace ends with "+want, func() {
			out, _ := testbed.Kubectl(t, "exec", "stranger", "--namespace="+outside, "--", "/usr/local/bin/etcdctl",
				"--endpoints=main-client."+namespace+".svc:2379", "put", "stranger", "was here")
			c.Expect(out).To(gomega.ContainSubstring(want))
		})
	}
	c.awaitWriteFrom("shop", true)
	awaitStranger("deadline exceeded")
	c.awaitMetricsPort(true)
	c.Expect(c.runPlugin("status", c.name)).To(gomega.MatchRegexp(`(?s)Access .*main-default.*exposeWithoutAuthentication`))

	c.createPVC()
	c.etcdctlInShop("put", "state", "saved")
	c.createSnapshot("last", v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "disk"}}, nil)
	c.awaitComplete("last")
	c.etcdctlInShop("put", "state", "later")
	t.Log(c.runPlugin("restore", c.name, "--in-place", "--from", "last", "--apply"))
	c.awaitReady(3)
	c.Expect(c.etcdctlInShop("get", "state")).To(gomega.ContainSubstring("saved"))
	awaitStranger("deadline exceeded")

	c.change(exposed)
	awaitStranger("OK")
	c.change(func(o *v1alpha2.EtcdCluster) { o.Spec.ExposeWithoutAuthentication = false })
	awaitStranger("deadline exceeded")

	denyByDefault(t, namespace)
	c.awaitPolicies(0)
	c.awaitWriteFrom("shop", false)
}
