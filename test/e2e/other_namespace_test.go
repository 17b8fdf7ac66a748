//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// shop is the application of examples/other-namespace, with the cluster that it uses.
type shop struct {
	*cluster
	home string // its own namespace
}

// newShop applies the example, and waits until the application can write.
func newShop(t *testing.T) shop {
	t.Helper()
	s := shop{newExample(t), testbed.Namespace(t)}
	dir := t.TempDir()
	s.Expect(writeFiles(dir, map[string][]byte{"shop.yaml": s.readExample("other-namespace/shop.yaml",
		"namespace: etcd", "namespace: "+s.namespace, ".etcd.svc", "."+s.namespace+".svc",
		"registry.example/etcd:v3", bed.EtcdImage(etcdVersion))})).To(gomega.Succeed())
	s.await("the namespace has its ServiceAccount", func() {
		s.Expect(testbed.Kubectl(t, "apply", "--namespace="+s.home, "-f", dir)).NotTo(gomega.ContainSubstring("Warning"))
	})
	s.applyExample("other-namespace", "namespace: shop", "namespace: "+s.home)
	s.awaitWrite()
	return s
}

func (s shop) etcdctl(args ...string) (string, error) {
	s.t.Helper()
	return testbed.Kubectl(s.t, append([]string{"exec", "--namespace=" + s.home, "shop", "--", "etcdctl"}, args...)...)
}

func (s shop) awaitWrite() {
	s.t.Helper()
	s.await("the application writes", func() { s.Expect(s.etcdctl("put", "/shop/a", "1")).To(gomega.ContainSubstring("OK")) })
}

// mountedCertificate reads the file as the application sees it. Its image has no program that prints files.
func (s shop) mountedCertificate() ([]byte, error) {
	s.t.Helper()
	var pod corev1.Pod
	s.Expect(testbed.Get(s.ctx, client.ObjectKey{Namespace: s.home, Name: "shop"}, &pod)).To(gomega.Succeed())
	pids, err := bed.Processes(&pod, "etcdctl")
	s.Expect(pids, err).NotTo(gomega.BeEmpty())
	return os.ReadFile(fmt.Sprintf("/proc/%d/root/etc/etcd-client/tls.crt", pids[0]))
}

func TestApplicationInAnotherNamespaceFollowsARenewalAndIsNotRoot(t *testing.T) {
	parallel(t, 3)
	s := newShop(t)
	for _, forbidden := range [][]string{{"get", "/other"}, {"user", "list"}} {
		s.await("etcd refuses "+forbidden[0], func() {
			_, err := s.etcdctl(forbidden...)
			s.Expect(err).To(gomega.MatchError(gomega.ContainSubstring("permission denied")))
		})
	}

	secret := &corev1.Secret{Namespace: s.home, Name: "etcd-client"}
	certificate := func() []byte {
		s.Expect(testbed.Get(s.ctx, client.ObjectKeyFromObject(secret), secret)).To(gomega.Succeed())
		return secret.Data[corev1.TLSCertKey]
	}
	first := slices.Clone(certificate())
	s.Expect(testbed.Patch(s.ctx, secret, client.RawPatch("application/merge-patch+json", []byte(`{"data":null}`)))).To(gomega.Succeed())
	s.await("the Secret has a new certificate", func() { s.Expect(certificate()).NotTo(gomega.BeEmpty()) })
	renewed := certificate()
	s.Expect(renewed).NotTo(gomega.Equal(first))
	s.await("the new certificate is in the application's Pod", func() {
		s.Expect(s.mountedCertificate()).To(gomega.Equal(renewed))
	})
	s.awaitWrite()

	s.change(func(o *v1alpha2.EtcdCluster) { o.Spec.TLS.Client.Auto.Applications = nil })
	s.await("the Secret is emptied", func() { s.Expect(certificate()).To(gomega.BeEmpty()) })
}

func TestApplicationInAnotherNamespaceFollowsANewCA(t *testing.T) {
	parallel(t, 3)
	s := newShop(t)
	var refused []string
	s.replaceClientCA(func() { // members restart meanwhile, so other errors are allowed
		if out, err := s.etcdctl("put", "/shop/a", "1"); err != nil && strings.Contains(out, "tls: ") {
			refused = append(refused, out)
		}
	})
	s.Expect(refused).To(gomega.BeEmpty())
	s.awaitWrite()
}
