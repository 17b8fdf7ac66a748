package doctor

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// runWith sets the flags of etcd in member b.
func (s *Subject) runWith(flags ...string) {
	s.State.Members[1].Pod.Spec.Containers = []corev1.Container{{Name: "etcd", Args: flags}}
}

func TestProtectionsAreJudgedByWhatEtcdRunsWith(t *testing.T) {
	const secured, ca = "--listen-client-urls=https://0.0.0.0:2379", "--trusted-ca-file=ca"
	passwords := func(id string, on bool) func(*Subject) {
		return func(s *Subject) {
			s.Cluster.Spec.TLS.Client.Auto.ClientAuthentication = v1alpha2.ClientAuthenticationNone
			s.Cluster.Spec.Auth, s.Cluster.Status.ClusterID, s.Cluster.Status.AuthEnabled = &v1alpha2.AuthSpec{Enabled: true}, id, on
		}
	}
	for name, tc := range map[string]struct {
		change  func(*Subject)
		pending string
		open    bool
	}{
		"all in force":       {func(s *Subject) { s.runWith(secured, ca, "--listen-peer-urls=https://0.0.0.0:2380") }, "", false},
		"authentication on":  {passwords("1", true), "", false},
		"not formed":         {passwords("", false), "", false},
		"authentication off": {passwords("1", false), "authentication is off", true},
		"no CA":              {func(s *Subject) { s.runWith(secured) }, "clients need no certificate at b", true},
		"still plain":        {func(s *Subject) { s.runWith(secured+",http://0.0.0.0:2379", ca) }, "clients need no TLS at b", true},
		"plain on purpose":   {func(s *Subject) { s.Cluster.Spec.TLS.Client.AcceptPlaintext = true }, "", true},
		"self-signed peers":  {func(s *Subject) { s.runWith("--peer-auto-tls") }, "peers need no certificate at b", false},
	} {
		s := healthy()
		tc.change(s)
		pending, open := strings.TrimPrefix(protectionPending(s), "contrary to the spec, "), noAuthentication(s) != ""
		if pending != tc.pending || open != tc.open {
			t.Errorf("%s: pending is %q and open %t, want %q and %t", name, pending, open, tc.pending, tc.open)
		}
	}
}

func TestCertificateForOnlyThePresentMembersIsAProblem(t *testing.T) {
	s := healthy()
	s.Cluster.Status.TLS = &v1alpha2.TLSStatus{Peer: &v1alpha2.PlaneTLSStatus{UnfitForNewMembers: true, Message: "Secret peer lacks a name"}}
	if got := certificatesNotReady(s); !strings.Contains(got, "no replacement: Secret peer") {
		t.Errorf("got %q", got)
	}
}
