//go:build e2e

package e2e

import (
	"crypto/rand"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/onsi/gomega"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// The API server has the flags of the manual. It restarts only at the end, so the informers have to follow by themselves.
func TestControlPlaneGoesThroughARestoreAndALostQuorum(t *testing.T) {
	parallel(t, 4)
	c := newExample(t)
	c.applyExample("minimal", "\nspec:", "\nspec:\n  auth: {enabled: true}")
	c.runPlugin("certificate", c.name, "root")
	p := c.startControlPlane()
	p.create("saved")
	root := c.issuedSecret("demo-client-root")
	c.await("the API server has compacted", func() {
		c.Expect(c.doWithFiles(root, readKeys("/", clientv3.WithRev(2)))).To(gomega.MatchError(rpctypes.ErrCompacted))
	})
	c.runPlugin("schedule", "set", c.name, "--every", "12h", "--keep", "5")
	c.runPlugin("snapshot", "create", c.name, "--name", "saved", "--wait")
	p.create("undone")
	p.awaitInformers("saved", "undone")

	c.Expect(c.runPlugin("restore", c.name, "--in-place", "--from", "saved", "--apply")).To(gomega.ContainSubstring("new names"))
	p.awaitInformers("saved")
	p.create("restored")
	c.awaitReady(3)

	w, names := &busyCluster{cluster: c}, c.memberNames()
	w.breakVolumes(map[string]func(string) error{names[0]: bed.Wipe, names[1]: bed.Wipe})
	w.awaitQuorumLoss()
	c.Expect(c.runPlugin("recover", c.name, "--yes")).To(gomega.ContainSubstring("new names"))
	p.create("recovered")
	p.awaitInformers("saved", "restored", "recovered")

	p.server.Kill()
	c.startControlPlane().awaitInformers("saved", "restored", "recovered")
	c.awaitReady(3)
}

// controlPlane is a kube-apiserver with informers of two kinds. Each kind has its own connection to etcd.
type controlPlane struct {
	*cluster
	server *bed.Program
	kube   kubernetes.Interface
	stores []cache.Store
}

// startControlPlane uses the flags of the manual, unless overrides has other values for them.
func (c *cluster) startControlPlane(overrides ...string) *controlPlane {
	c.t.Helper()
	page, err := os.ReadFile("../../docs/operations/kube-apiserver.md")
	c.Expect(err).NotTo(gomega.HaveOccurred())
	flags := []string{"--etcd-compaction-interval=10s"}
	for _, match := range regexp.MustCompile(`(?m)^  (--etcd-\S+)`).FindAllStringSubmatch(string(page), -1) {
		flags = append(flags, strings.Replace(match[1], ".prod.", "."+c.namespace+".", 1))
	}
	server, api := c.startAPIServer("control-plane", c.issuedSecret("demo-client-root"), append(flags, overrides...)...)
	kube, err := kubernetes.NewForConfig(&rest.Config{
		Host: api.url, BearerToken: strings.TrimPrefix(api.token, "Bearer "), Transport: api.transport, QPS: -1,
	})
	c.Expect(err).NotTo(gomega.HaveOccurred())
	factory := informers.NewSharedInformerFactoryWithOptions(kube, 0, informers.WithNamespace(metav1.NamespaceDefault))
	core := factory.Core().V1()
	stores := []cache.Store{core.ConfigMaps().Informer().GetStore(), core.Secrets().Informer().GetStore()}
	factory.Start(c.ctx.Done())
	return &controlPlane{cluster: c, server: server, kube: kube, stores: stores}
}

func (p *controlPlane) create(name string) {
	p.t.Helper()
	meta := metav1.ObjectMeta{Namespace: metav1.NamespaceDefault, Name: name}
	p.await("the API server accepts "+name, func() {
		_, err := p.kube.CoreV1().ConfigMaps(meta.Namespace).Create(p.callContext(), &corev1.ConfigMap{ObjectMeta: meta}, metav1.CreateOptions{})
		p.Expect(client.IgnoreAlreadyExists(err)).To(gomega.Succeed())
		_, err = p.kube.CoreV1().Secrets(meta.Namespace).Create(p.callContext(), &corev1.Secret{ObjectMeta: meta}, metav1.CreateOptions{})
		p.Expect(client.IgnoreAlreadyExists(err)).To(gomega.Succeed())
	})
}

func (p *controlPlane) awaitInformers(names ...string) {
	p.t.Helper()
	var keys []string
	for _, name := range names {
		keys = append(keys, metav1.NamespaceDefault+"/"+name)
	}
	p.await("the informers have "+strings.Join(names, ", "), func() {
		for _, store := range p.stores {
			p.Expect(store.ListKeys()).To(gomega.ConsistOf(keys))
		}
	})
}

// startAPIServer runs a kube-apiserver whose flags find the files in /etc/etcd-client.
func (c *cluster) startAPIServer(name string, files map[string][]byte, flags ...string) (*bed.Program, *jsonAPI) {
	c.t.Helper()
	dir, port, token, own := c.t.TempDir(), bed.FreePort(c.t), rand.Text(), c.newUserCA()
	serving := own.issue(serverSecret, func(r *pki.LeafRequest) { r.IPs = []net.IP{net.IPv4(127, 0, 0, 1)} })
	serving["tokens"] = []byte(token + ",admin,admin,system:masters\n")
	c.Expect(errors.Join(writeFiles(dir, serving), writeFiles(dir+"/etcd", files))).To(gomega.Succeed())
	command := []string{filepath.Join(testbed.Programs(), "kube-apiserver")}
	for _, flag := range flags {
		command = append(command, strings.Replace(flag, "/etc/etcd-client", dir+"/etcd", 1))
	}
	command = append(command,
		"--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--secure-port="+port,
		"--tls-cert-file="+dir+"/tls.crt", "--tls-private-key-file="+dir+"/tls.key", "--token-auth-file="+dir+"/tokens",
		"--service-account-key-file="+dir+"/tls.crt", "--service-account-signing-key-file="+dir+"/tls.key",
		"--service-account-issuer=https://localhost", "--service-cluster-ip-range=10.96.0.0/24")
	program, err := testbed.StartProgram(c.t, c.namespace, name, command...)
	c.Expect(err).NotTo(gomega.HaveOccurred())
	api := &jsonAPI{url: "https://127.0.0.1:" + port, token: "Bearer " + token, transport: &http.Transport{
		TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: pki.NewBundle(own.ca.Certificate()).Pool()},
	}}
	c.await("the API server of "+name+" is ready", func() {
		expectNoRejectedCertificate(c.t, program)
		code, _, _ := api.call(c.ctx, "/readyz", nil) // the answer is not JSON
		c.Expect(code).To(gomega.Equal(http.StatusOK))
	})
	return program, api
}

func expectNoRejectedCertificate(t *testing.T, server *bed.Program) {
	t.Helper()
	for line := range strings.Lines(server.Output(t)) {
		if strings.Contains(line, "x509: ") || strings.Contains(line, "remote error: tls: ") {
			t.Fatalf("an API server and etcd do not accept each other: %s", line)
		}
	}
}
