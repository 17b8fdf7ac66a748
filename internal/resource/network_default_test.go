package resource_test

import (
	"strings"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestDefaultPolicyClosesOnlyThePortsOfEtcdToOtherNamespaces(t *testing.T) {
	c := plainCluster()
	n := networkOf(t, c, v1alpha2.NetworkPolicySpec{})
	operator := v1alpha2.NetworkPeer{Namespace: "system", PodLabels: labels.Set{"app": "operator"}}
	n.Policies = []networkingv1.NetworkPolicy{*resource.DefaultPolicy(c, operator)}
	expectFlows(t, n, true, ownFlows...)
	expectFlows(t, n, true, "shop member 2379", "shard member 2379", "member store 443", "stranger neighbour 2379",
		"stranger member 2381", "stranger member 2378", "stranger member 4143", "stranger member 15090")
	expectFlows(t, n, false, "stranger member 2379", "stranger member 2380", "namesake member 2379", "store member 2379",
		"stranger successor 2379")
}

func TestArchiveRecordsThatAClusterAdmitsAllNamespaces(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*v1alpha2.EtcdCluster)
		want   bool
	}{
		"without the default policy": {func(*v1alpha2.EtcdCluster) {}, true},
		"with the default policy":    {func(c *v1alpha2.EtcdCluster) { c.Status.DefaultNetworkPolicy = true }, false},
		"with spec.networkPolicy":    {func(c *v1alpha2.EtcdCluster) { c.Spec.NetworkPolicy = &v1alpha2.NetworkPolicySpec{} }, false},
		"with authentication":        {func(c *v1alpha2.EtcdCluster) { c.Spec.Auth = &v1alpha2.AuthSpec{Enabled: true} }, false},
	} {
		c := plainCluster()
		c.Status.ClusterID = "1"
		tc.change(c)
		if got := string(intent.ArchivedSpec(c)); strings.Contains(got, `"exposeWithoutAuthentication":true`) != tc.want {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestDefaultPolicyKeepsTheExternalMembersOfAJoinConnected(t *testing.T) {
	c := plainCluster()
	n := networkOf(t, c, v1alpha2.NetworkPolicySpec{})
	c.Spec.Join = &v1alpha2.JoinSpec{}
	c.Status.Join = &v1alpha2.JoinStatus{Members: []v1alpha2.OutsideMember{{PeerURL: "http://etcd-0.etcd.elsewhere.svc:2380"}}}
	n.Policies = []networkingv1.NetworkPolicy{*resource.DefaultPolicy(c, v1alpha2.NetworkPeer{Namespace: "system"})}
	expectFlows(t, n, true, "namesake member 2380", "member namesake 2380")
	expectFlows(t, n, false, "namesake member 2379", "store member 2380")
}
