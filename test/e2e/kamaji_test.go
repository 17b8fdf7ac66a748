//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/gomega"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestTenantsOfKamajiKeepServingAndStayApart runs two kube-apiservers. The test does the work of Kamaji's controller for them.
func TestTenantsOfKamajiKeepServingAndStayApart(t *testing.T) {
	parallel(t, 3)
	c := newExample(t)
	c.applyExample("kamaji", "\nspec:", "\nspec:\n  version: "+etcdVersion, "Retention: 5m", "Retention: 1m")
	k := &kamaji{cluster: c}
	c.Expect(yaml.Unmarshal(c.readExample("kamaji/datastore.yaml", "prod", c.namespace), &k.store)).To(gomega.Succeed())
	c.issuedSecret("demo-client-root")
	k.addTenant("shop")
	k.addTenant("shop2") // its name begins with that of the other
	c.await("the tenants run", k.reconcile)
	for _, one := range k.tenants {
		one.keepWriting(t)
	}
	k.check("their start")
	c.maintain([]string{"3.7.5"}, k.reconcile, k.check)
	c.await("the history is compacted", func() {
		c.Expect(c.doWithFiles(k.rootFiles(), readKeys("/", clientv3.WithRev(2)))).To(gomega.MatchError(rpctypes.ErrCompacted))
	})
}

type kamaji struct {
	*cluster
	tenants []*kamajiTenant
	store   struct {
		Spec struct {
			Endpoints []string
			TLSConfig struct {
				CertificateAuthority, ClientCertificate struct{ Certificate, PrivateKey kamajiContent }
			}
		}
	}
}

type kamajiContent struct {
	SecretReference struct{ Name, Namespace, KeyPath string }
}

type kamajiTenant struct {
	name    string
	files   map[string][]byte // with which it connects to etcd
	program *bed.Program
	api     atomic.Pointer[jsonAPI]
	written atomic.Int64 // number of acknowledged objects
	longest atomic.Int64 // duration of the slowest write
}

func (k *kamaji) read(content kamajiContent) []byte {
	k.t.Helper()
	var s corev1.Secret
	ref := content.SecretReference
	k.Expect(testbed.Get(k.ctx, client.ObjectKey{Namespace: ref.Namespace, Name: ref.Name}, &s)).To(gomega.Succeed())
	k.Expect(s.Data[ref.KeyPath]).NotTo(gomega.BeEmpty(), "%+v", ref)
	return s.Data[ref.KeyPath]
}

func (k *kamaji) rootFiles() map[string][]byte {
	k.t.Helper()
	ca, root := k.store.Spec.TLSConfig.CertificateAuthority, k.store.Spec.TLSConfig.ClientCertificate
	return map[string][]byte{"ca.crt": k.read(ca.Certificate), "tls.crt": k.read(root.Certificate), "tls.key": k.read(root.PrivateKey)}
}

// addTenant creates a user without a password, and a role for its prefix.
func (k *kamaji) addTenant(name string) {
	k.t.Helper()
	k.tenants = append(k.tenants, &kamajiTenant{name: name})
	k.await("etcd knows tenant "+name, func() {
		k.Expect(k.doWithFiles(k.rootFiles(), func(ctx context.Context, etcd *clientv3.Client) error {
			// An earlier attempt may have created these two. If not, the other calls fail.
			_, _ = etcd.UserAddWithOptions(ctx, name, "", &clientv3.UserAddOptions{NoPassword: true})
			_, _ = etcd.RoleAdd(ctx, name)
			prefix, access := "/"+name+"/", clientv3.PermissionType(clientv3.PermReadWrite)
			_, permitted := etcd.RoleGrantPermission(ctx, name, prefix, clientv3.GetPrefixRangeEnd(prefix), access)
			_, granted := etcd.UserGrantRole(ctx, name, name)
			return errors.Join(permitted, granted)
		})).To(gomega.Succeed())
	})
}

// reconcile gives tenants new certificates and new API servers if the file of the CA has changed. Each previous server runs until the
// next is ready, as in a Deployment. Call it within await, because the file may be missing.
func (k *kamaji) reconcile() {
	k.t.Helper()
	ca := k.store.Spec.TLSConfig.CertificateAuthority
	trusted, key := k.read(ca.Certificate), k.read(ca.PrivateKey)
	for _, one := range k.tenants {
		if bytes.Equal(one.files["ca.crt"], trusted) {
			continue
		}
		files := k.sign(one.name, trusted, key)
		program, api := k.startTenant(one.name, files)
		if one.api.Store(api); one.program != nil {
			one.program.Kill()
		}
		one.program, one.files = program, files
		k.t.Logf("%s has a new API server", one.name)
	}
}

// startTenant runs a kube-apiserver with the flags that Kamaji gives it.
func (k *kamaji) startTenant(name string, files map[string][]byte) (*bed.Program, *jsonAPI) {
	k.t.Helper()
	return k.startAPIServer(name, files, "--etcd-servers=https://"+strings.Join(k.store.Spec.Endpoints, ",https://"),
		"--etcd-prefix=/"+name, "--etcd-compaction-interval=0", "--etcd-cafile=/etc/etcd-client/ca.crt",
		"--etcd-certfile=/etc/etcd-client/tls.crt", "--etcd-keyfile=/etc/etcd-client/tls.key")
}

// sign issues a certificate with the first CA of the file. Kamaji before 26.7.5-edge reads the key of this CA only in the form of SEC 1.
func (k *kamaji) sign(name string, trusted, caKey []byte) map[string][]byte {
	k.t.Helper()
	if block, _ := pem.Decode(caKey); block == nil || block.Type != "EC PRIVATE KEY" {
		k.t.Fatal("older versions of Kamaji cannot read the key of the CA")
	}
	ca, err := tls.X509KeyPair(trusted, caKey)
	k.Expect(err).NotTo(gomega.HaveOccurred())
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	k.Expect(err).NotTo(gomega.HaveOccurred())
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: time.Now(), NotAfter: time.Now().AddDate(10, 0, 0), ExtKeyUsage: pki.PeerUsages(),
	}, ca.Leaf, key.Public(), ca.PrivateKey)
	k.Expect(err).NotTo(gomega.HaveOccurred())
	return map[string][]byte{
		"ca.crt": trusted, "tls.crt": pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
		"tls.key": pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}),
	}
}

const (
	tenantObjects = "/api/v1/namespaces/default/configmaps"
	// tenantOutage is how long kube-apiserver lets a request take. A tenant that accepts no write for so long has stopped serving.
	tenantOutage = time.Minute
)

// keepWriting creates numbered objects until the test ends. It repeats a write that fails, as controllers do.
func (one *kamajiTenant) keepWriting(t *testing.T) {
	t.Helper()
	var writer sync.WaitGroup
	t.Cleanup(writer.Wait)
	write := func(ctx context.Context) {
		began, last := time.Now(), ""
		object := jsonObject{"metadata": jsonObject{"name": fmt.Sprint(one.name, "-", one.written.Load())}}
		err := wait.PollUntilContextTimeout(ctx, 100*time.Millisecond, tenantOutage, true, func(ctx context.Context) (bool, error) {
			code, answer, err := one.api.Load().call(ctx, tenantObjects, object)
			last = fmt.Sprint(code, answer, err)
			return code == http.StatusCreated || answer["reason"] == "AlreadyExists", nil
		})
		if err == nil {
			one.written.Add(1)
			one.longest.Store(max(one.longest.Load(), int64(time.Since(began))))
		} else if ctx.Err() == nil {
			t.Errorf("%s has stopped serving: %s", one.name, last)
		}
	}
	writer.Go(func() { wait.UntilWithContext(t.Context(), write, 500*time.Millisecond) })
}

// check verifies that each tenant writes, lists all that it has written, and cannot read the keys of the other.
func (k *kamaji) check(after string) {
	k.t.Helper()
	for i, one := range k.tenants {
		want := one.written.Load() + 2
		k.await(one.name+" writes after "+after, func() {
			expectNoRejectedCertificate(k.t, one.program)
			k.Expect(one.written.Load()).To(gomega.BeNumerically(">=", want))
		})
		listed := fmt.Sprint(one.api.Load().expect(k.cluster, http.StatusOK, tenantObjects, nil))
		for n := range want {
			k.Expect(listed).To(gomega.ContainSubstring("name:%s-%d ", one.name, n))
		}
		k.Expect(k.doWithFiles(one.files, readKeys("/"+one.name+"/"))).To(gomega.Succeed())
		for _, prefix := range []string{"/" + k.tenants[1-i].name + "/", "/"} {
			k.Expect(k.doWithFiles(one.files, readKeys(prefix))).To(gomega.MatchError(rpctypes.ErrPermissionDenied), one.name+" reads "+prefix)
		}
		k.t.Logf("%s serves after %s: %d objects, slowest write %.1f s", one.name, after, want, time.Duration(one.longest.Swap(0)).Seconds())
	}
}

func readKeys(prefix string, options ...clientv3.OpOption) func(context.Context, *clientv3.Client) error {
	return func(ctx context.Context, etcd *clientv3.Client) error {
		_, err := etcd.Get(ctx, prefix, append(options, clientv3.WithPrefix(), clientv3.WithLimit(1))...)
		return err
	}
}
