//go:build e2e

package e2e

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestClusterLivesWithIPv6AndAnotherDomain needs the testbed that "make test-ipv6" starts.
func TestClusterLivesWithIPv6AndAnotherDomain(t *testing.T) {
	const domain = "kube.example"
	w := newBusyCluster(t, 3, autoTLS, manyReplacements)
	w.expectOnlyIPv6()
	w.expectDomain(domain)

	victim := w.memberNames()[0]
	w.expectReplacement(victim, v1alpha2.FailureDataLost, func() { w.harmVolume(victim, bed.Wipe) })

	w.put("state", "saved")
	store := w.newBucket()
	w.writeStoreSecret(store, nil)
	w.createSnapshot("saved", store.Location("db", true), nil)
	w.awaitComplete("saved")

	names := w.memberNames()
	w.breakVolumes(map[string]func(string) error{names[0]: bed.Wipe, names[1]: bed.Wipe})
	w.awaitQuorumLoss()
	w.recover(3)

	w.put("state", "later")
	t.Log(w.runPlugin("restore", w.name, "--in-place", "--from", "saved", "--apply"))
	w.awaitReady(3)
	w.Expect(w.value("state")).To(gomega.Equal("saved"))
	w.expectOnlyIPv6()
	w.expectDomain(domain)
	w.await("the plugin reads the keys through a forwarded port", func() {
		w.Expect(w.runPlugin("usage", w.name)).To(gomega.ContainSubstring("journal/"))
	})
}

func (c *cluster) expectOnlyIPv6() {
	c.t.Helper()
	addresses := c.clientService().Spec.ClusterIPs
	for _, pod := range c.pods() {
		c.Expect(pod.Status.PodIPs).To(gomega.HaveLen(1), pod.Name)
		addresses = append(addresses, pod.Status.PodIP)
	}
	for _, address := range addresses {
		c.Expect(netip.MustParseAddr(address).Is6()).To(gomega.BeTrue(), `%s is no IPv6 address: run "make test-ipv6"`, address)
	}
}

// expectDomain verifies that etcdctl in a Pod reaches the cluster over TLS by its full names in the domain, but not in cluster.local.
func (c *cluster) expectDomain(domain string) {
	c.t.Helper()
	member := c.memberNames()[0]
	read := func(host, domain string) error {
		_, err := testbed.Kubectl(c.t, "exec", member, "--namespace="+c.namespace, "--container=etcd", "--",
			"etcdctl", fmt.Sprintf("--endpoints=https://%s.%s.svc.%s:2379", host, c.namespace, domain), "get", "state")
		return err
	}
	for _, host := range []string{c.name + "-client", member + "." + c.name} {
		c.await(host+" responds in "+domain, func() { c.Expect(read(host, domain)).To(gomega.Succeed()) })
	}
	c.Expect(read(c.name+"-client", "cluster.local")).NotTo(gomega.Succeed())
}
