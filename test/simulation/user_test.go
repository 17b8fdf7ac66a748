package simulation

import (
	"crypto/rand"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/pki"
)

const day = 24 * time.Hour

// user simulates the owner of the cluster. It has a CA and passwords, and writes them into Secrets.
type user struct {
	*world
	ca            pki.CA
	caCount       int
	passwords     map[string]string // current password by Secret
	passwordCount int
}

func newUser(w *world) *user {
	p := &user{world: w, passwords: map[string]string{}}
	p.createCA()
	return p
}

func (p *user) createCA() {
	p.t.Helper()
	p.caCount++
	var err error
	p.ca, err = pki.NewCA(pki.CARequest{
		Cluster: "people", Generation: p.caCount, Life: 3000 * day, Now: p.clock.Now(), Random: rand.Reader,
	})
	p.must(err)
}

// issue creates certificates for the Secrets that the spec can name: theirs, theirs-peer and theirs-operator.
func (p *user) issue(names ...string) {
	p.t.Helper()
	for _, name := range names {
		r := pki.LeafRequest{
			CommonName: "etcd", DNSNames: []string{"demo." + namespace + ".svc", "*.demo." + namespace + ".svc", "localhost"},
			Usages: pki.PeerUsages(), Now: p.clock.Now(), Random: rand.Reader, Life: 365 * day,
		}
		if name == "theirs-operator" {
			r.CommonName, r.DNSNames, r.Usages = intent.RootUser, nil, pki.ClientUsages()
		}
		m, err := p.ca.Issue(r)
		p.must(err)
		data, err := m.Data(pki.NewBundle(p.ca.Certificate()))
		p.must(err)
		p.writeSecret(name, data)
	}
}

// writeSecret creates or updates a Secret.
func (p *user) writeSecret(name string, data map[string][]byte) {
	p.t.Helper()
	if s := p.secret(name); s != nil {
		s.Data = data
		p.must(p.store.Update(p.t.Context(), s))
		return
	}
	p.must(p.store.Create(p.t.Context(), &corev1.Secret{Namespace: namespace, Name: name, Data: data}))
}

func (p *user) deleteSecret(name string) {
	p.t.Helper()
	if s := p.secret(name); s != nil {
		p.must(client.IgnoreNotFound(p.store.Delete(p.t.Context(), s)))
		p.tls.deleted[name] = true
	}
}

// setPassword changes the password in a Secret.
func (p *user) setPassword(secret string) {
	p.t.Helper()
	p.passwordCount++
	p.passwords[secret] = fmt.Sprintf("%s-password-%d", secret, p.passwordCount)
	if secret == intent.RootUser {
		p.tls.rootPasswords = append(p.tls.rootPasswords, p.passwords[secret])
	}
	p.writePassword(secret)
}

func (p *user) writePassword(secret string) {
	p.t.Helper()
	p.writeSecret(secret, map[string][]byte{corev1.BasicAuthPasswordKey: []byte(p.passwords[secret])})
}

// createSecrets creates all Secrets that the spec can name.
func (p *user) createSecrets() {
	p.t.Helper()
	p.issue("theirs", "theirs-peer", "theirs-operator")
	for _, secret := range []string{intent.RootUser, "app", "shop"} {
		if p.passwords[secret] == "" {
			p.setPassword(secret)
		}
		p.writePassword(secret)
	}
}

func secretRef(secret string) *corev1.LocalObjectReference {
	return &corev1.LocalObjectReference{Name: secret}
}

// randomTLS returns random settings for TLS. If forClients is true, they contain client TLS.
func (p *user) randomTLS(forClients bool) *v1alpha2.EtcdClusterTLS {
	lives := v1alpha2.AutoCertificates{
		CertificateDuration: &metav1.Duration{Duration: 90 * day}, CADuration: &metav1.Duration{Duration: 400 * day},
	}
	tls := &v1alpha2.EtcdClusterTLS{}
	switch n := p.rng.IntN(5); {
	case n == 0:
		tls.Client = &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{
			ClientAuthentication: v1alpha2.ClientAuthenticationNone, AutoCertificates: lives,
		}}
	case n == 1:
		tls.Client = &v1alpha2.ClientTLS{ServerSecretRef: secretRef("theirs"), OperatorClientSecretRef: secretRef("theirs-operator")}
	case n == 2:
		tls.Client = &v1alpha2.ClientTLS{ServerSecretRef: secretRef("theirs")}
	case n == 3 || forClients:
		tls.Client = &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{AutoCertificates: lives}}
	}
	if tls.Client != nil {
		tls.Client.AcceptPlaintext = p.rng.IntN(4) == 0
	}
	switch p.rng.IntN(4) {
	case 0:
		tls.Peer = &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{AutoCertificates: lives}}
	case 1:
		tls.Peer = &v1alpha2.PeerTLS{SecretRef: secretRef("theirs-peer")}
	case 2:
		tls.PlaintextPeers = true
	}
	if *tls == (v1alpha2.EtcdClusterTLS{}) {
		return nil
	}
	return tls
}

// randomAuth returns random settings for authentication. They are valid only with client TLS.
func (p *user) randomAuth() *v1alpha2.AuthSpec {
	if p.rng.IntN(4) == 0 {
		return nil
	}
	auth := &v1alpha2.AuthSpec{Enabled: p.rng.IntN(3) > 0, RootCredentialsSecretRef: secretRef(intent.RootUser)}
	for _, user := range []string{"app", "shop"} {
		if p.rng.IntN(2) == 0 {
			auth.Users = append(auth.Users, v1alpha2.AuthUser{Name: user, PasswordSecretRef: *secretRef(user), Roles: []string{"probe"}})
		}
	}
	access := []v1alpha2.AuthAccess{v1alpha2.AuthRead, v1alpha2.AuthReadWrite}[p.rng.IntN(2)]
	auth.Roles = []v1alpha2.AuthRole{{Name: "probe", Permissions: []v1alpha2.AuthPermission{{Prefix: new("etcd-operator/"), Access: access}}}}
	return auth
}
