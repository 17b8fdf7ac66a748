//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestNewClusterNeverTakesAnAnonymousWrite tries both Services and the Pods' addresses from before the cluster exists.
func TestNewClusterNeverTakesAnAnonymousWrite(t *testing.T) {
	parallel(t, 3)
	for _, tc := range []struct {
		name, key, problem string
		size               int32
	}{
		{"right", "password", "", 3}, {"wrong", "etcd-root-password", "has no value for the key password", 1},
		{"missing", "", "does not exist", 1},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: testbed.Namespace(t), name: "main"}
			c.writePassword("app", "app-first")
			if tc.key != "" {
				c.Expect(testbed.Create(c.ctx, &corev1.Secret{
					Namespace: c.namespace, Name: "root", Type: corev1.SecretTypeBasicAuth,
					StringData: map[string]string{"username": "root", tc.key: "root-first"},
				})).To(gomega.Succeed())
			}
			refusals := c.tryAnonymousWrites()
			c.create(replicas(tc.size), encryptedOnly, authenticated, func(o *v1alpha2.EtcdCluster) { o.Spec.TLS.Client.AcceptPlaintext = true })
			c.watchInvariants()
			if tc.problem != "" {
				c.await("Ready names the problem", func() {
					c.Expect(c.get().Status.Conditions).To(gomega.ContainElement(gomega.And(
						gomega.HaveField("Type", v1alpha2.ConditionReady), gomega.HaveField("Message", gomega.ContainSubstring(tc.problem)))))
				})
				c.Expect(c.pods()).To(gomega.BeEmpty())
				c.writePassword("root", "root-first")
			}
			c.awaitReady(tc.size)
			c.await("etcd itself has refused the client at every address", func() {
				for _, host := range c.clientHosts() {
					_, refused := refusals.Load(host)
					c.Expect(refused).To(gomega.BeTrue(), host)
				}
			})
			c.Expect(c.doAs(account{"app", "app-first"}, putKey("/app/a"))).To(gomega.Succeed())
			c.expectHidden("root-first")
		})
	}
}

// clientHosts returns the names of both Services, and the addresses that the members' Pods have now.
func (c *cluster) clientHosts() []string {
	hosts := []string{c.name + "." + c.namespace + ".svc", c.name + "-client." + c.namespace + ".svc"}
	var pods corev1.PodList
	_ = testbed.List(c.ctx, &pods, c.selectMembers()...) // callers repeat it
	for i := range pods.Items {
		if ip := pods.Items[i].Status.PodIP; ip != "" {
			hosts = append(hosts, ip)
		}
	}
	return hosts
}

// tryAnonymousWrites fails the test if a write succeeds. The result collects the hosts at which etcd has asked for a user.
func (c *cluster) tryAnonymousWrites() *sync.Map {
	web := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext:       func(ctx context.Context, _, address string) (net.Conn, error) { return bed.DialByName(ctx, address) },
	}}
	var refusals sync.Map
	try := func(host string) {
		answer, err := web.Post(fmt.Sprintf("http://%s/v3/kv/put", net.JoinHostPort(host, "2379")), "application/json",
			strings.NewReader(`{"key":"YQ==","value":"YQ=="}`))
		if err != nil {
			return
		}
		defer answer.Body.Close()
		if text, _ := io.ReadAll(answer.Body); answer.StatusCode == http.StatusOK {
			c.t.Errorf("%s has taken an anonymous write", host)
		} else if strings.Contains(string(text), "user name is empty") {
			refusals.Store(host, true)
		}
	}
	var clients sync.WaitGroup
	c.t.Cleanup(clients.Wait)
	clients.Go(func() {
		for tick := time.Tick(100 * time.Millisecond); c.ctx.Err() == nil; <-tick {
			for _, host := range c.clientHosts() {
				clients.Go(func() { try(host) })
			}
		}
	})
	return &refusals
}
