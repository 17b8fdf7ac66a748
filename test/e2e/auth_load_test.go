//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"testing"

	"github.com/onsi/gomega"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// TestAuthenticationIsEnabledAndDisabledUnderLoad enables authentication on a running cluster whose clients use certificates. Then it
// changes passwords and deletes Secrets while the operator is killed again and again.
func TestAuthenticationIsEnabledAndDisabledUnderLoad(t *testing.T) {
	c := newClusterWithAuth(t, autoTLS)
	c.awaitReady(3)
	load := c.startLoad() // these clients keep their access, because their certificate has the common name root
	c.change(authenticated)
	c.awaitReady(3)
	c.Expect(c.get().Status.AuthEnabled).To(gomega.BeTrue())
	c.awaitAcks(load, 50)
	for n := range 5 {
		c.writePassword("root", fmt.Sprintf("root-%d", n))
		c.writePassword("app", fmt.Sprintf("app-%d", n))
		(&busyCluster{c, load}).killOperators(1)
	}
	c.awaitAuth("True")
	c.Expect(testbed.Delete(c.ctx, &corev1.Secret{
		Namespace: c.namespace, Name: identity.OperatorRootName(c.name),
	})).To(gomega.Succeed())
	c.await("the operator's Secret is recreated", func() {
		var secret corev1.Secret
		key := client.ObjectKey{Namespace: c.namespace, Name: identity.OperatorRootName(c.name)}
		c.Expect(testbed.Get(c.ctx, key, &secret)).To(gomega.Succeed())
		c.Expect(string(secret.Data["password"])).To(gomega.Equal("root-4"))
	})
	c.awaitAuth("True")
	c.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Auth.Enabled = false })
	c.await("authentication is disabled", func() { c.Expect(c.get().Status.AuthEnabled).To(gomega.BeFalse()) })
	c.awaitReady(3)
	c.stopAndVerify(load)
	c.expectHidden("root-first", "root-0", "root-4", "app-first", "app-4")
}

// TestAuthenticationWorksInEveryMinorVersion creates a cluster with authentication for etcd 3.5 and 3.7; other tests use 3.6. Then it
// changes root's password directly in etcd, which locks the operator out until the Secret has that password too.
func TestAuthenticationWorksInEveryMinorVersion(t *testing.T) {
	for _, version := range []string{"3.5.35", "3.7.5"} {
		t.Run(version, func(t *testing.T) {
			parallel(t, 4)
			c := newClusterWithAuth(t, encryptedOnly, authenticated, withVersion(version))
			c.awaitReady(3)
			app := account{"app", "app-first"}
			c.Expect(c.doAs(app, putKey("/app/a"))).To(gomega.Succeed())
			c.Expect(c.doAs(app, putKey("/other"))).To(gomega.MatchError(rpctypes.ErrPermissionDenied))

			// Change root's password without the operator's knowledge.
			root := account{"root", "root-first"}
			c.Expect(c.doAs(root, func(ctx context.Context, etcd *clientv3.Client) error {
				_, err := etcd.UserChangePassword(ctx, "root", "root-unknown")
				return err
			})).To(gomega.Succeed())
			c.awaitAuth("False " + v1alpha2.ReasonRootRefused)
			c.Expect(c.doAs(app, putKey("/app/a"))).To(gomega.Succeed(), "clients can still write")
			c.writePassword("root", "root-unknown")
			c.awaitAuth("True")
			c.awaitReady(3)
			c.scale(4)
			c.awaitReady(4)
			c.Expect(c.get().Status.Replacements).To(gomega.BeEmpty())
		})
	}
}
