//go:build bench

package fleet

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	mathrand "math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"
	clientv3 "go.etcd.io/etcd/client/v3"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

const waitLimit = 10 * time.Minute

// world is an API server with simulated nodes and members.
type world struct {
	*testing.T
	settings
	ip         string // a loopback address of its own, because the ports of members are fixed
	token      string // for the operator's metrics
	kube       client.Client
	storage    *clientv3.Client // the etcd of the API server
	members    *members
	kubelet    *kubelet
	deployment appsv1.Deployment
	kubeconfig string // of the operator
	admin      string // kubeconfig for the plugin
	clusters   int
}

func newWorld(t *testing.T, s settings) *world {
	log.SetLogger(logr.Discard())
	w := &world{T: t, settings: s, token: rand.Text(), ip: fmt.Sprintf("127.62.%d.%d", mathrand.N(256), 1+mathrand.N(254))}
	w.must(errors.Join(v1alpha2.AddToScheme(clientgoscheme.Scheme), os.MkdirAll(s.results, 0o755)))
	interrupted, restore := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	keep := context.AfterFunc(interrupted, t.Fail) // the API server gets no signal from the terminal, so the cleanup has to run
	t.Cleanup(func() { keep(); restore() })
	server := &envtest.Environment{ControlPlaneStartTimeout: waitLimit, ControlPlaneStopTimeout: time.Minute, UseExistingCluster: new(false)}
	server.ControlPlane.GetAPIServer().Configure().Set("advertise-address", w.ip).Set("endpoint-reconciler-type", "none").
		Set("token-auth-file", w.tempFile([]byte(w.token+",metrics,1,system:masters\n")))
	if s.has("only-forming") {
		w.recordRequests(server.ControlPlane.GetAPIServer())
	}
	config, err := server.Start()
	w.must(err)
	t.Cleanup(func() { _ = server.Stop() })
	config.QPS, w.admin = -1, w.tempFile(server.KubeConfig)
	w.kube, err = client.New(config, client.Options{})
	w.must(err)
	w.storage, err = clientv3.NewFromURL(server.ControlPlane.Etcd.URL.String())
	w.must(err)
	t.Cleanup(func() { _ = w.storage.Close() })

	w.install()
	account := "system:serviceaccount:" + w.deployment.Namespace + ":" + w.deployment.Spec.Template.Spec.ServiceAccountName
	user, err := server.AddUser(envtest.User{Name: account, Groups: []string{"system:serviceaccounts"}}, nil)
	w.must(err)
	kubeconfig, err := user.KubeConfig()
	w.must(err)
	w.kubeconfig = w.tempFile(kubeconfig)
	w.members = serveMembers(w)
	w.kubelet = startKubelet(w, config)
	return w
}

// install creates the objects of the chart. Nothing runs its Deployment.
func (w *world) install() {
	text, err := os.ReadFile(filepath.Join(w.tree, "dist", "install.yaml"))
	w.must(err)
	for decoder := utilyaml.NewYAMLOrJSONDecoder(bytes.NewReader(text), 4096); ; {
		o := &unstructured.Unstructured{}
		err := decoder.Decode(&o.Object)
		if errors.Is(err, io.EOF) {
			break
		}
		w.must(err)
		if o.GetKind() == "Deployment" {
			w.must(runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &w.deployment))
		} else if o.GetKind() != "" {
			w.must(w.kube.Create(w.Context(), o))
		}
	}
	w.await("the definitions", func() error { return w.kube.List(w.Context(), &v1alpha2.EtcdSnapshotScheduleList{}) })
}

// environment returns the variables that the chart gives the operator. Each can be overridden, for example with FLEET_GOMEMLIMIT.
func (w *world) environment() []string {
	env := []string{"KUBECONFIG=" + w.kubeconfig}
	pod := w.deployment.Spec.Template
	fromPod := map[string]string{ // here the operator has no Pod to derive these from
		"OPERATOR_IMAGE": pod.Spec.Containers[0].Image,
		"OPERATOR_PODS":  w.deployment.Namespace + ":" + labels.FormatLabels(w.deployment.Spec.Selector.MatchLabels),
	}
	for _, v := range pod.Spec.Containers[0].Env {
		env = append(env, v.Name+"="+cmp.Or(os.Getenv("FLEET_"+v.Name), fromPod[v.Name], v.Value))
	}
	return env
}

func (w *world) tempFile(content []byte) string {
	name := filepath.Join(w.TempDir(), "file")
	w.must(os.WriteFile(name, content, 0o600))
	return name
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// await repeats check until it returns nil, and says now and then what it waits for.
func (w *world) await(what string, check func() error) {
	w.Helper()
	for begun, told := time.Now(), time.Now(); ; time.Sleep(500 * time.Millisecond) {
		err := check()
		switch {
		case err == nil:
			return
		case time.Since(begun) > waitLimit || w.Failed():
			w.Fatalf("waiting for %s: %v", what, err)
		case time.Since(told) > 20*time.Second:
			told = time.Now()
			w.Logf("waiting for %s: %v", what, err)
		}
	}
}
