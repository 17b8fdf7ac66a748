package integration_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/operator/manager"
)

// asOperator is the variable that turns this program into the operator. One process can have only one manager.
const asOperator = "INTEGRATION_AS_OPERATOR"

// runOperator runs until its input ends, so that it never outlives the tests.
func runOperator() int {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() { _, _ = io.Copy(io.Discard, os.Stdin); cancel() }()
	cmd := manager.Command(os.Getenv)
	cmd.SetArgs(os.Args[1:])
	if cmd.ExecuteContext(ctx) != nil {
		return 1
	}
	return 0
}

// shardWorld has one cluster. Each operator reaches the API server through a proxy, which compares its writes with the cluster's owner.
type shardWorld struct {
	*WithT
	t       *testing.T
	cluster client.ObjectKey
	system  string
	writes  sync.Map // such as "b etcdsnapshots"
	names   sync.Map // operators that have asked for the names of all Secrets
}

func (w *shardWorld) owner() string {
	c := &v1alpha2.EtcdCluster{}
	if err := kube.Get(context.Background(), w.cluster, c); err != nil || c.Status.Shard == nil {
		return v1alpha2.DefaultShard
	}
	return c.Status.Shard.Owner
}

func (w *shardWorld) serve(shard string, next http.Handler) http.HandlerFunc {
	return func(out http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		_, path, inside := strings.Cut(r.URL.Path, "/namespaces/"+w.cluster.Namespace+"/")
		kind, _, _ := strings.Cut(path, "/")
		if inside && r.Method != http.MethodGet && kind != "events" && !bytes.Contains(body, []byte(`"status":{"shard":`)) {
			if owner := w.owner(); owner != shard {
				w.t.Errorf("shard %s sends %s %s while the owner is %q", shard, r.Method, path, owner)
			}
			w.writes.Store(shard+" "+kind, true)
		}
		if kind == "secrets" && strings.Contains(r.Header.Get("Accept"), "PartialObjectMetadata") {
			w.names.Store(shard, true)
		}
		next.ServeHTTP(out, r)
	}
}

// start installs a release, and runs its operator with the arguments and the permissions from the chart.
func (w *shardWorld) start(shard, values string) (stop func()) {
	t := w.t
	objects, err := renderChart("--namespace", w.system, "--set", "crds.enabled=false,metrics.enabled=false,rbac.aggregate=false,"+
		"protection.enabled=false,watchNamespaces={"+w.cluster.Namespace+"},fullnameOverride=shard-"+shard+","+values)
	w.Expect(err).NotTo(HaveOccurred())
	pod := deploymentOf(t, objects).Spec.Template.Spec
	for _, o := range objects {
		w.Expect(client.IgnoreAlreadyExists(kube.Create(t.Context(), o))).To(Succeed())
	}
	cfg := rest.CopyConfig(admin)
	cfg.Impersonate.UserName = "system:serviceaccount:" + w.system + ":" + pod.ServiceAccountName
	target, err := url.Parse(cfg.Host)
	w.Expect(err).NotTo(HaveOccurred())
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport, err = rest.TransportFor(cfg)
	w.Expect(err).NotTo(HaveOccurred())
	server := httptest.NewServer(w.serve(shard, proxy))
	file := filepath.Join(t.TempDir(), "kubeconfig")
	const config = `{"current-context":"c","contexts":[{"name":"c","context":{"cluster":"c"}}],
		"clusters":[{"name":"c","cluster":{"server":%q}}]}`
	w.Expect(os.WriteFile(file, fmt.Appendf(nil, config, server.URL), 0o600)).To(Succeed())

	var output logBuffer
	cmd := exec.Command(os.Args[0], append(pod.Containers[0].Args,
		"--kubeconfig="+file, "--health-probe-bind-address=0", "--leader-election-namespace="+w.system)...)
	cmd.Env, cmd.Stderr = []string{asOperator + "=1", "OPERATOR_IMAGE=localhost/etcd-operator:dev"}, &output
	input, err := cmd.StdinPipe()
	w.Expect(errors.Join(err, cmd.Start())).To(Succeed())
	stop = sync.OnceFunc(func() {
		if err := errors.Join(input.Close(), cmd.Wait()); err != nil || t.Failed() {
			t.Errorf("shard %s ended with %v:\n%s", shard, err, output.String())
		}
		server.Close()
	})
	t.Cleanup(stop)
	return stop
}

// label sets the label of the cluster to a JSON value, and waits for the next owner.
func (w *shardWorld) label(value, owner string) {
	c := &v1alpha2.EtcdCluster{Namespace: w.cluster.Namespace, Name: w.cluster.Name}
	patch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"labels":{"shard":`+value+`}}}`))
	w.Expect(kube.Patch(w.t.Context(), c, patch)).To(Succeed())
	w.Eventually(w.owner, patience, "50ms").Should(Equal(owner))
}

// addWork gives each controller something to write.
func (w *shardWorld) addWork(name string) {
	w.writes.Clear()
	const of, to = "clusterRef: {name: demo}", ", destination: {pvc: {claimName: backup}}"
	for kind, spec := range map[string]string{
		"EtcdSnapshot": of + to, "EtcdSnapshotSchedule": of + to + ", schedule: '0 0 1 1 *'", "EtcdDefrag": of, "EtcdDefragPolicy": of,
	} {
		create(w.t, object(w.t, kind, w.cluster.Namespace, name, "{"+spec+"}"))
	}
	var pods corev1.PodList
	w.Expect(kube.List(w.t.Context(), &pods, client.InNamespace(w.cluster.Namespace))).To(Succeed())
	unlabel := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"labels":{"`+v1alpha2.LabelRole+`":null}}}`))
	for i := range pods.Items {
		w.Expect(client.IgnoreNotFound(kube.Patch(w.t.Context(), &pods.Items[i], unlabel))).To(Succeed())
	}
	service := &corev1.Service{Namespace: w.cluster.Namespace, Name: w.cluster.Name}
	w.Expect(client.IgnoreNotFound(kube.Delete(w.t.Context(), service))).To(Succeed())
}

func (w *shardWorld) awaitWork(shard string) {
	for _, kind := range []string{"services", "pods", "etcdsnapshots", "etcdsnapshotschedules", "etcddefrags", "etcddefragpolicies"} {
		wrote := func() bool { _, found := w.writes.Load(shard + " " + kind); return found }
		w.Eventually(wrote, patience).Should(BeTrue(), "shard %s writes no %s", shard, kind)
	}
}

func TestOnlyTheOwnerAmongTwoOperatorsWrites(t *testing.T) {
	w := &shardWorld{WithT: NewWithT(t), t: t, cluster: client.ObjectKey{Namespace: newNamespace(t), Name: "demo"}, system: newNamespace(t)}
	w.start("default", `shard.selector=shard notin (b\,typo),limits.snapshots=0,limits.maxTurn=1h`)
	stop := w.start("b", `shard.name=b,shard.selector=shard in (b\,both),limits.startRate=5,limits.replacements=1,limits.rollouts=1`)
	create(t, object(t, "EtcdCluster", w.cluster.Namespace, "demo", "{version: 3.6.16}"))
	w.addWork("first")
	for range 3 { // while the cluster is being formed
		w.label(`"b"`, "b")
		w.label("null", "default")
	}
	w.label(`"typo"`, "")
	w.addWork("unselected")
	w.label(`"b"`, "b")
	w.awaitWork("b")

	w.label(`"both"`, "b")
	w.addWork("overlap")
	w.awaitWork("b")

	stop()
	w.addWork("uninstalled")
	w.awaitWork("default")
}

func TestProtectionAdmitsOnlyShardsBesideTheOperator(t *testing.T) {
	g := NewWithT(t)
	c := object(t, "EtcdCluster", newNamespace(t), "demo", "{version: 3.6.16, deletionProtection: true}")
	create(t, c)
	deleteAs := func(account string) error {
		cfg := rest.CopyConfig(admin)
		cfg.Impersonate = rest.ImpersonationConfig{UserName: "system:serviceaccount:" + account, Groups: []string{"system:masters"}}
		user, err := client.New(cfg, client.Options{Scheme: scheme})
		g.Expect(err).NotTo(HaveOccurred())
		return user.Delete(t.Context(), c.DeepCopy(), client.DryRunAll)
	}
	for _, other := range []string{operatorNamespace + ":other", "tenant:etcd-operator-shard-b"} {
		g.Eventually(deleteAs, patience).WithArguments(other).Should(MatchError(ContainSubstring("deletionProtection")))
	}
	g.Expect(deleteAs(operatorNamespace + ":etcd-operator-shard-b")).To(Succeed())
}

// A replica that does not lead waits for all caches too, and exits if one is still empty after ten minutes.
func TestBothReplicasFillTheCacheOfSecretNames(t *testing.T) {
	w := &shardWorld{WithT: NewWithT(t), t: t, cluster: client.ObjectKey{Namespace: newNamespace(t)}, system: newNamespace(t)}
	for _, replica := range []string{"first", "second"} {
		w.start(replica, "shard.name=twice,shard.selector=twice")
		w.Eventually(func() bool { _, asked := w.names.Load(replica); return asked }, patience).Should(BeTrue(), replica)
	}
}
