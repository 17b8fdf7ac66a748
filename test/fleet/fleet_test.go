//go:build bench

package fleet

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

const (
	replicas    = 3
	etcdVersion = "3.6.16"
	formed      = 3  // clusters that the operator forms itself
	minSize     = 50 // so that there are enough Pods to delete
	deletedPods = 20
)

// The words of WITH: those that change the fleet, and those that measure more.
var (
	variants = []string{"tls", "auth", "schedules", "one-namespace"}
	extras   = []string{"hanging", "plugin", "profiles", "only-forming"}
)

type settings struct {
	sizes         []int
	with          []string
	name          string
	tree, results string // folders
}

func (s settings) has(word string) bool { return slices.Contains(s.with, word) }

func readSettings(t *testing.T) settings {
	words := func(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }
	s := settings{with: words(os.Getenv("WITH")), tree: cmp.Or(os.Getenv("FLEET_TREE"), "../..")}
	for _, word := range s.with {
		if known := slices.Concat(variants, extras); !slices.Contains(known, word) {
			t.Fatalf("WITH has %q: choose from %v", word, known)
		}
	}
	if s.has("auth") && !s.has("tls") {
		t.Fatal("WITH has auth, which needs tls")
	}
	for _, word := range words(cmp.Or(os.Getenv("CLUSTERS"), "200,1000,2000")) {
		size, err := strconv.Atoi(word)
		if err != nil || size < minSize {
			t.Fatalf("CLUSTERS has %q: use numbers from %d on", word, minSize)
		}
		s.sizes = append(s.sizes, size)
	}
	slices.Sort(s.sizes)
	chosen := slices.DeleteFunc(slices.Clone(variants), func(word string) bool { return !s.has(word) })
	s.name = cmp.Or(strings.Join(append(words(strings.ReplaceAll(os.Getenv("RELEASE"), "/", "-")), chosen...), ","), "plain")
	s.results = filepath.Join(allResults, s.name)
	return s
}

func TestFleet(t *testing.T) {
	w := newWorld(t, readSettings(t))
	o := w.startOperator("forming")
	o.measureForming()
	o.stop()
	if w.has("only-forming") {
		return
	}
	first := w.readOriginal()
	middle := w.sizes[len(w.sizes)/2]
	var costs []cost
	for _, size := range w.sizes {
		w.grow(first, size)
		o = w.startOperator(strconv.Itoa(size))
		o.measureStart()
		costs = append(costs, o.measureRest())
		w.must(saveCosts(w.results, costs))
		if w.has("plugin") && size == middle {
			w.measurePlugin()
		}
		if w.has("hanging") && size == middle {
			o.measureHanging()
		}
		o.stop()
	}
}

// key returns the name of the nth cluster. All names have the same length.
func (w *world) key(n int) client.ObjectKey {
	name := fmt.Sprintf("tenant-%05d", n)
	if w.has("one-namespace") {
		return client.ObjectKey{Namespace: metav1.NamespaceDefault, Name: name}
	}
	return client.ObjectKey{Namespace: name, Name: name}
}

// createCluster creates what a user would.
func (w *world) createCluster(key client.ObjectKey) {
	create := func(o client.Object, text string) {
		w.must(yaml.UnmarshalStrict([]byte(strings.ReplaceAll(text, "NAME", key.Name)), o))
		o.SetNamespace(key.Namespace)
		o.SetName(key.Name)
		w.must(w.kube.Create(w.Context(), o))
	}
	w.must(client.IgnoreAlreadyExists(w.kube.Create(w.Context(), &corev1.Namespace{Name: key.Namespace})))
	create(&corev1.Secret{}, "stringData: {password: "+rootPassword+", AWS_ACCESS_KEY_ID: none, AWS_SECRET_ACCESS_KEY: none}")
	spec := fmt.Sprintf("replicas: %d, version: %s, storage: {size: 8Gi}", replicas, etcdVersion)
	if w.has("tls") {
		spec += ", tls: {client: {auto: {}}, peer: {auto: {}}}"
	}
	if w.has("auth") {
		spec += ", auth: {enabled: true, rootCredentialsSecretRef: {name: NAME}}"
	}
	create(&v1alpha2.EtcdCluster{}, "spec: {"+spec+"}")
	if w.has("schedules") { // never due, because nothing here runs Jobs
		create(&v1alpha2.EtcdSnapshotSchedule{}, fmt.Sprintf(`spec: {clusterRef: {name: NAME}, schedule: "0 %d * * *", destination: {s3:
  {endpoint: "https://%s", bucket: snapshots, key: NAME, credentialsSecretRef: {name: NAME}}}}`, (time.Now().UTC().Hour()+12)%24, w.ip))
	}
}

// awaitReady waits until the status of all clusters says that they are ready.
func (w *world) awaitReady() {
	w.await("ready clusters", func() error {
		var all v1alpha2.EtcdClusterList
		w.must(w.kube.List(w.Context(), &all))
		for _, c := range all.Items {
			if !meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionReady) || c.Status.ReadyMembers != replicas {
				time.Sleep(time.Duration(w.clusters) * 2 * time.Millisecond) // a long list keeps the API server busy
				return fmt.Errorf("%s: %v", c.Name, meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady))
			}
		}
		return wantCount(len(all.Items), w.clusters)
	})
}

// measureForming forms clusters one after the other. The first does not count, because the operator starts meanwhile.
func (o *operator) measureForming() {
	var before usage
	for ; o.clusters < formed; o.awaitReady() {
		if o.clusters == 1 {
			before = o.awaitCalm()
		}
		o.createCluster(o.key(o.clusters))
		o.clusters++
	}
	after := o.awaitCalm()
	o.Logf("forming a cluster: %.0f reads, %.0f writes, %.2f CPU s",
		(after.reads-before.reads)/(formed-1), (after.writes-before.writes)/(formed-1), (after.cpu-before.cpu)/(formed-1))
	if o.has("only-forming") {
		o.listRequests(before.at, formed-1)
	}
}

func (o *operator) measureStart() {
	begun := time.Now()
	o.await("a check of each cluster", func() error {
		checked := 0
		o.members.eachCluster(func(_ string, c *cluster) {
			if c.checked.After(begun) {
				checked++
			}
		})
		return wantCount(checked, o.clusters)
	})
	took, u := time.Since(begun), o.awaitCalm()
	o.Logf("%d, start: all checked after %.0f s, %.1f CPU s, %.0f reads, %.0f writes", o.clusters, took.Seconds(), u.cpu, u.reads, u.writes)
	o.awaitReady()
}

// measureRest watches until each cluster has had its turn of all routine work. The operator reads the metrics of members in the first
// check after five minutes, so a shorter time would have the turns of all clusters, or of none.
func (o *operator) measureRest() cost {
	const seconds = int((5*time.Minute + progress.IdleDelay) / time.Second)
	before, c := o.usage(), cost{Clusters: o.clusters}
	for range seconds {
		time.Sleep(time.Second)
		c.Megabytes += o.megabytes("VmRSS") / float64(seconds)
	}
	after := o.usage()
	took := after.at.Sub(before.at).Seconds()
	c.Cores = (after.cpu - before.cpu) / took
	load, err := os.ReadFile("/proc/loadavg")
	o.must(err)
	o.Logf("%d, at rest: %.0f MB (peak %.0f; live heap %.0f, stacks %.0f, program %.0f), %.3f cores, %.0f goroutines; load %s",
		o.clusters, c.Megabytes, o.megabytes("VmHWM"), after.metrics["go_gc_heap_live_bytes"]/1e6,
		after.metrics["go_memstats_stack_inuse_bytes"]/1e6, o.megabytes("RssFile"), c.Cores, after.metrics["go_goroutines"],
		strings.Fields(string(load))[0])
	o.Logf("%d, each second: %.2f reads, %.2f writes, %.0f calls to members",
		o.clusters, (after.reads-before.reads)/took, (after.writes-before.writes)/took, (after.calls-before.calls)/took)
	o.Logf("%d, in %.0f s: %.2f pages of metrics from each member", o.clusters, took, (after.pages-before.pages)/float64(replicas*o.clusters))
	if o.has("profiles") {
		o.saveProfile("cpu", "profile?seconds=30")
		o.saveProfile("heap", "heap?gc=1")
	}
	return c
}

// measureHanging lets each tenth cluster stop answering while its Pods stay ready, and deletes Pods of others.
func (o *operator) measureHanging() {
	o.members.eachCluster(func(name string, c *cluster) { c.hangs, c.gap = strings.HasSuffix(name, "0"), 0 })
	time.Sleep(progress.IdleDelay)
	before := o.usage()
	var reactions []time.Duration
	for n := range deletedPods {
		time.Sleep(time.Second)
		reactions = append(reactions, o.replacePod(o.key(2*n+1)).Round(time.Millisecond))
	}
	time.Sleep(progress.IdleDelay + 10*time.Second - time.Since(before.at))
	after, gap := o.usage(), time.Duration(0)
	o.members.eachCluster(func(_ string, c *cluster) {
		if !c.hangs {
			gap = max(gap, c.gap, time.Since(c.checked))
		}
		c.hangs = false
	})
	slices.Sort(reactions)
	o.Logf("%d, a tenth hangs: the others are checked within %.1f s; new Pod after %s, at worst %s; %.0f MB, %.2f cores, %.0f busy workers",
		o.clusters, gap.Seconds(), reactions[deletedPods/2], slices.Max(reactions), o.megabytes("VmRSS"),
		(after.cpu-before.cpu)/after.at.Sub(before.at).Seconds(), after.metrics["controller_runtime_active_workers"])
	o.awaitReady()
}

// replacePod deletes a Pod of a cluster, and returns the time until there is a new one.
func (w *world) replacePod(key client.ObjectKey) (took time.Duration) {
	var pods corev1.PodList
	w.must(w.kubelet.pods.List(w.Context(), &pods, client.InNamespace(key.Namespace), client.MatchingLabels{v1alpha2.LabelCluster: key.Name}))
	pod, begun := &pods.Items[0], time.Now()
	w.members.stop(pod.Name)
	w.must(w.kube.Delete(w.Context(), pod, client.GracePeriodSeconds(0)))
	w.await("a new Pod", func() error {
		created, _ := w.kubelet.created.Load(pod.Name)
		if took = created.(time.Time).Sub(begun); took < 0 {
			return fmt.Errorf("%s is missing", pod.Name)
		}
		return nil
	})
	return took
}

// measurePlugin times the commands for all clusters. They cannot reach members, because no kubelet forwards ports.
func (w *world) measurePlugin() {
	for _, command := range []string{"status", "doctor"} {
		begun := time.Now()
		run := exec.CommandContext(w.Context(), filepath.Join(w.tree, "bin", "kubectl-etcd"), command, "-A", "--kubeconfig", w.admin)
		output, err := run.CombinedOutput()
		if run.ProcessState == nil {
			w.Fatal(err)
		}
		w.Logf("%d, %s -A: %.1f s, %s", w.clusters, command, time.Since(begun).Seconds(), run.ProcessState)
		w.must(os.WriteFile(filepath.Join(w.results, command+".txt"), output, 0o644))
	}
}
