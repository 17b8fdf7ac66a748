package doctor

import (
	"testing"

	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestPlainPeersFollowsTheDefault(t *testing.T) {
	isNew := func(s *Subject) { s.Cluster.Status, s.PlannerInput.Members = v1alpha2.EtcdClusterStatus{}, nil }
	for name, c := range map[string]struct {
		change func(*Subject)
		warns  bool
	}{
		"an existing cluster":  {func(*Subject) {}, true},
		"the recorded default": {func(s *Subject) { s.Cluster.Status.PeerTLSByDefault = true }, false},
		"before the bootstrap": {isNew, false},
		"before a join":        {func(s *Subject) { isNew(s); s.Cluster.Spec.Join = &v1alpha2.JoinSpec{} }, true},
		"plaintext by choice":  {func(s *Subject) { isNew(s); s.Cluster.Spec.TLS.PlaintextPeers = true }, true},
	} {
		s := healthy()
		s.Cluster.Spec.TLS.Peer = nil
		s.Cluster.Status.TLS, s.Cluster.Status.ClusterID = nil, "c1"
		c.change(s)
		if got := plainPeers(s); (got != "") != c.warns {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestReplacementNeedsQuotaForItsCertificate(t *testing.T) {
	for stage, warns := range map[v1alpha2.TLSStage]bool{v1alpha2.TLSPlain: false, v1alpha2.TLSSecured: true} {
		s := healthy()
		s.Cluster.Status.TLS = &v1alpha2.TLSStatus{Peer: &v1alpha2.PlaneTLSStatus{Stage: stage}}
		quota := &s.Quotas[0].Status
		quota.Hard["secrets"], quota.Used["secrets"] = apiresource.MustParse("4"), apiresource.MustParse("4")
		if got := noRoomToHeal(s); (got != "") != warns {
			t.Errorf("%s: %q", stage, got)
		}
	}
}
