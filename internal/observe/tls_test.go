package observe

import (
	"crypto/rand"
	"crypto/tls"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func stateWithTLS(change func(*v1alpha2.EtcdCluster)) *State {
	c := &v1alpha2.EtcdCluster{Namespace: "n", Name: "c"}
	c.Spec.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}}
	c.Status.TLS = &v1alpha2.TLSStatus{Client: &v1alpha2.PlaneTLSStatus{Bundle: "b1"}}
	change(c)
	return &State{Cluster: c}
}

func issueCertificates(t *testing.T) (ca, leaf map[string][]byte) {
	t.Helper()
	a, err := pki.NewCA(pki.CARequest{Cluster: "c", Generation: 1, Now: noon, Random: rand.Reader})
	if err != nil {
		t.Fatal(err)
	}
	m, err := a.Issue(pki.LeafRequest{CommonName: "root", Usages: pki.ClientUsages(), Now: noon, Random: rand.Reader})
	if err != nil {
		t.Fatal(err)
	}
	leaf, err = m.Data(m.Bundle)
	if err != nil {
		t.Fatal(err)
	}
	return map[string][]byte{pki.BundleEntry: m.Bundle.PEM()}, leaf
}

// memberTarget returns how the operator connects to a member. Each case says with which client certificate it does, or when it cannot.
// The operator's certificate is in the Secret c-operator-tls, and the CAs of the members are in the ConfigMap c-client-trust-b1.
func TestMemberTargetUsesAvailableCertificates(t *testing.T) {
	ca, leaf := issueCertificates(t)
	trust := func(data string) client.Object {
		return &corev1.ConfigMap{
			Namespace: "n", Name: "c-client-trust-b1", Data: map[string]string{pki.BundleEntry: data},
		}
	}
	secret := func(name string) client.Object {
		return &corev1.Secret{Namespace: "n", Name: name, Data: leaf}
	}
	bundle, same := string(ca[pki.BundleEntry]), func(*v1alpha2.EtcdCluster, *v1alpha2.EtcdMemberTLS) {}
	for claim, tc := range map[string]struct {
		change   func(*v1alpha2.EtcdCluster, *v1alpha2.EtcdMemberTLS)
		objects  []client.Object
		want     string // in the error, empty if there is none
		presents bool   // the operator presents a client certificate
	}{
		"with the operator's own certificate": {same, []client.Object{trust(bundle), secret("c-operator-tls")}, "", true},
		"not with the certificate in another Secret": {same, []client.Object{trust(bundle), secret("theirs")},
			"the operator's client certificate is missing", false},
		"without a certificate if no member requires one": {func(_ *v1alpha2.EtcdCluster, settings *v1alpha2.EtcdMemberTLS) {
			settings.ClientMTLS = false
		}, []client.Object{trust(bundle), secret("c-operator-tls")}, "", false},
		"with a certificate while a member requires one, whatever the spec says": {func(c *v1alpha2.EtcdCluster, _ *v1alpha2.EtcdMemberTLS) {
			c.Spec.TLS = nil
		}, []client.Object{trust(bundle), secret("c-operator-tls")}, "", true},
		"not without the CA bundle":     {same, []client.Object{secret("c-operator-tls")}, "get the members' CA bundle", false},
		"not with an invalid CA bundle": {same, []client.Object{trust("x")}, "read the members' CA bundle", false},
		"not without a certificate":     {same, []client.Object{trust(bundle)}, "the operator's client certificate is missing", false},
		"not before the CA bundle is known": {func(c *v1alpha2.EtcdCluster, _ *v1alpha2.EtcdMemberTLS) {
			c.Status.TLS = nil
		}, nil, "not known yet", false},
	} {
		t.Run(claim, func(t *testing.T) {
			reader := kubetest.NewClient(tc.objects...)
			o := &Observer{Cached: reader, APIReader: reader, ClientURL: ClientURL}
			named := func(name string) *Member {
				return &Member{Object: &v1alpha2.EtcdMember{Namespace: "n", Name: name}}
			}
			plain, m := named("c-a"), named("c-b")
			m.Object.Spec.TLS = &v1alpha2.EtcdMemberTLS{
				ClientServerSecretRef: &corev1.LocalObjectReference{Name: "x"}, ClientMTLS: true,
			}
			s := stateWithTLS(func(c *v1alpha2.EtcdCluster) { tc.change(c, m.Object.Spec.TLS) })
			s.Members = []*Member{plain, m}
			o.readTLS(t.Context(), reader, s)
			if to, err := o.memberTarget(s, plain); err != nil || to.TLS != nil {
				t.Errorf("a member without TLS: %v", err)
			}
			target, err := o.memberTarget(s, m)
			switch {
			case tc.want != "" && (err == nil || !strings.Contains(err.Error(), tc.want)):
				t.Errorf("got %v", err)
			case tc.want == "" && err != nil:
				t.Error(err)
			case tc.want == "" && (target.TLS.RootCAs == nil || len(target.TLS.Certificates) > 0 != tc.presents):
				t.Errorf("trusts %v, presents %d certificates", target.TLS.RootCAs, len(target.TLS.Certificates))
			}
		})
	}
}

// AtOnce in the TLS status means that certificates are no longer accepted: under Peer between members, under Client between the members
// and the operator. Only the former is a lack of mutual trust.
func TestMutualTrustIsLackingOnlyWithoutPeerQuorum(t *testing.T) {
	atOnce := &v1alpha2.PlaneTLSStatus{AtOnce: true}
	for claim, tc := range map[string]struct {
		tls  *v1alpha2.TLSStatus
		want bool
	}{
		"no TLS":                               {nil, false},
		"no quorum of peers trusts each other": {&v1alpha2.TLSStatus{Peer: atOnce}, true},
		"only the operator is rejected":        {&v1alpha2.TLSStatus{Client: atOnce, Peer: &v1alpha2.PlaneTLSStatus{}}, false},
		"no TLS between peers":                 {&v1alpha2.TLSStatus{Client: atOnce}, false},
	} {
		t.Run(claim, func(t *testing.T) {
			s := stateWithTLS(func(c *v1alpha2.EtcdCluster) { c.Status.TLS = tc.tls })
			if got := BuildCluster(s, noon).LacksMutualTrust; got != tc.want {
				t.Errorf("got %v", got)
			}
		})
	}
}

// The EtcdMember may already describe the next start, with or without TLS, while the Pod still runs with the old setting.
func TestMemberIsQueriedAsItsPodWasStarted(t *testing.T) {
	o := &Observer{ClientURL: ClientURL}
	s := &State{ClientTLS: &tls.Config{MinVersion: tls.VersionTLS12}}
	withTLS := &v1alpha2.EtcdMemberTLS{ClientServerSecretRef: &corev1.LocalObjectReference{Name: "x"}}
	tlsVolumes := []corev1.Volume{{Name: "client-tls", Projected: &corev1.ProjectedVolumeSource{}}}
	for _, tc := range []struct {
		withTLS *v1alpha2.EtcdMemberTLS // in the EtcdMember; it decides only if there is no Pod
		pod     *corev1.Pod             // runs with TLS if it has tlsVolumes
		secure  bool                    // the operator connects with TLS
	}{
		{nil, nil, false},
		{withTLS, nil, true},
		{withTLS, &corev1.Pod{}, false},
		{nil, &corev1.Pod{Spec: corev1.PodSpec{Volumes: tlsVolumes}}, true},
		{withTLS, &corev1.Pod{Spec: corev1.PodSpec{Volumes: tlsVolumes}}, true},
	} {
		m := &Member{Object: &v1alpha2.EtcdMember{Spec: v1alpha2.EtcdMemberSpec{ClusterName: "c", TLS: tc.withTLS}}, Pod: tc.pod}
		got, err := o.memberTarget(s, m)
		if err != nil || strings.HasPrefix(got.Endpoint, "https:") != tc.secure || (got.TLS != nil) != tc.secure {
			t.Errorf("EtcdMember with TLS %v, Pod %v: queried at %s: %v", tc.withTLS != nil, tc.pod, got.Endpoint, err)
		}
	}
}

func TestMemberTargetHasTheMinimumPingIntervalOfTheMember(t *testing.T) {
	m := &Member{Object: &v1alpha2.EtcdMember{Spec: v1alpha2.EtcdMemberSpec{ClusterName: "c", Options: &v1alpha2.EtcdOptions{
		GRPCKeepAliveMinTime: &metav1.Duration{Duration: time.Minute},
	}}}}
	if got, err := (&Observer{ClientURL: ClientURL}).memberTarget(&State{}, m); err != nil || got.MinPingInterval != time.Minute {
		t.Errorf("%s, %v", got.MinPingInterval, err)
	}
}

// The API server lists an evicted Pod in the status of the PodDisruptionBudget before it deletes the Pod.
func TestEvictionCountsBeforePodIsDeleted(t *testing.T) {
	s := healthyState()
	s.Objects = map[model.ObjectKind]client.Object{model.DisruptionBudget: &policyv1.PodDisruptionBudget{
		Status: policyv1.PodDisruptionBudgetStatus{DisruptedPods: map[string]metav1.Time{s.Members[0].Object.Name: metav1.NewTime(noon)}},
	}}
	if BuildCluster(s, noon).Members[0].Presence != model.PodEvicted {
		t.Error("the eviction is ignored")
	}
}

// The Secret with the member's server certificate is missing. At the stage TLSPlain, the next Pod serves without TLS and does not need it.
func TestAMissingCertificateCountsOnlyIfTheNextPodNeedsIt(t *testing.T) {
	observer := &Observer{Cached: kubetest.NewClient()}
	for stage, lacks := range map[v1alpha2.TLSStage]bool{v1alpha2.TLSSecured: true, v1alpha2.TLSPlain: false} {
		m := &Member{Object: &v1alpha2.EtcdMember{Namespace: "n", Name: "c-a"}}
		m.Object.Spec.TLS = &v1alpha2.EtcdMemberTLS{ClientServerSecretRef: &corev1.LocalObjectReference{Name: "c-a-server-tls"}}
		c := &v1alpha2.EtcdCluster{Namespace: "n", Name: "c"}
		c.Status.TLS = &v1alpha2.TLSStatus{Client: &v1alpha2.PlaneTLSStatus{Stage: stage, Phase: "Renewing", Bundle: "x"}}
		observer.findMissingCertificates(t.Context(), &State{Cluster: c, Members: []*Member{m}})
		if m.lacksCertificate != lacks {
			t.Errorf("%s: the member lacks a certificate: %t", stage, m.lacksCertificate)
		}
	}
}
