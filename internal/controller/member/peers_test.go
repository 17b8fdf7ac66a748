package member

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// Members that were migrated from the operator of operator.etcd.io keep peer URLs that end with the cluster domain (cluster.local).
// etcd looks up exactly that name, so /etc/hosts must contain it: DNS may not resolve it for half a minute after a member restarts.
func TestAddressesOfPeersHaveTheNamesThatEtcdLooksFor(t *testing.T) {
	c := &v1alpha2.EtcdCluster{Namespace: "shop", Name: "etcd", UID: "u"}
	member := func(name string) *v1alpha2.EtcdMember {
		m := resource.Member(c, resource.MemberIntent{Ordinal: 1})
		m.Name, m.Spec.PeerURL = name, "http://"+name+".etcd.shop.svc.cluster.local:2380"
		return m
	}
	other := resource.Pod(member("etcd-1"), resource.PodIntent{})
	other.Status.PodIP = "10.0.0.7"
	s := &memberState{member: member("etcd-0")}
	if err := s.readPeers(t.Context(), kubetest.NewClient(other, member("etcd-1"))); err != nil {
		t.Fatal(err)
	}
	for names := range s.peers {
		if strings.Contains(names+" ", "etcd-1.etcd.shop.svc.cluster.local ") {
			return
		}
	}
	t.Errorf("etcd does not find etcd-1.etcd.shop.svc.cluster.local in %v", s.peers)
}
