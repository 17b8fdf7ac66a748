package simulation

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// One edit, such as a rollback in Git, can replace client certificates with passwords, or the reverse. Neither spec admits anonymous
// clients, so the cluster has no NetworkPolicy in between.
func TestOneKindOfCredentialStaysUntilTheOtherIsRequired(t *testing.T) {
	t.Parallel()
	for name, dropCertificates := range map[string]func(*clusterSpec){
		"no certificates":  func(s *clusterSpec) { s.TLS.Client.Auto.ClientAuthentication = v1alpha2.ClientAuthenticationNone },
		"accept plaintext": func(s *clusterSpec) { s.TLS.Client.AcceptPlaintext = true },
		"and a new member": func(s *clusterSpec) { s.TLS.Client.AcceptPlaintext, s.Replicas = true, new(int32(4)) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 1)
			w.createWithTLS(&v1alpha2.EtcdClusterTLS{Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}})
			withCertificates := w.cluster().Spec
			needsNoCertificate := func() bool {
				return slices.ContainsFunc(stored[*corev1.Pod](w), func(p *corev1.Pod) bool {
					return p.Labels[v1alpha2.LabelMember] != "" && memberpod.AdmitsWithoutCertificate(p)
				})
			}
			w.eachTurn = func() {
				if needsNoCertificate() && !w.cluster().Status.AuthEnabled {
					t.Fatalf("a member admits anonymous clients: %s", w.summary())
				}
			}

			w.change(func(s *clusterSpec) {
				dropCertificates(s)
				s.Auth = &v1alpha2.AuthSpec{Enabled: true, RootCredentialsSecretRef: &corev1.LocalObjectReference{Name: "late"}}
			})
			w.runFor(2 * progress.IdleDelay)
			w.must(w.store.Create(t.Context(), &corev1.Secret{
				Namespace: namespace, Name: "late", Data: map[string][]byte{"password": []byte("a long password")},
			}))
			w.waitFor("passwords have replaced certificates", func() bool { return needsNoCertificate() && w.readyWithTLS() })

			w.change(func(s *clusterSpec) { s.TLS, s.Auth = withCertificates.TLS, nil })
			w.waitFor("certificates have replaced passwords", func() bool { return !w.cluster().Status.AuthEnabled && w.readyWithTLS() })
		})
	}
}
