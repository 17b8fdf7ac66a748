//go:build e2e

package e2e

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest/firewall"
)

// stranger is a Pod of another namespace. It only exists for the evaluation of policies.
var stranger = corev1.Pod{Namespace: "elsewhere", Name: "stranger", Status: corev1.PodStatus{PodIP: "192.0.2.1"}}

// watchForStrangers fails the test if, at any time, a Pod of the namespace returns data without credentials, and no NetworkPolicy keeps a
// stranger from it. It evaluates the policies, because the testbed enforces them only with a delay, which would hide a short gap.
func (c *cluster) watchForStrangers() {
	c.t.Helper()
	if !c.secured.Load() {
		c.await("a read without credentials works from the namespace", func() {
			c.Expect(c.servesAnyone(c.ctx, &c.pods()[0])).To(gomega.BeTrue())
		})
	}
	var reported sync.Map
	cached := testbed.Cached(c.t, c.namespace)
	c.repeat(300*time.Millisecond, func(ctx context.Context) {
		var pods corev1.PodList
		if cached.List(ctx, &pods) != nil {
			return
		}
		for i := range pods.Items {
			p := &pods.Items[i]
			isRunning := p.Status.PodIP != "" && p.Status.Phase == corev1.PodRunning
			if !isRunning || !admitsStranger(ctx, cached, p) || !c.servesAnyone(ctx, p) || !admitsStranger(ctx, testbed, p) {
				continue
			}
			if _, again := reported.LoadOrStore(p.UID, true); !again {
				c.t.Errorf("%s: a Pod of another namespace can read the data of %s", time.Now().Format("15:04:05.000"), p.Name)
			}
		}
	})
}

func admitsStranger(ctx context.Context, from client.Reader, p *corev1.Pod) bool {
	var policies networkingv1.NetworkPolicyList
	if from.List(ctx, &policies, client.InNamespace(p.Namespace)) != nil {
		return false
	}
	return firewall.Network{Policies: policies.Items, Pods: []corev1.Pod{stranger, *p}}.Allows(&stranger, p, identity.ClientPort)
}

// servesAnyone reports whether a Pod returns a journalled key to a client without credentials. The keys begin with the namespace, so a Pod
// of another test that has taken the address over does not count.
func (c *cluster) servesAnyone(ctx context.Context, p *corev1.Pod) bool {
	ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
	defer cancel()
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	prefix := c.namespace + "/"
	read := jsonObject{"key": []byte(prefix), "range_end": []byte(clientv3.GetPrefixRangeEnd(prefix)), "limit": 1, "serializable": true}
	for _, scheme := range []string{"http://", "https://"} {
		api := jsonAPI{url: scheme + net.JoinHostPort(p.Status.PodIP, "2379"), transport: transport}
		if _, answer, _ := api.call(ctx, "/v3/kv/range", read); answer["kvs"] != nil {
			return true
		}
	}
	return false
}
