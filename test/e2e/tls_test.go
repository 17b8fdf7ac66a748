//go:build e2e

package e2e

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// autoTLS enables TLS for clients and peers with CAs that the operator creates.
func autoTLS(o *v1alpha2.EtcdCluster) {
	o.Spec.TLS = &v1alpha2.EtcdClusterTLS{
		Client: &v1alpha2.ClientTLS{Auto: &v1alpha2.ClientAutoTLS{}}, Peer: &v1alpha2.PeerTLS{Auto: &v1alpha2.PeerAutoTLS{}},
	}
}

// noTLS turns TLS off for clients and peers.
func noTLS(o *v1alpha2.EtcdCluster) { o.Spec.TLS = &v1alpha2.EtcdClusterTLS{PlaintextPeers: true} }

// TestClusterWithItsOwnCAServesOnlyTrustedClients verifies that untrusted clients are refused. Then it scales, damages,
// pauses and resumes the cluster.
func TestClusterWithItsOwnCAServesOnlyTrustedClients(t *testing.T) {
	parallel(t, 4)
	w := newBusyCluster(t, 3, autoTLS)
	w.expectOnlyTrusted()
	w.scaleHealAndPause()
}

// scaleHealAndPause scales a cluster up and down, empties a volume, and pauses and resumes the cluster. Then it stops the load and
// verifies that no acknowledged write was lost.
func (w *busyCluster) scaleHealAndPause() {
	w.t.Helper()
	w.scale(4)
	w.awaitReady(4)
	w.scale(3)
	w.awaitReady(3)
	victim := follower(w.cluster)
	w.expectReplacement(victim, v1alpha2.FailureDataLost, func() { w.harmVolume(victim, bed.Wipe) })
	w.scale(0)
	w.await("all Pods of the paused cluster are gone", func() { w.Expect(w.pods()).To(gomega.BeEmpty()) })
	w.scale(3)
	w.awaitReady(3)
	w.stopAndVerify(w.load)
}

// expectOnlyTrusted verifies that members refuse clients without TLS, without a certificate, and with a certificate of an unknown
// CA.
func (c *cluster) expectOnlyTrusted() {
	c.t.Helper()
	c.expectRefused(nil, "without TLS")
	withoutCertificate := c.tlsConfig()
	withoutCertificate.GetClientCertificate = nil
	c.expectRefused(withoutCertificate, "without a certificate")
	foreign := c.tlsConfig()
	foreign.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return selfSigned() }
	c.expectRefused(foreign, "with a certificate of an unknown CA")
}

// selfSigned returns a client certificate that no CA has issued.
func selfSigned() (*tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	text := x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "root"}, NotAfter: time.Now().Add(time.Hour),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, &text, &text, key.Public(), key)
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
}

// dialer returns a Dialer with the cluster's current TLS settings.
func (c *cluster) dialer() traffic.Dialer {
	if who := c.login.Load(); who != nil {
		return c.dialerAs(*who)
	}
	if !c.secured.Load() {
		return traffic.Dial
	}
	return traffic.Over(c.tlsConfig())
}

// tlsConfig returns the configuration of a client that follows all changes: it reads the CA bundle and the operator's client
// certificate for each connection.
func (c *cluster) tlsConfig() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS12,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			var secret corev1.Secret
			key := client.ObjectKey{Namespace: c.namespace, Name: identity.OperatorClientName(c.name)}
			if err := testbed.Get(c.ctx, key, &secret); err != nil {
				return nil, err
			}
			pair, err := tls.X509KeyPair(secret.Data[corev1.TLSCertKey], secret.Data[corev1.TLSPrivateKeyKey])
			return &pair, err
		},
		InsecureSkipVerify: true, // VerifyConnection verifies the certificate with the current CA bundle
		VerifyConnection:   c.verifyServer,
	}
}

func (c *cluster) verifyServer(state tls.ConnectionState) error {
	var o v1alpha2.EtcdCluster
	if err := testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: c.name}, &o); err != nil {
		return err
	}
	var trust corev1.ConfigMap
	name := identity.TrustName(c.name, identity.ClientPlane, intent.BundleOf(&o, identity.ClientPlane))
	if err := testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: name}, &trust); err != nil {
		return err
	}
	roots, rest := x509.NewCertPool(), x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(trust.Data["ca.crt"]))
	for _, cert := range state.PeerCertificates[1:] {
		rest.AddCert(cert)
	}
	host := c.name + "." + c.namespace + ".svc"
	_, err := state.PeerCertificates[0].Verify(x509.VerifyOptions{DNSName: host, Roots: roots, Intermediates: rest})
	return err
}

// expectRefused verifies that all members refuse a client with this configuration. Without a configuration, the client uses
// plaintext.
func (c *cluster) expectRefused(config *tls.Config, who string) {
	c.t.Helper()
	all, err := c.endpoints(c.ctx)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	for _, e := range all {
		etcd, err := traffic.Over(config)(e)
		c.Expect(err).NotTo(gomega.HaveOccurred())
		ctx, cancel := context.WithTimeout(c.ctx, 3*time.Second)
		_, err = etcd.Put(ctx, "refused", "x")
		cancel()
		etcd.Close()
		c.Expect(err).To(gomega.HaveOccurred(), who+" on "+e)
	}
}
