package integration_test

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// checkRequiredTLS is for a namespace of an installation with protection.requireTLS.
func checkRequiredTLS(t *testing.T, ns string) {
	const forClients, withCredentials, forMembers = "TLS for clients", "TLS with client certificates", "TLS between members"
	g := NewWithT(t)
	try := func(spec string) error {
		return kube.Create(t.Context(), object(t, "EtcdCluster", ns, "tried", spec), client.DryRunAll)
	}
	g.Eventually(try, patience, 100*time.Millisecond).WithArguments(`{}`).Should(MatchError(ContainSubstring(forClients)))
	for spec, want := range map[string]string{
		`tls: {client: {auto: {}, acceptPlaintext: true}, peer: {auto: {}}}`:    forClients,
		`tls: {client: {auto: {clientAuthentication: None}}, peer: {auto: {}}}`: withCredentials,
		`tls: {client: {serverSecretRef: {name: a}}, peer: {auto: {}}}`:         withCredentials,
		`tls: {client: {auto: {}}, plaintextPeers: true}`:                       forMembers,
	} {
		g.Expect(try(spec)).To(MatchError(ContainSubstring(want)), spec)
	}
	g.Expect(try(`tls: {client: {auto: {}}}`)).To(Succeed())
	g.Expect(try(`{tls: {client: {serverSecretRef: {name: a}}}, auth: {enabled: true, rootCredentialsSecretRef: {name: b}}}`)).To(Succeed())
	takenOver := object(t, "EtcdCluster", ns, "taken-over", `tls: {client: {auto: {}}}`)
	takenOver.SetAnnotations(map[string]string{v1alpha2.AnnotationReconcile: v1alpha2.ReconcileDisabled})
	g.Expect(kube.Create(t.Context(), takenOver)).To(MatchError(ContainSubstring(forMembers)))

	secured := object(t, "EtcdCluster", ns, "secured", `tls: {client: {auto: {}}, peer: {auto: {}}}`)
	byDefault := object(t, "EtcdCluster", ns, "by-default", `tls: {client: {auto: {}}}`)
	create(t, secured)
	create(t, byDefault)
	g.Expect(change(t, secured, "tls: {peer: null}")).To(MatchError(ContainSubstring(forMembers)))
	g.Expect(change(t, secured, "tls: {client: {acceptPlaintext: true}}")).To(MatchError(ContainSubstring(forClients)))
	g.Expect(change(t, secured, "tls: {client: {auto: {clientAuthentication: None}}}")).To(MatchError(ContainSubstring(withCredentials)))
	g.Expect(change(t, byDefault, "tls: {plaintextPeers: true}")).To(MatchError(ContainSubstring(forMembers)))
	g.Expect(change(t, byDefault, "replicas: 5")).To(Succeed())
}
