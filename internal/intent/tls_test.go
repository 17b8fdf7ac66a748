package intent

import (
	"slices"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestDefaultPeerCAIsProtected(t *testing.T) {
	for _, isDefault := range []bool{false, true} {
		c := &v1alpha2.EtcdCluster{}
		c.Name, c.Status.PeerTLSByDefault = "demo", isDefault
		if got := ProtectedObjects(c, nil); slices.Contains(got, "secrets/demo-peer-ca") != isDefault {
			t.Errorf("by default %t: %v", isDefault, got)
		}
	}
}

func TestJoiningMembersGetNoCAOfTheirOwn(t *testing.T) {
	c := &v1alpha2.EtcdCluster{Spec: v1alpha2.EtcdClusterSpec{Join: &v1alpha2.JoinSpec{}}}
	c.Status.TLS = &v1alpha2.TLSStatus{Peer: &v1alpha2.PlaneTLSStatus{Stage: v1alpha2.TLSSecured}}
	if PeerTLSOf(c) != nil {
		t.Error("the operator's CA replaces the one that external members trust")
	}
	c.Status.Join = &v1alpha2.JoinStatus{Reached: v1alpha2.JoinOwn}
	if PeerTLSOf(c) == nil {
		t.Error("members lose TLS after the join")
	}
}
