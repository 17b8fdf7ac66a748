package observe

import (
	"crypto/rand"
	"crypto/tls"
	"io"
	"log"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/egress"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// newPeerCertificate returns a certificate of a new CA, and that CA as text.
func newPeerCertificate(t *testing.T) ([]tls.Certificate, string) {
	t.Helper()
	ca, err := pki.NewCA(pki.CARequest{Cluster: "old", Generation: 1, Life: 9 * time.Hour, Now: time.Now(), Random: rand.Reader})
	kubetest.Must(t, err)
	leaf, err := ca.Issue(pki.LeafRequest{
		CommonName: "peer", DNSNames: []string{"old-0"}, Usages: pki.PeerUsages(), Life: time.Hour, Now: time.Now(), Random: rand.Reader,
	})
	kubetest.Must(t, err)
	data, err := leaf.Data(pki.NewBundle(ca.Certificate()))
	kubetest.Must(t, err)
	return []tls.Certificate{leaf.TLS()}, string(data[pki.BundleEntry])
}

func TestJoinNeedsTheSameKindOfPeerCertificates(t *testing.T) {
	shared, ca := newPeerCertificate(t)
	foreign, _ := newPeerCertificate(t)
	for name, tc := range map[string]struct {
		theirs     []tls.Certificate // nil means self-signed
		selfSigned bool
		want       string
	}{
		"one CA":             {shared, false, ""},
		"both self-signed":   {nil, true, ""},
		"two CAs":            {foreign, false, "use the CA of the external members"},
		"theirs self-signed": {nil, false, "with join.peerAutoTLS"},
		"ours self-signed":   {shared, true, "instead of join.peerAutoTLS"},
	} {
		peer := httptest.NewUnstartedServer(nil)
		peer.TLS, peer.Config.ErrorLog = &tls.Config{Certificates: tc.theirs, ClientAuth: tls.RequireAnyClientCert}, log.New(io.Discard, "", 0)
		peer.StartTLS()
		t.Cleanup(peer.Close)
		c := &v1alpha2.EtcdCluster{Spec: v1alpha2.EtcdClusterSpec{Join: &v1alpha2.JoinSpec{PeerAutoTLS: tc.selfSigned}}}
		if c.Name = "demo"; !tc.selfSigned {
			c.Status.TLS = &v1alpha2.TLSStatus{Peer: &v1alpha2.PlaneTLSStatus{Bundle: "hash"}}
		}
		o := &Observer{APIReader: kubetest.NewClient(resource.TrustConfigMap(c, identity.PeerPlane, "hash", ca)), Certificates: etcd.Adapter{}}
		at := &peerURL{url: "https://old-0:2380", Address: peer.Listener.Addr().String()}
		got := o.firstMismatch(t.Context(), c, []*peerURL{at})
		if !strings.Contains(got, tc.want) || tc.want == "" && got != "" {
			t.Errorf("%s: %q, want %q", name, got, tc.want)
		}
	}
}

func TestJoinGivesEtcdDistinctAndPlainNames(t *testing.T) {
	s := &State{Cluster: &v1alpha2.EtcdCluster{Spec: v1alpha2.EtcdClusterSpec{Join: &v1alpha2.JoinSpec{}}}, MemberList: &etcd.MemberList{}}
	for i, name := range []string{"etcd-0", "default", "default", "", "a=b,c"} {
		s.MemberList.Members = append(s.MemberList.Members, etcd.Member{ID: uint64(i), Name: name, PeerURLs: []string{"url"}})
	}
	if got, want := s.InitialCluster(), "etcd-0=url,1=url,2=url,3=url,4=url"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestJoinAsksNoConsentForAStoppedMember(t *testing.T) {
	for stage, asks := range map[v1alpha2.JoinStage]bool{v1alpha2.JoinLearn: true, v1alpha2.JoinOwn: false} {
		s := &State{Cluster: &v1alpha2.EtcdCluster{Spec: v1alpha2.EtcdClusterSpec{Join: &v1alpha2.JoinSpec{Stage: stage}}}}
		s.join.endpoints = []*endpointProbe{{url: "url", Err: egress.ErrNotAllowed}}
		if got := s.Join().problemOf(&etcd.Member{ClientURLs: []string{"url"}}); (got == egress.ErrNotAllowed.Error()) != asks {
			t.Errorf("%s: %s", stage, got)
		}
	}
}
