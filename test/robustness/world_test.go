//go:build robustness

package robustness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/traffic"
	"github.com/cozystack/etcd-operator/test/features"
)

// waitLimit is the timeout for everything that must happen. It is long, because a slow machine is no reason to fail. A final result such as
// a lost write ends a wait immediately.
const waitLimit = 10 * time.Minute

// longGrace is the grace period in seconds, also with a spare. On a slow machine, a short fault could outlast a shorter one.
const longGrace = 300

// world is one etcd cluster with its own namespace, nodes, operator, traffic and observer.
type world struct {
	h      *harness
	ns     string
	cfg    config
	rng    *rand.Rand
	dir    string
	ctx    context.Context
	cancel context.CancelFunc

	out    *os.File
	logger logr.Logger

	kubelet  *kubelet
	observer *observer
	load     *load

	mu sync.Mutex
	op *operatorProcess
}

const clusterName = "etcd"

// newWorld creates a world and waits until its cluster is ready.
func (h *harness) newWorld(ns string, cfg config, seed uint64) (*world, error) {
	w := &world{h: h, ns: ns, cfg: cfg, rng: rand.New(rand.NewPCG(seed, 7)), dir: workDir + "/worlds/" + ns}
	if err := os.MkdirAll(w.dir, 0o755); err != nil {
		return nil, err
	}
	var err error
	if w.out, err = os.Create(w.dir + "/log"); err != nil {
		return nil, err
	}
	w.logger = zap.New(zap.WriteTo(w.out), zap.UseDevMode(true))
	w.ctx, w.cancel = context.WithCancel(context.Background())
	w.kubelet = newKubelet(w, int(cfg.size)+3)
	w.observer = newObserver(w)
	h.mu.Lock()
	h.worlds[ns] = w
	h.mu.Unlock()
	if err := w.createCluster(); err != nil {
		return w, fmt.Errorf("create a world of %s: %w", cfg, err)
	}
	return w, nil
}

func (w *world) createCluster() error {
	ns := &corev1.Namespace{Name: w.ns}
	if err := w.h.kube.Create(w.ctx, ns); err != nil {
		return err
	}
	if err := w.kubelet.start(w.ctx); err != nil {
		return err
	}
	if err := w.keepOperatorRunning(); err != nil {
		return err
	}
	c := &v1alpha2.EtcdCluster{
		Namespace: w.ns, Name: clusterName,
		Spec: v1alpha2.EtcdClusterSpec{
			Replicas: new(w.cfg.size), Version: w.cfg.version,
			Storage:           v1alpha2.StorageSpec{Size: resource.MustParse("1Gi"), ReplacedVolumeTTLSeconds: new(int64(20))},
			MemberReplacement: v1alpha2.MemberReplacement{MaxPerHour: new(int32(1000))},
			// Frequent snapshots, so that etcd sends one to members that lag.
			Options: &v1alpha2.EtcdOptions{SnapshotCount: new(int64(500))},
		},
	}
	w.cfg.TurnOn(c)
	if w.cfg.Has(features.Spare) {
		c.Spec.MemberReplacement.SpareGracePeriodSeconds = new(int32(longGrace))
	}
	c.Spec.TLS = cmp.Or(c.Spec.TLS, &v1alpha2.EtcdClusterTLS{PlaintextPeers: true})
	c.Spec.TLS.Peer = nil // with the feature, peers get TLS by default
	if w.cfg.Has(features.TLS) {
		if err := w.addClients(&c.Spec); err != nil {
			return err
		}
	}
	if err := w.h.kube.Create(w.ctx, c); err != nil {
		return err
	}
	if err := w.await(w.checkHealthy); err != nil {
		return err
	}
	if err := w.startLoad(); err != nil {
		return err
	}
	w.observer.start()
	return nil
}

// end stops the world, and saves its logs if keep is true.
func (w *world) end(keep bool) {
	if w.load != nil {
		w.load.stop()
	}
	if o := w.operator(); o != nil {
		o.kill()
	}
	w.cancel()
	for _, r := range w.kubelet.all() {
		if p := r.process(); p != nil && !p.hasEnded() {
			_ = p.cmd.Process.Kill()
			<-p.ended
		}
		r.cleanUp()
	}
	if keep || *flagKeepAll {
		to := filepath.Join(keptLogs, time.Now().Format("0102-150405-")+w.ns)
		_ = command("cp", "-r", w.dir, to)
		w.logf("the logs are in %s", to)
	}
	_ = w.out.Close()
	_ = os.RemoveAll(w.dir)
	w.h.mu.Lock()
	delete(w.h.worlds, w.ns)
	w.h.mu.Unlock()
	w.deleteObjects()
}

// deleteObjects deletes the objects of the world, so that watches stay small.
func (w *world) deleteObjects() {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	in := client.InNamespace(w.ns)
	_ = w.h.kube.DeleteAllOf(ctx, &v1alpha2.EtcdCluster{}, in)
	_ = w.h.kube.DeleteAllOf(ctx, &v1alpha2.EtcdMember{}, in)
	_ = w.h.kube.DeleteAllOf(ctx, &corev1.Pod{}, in, client.GracePeriodSeconds(0))
	var claims corev1.PersistentVolumeClaimList
	_ = w.h.kube.List(ctx, &claims, in)
	for i := range claims.Items {
		c := &claims.Items[i]
		_ = w.h.kube.Delete(ctx, c)
		_ = patch(ctx, w.h.kube, c, map[string]any{"metadata": map[string]any{"finalizers": nil}})
	}
	for _, v := range w.kubelet.volumes {
		o := &corev1.PersistentVolume{Name: v.name}
		_ = w.h.kube.Delete(ctx, o)
		_ = patch(ctx, w.h.kube, o, map[string]any{"metadata": map[string]any{"finalizers": nil}})
		_ = os.RemoveAll(v.dir)
	}
	for _, n := range w.kubelet.nodes {
		_ = w.h.kube.Delete(ctx, &corev1.Node{Name: n.name})
	}
}

func (w *world) podLog(pod string) string { return w.dir + "/" + pod + ".log" }

func (w *world) logf(format string, args ...any) {
	fmt.Fprintf(w.out, "%s\t%s\n", time.Now().Format("15:04:05.000"), fmt.Sprintf(format, args...))
}

// await waits until check succeeds. After the timeout it returns the last error.
func (w *world) await(check func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(w.ctx, waitLimit)
	defer cancel()
	var last error
	for {
		err := check(ctx)
		if err == nil {
			return nil
		}
		if verdict := errors.Join(err, w.verdict()); isFinal(verdict) {
			return verdict
		}
		if ctx.Err() == nil || last == nil {
			last = err
		}
		if ctx.Err() != nil {
			return fmt.Errorf("not done within %s: %w", waitLimit, last)
		}
		sleep(ctx, 250*time.Millisecond)
	}
}

// verdict returns the violations that the observer and the clients have found so far.
func (w *world) verdict() error {
	if w.load == nil {
		return w.observer.verdict()
	}
	return errors.Join(w.load.failureError(), w.observer.verdict())
}

// isFinal reports whether err contains a traffic.Verdict: a violation, such as a lost write, that waiting longer cannot undo.
func isFinal(err error) bool {
	var v traffic.Verdict
	return errors.As(err, &v)
}

func (w *world) cluster(ctx context.Context) (*v1alpha2.EtcdCluster, error) {
	c := &v1alpha2.EtcdCluster{}
	return c, w.h.kube.Get(ctx, client.ObjectKey{Namespace: w.ns, Name: clusterName}, c)
}

func (w *world) members(ctx context.Context) ([]v1alpha2.EtcdMember, error) {
	var list v1alpha2.EtcdMemberList
	err := w.h.kube.List(ctx, &list, client.InNamespace(w.ns))
	return list.Items, err
}

// checkHealthy returns why the spec is not fulfilled yet. It compares EtcdMembers, processes and etcd's member list first, and the status
// last.
func (w *world) checkHealthy(ctx context.Context) error {
	c, err := w.cluster(ctx)
	if err != nil {
		return err
	}
	want := int(*c.Spec.Replicas)
	objects, err := w.members(ctx)
	if err != nil {
		return err
	}
	if w.cfg.Has(features.Spare) && want > 0 {
		if err := w.checkSpare(ctx, c); err != nil {
			return err
		}
	}
	objects = slices.DeleteFunc(objects, func(m v1alpha2.EtcdMember) bool { return m.Spec.Spare && !m.Status.IsVoter })
	if len(objects) != want && want > 0 {
		return fmt.Errorf("%d EtcdMembers, %d wanted", len(objects), want)
	}
	if want > 0 {
		if err := w.checkServing(ctx, want, objects); err != nil {
			return err
		}
	} else if n := len(w.kubelet.endpoints()); n > 0 {
		return fmt.Errorf("%d members still run", n)
	}
	ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady)
	switch {
	case ready == nil || ready.Status != metav1.ConditionTrue:
		return fmt.Errorf("the cluster is not Ready: %s", conditions(c))
	case ready.ObservedGeneration != c.Generation || c.Status.ObservedGeneration != c.Generation:
		return errors.New("the status is of an earlier generation")
	case want > 0 && int(c.Status.ReadyMembers) != want:
		return fmt.Errorf("the status has %d ready members of %d", c.Status.ReadyMembers, want)
	}
	return nil
}

func conditions(c *v1alpha2.EtcdCluster) string {
	var all []string
	for _, x := range c.Status.Conditions {
		all = append(all, fmt.Sprintf("%s=%s %s: %s", x.Type, x.Status, x.Reason, x.Message))
	}
	return strings.Join(all, "; ")
}

// checkServing returns an error unless exactly want members run, and each is ready, votes, has an EtcdMember and reports no error.
func (w *world) checkServing(ctx context.Context, want int, objects []v1alpha2.EtcdMember) error {
	for _, r := range w.kubelet.withoutSpare() {
		if !r.isReady() {
			return fmt.Errorf("the Pod %s is not ready", r.name)
		}
	}
	endpoints := w.kubelet.endpoints()
	if len(endpoints) != want {
		return fmt.Errorf("%d members run, %d wanted", len(endpoints), want)
	}
	list, err := w.kubelet.listMembers(ctx)
	if err != nil {
		return err
	}
	if spare, err := w.kubelet.runningSpare(); err == nil && w.cfg.Has(features.Spare) {
		list.Members = slices.DeleteFunc(list.Members, func(m *etcdserverpb.Member) bool { return m.Name == spare.name })
	}
	if len(list.Members) != want {
		return fmt.Errorf("etcd lists %d members, %d wanted", len(list.Members), want)
	}
	for _, m := range list.Members {
		if m.IsLearner {
			return fmt.Errorf("%s is a learner", m.Name)
		}
		if !slices.ContainsFunc(objects, func(o v1alpha2.EtcdMember) bool { return o.Name == m.Name }) {
			return fmt.Errorf("etcd lists %x %q, which has no EtcdMember", m.ID, m.Name)
		}
	}
	for _, r := range w.kubelet.withoutSpare() {
		status, err := r.queryStatus(ctx)
		if err != nil {
			return fmt.Errorf("ask %s: %w", r.name, err)
		}
		if len(status.Errors) > 0 {
			return fmt.Errorf("%s reports %s", r.name, status.Errors)
		}
	}
	return nil
}

// checkSameData compares the data of all members at one revision.
func (w *world) checkSameData(ctx context.Context) error {
	if err := traffic.SameData(ctx, w.dialerOf(rootUser), w.kubelet.endpoints()); err != nil {
		return fmt.Errorf("HASHKV: %w", err)
	}
	return nil
}

// readMemberIDs returns the IDs of the voters by name.
func (w *world) readMemberIDs(ctx context.Context) (map[string]uint64, error) {
	list, err := w.kubelet.listMembers(ctx)
	if err != nil {
		return nil, err
	}
	ids := map[string]uint64{}
	for _, m := range list.Members {
		if !m.IsLearner {
			ids[m.Name] = m.ID
		}
	}
	return ids, nil
}
