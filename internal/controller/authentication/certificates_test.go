package authentication

import (
	"crypto/rand"
	"errors"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// giveRootCertificate lets members require client certificates, and gives the operator one for root.
func (w *world) giveRootCertificate() {
	w.t.Helper()
	c, ctx := w.cluster(), w.t.Context()
	c.Status.TLS.Client.Stage = v1alpha2.TLSMutual
	kubetest.Must(w.t, w.store.Status().Update(ctx, c))
	var members v1alpha2.EtcdMemberList
	kubetest.Must(w.t, w.store.List(ctx, &members))
	for i := range members.Items {
		members.Items[i].Spec.TLS.ClientMTLS = true
		kubetest.Must(w.t, w.store.Update(ctx, &members.Items[i]))
	}
	ca, err := pki.NewCA(pki.CARequest{Cluster: demo.Name, Now: noon, Random: rand.Reader})
	kubetest.Must(w.t, err)
	m, err := ca.Issue(pki.LeafRequest{CommonName: "root", Usages: pki.ClientUsages(), Now: noon, Random: rand.Reader})
	kubetest.Must(w.t, err)
	secret := resource.CertificateSecret(c, identity.OperatorClientName(c.Name), "")
	secret.Data, err = m.Data(m.Bundle)
	kubetest.Must(w.t, errors.Join(err, w.store.Create(ctx, secret)))
}

func (w *world) applyAuth(auth *v1alpha2.AuthSpec) {
	w.t.Helper()
	w.changeSpec(func(s *v1alpha2.EtcdClusterSpec) { s.Auth = auth })
	w.settle()
}

func certificateAuth() *v1alpha2.AuthSpec {
	auth := fullAuth()
	auth.RootCredentialsSecretRef, auth.Users[0].PasswordSecretRef.Name = nil, ""
	return auth
}

// setUpByAJob returns a cluster without spec.auth, in which others have created users without passwords and enabled authentication.
func setUpByAJob(t *testing.T, users ...string) *world {
	t.Helper()
	w := newWorld(t, nil)
	w.giveRootCertificate()
	if w.settle(); len(w.writes.Log) > 0 {
		t.Fatalf("writes while authentication is off: %v", w.writes.Log)
	}
	for _, name := range append(users, "root") {
		kubetest.Must(t, w.etcd.Process(clientURL("demo-a")).AddUserWithoutPassword(name))
	}
	job, ctx := w.dialAs("", ""), t.Context()
	kubetest.Must(t, errors.Join(job.AddRole(ctx, "root"), job.GrantRole(ctx, "root", "root"), job.EnableAuth(ctx)))
	w.putSecret("root", "first-secret")
	w.putSecret("app", "apps-secret")
	return w
}

func TestPasswordsComeFromTheKeysThatTheSpecNames(t *testing.T) {
	auth := fullAuth()
	auth.RootPasswordKey, auth.Users[0].PasswordSecretRef.Name, auth.Users[0].PasswordKey = "etcd-root-password", "root", "typo"
	w := newWorld(t, auth)
	kubetest.Must(t, w.store.Create(t.Context(), &corev1.Secret{
		Namespace: demo.Namespace, Name: "root",
		Data: map[string][]byte{"etcd-root-password": []byte("r"), "app": []byte("a"), "username": []byte("x"), "password": []byte("x")},
	}))
	w.settle()
	w.expectReady(v1alpha2.ReasonCredentialsMissing, "no value for the key typo")
	auth.Users[0].PasswordKey = "app"
	w.applyAuth(auth)
	w.expectLogin("root", "r", nil)
	w.expectLogin("app", "a", nil)
}

func TestUsersWithOnlyCertificatesCanGainAndLosePasswords(t *testing.T) {
	w := newWorld(t, certificateAuth())
	w.giveRootCertificate()
	w.settle()
	w.expectReady(v1alpha2.ReasonAsDesired, "authentication is on")
	w.expectLogin("app", "", etcd.ErrAuthFailed)
	undisclosed := resource.ParseRoot(w.secret()).Password
	w.expectLogin("app", undisclosed, etcd.ErrAuthFailed)
	w.putSecret("root", "first-secret")
	w.putSecret("app", "root") // the status has a digest of this text, from which root's own password is also derived
	w.applyAuth(fullAuth())
	w.expectLogin("root", "first-secret", nil)
	w.expectLogin("app", "root", nil)
	w.mustNotLeak(undisclosed[:16])
	w.applyAuth(certificateAuth())
	w.expectReady(v1alpha2.ReasonAsDesired)
	w.expectLogin("root", "first-secret", etcd.ErrAuthFailed)
	w.expectLogin("app", "root", etcd.ErrAuthFailed)
	if slices.Contains(w.writes.Log, "etcd DisableAuth") {
		t.Error("authentication was off meanwhile")
	}
}

func TestAuthenticationOfASetupJobShowsInTheStatus(t *testing.T) {
	w := setUpByAJob(t)
	w.advance()
	w.expectReady(v1alpha2.ReasonAsDesired, "on, but not enabled by this operator")
	if !w.cluster().Status.AuthEnabled {
		t.Error("authEnabled is false")
	}
}

func TestRestoredUsersWithoutPasswordsNeedNone(t *testing.T) {
	w := setUpByAJob(t, "app")
	w.changeSpec(func(s *v1alpha2.EtcdClusterSpec) {
		s.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{}}
	})
	w.applyAuth(certificateAuth())
	w.expectReady(v1alpha2.ReasonAsDesired)
}

func TestTheAdviceForARootWithoutAPasswordWorks(t *testing.T) {
	w, auth := setUpByAJob(t), fullAuth()
	w.applyAuth(auth)
	w.expectReady(v1alpha2.ReasonRootWithoutPassword,
		`kubectl patch etcdcluster demo -n ns --type=merge -p '{"spec":{"auth":{"enabled":false}}}'`)
	w.expectLogin("app", "apps-secret", nil)
	if slices.Contains(w.writes.Log, "etcd ChangePassword") {
		t.Errorf("the operator has tried to set a password: %v", w.writes.Log)
	}
	auth.Enabled = false
	w.applyAuth(auth)
	w.expectLogin("root", "first-secret", etcd.ErrAuthOff)
	w.applyAuth(fullAuth())
	w.expectReady(v1alpha2.ReasonAsDesired)
	w.expectLogin("root", "first-secret", nil)
}
