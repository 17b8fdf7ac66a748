//go:build e2e

package e2e

import (
	"context"
	"crypto/tls"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// encryptedOnly encrypts all connections but requires no client certificates. So passwords identify all clients, including the
// operator.
func encryptedOnly(o *v1alpha2.EtcdCluster) {
	autoTLS(o)
	o.Spec.TLS.Client.Auto.ClientAuthentication = v1alpha2.ClientAuthenticationNone
}

// authenticated enables authentication. User app may do everything below /app/ and read one other key.
func authenticated(o *v1alpha2.EtcdCluster) {
	o.Spec.Auth = &v1alpha2.AuthSpec{
		Enabled:                  true,
		RootCredentialsSecretRef: &corev1.LocalObjectReference{Name: "root"},
		Users: []v1alpha2.AuthUser{
			{Name: "app", PasswordSecretRef: corev1.LocalObjectReference{Name: "app"}, Roles: []string{"app"}},
		},
		Roles: []v1alpha2.AuthRole{{Name: "app", Permissions: []v1alpha2.AuthPermission{
			{Prefix: new("/app/"), Access: v1alpha2.AuthReadWrite}, {Key: new("one"), Access: v1alpha2.AuthRead},
		}}},
	}
}

// account is a user with a password. The empty account connects without authentication.
type account struct{ name, password string }

// newClusterWithAuth is newCluster with two Secrets: root with the password "root-first", and app with "app-first". The cluster uses them
// only if it gets the option authenticated.
func newClusterWithAuth(t *testing.T, options ...option) *cluster {
	t.Helper()
	namespace := testbed.Namespace(t)
	c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: namespace, name: "main"}
	c.writePassword("root", "root-first")
	c.writePassword("app", "app-first")
	c.create(options...)
	c.watchInvariants()
	return c
}

// writePassword creates or updates the Secret of a user's password.
func (c *cluster) writePassword(user, password string) {
	c.t.Helper()
	s := &corev1.Secret{Namespace: c.namespace, Name: user, Type: corev1.SecretTypeBasicAuth}
	s.Data = map[string][]byte{"username": []byte(user), "password": []byte(password)}
	if err := testbed.Update(c.ctx, s); err != nil {
		c.Expect(testbed.Create(c.ctx, s)).To(gomega.Succeed())
	}
}

// dialerAs returns a Dialer for an account. It uses TLS if the cluster does, with the operator's client certificate.
func (c *cluster) dialerAs(who account) traffic.Dialer {
	var secure *tls.Config
	if c.secured.Load() {
		secure = c.tlsConfig()
	}
	return func(endpoints ...string) (*clientv3.Client, error) {
		return clientv3.New(clientv3.Config{
			Endpoints: endpoints, TLS: secure, Username: who.name, Password: who.password, DialTimeout: callLimit, Logger: zap.NewNop(),
		})
	}
}

// doAs runs do with a client of an account, and repeats it until etcd answers. It returns etcd's answer: nil if the request
// succeeded.
func (c *cluster) doAs(who account, do func(context.Context, *clientv3.Client) error) (answer error) {
	c.t.Helper()
	c.Eventually(func() bool {
		answer = c.tryAs(who, do)
		return gotNoAnswer(answer)
	}).WithTimeout(waitLimit).WithPolling(500*time.Millisecond).Should(gomega.BeFalse(), "etcd answers")
	return answer
}

// gotNoAnswer reports whether err means that etcd did not process the request, in contrast to rejecting it.
func gotNoAnswer(err error) bool {
	if answer, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		return answer.Code() == codes.Unavailable
	}
	return errors.Is(err, context.DeadlineExceeded) || status.Code(err) == codes.Unavailable
}

// tryAs is doAs with a single attempt.
func (c *cluster) tryAs(who account, do func(context.Context, *clientv3.Client) error) error {
	c.t.Helper()
	endpoints, err := c.endpoints(c.ctx)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	etcd, err := c.dialerAs(who)(endpoints...)
	if err != nil {
		return err
	}
	defer etcd.Close()
	return do(c.callContext(), etcd)
}

func putKey(key string) func(context.Context, *clientv3.Client) error {
	return func(ctx context.Context, etcd *clientv3.Client) error {
		_, err := etcd.Put(ctx, key, "x")
		return err
	}
}

// awaitAuth waits until condition AuthReady is up to date with the spec and begins with want.
func (c *cluster) awaitAuth(want string) {
	c.t.Helper()
	c.await("AuthReady is "+want, func() {
		c.Expect(condition(c.get(), v1alpha2.ConditionAuthReady)).To(gomega.HavePrefix(want))
	})
}

// expectHidden fails the test if a password appears in status, Events, Pods or the operator's logs.
func (c *cluster) expectHidden(passwords ...string) {
	c.t.Helper()
	var events eventsv1.EventList
	c.Expect(testbed.List(c.ctx, &events, client.InNamespace(c.namespace))).To(gomega.Succeed())
	logs, err := testbed.Kubectl(c.t, "logs", "deploy/etcd-operator", "--namespace=etcd-operator-system", "--all-pods", "--since=10m",
		"--tail=-1")
	c.Expect(err).NotTo(gomega.HaveOccurred())
	for what, o := range map[string]any{"EtcdCluster": c.get(), "Events": events, "Pods": c.pods(), "members": c.members(), "logs": logs} {
		text, err := yaml.Marshal(o)
		c.Expect(err).NotTo(gomega.HaveOccurred())
		for _, p := range passwords {
			c.Expect(strings.Contains(string(text), p)).To(gomega.BeFalse(), what+" contain the password "+p)
		}
	}
}

// TestUsersAndRolesFollowTheSpec changes passwords, replaces a member, and reverts manual changes in etcd on a cluster with
// authentication.
func TestUsersAndRolesFollowTheSpec(t *testing.T) {
	parallel(t, 3)
	c := newClusterWithAuth(t, encryptedOnly, authenticated)
	c.awaitReady(3)
	c.Expect(c.get().Status.AuthEnabled).To(gomega.BeTrue())
	root, app := account{"root", "root-first"}, account{"app", "app-first"}
	c.Expect(c.doAs(account{}, putKey("/app/a"))).To(gomega.MatchError(rpctypes.ErrUserEmpty))
	c.Expect(c.doAs(app, putKey("/app/a"))).To(gomega.Succeed())
	c.Expect(c.doAs(app, putKey("/other"))).To(gomega.MatchError(rpctypes.ErrPermissionDenied))
	c.Expect(c.doAs(root, putKey("/other"))).To(gomega.Succeed())

	former := app
	root, app = account{"root", "root-second\n"}, account{"app", "\ufeff app-second \r\n"} // as echo and Notepad write them
	c.writePassword("root", root.password)
	c.writePassword("app", app.password)
	for _, who := range []account{root, app} {
		c.await(who.name+" can log in with its new password", func() { c.Expect(c.doAs(who, putKey("/app/a"))).To(gomega.Succeed()) })
	}
	c.Expect(c.doAs(former, putKey("/app/a"))).To(gomega.MatchError(rpctypes.ErrAuthFailed))
	c.await("etcdctl logs in with both passwords, and doctor names their line breaks", func() {
		// The flags that runPlugin appends must not reach etcdctl, so there is no "--".
		c.runPlugin("exec", c.name, "put", "/app/b", "from root")
		c.Expect(c.runPlugin("exec", c.name, "--credentials-secret=app", "get", "/app/b")).To(gomega.ContainSubstring("from root"))
		findings, _ := c.tryPlugin("doctor", c.name) // it fails because of other findings
		c.Expect(findings).To(gomega.ContainSubstring("InvisibleInPassword"))
	})

	victim := c.memberNames()[0]
	c.requestReplacement(victim)
	c.await(victim+" is gone", func() { c.Expect(c.memberNames()).NotTo(gomega.ContainElement(victim)) })
	c.awaitReady(3)

	c.Expect(c.doAs(root, func(ctx context.Context, etcd *clientv3.Client) error {
		_, err := etcd.UserRevokeRole(ctx, "app", "app")
		return err
	})).To(gomega.Succeed())
	c.writePassword("root", "root-third") // any change of a Secret makes the operator check all users and roles
	c.await("app has its role again", func() { c.Expect(c.doAs(app, putKey("/app/a"))).To(gomega.Succeed()) })

	c.Expect(testbed.Delete(c.ctx, &corev1.Secret{Namespace: c.namespace, Name: "root"})).To(gomega.Succeed())
	c.awaitAuth("False " + v1alpha2.ReasonCredentialsMissing)
	c.Expect(condition(c.get(), v1alpha2.ConditionAvailable)).To(gomega.HavePrefix("True"))
	c.expectHidden("root-first", "root-second", "root-third", "app-first", "app-second")

	c.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Auth = nil })
	c.await("authentication is disabled", func() { c.Expect(c.doAs(account{}, putKey("/other"))).To(gomega.Succeed()) })
	c.await("status mentions no authentication", func() {
		o := c.get()
		c.Expect(o.Status.AuthEnabled).To(gomega.BeFalse())
		c.Expect(o.Status.Auth).To(gomega.BeNil())
	})
	c.awaitReady(3)
	for _, p := range c.pods() {
		c.Expect(p.Status.ContainerStatuses[0].RestartCount).To(gomega.BeZero(), p.Name)
	}
}
