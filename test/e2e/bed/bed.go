// Package bed gives end-to-end tests the Kubernetes that they run on: access to it, a namespace for each test, and faults that need root on
// the testbed's machine. The testbed (test/testbed) is a real Kubernetes whose nodes all run on this machine.
package bed

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Bed connects to the Kubernetes under test, without a cache.
type Bed struct {
	client.Client
	kubeconfig string
	home       string // the testbed's folder with programs, logs and volumes

	config *rest.Config
	pods   corev1client.PodsGetter
	SecretValues

	mu      sync.Mutex
	deleted []*corev1.Namespace // namespaces that may still be terminating
}

// Connect connects to the cluster of KUBECONFIG, or to the testbed of this repository if KUBECONFIG is empty.
func Connect() (*Bed, error) {
	root, err := findRepository()
	if err != nil {
		return nil, err
	}
	b := &Bed{home: filepath.Join(root, ".testbed"), kubeconfig: os.Getenv("KUBECONFIG")}
	if b.kubeconfig == "" {
		b.kubeconfig = filepath.Join(b.home, "kubeconfig")
	}
	cfg, err := clientcmd.BuildConfigFromFlags("", b.kubeconfig)
	if err != nil {
		return nil, fmt.Errorf("read kubeconfig (is the testbed up?): %w", err)
	}
	cfg.QPS, cfg.Burst = 200, 400 // many tests poll at the same time
	b.config = cfg
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, v1alpha2.AddToScheme, cmv1.AddToScheme} {
		if err := add(scheme); err != nil {
			return nil, fmt.Errorf("register types: %w", err)
		}
	}
	if b.Client, err = client.NewWithWatch(cfg, client.Options{Scheme: scheme}); err != nil {
		return nil, fmt.Errorf("connect to Kubernetes: %w", err)
	}
	if b.pods, err = corev1client.NewForConfig(cfg); err != nil {
		return nil, fmt.Errorf("connect to Kubernetes: %w", err)
	}
	return b, nil
}

// Kubeconfig returns the path of the kubeconfig in use.
func (b *Bed) Kubeconfig() string { return b.kubeconfig }

// Cached returns a reader that watches a namespace until the test ends. Frequent reads from it do not load the API server.
func (b *Bed) Cached(t testing.TB, namespace string) client.Reader {
	t.Helper()
	informers, err := cache.New(b.config, cache.Options{Scheme: b.Scheme(), DefaultNamespaces: map[string]cache.Config{namespace: {}}})
	if err != nil {
		t.Fatalf("create a cache: %v", err)
	}
	go func() { _ = informers.Start(t.Context()) }() // it fails only if it runs already
	informers.WaitForCacheSync(t.Context())
	return informers
}

// findRepository returns the current folder or its closest parent that has a go.mod.
func findRepository() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", fmt.Errorf("find the repository: %w", err)
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
		up := filepath.Dir(dir)
		if up == dir {
			return "", fmt.Errorf("find the repository: neither the current folder nor a parent has a go.mod")
		}
		dir = up
	}
}

// Programs returns the folder with the testbed's programs, such as kube-apiserver.
func (b *Bed) Programs() string { return filepath.Join(b.home, "bin") }

// Kubectl runs kubectl and returns its whole output. The error is nil if kubectl succeeded.
func (b *Bed) Kubectl(t testing.TB, args ...string) (string, error) {
	t.Helper()
	kubectl := filepath.Join(b.home, "bin", "kubectl")
	if _, err := os.Stat(kubectl); err != nil {
		kubectl = "kubectl"
	}
	out, err := exec.Command(kubectl, append([]string{"--kubeconfig=" + b.kubeconfig}, args...)...).CombinedOutput()
	if err != nil {
		return string(out), fmt.Errorf("kubectl %q: %w: %s", args, err, out)
	}
	return string(out), nil
}
