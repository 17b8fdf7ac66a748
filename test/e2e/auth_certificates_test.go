//go:build e2e

package e2e

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

func (c *cluster) createSecretWithKey(name, key string, value []byte) {
	c.t.Helper()
	secret := &corev1.Secret{Namespace: c.namespace, Name: name, Data: map[string][]byte{key: value}}
	c.Expect(testbed.Create(c.ctx, secret)).To(gomega.Succeed())
}

// awaitHTTPAnswer posts to the HTTP/JSON API with the certificate of an application, until the answer contains want. It sends no header
// Accept: only by that header does etcd know that it must ignore the name in its gateway's certificate.
func (c *cluster) awaitHTTPAnswer(application, token, path, body, want string) (answer []byte) {
	c.t.Helper()
	var secret corev1.Secret
	c.Expect(testbed.Get(c.ctx, client.ObjectKey{Namespace: c.namespace, Name: c.name + "-client-" + application}, &secret)).
		To(gomega.Succeed())
	pair, err := tls.X509KeyPair(secret.Data[corev1.TLSCertKey], secret.Data[corev1.TLSPrivateKeyKey])
	c.Expect(err).NotTo(gomega.HaveOccurred())
	transport := &http.Transport{TLSClientConfig: clientTLSConfig(string(secret.Data["ca.crt"]), "localhost", pair)}
	defer transport.CloseIdleConnections()
	c.await(path+" answers with "+want, func() {
		url := "https://" + endpoint(c.pod(c.memberNames()[0])) + path
		request, err := http.NewRequestWithContext(c.callContext(), http.MethodPost, url, strings.NewReader(body))
		c.Expect(err).NotTo(gomega.HaveOccurred())
		if token != "" {
			request.Header.Set("Authorization", token)
		}
		response, err := transport.RoundTrip(request)
		c.Expect(err).NotTo(gomega.HaveOccurred())
		defer response.Body.Close()
		answer, err = io.ReadAll(response.Body)
		c.Expect(string(answer), err).To(gomega.MatchRegexp(want))
	})
	return answer
}

func TestHTTPClientLogsInWithACertificateWithoutACommonName(t *testing.T) {
	parallel(t, 1)
	c := newClusterWithAuth(t, replicas(1), autoTLS, authenticated, func(o *v1alpha2.EtcdCluster) {
		o.Spec.Auth.RootCredentialsSecretRef.Name, o.Spec.Auth.RootPasswordKey = "of-a-chart", "etcd-root-password"
	})
	c.createSecretWithKey("of-a-chart", "etcd-root-password", []byte("root-of-a-chart"))
	c.awaitReady(1)
	c.Expect(c.doAs(account{"root", "root-of-a-chart"}, putKey("/other"))).To(gomega.Succeed())
	c.runPlugin("certificate", c.name, "app")
	c.runPlugin("certificate", c.name, "web", "--no-common-name")
	const login, own, other = `{"name":"app","password":"app-first"}`, `{"key":"L2FwcC9h"}`, `{"key":"L290aGVy"}` // /app/a and /other
	c.awaitHTTPAnswer("app", "", "/v3/auth/authenticate", login, "CommonName of client")
	c.awaitHTTPAnswer("web", "", "/v3/kv/put", own, "user name is empty|permission denied")
	var session struct {
		Token string `json:"token"`
	}
	c.Expect(json.Unmarshal(c.awaitHTTPAnswer("web", "", "/v3/auth/authenticate", login, `"token"`), &session)).To(gomega.Succeed())
	c.awaitHTTPAnswer("web", session.Token, "/v3/kv/put", own, `"revision"`)
	c.awaitHTTPAnswer("web", session.Token, "/v3/kv/put", other, "permission denied")
}

func TestRootOfASetupJobIsAcceptedAndCanGetAPassword(t *testing.T) {
	parallel(t, 1)
	c := newClusterWithAuth(t, replicas(1), autoTLS)
	c.awaitReady(1)
	for _, command := range []string{"user add root --no-password", "role add root", "user grant-role root root", "auth enable"} {
		c.etcdctl(strings.Fields(command)...)
	}
	c.awaitAuth("True")
	c.Expect(c.get().Status.AuthEnabled).To(gomega.BeTrue())
	c.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Auth = &v1alpha2.AuthSpec{Enabled: true} })
	c.awaitAuth("True")
	c.change(authenticated)
	c.awaitAuth("False " + v1alpha2.ReasonRootWithoutPassword)
	c.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Auth.Enabled = false })
	c.awaitAuth("True")
	c.Expect(c.get().Status.AuthEnabled).To(gomega.BeFalse())
	c.change(authenticated)
	c.awaitReady(1)
	c.Expect(c.doAs(account{}, func(ctx context.Context, etcd *clientv3.Client) error {
		_, err := etcd.Authenticate(ctx, "root", "root-first")
		return err
	})).To(gomega.Succeed())
}

func TestFurtherCAIssuesUsersWithoutPasswords(t *testing.T) {
	parallel(t, 3)
	c := newCluster(t, autoTLS, authenticated, func(o *v1alpha2.EtcdCluster) {
		o.Spec.Auth.RootCredentialsSecretRef, o.Spec.Auth.Users[0].PasswordSecretRef.Name = nil, ""
	})
	c.awaitReady(3)
	ca, err := pki.NewCA(pki.CARequest{Cluster: "company", Now: time.Now(), Random: rand.Reader})
	c.Expect(err).NotTo(gomega.HaveOccurred())
	app, err := ca.Issue(pki.LeafRequest{CommonName: "app", Usages: pki.ClientUsages(), Now: time.Now(), Random: rand.Reader})
	c.Expect(err).NotTo(gomega.HaveOccurred())
	c.createSecretWithKey("company", "tls.crt", app.Bundle.PEM())
	trusted, load := c.connectionMap().Data[resource.ConnectionTrust], c.startLoad()
	config := clientTLSConfig(trusted, "localhost", app.TLS())
	trust := func(ref *v1alpha2.CASecretReference, cas int) {
		c.change(func(o *v1alpha2.EtcdCluster) { o.Spec.TLS.Client.AdditionalCASecretRef = ref })
		c.await("all members have the CAs", func() {
			o := c.get()
			c.Expect(o.Status.TLS.Client.CAs).To(gomega.HaveLen(cas))
			c.Expect(condition(o, v1alpha2.ConditionTLSReady)).To(gomega.HavePrefix("True"))
		})
		c.awaitReady(3)
		c.Expect(c.connectionMap().Data[resource.ConnectionTrust]).To(gomega.Equal(trusted))
	}
	trust(&v1alpha2.CASecretReference{Name: "company", Key: "tls.crt"}, 2)
	for _, name := range c.memberNames() {
		c.await(name+" takes the client for user app", func() {
			etcd, err := traffic.Over(config)(endpoint(c.pod(name)))
			c.Expect(err).NotTo(gomega.HaveOccurred())
			defer etcd.Close()
			c.Expect(putKey("/app/a")(c.callContext(), etcd)).To(gomega.Succeed())
			c.Expect(putKey("refused")(c.callContext(), etcd)).To(gomega.MatchError(rpctypes.ErrPermissionDenied))
		})
	}
	c.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Auth.Users[0].Roles = []string{"root"} }) // from now on, only TLS can stop it
	trust(nil, 1)
	c.expectRefused(config, "a client of the removed CA")
	c.stopAndVerify(load)
}
