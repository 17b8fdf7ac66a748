package certificate

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
)

func newClusterForShop(t *testing.T) *world {
	t.Helper()
	listed := []v1alpha2.Application{{Namespace: "shop", CommonName: "app"}, {Namespace: "bank", CommonName: "teller"}}
	clients := &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{Applications: listed}}
	return newClusterWithApplication(t, v1alpha2.EtcdClusterTLS{Client: clients})
}

// requestFrom creates a request in another namespace, and returns a function that reads its Secret.
func (w *world) requestFrom(namespace, name string, change func(*corev1.Secret)) func() *corev1.Secret {
	w.t.Helper()
	s := &corev1.Secret{Namespace: namespace, Name: name, Annotations: map[string]string{}, Labels: map[string]string{
		v1alpha2.LabelClientCertificateOf: demo.Name, v1alpha2.LabelClusterNamespace: demo.Namespace,
	}}
	if change != nil {
		change(s)
	}
	kubetest.Must(w.t, w.store.Create(w.t.Context(), s))
	w.runAll()
	return func() *corev1.Secret {
		return kubetest.Find[corev1.Secret](w.t, w.store, client.ObjectKeyFromObject(s))
	}
}

func hasAnyPEM(s *corev1.Secret) bool {
	return len(s.Data[pki.ChainEntry])+len(s.Data[pki.PrivateKeyEntry])+len(s.Data[pki.BundleEntry]) > 0
}

func TestNoNamespaceGetsACertificateOrANameThatIsNotListedForIt(t *testing.T) {
	named := func(name string) func(*corev1.Secret) {
		return func(s *corev1.Secret) { s.Annotations[v1alpha2.AnnotationCommonName] = name }
	}
	w := newClusterForShop(t)
	for claim, secret := range map[string]func() *corev1.Secret{
		"an unlisted namespace":       w.requestFrom("other", "app", nil),
		"the name of another entry":   w.requestFrom("shop", "teller", nil),
		"root":                        w.requestFrom("shop", "a", named("root")),
		"no name":                     w.requestFrom("shop", "b", named("")),
		"a name that differs in case": w.requestFrom("shop", "c", named("App")),
		"a Secret that claims to have had one": w.requestFrom("other", "d", func(s *corev1.Secret) {
			s.Annotations[v1alpha2.AnnotationCertificate] = "01"
		}),
	} {
		if s := secret(); hasAnyPEM(s) || !strings.Contains(s.Annotations[v1alpha2.AnnotationCertificateRefused], "applications") {
			t.Errorf("%s: %+v", claim, s)
		}
	}
	for claim, secret := range map[string]func() *corev1.Secret{
		"a Secret for a namesake in its own namespace": w.requestFrom("shop", "app", func(s *corev1.Secret) {
			delete(s.Labels, v1alpha2.LabelClusterNamespace)
		}),
		"a Secret beside the cluster, for a namesake elsewhere": w.requestFrom(demo.Namespace, "e", func(s *corev1.Secret) {
			s.Labels[v1alpha2.LabelClusterNamespace] = "other"
		}),
	} {
		if s := secret(); hasAnyPEM(s) || len(s.Annotations) > 0 {
			t.Errorf("%s: %+v", claim, s)
		}
	}
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
}

func TestAListedApplicationKeepsAShortCertificateUntilConsentEnds(t *testing.T) {
	for name, withdraw := range map[string]func(*world, *corev1.Secret){
		"the entry is removed": func(w *world, _ *corev1.Secret) {
			w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.TLS.Client.Auto.Applications = nil })
		},
		"it is no declared user": func(w *world, _ *corev1.Secret) {
			w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.Auth = &v1alpha2.AuthSpec{Enabled: true} })
		},
		"it asks for another name": func(w *world, s *corev1.Secret) {
			s.Annotations[v1alpha2.AnnotationCommonName] = "root"
			kubetest.Must(w.t, w.store.Update(w.t.Context(), s))
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newClusterForShop(t)
			secret := w.requestFrom("shop", "app", func(s *corev1.Secret) { s.Data = map[string][]byte{"theme": []byte("blue")} })
			for range 3 {
				c := readCertificateSecret(secret()).material.Leaf()
				if left := c.NotAfter.Sub(w.clock.Now()); c.Subject.CommonName != "app" || left < day || left > maxLifeElsewhere {
					t.Fatalf("the certificate of %s has %s left", c.Subject, left)
				}
				w.clock.Step(5*day + time.Hour)
				w.runAll()
			}
			withdraw(w, secret())
			w.runAll()
			if s := secret(); hasAnyPEM(s) || string(s.Data["theme"]) != "blue" || s.Annotations[v1alpha2.AnnotationCertificateRefused] == "" {
				t.Errorf("the Secret is %+v", s)
			}
		})
	}
}

func TestSecretsThatCannotBeWrittenDoNotBlockAWithdrawal(t *testing.T) {
	w := newClusterForShop(t)
	secret := w.requestFrom("shop", "app", nil)
	w.refusals = map[string]error{}
	for i := range 100 {
		s := &corev1.Secret{Namespace: "other", Name: fmt.Sprint("locked-", i), Labels: secret().Labels}
		kubetest.Must(t, w.store.Create(t.Context(), s))
		w.refusals["update "+s.Name] = errors.New("a policy protects this Secret")
	}
	w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.TLS.Client.Auto.Applications = nil })
	_, err := w.pass()
	kubetest.Must(t, err)
	if hasAnyPEM(secret()) {
		t.Error("the Secret still has its certificate")
	}
}

// With watchNamespaces, the cache answers with an error for every other namespace. Each reconcile would fail, and be repeated forever.
func TestARequestForAnUnwatchedNamespaceStartsNoReconcile(t *testing.T) {
	w := newClusterForShop(t)
	w.Client = kubetest.RefuseIf(w.store, func(r kubetest.Request) error {
		if r.Name == "unwatched" {
			return errors.New("unknown namespace for the cache")
		}
		return nil
	})
	for cluster, want := range map[client.ObjectKey]int{
		demo: 1, {Namespace: demo.Namespace, Name: "missing"}: 1, {Namespace: "far", Name: "unwatched"}: 0,
	} {
		secret := &metav1.PartialObjectMetadata{Namespace: "shop", Name: "app", Labels: map[string]string{
			v1alpha2.LabelClientCertificateOf: cluster.Name, v1alpha2.LabelClusterNamespace: cluster.Namespace,
		}}
		if got := w.clustersReferencing(t.Context(), TrimMetadata(secret)); len(got) != want {
			t.Errorf("a request for %s starts the reconciles %v", cluster, got)
		}
	}
}
