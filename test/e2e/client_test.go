//go:build e2e

package e2e

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// TestApplicationConnectsToASecuredClusterWithItsSecretAndConfigMap requests a client certificate with the plugin. Then it connects with
// only the Secret and the ConfigMap that an application mounts.
func TestApplicationConnectsToASecuredClusterWithItsSecretAndConfigMap(t *testing.T) {
	parallel(t, 3)
	c := newCluster(t, autoTLS)
	c.awaitReady(3)
	output := c.runPlugin("certificate", c.name, "shop")
	c.Expect(output).To(gomega.ContainSubstring("Secret main-client-shop has a client certificate for shop"))

	m := c.connectionMap()
	c.Expect(strings.Split(m.Data[resource.ConnectionEndpoints], ",")).To(gomega.ConsistOf(c.memberURLs()))
	c.expectServing(m.Data[resource.ConnectionService])
	for _, e := range c.memberURLs() {
		c.expectServing(e)
	}
	c.await("the plugin can also reach the members", func() {
		c.Expect(c.runPlugin("status", c.name)).To(gomega.And(
			gomega.ContainSubstring("3/3 members ready"), gomega.Not(gomega.ContainSubstring("cannot reach the members"))))
		c.Expect(c.runPlugin("explain", c.name)).NotTo(gomega.ContainSubstring("cannot reach the members"))
	})
}

// TestApplicationSecretAndConfigMapFollowChanges verifies that the ConfigMap follows a change of the members, and the Secret a change of
// the common name.
func TestApplicationSecretAndConfigMapFollowChanges(t *testing.T) {
	parallel(t, 3)
	c := newCluster(t, autoTLS)
	c.awaitReady(3)
	c.runPlugin("certificate", c.name, "shop")
	c.scale(1)
	c.await("the ConfigMap lists only the remaining member", func() {
		c.Expect(c.memberNames()).To(gomega.HaveLen(1))
		c.Expect(c.connectionMap().Data[resource.ConnectionEndpoints]).To(gomega.Equal(c.memberURLs()[0]))
	})
	before := c.clientSecret().Data[corev1.TLSCertKey]
	secret := c.clientSecret()
	secret.Annotations[v1alpha2.AnnotationCommonName] = "shopkeeper"
	c.Expect(testbed.Update(c.ctx, secret)).To(gomega.Succeed())
	c.await("the certificate has been issued again for the new name", func() {
		c.Expect(c.clientSecret().Data[corev1.TLSCertKey]).NotTo(gomega.Equal(before))
	})
	c.expectServing(c.connectionMap().Data[resource.ConnectionService])
}

// runPlugin runs kubectl etcd and returns its output.
func (c *cluster) runPlugin(args ...string) string {
	c.t.Helper()
	out, err := c.tryPlugin(args...)
	c.Expect(err).NotTo(gomega.HaveOccurred(), out)
	return out
}

func (c *cluster) tryPlugin(args ...string) (string, error) {
	c.t.Helper()
	var out bytes.Buffer
	cmd := plugin.Command(cli.NewSession(cli.Environment{
		In: strings.NewReader(""), Out: &out, ErrOut: &out,
		Clock: clock.RealClock{}, Getenv: func(string) string { return "" },
	}))
	end := slices.Index(slices.Concat(args, []string{"--"}), "--") // etcdctl gets the arguments after --
	cmd.SetArgs(slices.Concat(args[:end], []string{"--kubeconfig=" + testbed.Kubeconfig(), "--namespace=" + c.namespace}, args[end:]))
	err := cmd.ExecuteContext(c.ctx)
	return out.String(), err
}

// followAdvice waits for a finding of "kubectl etcd doctor", calls follow, and waits until the finding has ended.
func (c *cluster) followAdvice(check string, follow func()) {
	c.t.Helper()
	report := func() string {
		out, _ := c.tryPlugin("doctor", c.name, "-o", "json") // findings set the exit code
		c.Expect(out).To(gomega.ContainSubstring(`"findings"`))
		return out
	}
	finding := gomega.ContainSubstring(`"check": %q`, check)
	c.await("doctor finds "+check, func() { c.Expect(report()).To(finding) })
	follow()
	c.await(check+" has ended", func() { c.Expect(report()).NotTo(finding) })
}

func (c *cluster) connectionMap() *corev1.ConfigMap {
	c.t.Helper()
	m := &corev1.ConfigMap{}
	c.Expect(testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: c.name + "-connection"}, m)).To(gomega.Succeed())
	return m
}

// clientSecret returns the Secret that the plugin created for the application.
func (c *cluster) clientSecret() *corev1.Secret {
	c.t.Helper()
	s := &corev1.Secret{}
	c.Expect(testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: c.name + "-client-shop"}, s)).To(gomega.Succeed())
	return s
}

// memberURLs returns the client URLs of all members.
func (c *cluster) memberURLs() (all []string) {
	c.t.Helper()
	for _, name := range c.memberNames() {
		all = append(all, fmt.Sprintf("https://%s:%d", identity.Host(name, c.name, c.namespace), identity.ClientPort))
	}
	return all
}

// expectServing writes to a member and verifies that its certificate covers the name in the URL. Those names resolve only in
// Pods, so the test connects to the Pod's IP address.
func (c *cluster) expectServing(address string) {
	c.t.Helper()
	u, err := url.Parse(address)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	secret := c.clientSecret()
	pair, err := tls.X509KeyPair(secret.Data[corev1.TLSCertKey], secret.Data[corev1.TLSPrivateKeyKey])
	c.Expect(err).NotTo(gomega.HaveOccurred())
	at, _, _ := strings.Cut(u.Hostname(), ".")
	if address == c.connectionMap().Data[resource.ConnectionService] {
		at = c.memberNames()[0]
	}
	for _, caBundle := range []string{string(secret.Data["ca.crt"]), c.connectionMap().Data[resource.ConnectionTrust]} {
		c.await(address+" serves", func() {
			etcd, err := traffic.Over(clientTLSConfig(caBundle, u.Hostname(), pair))(endpoint(c.pod(at)))
			c.Expect(err).NotTo(gomega.HaveOccurred())
			defer etcd.Close()
			_, err = etcd.Put(c.callContext(), "application", "was here")
			c.Expect(err).NotTo(gomega.HaveOccurred())
		})
	}
}

// clientTLSConfig returns a configuration that verifies the server's certificate for a given name. etcd's client would verify it
// for the address that it connects to.
func clientTLSConfig(cas, name string, pair tls.Certificate) *tls.Config {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(cas))
	return &tls.Config{
		MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{pair},
		InsecureSkipVerify: true, // VerifyConnection verifies the certificate with the right name
		VerifyConnection: func(state tls.ConnectionState) error {
			_, err := state.PeerCertificates[0].Verify(x509.VerifyOptions{DNSName: name, Roots: roots})
			return err
		},
	}
}
