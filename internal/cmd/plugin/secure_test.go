package plugin

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// securedState is a cluster with TLS for clients. With mutual, clients need certificates. It also returns the CA, and the objects that
// clients need to connect: a ConfigMap with the CA and, with mutual, a Secret with a client certificate.
func securedState(t *testing.T, mutual bool) (*observe.State, pki.CA, []client.Object) {
	t.Helper()
	ca, err := pki.NewCA(pki.CARequest{Cluster: "demo", Generation: 1, Now: now, Random: rand.Reader})
	if err != nil {
		t.Fatal(err)
	}
	bundle := pki.NewBundle(ca.Certificate())
	s := demoState(3)
	c := s.Cluster
	c.Spec.TLS = &v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}}
	if !mutual {
		c.Spec.TLS.Client.Auto.ClientAuthentication = v1alpha2.ClientAuthenticationNone
	}
	c.Status.TLS = &v1alpha2.TLSStatus{Client: &v1alpha2.PlaneTLSStatus{Bundle: bundle.Hash(), Stage: v1alpha2.TLSSecured}}
	for _, m := range s.Members {
		m.Object.Spec.TLS = &v1alpha2.EtcdMemberTLS{
			ClientServerSecretRef: &corev1.LocalObjectReference{Name: identity.LeafName(m.Object.Name, identity.ClientPlane)}, ClientMTLS: mutual,
		}
		m.Pod.Spec.Volumes = []corev1.Volume{{Name: "client-tls", Projected: &corev1.ProjectedVolumeSource{}}}
		if mutual {
			trust := identity.TrustName(c.Name, identity.ClientPlane, bundle.Hash())
			m.Object.Spec.TLS.ClientTrustRef = &corev1.LocalObjectReference{Name: trust}
		}
	}
	objects := []client.Object{resource.TrustConfigMap(c, identity.ClientPlane, bundle.Hash(), string(bundle.PEM()))}
	if mutual {
		secret := resource.CertificateSecret(c, identity.OperatorClientName(c.Name), "")
		secret.Data = issueCertificate(t, ca, "root", time.Hour)
		objects = append(objects, secret)
	}
	publishStatus(s, 0)
	return s, ca, objects
}

func issueCertificate(t *testing.T, ca pki.CA, name string, life time.Duration) map[string][]byte {
	t.Helper()
	m, err := ca.Issue(pki.LeafRequest{CommonName: name, Unit: "u", Usages: pki.ClientUsages(), Life: life, Now: now, Random: rand.Reader})
	if err != nil {
		t.Fatal(err)
	}
	data, err := m.Data(pki.NewBundle(ca.Certificate()))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// strictDialer connects only if the client uses TLS correctly, and a client certificate exactly if it is required.
type strictDialer struct {
	stateDialer
	mutual bool
}

func (d strictDialer) Dial(t etcd.Target) (etcd.Client, error) {
	if !strings.HasPrefix(t.Endpoint, "https:") || t.TLS == nil || t.TLS.RootCAs == nil || d.mutual != (len(t.TLS.Certificates) > 0) {
		return nil, fmt.Errorf("%w: %s", etcd.ErrHandshake, t)
	}
	return d.stateDialer.Dial(t)
}

// The exit code is that of a healthy cluster in all cases: if the plugin cannot connect, it shows the last status of the EtcdCluster.
func TestStatusUsesTLSIfTheUserMayReadTheCertificates(t *testing.T) {
	for name, c := range map[string]struct {
		mutual    bool     // clients need a certificate, which is in a Secret; the CAs are in a ConfigMap
		forbidden []string // kinds that the user, jane, may not read
		output    []string
	}{
		"with the right to read the CAs": {false, nil,
			[]string{"HEALTHY   3/3 members ready", "https://demo-client.default.svc:2379"}},
		"with the right to read the client certificate":          {true, nil, []string{"HEALTHY   3/3 members ready"}},
		"without the right to read Secrets, which is not needed": {false, []string{"Secret"}, []string{"HEALTHY   3/3 members ready"}},
		"without the right to read Secrets, which is needed": {true, []string{"Secret"},
			[]string{"the members use TLS, and you lack permission to read the certificates", "jane may not"}},
		"without the right to read the CAs": {false, []string{"ConfigMap"},
			[]string{"the members use TLS, and you lack permission to read the certificates", "ConfigMap is forbidden"}},
		"without the right to read Pods": {true, []string{"PodList"}, []string{"cannot reach the members", "PodList"}},
	} {
		t.Run(name, func(t *testing.T) {
			s, _, objects := securedState(t, c.mutual)
			st := testEnv{state: s, objects: objects, forbidden: c.forbidden, clientTLS: &c.mutual}
			out, err := st.run(t, "status", "demo")
			if code, _ := cli.CodeOf(err); code != cli.ExitHealthy {
				t.Errorf("exit code %d: %v", code, err)
			}
			contains(t, out, c.output...)
			out, err = st.run(t, "explain", "demo")
			if err != nil {
				t.Error(err)
			}
			if len(c.forbidden) > 0 && strings.Contains(c.output[0], "lack permission") {
				contains(t, out, "the rules cannot be evaluated: the members use TLS")
			}
		})
	}
}

// The command creates an empty Secret, and the operator fills it with a certificate; onCreateSecret plays the operator.
func TestCertificateIsRequestedOnceAndNotPrinted(t *testing.T) {
	s, ca, objects := securedState(t, true)
	var created *corev1.Secret
	st := testEnv{state: s, objects: objects, onCreateSecret: func(secret *corev1.Secret) {
		created = secret.DeepCopy()
		secret.Data = issueCertificate(t, ca, secret.Annotations[v1alpha2.AnnotationCommonName], time.Hour)
	}}
	out, err := st.run(t, "certificate", "demo", "shop")
	if err != nil {
		t.Fatal(err)
	}
	contains(t, out, "Secret demo-client-shop has a client certificate for shop, valid until 2026-11-21T09:00:00Z",
		"secretName: demo-client-shop", "{name: demo-connection, key: service}", "https://demo-client.default.svc:2379")
	if created.Namespace != "default" || created.Labels[v1alpha2.LabelClientCertificateOf] != "demo" || len(created.Data) > 0 {
		t.Errorf("created %+v", created)
	}
	if strings.Contains(out, "BEGIN") {
		t.Errorf("prints %s", out)
	}
	// A second call reports the existing Secret, which the test tells apart by a certificate that is valid for an hour longer.
	created.Data, created.ResourceVersion = issueCertificate(t, ca, "shop", 2*time.Hour), ""
	st.objects = append(st.objects, created)
	if out, err = st.run(t, "certificate", "etcd/demo", "shop"); err != nil {
		t.Fatal(err)
	}
	contains(t, out, "valid until 2026-11-21T10:00:00Z")
}

func TestCertificateWithoutACommonNameIsRequestedByAnEmptyAnnotation(t *testing.T) {
	s, ca, objects := securedState(t, true)
	st := testEnv{state: s, objects: objects, onCreateSecret: func(secret *corev1.Secret) {
		name, annotated := secret.Annotations[v1alpha2.AnnotationCommonName]
		if !annotated {
			name = secret.Name
		}
		secret.Data = issueCertificate(t, ca, name, time.Hour)
	}}
	contains(t, st.transcript(t, "certificate demo shop --no-common-name"),
		"Secret demo-client-shop has a client certificate without a common name")
}

// Cases without args run "certificate demo shop", which asks for a certificate for the client shop in the Secret demo-client-shop. The
// operator issues certificates only with spec.tls.client.auto. For other clusters, the error says what to do instead.
func TestErrorsOfCertificateRequests(t *testing.T) {
	ref := func(name string) *corev1.LocalObjectReference { return &corev1.LocalObjectReference{Name: name} }
	auto := &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}
	foreign := &corev1.Secret{Namespace: "default", Name: "demo-client-shop"}
	for name, c := range map[string]struct {
		tls    *v1alpha2.ClientTLS
		change func(*testEnv)
		args   []string
		output string
	}{
		"without TLS": {nil, nil, nil, "they connect without TLS"},
		"certificates of the user": {&v1alpha2.ClientTLS{ServerSecretRef: ref("theirs"), OperatorClientSecretRef: ref("mine")}, nil, nil,
			"from the CA that issued the one in Secret mine; members accept it if it verifies with the ca.crt of Secret theirs"},
		"a server certificate of the user, and clients need none": {&v1alpha2.ClientTLS{ServerSecretRef: ref("theirs")}, nil, nil,
			"it is in ConfigMap demo-connection"},
		"cert-manager": {&v1alpha2.ClientTLS{CertManager: &v1alpha2.ClientCertManagerTLS{
			OperatorClientIssuerRef: &v1alpha2.IssuerReference{Kind: "ClusterIssuer", Name: "clients"}}}, nil, nil,
			"issuerRef ClusterIssuer clients"},
		"an empty name":                {auto, nil, []string{"demo", "", "--secret=s"}, "--no-common-name"},
		"an invalid name for a Secret": {auto, nil, []string{"demo", "Shop Keeper"}, "--secret"},
		"no right to create Secrets": {auto, func(st *testEnv) { st.forbidden = []string{"Secret"} }, nil,
			"create Secret demo-client-shop: "},
		"another Secret has the name": {auto, func(st *testEnv) { st.objects = []client.Object{foreign} }, nil,
			"Secret demo-client-shop already exists"},
		"the operator refuses": {auto, func(st *testEnv) {
			st.onCreateSecret = func(s *corev1.Secret) { s.Annotations[v1alpha2.AnnotationCertificateRefused] = "because" }
		}, nil, "the operator rejected the request in Secret demo-client-shop: because"},
		"the operator does nothing": {auto, nil, []string{"demo", "shop", "--timeout=0s"},
			"within 0s, and the request is still pending: TLSReady is False, SecretMissing: Secret x"},
		"the name of a member": {nil, nil, []string{"demo-7x2kb", "shop"}, "demo-7x2kb is a member: use the name of its cluster, demo"},
		"a missing cluster":    {nil, nil, []string{"other", "shop"}, `no EtcdCluster "other"`},
	} {
		t.Run(name, func(t *testing.T) {
			s := demoState(3)
			if c.tls != nil {
				s.Cluster.Spec.TLS = &v1alpha2.EtcdClusterTLS{Client: c.tls}
			}
			meta.SetStatusCondition(&s.Cluster.Status.Conditions, metav1.Condition{
				Type: v1alpha2.ConditionTLSReady, Status: metav1.ConditionFalse, Reason: v1alpha2.ReasonSecretMissing, Message: "Secret x",
			})
			st := testEnv{state: s}
			if c.change != nil {
				c.change(&st)
			}
			if c.args == nil {
				c.args = []string{"demo", "shop"}
			}
			_, err := st.run(t, append([]string{"certificate"}, c.args...)...)
			if err == nil || !strings.Contains(err.Error(), c.output) {
				t.Errorf("got %v", err)
			}
		})
	}
}
