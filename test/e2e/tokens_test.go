//go:build e2e

package e2e

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// TestOneLoginOutlastsRestartsAndReplacements uses etcd's JSON API with a client that never logs in again by itself.
func TestOneLoginOutlastsRestartsAndReplacements(t *testing.T) {
	parallel(t, 4)
	c := newClusterWithAuth(t, encryptedOnly, authenticated, func(o *v1alpha2.EtcdCluster) {
		o.Spec.Auth.SignedTokens = &v1alpha2.SignedTokens{}
	})
	key := &corev1.Secret{Namespace: c.namespace, Name: intent.TokenKeyName(c.awaitReady(3))}
	token, before := c.logInOverHTTP(), c.podUIDs()

	c.Expect(testbed.Delete(c.ctx, key)).To(gomega.Succeed())
	c.change(func(o *v1alpha2.EtcdCluster) {
		o.Spec.Auth.SignedTokens.Lifetime = &metav1.Duration{Duration: 2 * time.Hour}
	})
	c.awaitReady(3)
	for _, pod := range c.pods() {
		c.Expect(pod.UID).NotTo(gomega.Equal(before[pod.Name]))
		c.Expect(pod.Spec.Containers[0].Args).To(gomega.ContainElement(gomega.HaveSuffix(",ttl=2h0m0s")))
	}
	replaced := c.memberNames()[0]
	c.requestReplacement(replaced)
	c.await(replaced+" is replaced", func() { c.Expect(c.memberNames()).NotTo(gomega.ContainElement(replaced)) })
	c.awaitReady(3)
	c.expectWriteOverHTTP(token, `"header"`)

	c.writePassword("root", "root-second")
	c.expectWriteOverHTTP(token, "revision of auth store is old")
	c.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Auth.SignedTokens.KeyVersion = 1 })
	c.awaitReady(3)
	c.expectWriteOverHTTP(token, "invalid auth token")
	c.expectWriteOverHTTP(c.logInOverHTTP(), `"header"`)
}

// logInOverHTTP returns a token of the user app.
func (c *cluster) logInOverHTTP() string {
	c.t.Helper()
	var answer struct {
		Token string `json:"token"`
	}
	c.await("app logs in", func() {
		text := c.postWithToken(&c.pods()[0], "auth/authenticate", "", `{"name":"app","password":"app-first"}`)
		c.Expect(json.Unmarshal([]byte(text), &answer)).To(gomega.Succeed(), text)
		c.Expect(answer.Token).NotTo(gomega.BeEmpty(), text)
	})
	return answer.Token
}

// expectWriteOverHTTP writes /app/k through every member, until each answer contains want.
func (c *cluster) expectWriteOverHTTP(token, want string) {
	c.t.Helper()
	c.await("every member answers "+want, func() {
		for _, pod := range c.pods() {
			c.Expect(c.postWithToken(&pod, "kv/put", token, `{"key":"L2FwcC9r"}`)).To(gomega.ContainSubstring(want), pod.Name)
		}
	})
}

func (c *cluster) postWithToken(pod *corev1.Pod, path, token, body string) string {
	c.t.Helper()
	request, err := http.NewRequestWithContext(c.callContext(), http.MethodPost, "https://"+endpoint(pod)+"/v3/"+path, strings.NewReader(body))
	c.Expect(err).NotTo(gomega.HaveOccurred())
	if token != "" {
		request.Header.Set("Authorization", token)
	}
	answer, err := (&http.Transport{TLSClientConfig: c.tlsConfig(), DisableKeepAlives: true}).RoundTrip(request)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	return string(text)
}
