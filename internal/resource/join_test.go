package resource_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestPoliciesAdmitOutsideMembersOnlyDuringTheJoin(t *testing.T) {
	c := &v1alpha2.EtcdCluster{Spec: v1alpha2.EtcdClusterSpec{Join: &v1alpha2.JoinSpec{}, NetworkPolicy: &v1alpha2.NetworkPolicySpec{}}}
	c.Status.Join = &v1alpha2.JoinStatus{Members: []v1alpha2.OutsideMember{
		{PeerURL: "https://etcd-0.etcd.shop.svc.cluster.local:2380"}, {PeerURL: "http://192.0.2.1:7001"},
	}}
	for _, reached := range []v1alpha2.JoinStage{v1alpha2.JoinVote, v1alpha2.JoinOwn} {
		c.Status.Join.Reached = reached
		policy, err := json.Marshal(resource.NetworkPolicies(c, v1alpha2.NetworkPeer{Namespace: "operator"})[0].Spec)
		if err != nil {
			t.Fatal(err)
		}
		const pods = `{"podSelector":{},"namespaceSelector":{"matchLabels":{"kubernetes.io/metadata.name":"shop"}}}`
		const machine = `{"ipBlock":{"cidr":"192.0.2.1/32"}}`
		for _, rule := range []string{`2380}],"from":[` + pods, `2380}],"to":[` + pods, `2380}],"from":[` + machine, `7001}],"to":[` + machine} {
			if strings.Contains(string(policy), rule) != (reached == v1alpha2.JoinVote) {
				t.Errorf("in the stage %s, the policy is wrong about port %s: %s", reached, rule, policy)
			}
		}
	}
}

func TestARemoteMemberOpensThePeerPortOnlyToItself(t *testing.T) {
	c := &v1alpha2.EtcdCluster{Spec: v1alpha2.EtcdClusterSpec{Join: &v1alpha2.JoinSpec{}}}
	c.Namespace, c.Spec.NetworkPolicy = "shop", &v1alpha2.NetworkPolicySpec{Clients: []v1alpha2.NetworkPeer{}}
	for _, remote := range []bool{true, false} {
		c.Status.Join = &v1alpha2.JoinStatus{Members: []v1alpha2.OutsideMember{{PeerURL: "http://192.0.2.1:2380", Remote: remote}}}
		policy, _ := json.Marshal(resource.NetworkPolicies(c, v1alpha2.NetworkPeer{Namespace: "operator"})[0].Spec)
		if strings.Contains(string(policy), `name":"shop"`) == remote || !strings.Contains(string(policy), "192.0.2.1/32") {
			t.Errorf("remote is %t: %s", remote, policy)
		}
	}
}
