package observe

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// The cluster is changing to peer TLS. A member restarts with its https URL only after etcd's member list has that URL.
func TestNextPeerURLFollowsMemberList(t *testing.T) {
	const plain, secured = "http://c-a.c.n.svc:2380", "https://c-a.c.n.svc:2380"
	for name, tc := range map[string]struct {
		listed string // the member's peer URL in etcd's member list; empty if the list cannot be read
		want   string // the peer URL for the member's next start
	}{
		"listed with the plain URL": {plain, plain},
		"listed with the TLS URL":   {secured, secured},
		"the list cannot be read":   {"", plain},
		"listed with another URL":   {"http://elsewhere:2380", plain},
	} {
		t.Run(name, func(t *testing.T) {
			s := &State{Cluster: &v1alpha2.EtcdCluster{Namespace: "n", Name: "c"}}
			s.Cluster.Status.TLS = &v1alpha2.TLSStatus{Peer: &v1alpha2.PlaneTLSStatus{Stage: v1alpha2.TLSSecured}}
			m := &Member{Object: &v1alpha2.EtcdMember{Namespace: "n", Name: "c-a"}}
			m.Object.Spec.ClusterName, m.Object.Spec.PeerURL = "c", plain
			if tc.listed != "" {
				m.Entry = &etcd.Member{ID: 1, PeerURLs: []string{tc.listed}}
				s.MemberList = &etcd.MemberList{Members: []etcd.Member{*m.Entry}}
			}
			if got := NextPeerURL(s.Cluster, m); got != tc.want {
				t.Errorf("got %s, want %s", got, tc.want)
			}
			p := observeMember(s, m)
			if p.ConfiguredPeerURL != plain || p.WantedPeerURL != secured || p.Role == model.Voter && p.ListedPeerURL != tc.listed {
				t.Errorf("the planner gets %q, %q, %q", p.ConfiguredPeerURL, p.ListedPeerURL, p.WantedPeerURL)
			}
			if restarts := strings.HasSuffix(p.RestartChanges, "peerURL"); restarts != (tc.want == secured) {
				t.Errorf("needs a restart for %q", p.RestartChanges)
			}
		})
	}
}
