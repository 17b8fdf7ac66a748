//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// The threshold makes etcd log every request, so the result does not depend on the speed of the machine. 3.5 has no such option.
func TestCommandsNameTheRewrittenKeyAndThePodThatListsEverything(t *testing.T) {
	parallel(t, 3)
	c := newCluster(t, func(o *v1alpha2.EtcdCluster) {
		o.Spec.Options = &v1alpha2.EtcdOptions{WarningUnaryRequestDuration: &metav1.Duration{Duration: time.Microsecond}}
	})
	c.awaitReady(3)
	c.startClientPods("writer", "lister", "quiet")
	c.awaitWriteFrom("quiet", true)
	const hot, secret = "/shop/carts/hot", "private-value"
	for i := range 4 {
		c.awaitAnswerIn("writer", "put", fmt.Sprint("/shop/items/", i), strings.Repeat(secret, 5000))
		c.awaitAnswerIn("writer", "put", hot, secret)
	}
	for range 4 {
		c.awaitAnswerIn("lister", "get", "", "--prefix")
	}
	expect := func(pattern string, args ...string) string {
		out := c.runPlugin(args...)
		t.Logf("%s\n%s", args, out)
		c.Expect(out).To(gomega.MatchRegexp(pattern))
		c.Expect(out).NotTo(gomega.ContainSubstring(secret))
		return out
	}
	expect(`LARGEST REQUEST\n`+c.namespace+`/lister .* Range of all keys\n`+c.namespace+`/writer .* Put /shop/items/`,
		"top", c.name, "--clients")
	expect(`"pod": "lister"`, "top", c.name, "--clients", "-o", "json", "--top", "2")
	expect(`MOST REWRITTEN KEYS\n.* `+hot+`\n`, "usage", c.name) // after --clients, because it lists everything too

	writing, stop := context.WithCancel(c.ctx)
	var writer sync.WaitGroup
	defer writer.Wait()
	defer stop()
	writer.Go(func() {
		for writing.Err() == nil {
			_, _ = c.etcdctlInClient("writer", "put", hot, secret) // without writes, the check below fails
		}
	})
	c.await("a write falls into the watch", func() {
		out := expect(`KEYS BELOW\n.* /shop/carts/\n(?s:.*) KEY\n.* `+hot+`\n`, "top", c.name, "--keys", "--duration", "3s")
		c.Expect(out).NotTo(gomega.ContainSubstring("/shop/items/"))
	})
}

func (c *cluster) awaitAnswerIn(pod string, args ...string) {
	c.t.Helper()
	c.await(pod+" gets an answer", func() {
		_, err := c.etcdctlInClient(pod, args...)
		c.Expect(err).NotTo(gomega.HaveOccurred())
	})
}
