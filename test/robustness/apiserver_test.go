//go:build robustness

package robustness

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// versions are the etcd versions of the tested clusters.
var versions = []string{"3.6.16", "3.7.5", "3.5.35"}

// harness is the kube-apiserver and the cache that all worlds share. A world is one etcd cluster with its own namespace, simulated nodes
// and operator.
type harness struct {
	admin  *rest.Config
	kube   client.WithWatch
	scheme *runtime.Scheme
	cache  cache.Cache

	mu     sync.Mutex
	worlds map[string]*world // by namespace

	foreignMu sync.Mutex
	foreign   map[string]string // by version: a volume with the data of another cluster
}

func newHarness(t *testing.T) *harness {
	t.Helper()
	ctrl.SetLogger(logr.Discard())
	klog.SetLogger(logr.Discard())
	h := &harness{scheme: runtime.NewScheme(), worlds: map[string]*world{}, foreign: map[string]string{}}
	must(t, errors.Join(clientgoscheme.AddToScheme(h.scheme), apiextensionsv1.AddToScheme(h.scheme), v1alpha2.AddToScheme(h.scheme)))
	must(t, h.installPrograms())
	must(t, serveNames(h.lookup))

	server := &envtest.Environment{BinaryAssetsDirectory: assetsDir(), ControlPlaneStartTimeout: waitLimit, Scheme: h.scheme}
	server.ControlPlane.GetAPIServer().Configure().Set("advertise-address", hostIP).
		Append("max-requests-inflight", "2000").Append("max-mutating-requests-inflight", "2000")
	crds, err := readDefinitions()
	must(t, err)
	server.CRDInstallOptions.CRDs = crds
	h.admin, err = server.Start()
	must(t, err)
	t.Cleanup(func() { _ = server.Stop() })
	h.admin.QPS = -1
	h.kube, err = client.NewWithWatch(h.admin, client.Options{Scheme: h.scheme})
	must(t, err)
	h.watch(t)
	return h
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// readDefinitions reads the CRDs from the rendered chart.
func readDefinitions() (crds []*apiextensionsv1.CustomResourceDefinition, err error) {
	text, err := os.ReadFile(filepath.Join(repository, "dist", "install.yaml"))
	if err != nil {
		return nil, err
	}
	decoder := utilyaml.NewYAMLOrJSONDecoder(bytes.NewReader(text), 4096)
	for {
		crd := &apiextensionsv1.CustomResourceDefinition{}
		if err := decoder.Decode(crd); errors.Is(err, io.EOF) {
			return crds, nil
		} else if err != nil {
			return nil, fmt.Errorf("read dist/install.yaml: %w", err)
		}
		if crd.Kind == "CustomResourceDefinition" {
			crds = append(crds, crd)
		}
	}
}

// installPrograms puts etcd and the launcher where Pods can link them.
func (h *harness) installPrograms() error {
	if err := os.MkdirAll(workDir+"/bin", 0o755); err != nil {
		return err
	}
	for _, v := range versions {
		from := filepath.Join(assetsDir(), "etcd-v"+v, "etcd")
		if err := errors.Join(command("cp", from, etcdBinary(v)), command("cp", from+"utl", etcdBinary(v)+"utl")); err != nil {
			return fmt.Errorf("%w: run \"make robustness\", which builds it", err)
		}
	}
	args := []string{"build", "-trimpath", "-ldflags", "-s -w", "-o", launcherBinary}
	if overlay := os.Getenv(overlayVariable); overlay != "" {
		args = append(args, "-overlay", overlay)
	}
	cmd := exec.Command("go", append(args, "./cmd/etcd-launcher")...)
	cmd.Dir = repository
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOFLAGS=")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build the launcher: %w: %s", err, out)
	}
	return nil
}

const launcherBinary = workDir + "/bin/etcd-launcher"

func etcdBinary(version string) string { return workDir + "/bin/etcd-v" + version }

func (h *harness) world(namespace string) *world {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.worlds[namespace]
}

// lookup resolves <pod>.<subdomain>.<namespace>.svc.
func (h *harness) lookup(host string) (net.IP, bool) {
	parts := strings.Split(host, ".")
	if len(parts) < 4 || parts[3] != "svc" {
		return nil, false
	}
	w := h.world(parts[2])
	if w == nil {
		return nil, false
	}
	return w.kubelet.resolve(parts[0], parts[1])
}

// watch passes changes of objects to the simulated kubelet and the observer of their world. All worlds share one cache.
func (h *harness) watch(t *testing.T) {
	t.Helper()
	var err error
	h.cache, err = cache.New(h.admin, cache.Options{Scheme: h.scheme})
	must(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(cancel)
	for _, o := range []client.Object{
		&corev1.Pod{}, &corev1.PersistentVolumeClaim{}, &v1alpha2.EtcdMember{}, &v1alpha2.EtcdCluster{}, &corev1.Secret{}, &corev1.ConfigMap{},
	} {
		informer, err := h.cache.GetInformer(ctx, o, cache.BlockUntilSynced(false))
		must(t, err)
		_, err = informer.AddEventHandler(toolscache.ResourceEventHandlerFuncs{
			AddFunc:    func(o any) { h.handleObject(o.(client.Object), false) },
			UpdateFunc: func(_, o any) { h.handleObject(o.(client.Object), false) },
			DeleteFunc: func(o any) {
				if last, unknown := o.(toolscache.DeletedFinalStateUnknown); unknown {
					o = last.Obj
				}
				h.handleObject(o.(client.Object), true)
			},
		})
		must(t, err)
	}
	go func() { _ = h.cache.Start(ctx) }()
	if !h.cache.WaitForCacheSync(ctx) {
		t.Fatal("the cache of the harness does not sync")
	}
}

func (h *harness) handleObject(o client.Object, gone bool) {
	w := h.world(o.GetNamespace())
	if w == nil {
		return
	}
	switch o := o.(type) {
	case *corev1.Pod:
		w.kubelet.podSeen(o, gone)
	case *corev1.PersistentVolumeClaim:
		w.kubelet.claimSeen(o, gone)
		w.observer.claimSeen(o, gone)
	case *v1alpha2.EtcdMember:
		if gone {
			go w.kubelet.deleteOwnedPods(o.UID)
		}
	}
}
