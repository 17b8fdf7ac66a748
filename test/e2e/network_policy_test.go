//go:build e2e

package e2e

import (
	"net"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// withNetworkPolicy admits the Pod shop and this program, and allows the testbed's S3 server. The Pod stranger is in the wrong namespace.
func withNetworkPolicy(o *v1alpha2.EtcdCluster) {
	peers := []v1alpha2.NetworkPeer{
		{CIDR: bed.HostCIDR},
		{Namespace: o.Namespace, PodLabels: map[string]string{"app": "shop"}},
		{NamespaceLabels: map[string]string{"team": "other"}, PodLabels: map[string]string{"app": "stranger"}},
	}
	o.Spec.NetworkPolicy = &v1alpha2.NetworkPolicySpec{Clients: peers, Stores: peers}
}

func withoutNetworkPolicy(o *v1alpha2.EtcdCluster) { o.Spec.NetworkPolicy = nil }

// TestNetworkPolicyIsTurnedOnAndOffUnderLoad does so first in an open namespace, and then in one that denies all connections.
func TestNetworkPolicyIsTurnedOnAndOffUnderLoad(t *testing.T) {
	parallel(t, 3)
	c := newCluster(t, exposed)
	testbed.EnforcePolicies(t, c.namespace)
	c.awaitReady(3)
	c.startClientPods("shop", "stranger")
	before, load := c.identity(), c.startLoad()
	c.awaitWriteFrom("stranger", true)

	c.change(withNetworkPolicy)
	c.awaitCondition(v1alpha2.ConditionNetworkPolicyReady, "True")
	c.awaitWriteFrom("stranger", false)
	c.awaitWriteFrom("shop", true)
	c.awaitMetricsPort(false)
	c.change(func(o *v1alpha2.EtcdCluster) { o.Spec.NetworkPolicy.Metrics = o.Spec.NetworkPolicy.Stores })
	c.awaitMetricsPort(true)
	c.awaitReady(3)
	c.change(withoutNetworkPolicy)
	c.awaitPolicies(0)
	c.awaitWriteFrom("stranger", true)
	c.stopAndVerify(load)

	denyByDefault(t, c.namespace)
	c.awaitWriteFrom("shop", false)
	c.awaitCondition(v1alpha2.ConditionAvailable, "False")
	c.change(withNetworkPolicy)
	c.awaitReady(3)
	c.Expect(testbed.DeleteAllOf(c.ctx, &networkingv1.NetworkPolicy{}, client.InNamespace(c.namespace),
		client.HasLabels{v1alpha2.LabelCluster})).To(gomega.Succeed())
	c.awaitPolicies(3)
	c.change(withoutNetworkPolicy)
	c.awaitCondition(v1alpha2.ConditionNetworkPolicyReady, "False "+v1alpha2.ReasonPoliciesStillNeeded)
	c.awaitWriteFrom("stranger", false)
	c.awaitWriteFrom("shop", true)
	c.awaitReady(3)
	c.verify(load)
	c.Expect(c.identity()).To(gomega.Equal(before))
}

// TestNetworkPolicyLetsAClusterLiveUnderDefaultDeny creates, repairs, changes, saves and restores a cluster.
func TestNetworkPolicyLetsAClusterLiveUnderDefaultDeny(t *testing.T) {
	parallel(t, 3)
	namespace := testbed.Namespace(t)
	testbed.EnforcePolicies(t, namespace)
	denyByDefault(t, namespace)
	c := newClusterIn(t, namespace, "main", withNetworkPolicy)
	c.awaitReady(3)
	c.startClientPods("shop", "stranger")
	c.awaitWriteFrom("shop", true)
	c.awaitWriteFrom("stranger", false)

	victim := c.memberNames()[0]
	c.requestReplacement(victim)
	c.await(victim+" is replaced", func() { c.Expect(c.memberNames()).NotTo(gomega.ContainElement(victim)) })
	c.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Options = &v1alpha2.EtcdOptions{SnapshotCount: new(int64(7000))} })
	c.awaitReady(3)

	store := c.newBucket()
	c.writeStoreSecret(store, nil)
	c.createPVC()
	c.etcdctlInShop("put", "state", "saved")
	c.createSnapshot("in-s3", store.Location("db", true), withDataDeletion)
	c.awaitComplete("in-s3")
	c.verifySnapshot("in-s3", "Verified")
	c.createSnapshot("on-volume", v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "disk"}}, nil)
	c.awaitComplete("on-volume")
	for _, from := range []string{"in-s3", "on-volume"} {
		c.etcdctlInShop("put", "state", "later")
		t.Log(c.runPlugin("restore", c.name, "--in-place", "--from", from, "--apply"))
		c.awaitReady(3)
		c.Expect(c.etcdctlInShop("get", "state")).To(gomega.ContainSubstring("saved"))
	}
	c.awaitWriteFrom("stranger", false)

	second := newClusterIn(t, namespace, "copy", replicas(1), withNetworkPolicy, restoredFrom(store.Location("db/in-s3.db", true)))
	second.awaitReady(1)
	c.Expect(second.etcdctlInShop("get", "state")).To(gomega.ContainSubstring("saved"))
	c.deleteSnapshot("in-s3")
	c.Expect(store.Keys(c.ctx)).To(gomega.BeEmpty())
}

// denyByDefault denies all connections of a namespace. Only client Pods may send, so that the cluster's policy decides about them.
func denyByDefault(t *testing.T, namespace string) {
	t.Helper()
	both := []networkingv1.PolicyType{networkingv1.PolicyTypeIngress, networkingv1.PolicyTypeEgress}
	clients := metav1.LabelSelector{MatchLabels: map[string]string{"tier": "client"}}
	for name, spec := range map[string]networkingv1.NetworkPolicySpec{
		"default-deny": {PolicyTypes: both},
		"clients":      {PolicyTypes: both, PodSelector: clients, Egress: []networkingv1.NetworkPolicyEgressRule{{}}},
	} {
		p := &networkingv1.NetworkPolicy{Namespace: namespace, Name: name, Spec: spec}
		gomega.NewWithT(t).Expect(testbed.Create(t.Context(), p)).To(gomega.Succeed())
	}
}

// startClientPods starts Pods with etcdctl. The image has no shell, so an idle gateway keeps them running.
func (c *cluster) startClientPods(names ...string) {
	c.t.Helper()
	c.startClientPodsIn(c.namespace, names...)
}

func (c *cluster) startClientPodsIn(namespace string, names ...string) {
	c.t.Helper()
	like := c.pods()[0].Spec
	for _, name := range names {
		c.Expect(testbed.Create(c.ctx, &corev1.Pod{
			Namespace: namespace, Name: name, Labels: map[string]string{"app": name, "tier": "client"},
			Spec: corev1.PodSpec{SecurityContext: like.SecurityContext, Containers: []corev1.Container{{
				Name: "client", Image: bed.EtcdImage(etcdVersion), Command: []string{"/usr/local/bin/etcd", "gateway", "start"},
				SecurityContext: like.Containers[0].SecurityContext,
			}}},
		})).To(gomega.Succeed())
	}
}

func (c *cluster) etcdctlInClient(pod string, args ...string) (string, error) {
	return testbed.Kubectl(c.t, append([]string{
		"exec", pod, "--namespace=" + c.namespace, "--", "/usr/local/bin/etcdctl", "--endpoints=" + c.name + "-client:2379",
	}, args...)...)
}

func (c *cluster) etcdctlInShop(args ...string) (out string) {
	c.t.Helper()
	c.await("shop gets an answer", func() {
		var err error
		out, err = c.etcdctlInClient("shop", args...)
		c.Expect(err).NotTo(gomega.HaveOccurred())
	})
	return out
}

func (c *cluster) awaitWriteFrom(pod string, works bool) {
	c.t.Helper()
	want := map[bool]string{true: "OK", false: "deadline exceeded"}[works]
	c.await("a write of "+pod+" ends with "+want, func() {
		out, _ := c.etcdctlInClient(pod, "put", pod, "was here")
		c.Expect(out).To(gomega.ContainSubstring(want))
	})
}

func (c *cluster) awaitMetricsPort(open bool) {
	c.t.Helper()
	c.await("the metrics port follows the policy", func() {
		conn, err := net.DialTimeout("tcp", net.JoinHostPort(c.pods()[0].Status.PodIP, "2381"), 2*time.Second)
		if err == nil {
			_ = conn.Close()
		}
		c.Expect(err == nil).To(gomega.Equal(open), "%v", err)
	})
}

func (c *cluster) awaitPolicies(n int) {
	c.t.Helper()
	c.await("the cluster has the right number of NetworkPolicies", func() {
		var list networkingv1.NetworkPolicyList
		c.Expect(testbed.List(c.ctx, &list, c.selectOwn()...)).To(gomega.Succeed())
		c.Expect(list.Items).To(gomega.HaveLen(n))
	})
}
