//go:build bench

package bench

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestLargeDatabase runs each operation once on three members whose memory limit is three quarters of their data. BENCH_DATA_MB is the size
// of the data, and BENCH_ONLY may list operations. A standby is promoted in TestLargeStandby.
func TestLargeDatabase(t *testing.T) {
	megabytes, only := intFromEnv(t, "BENCH_DATA_MB", 500), os.Getenv("BENCH_ONLY")
	b, err := bed.Connect()
	if err != nil {
		t.Fatal(err)
	}
	p := newLargeCluster(t, b, megabytes)
	fmt.Printf("\n%d MB of data, in files of %s\n\n", megabytes, p.refresh().Status.DBSize)
	defer p.printRows()
	for _, o := range []struct {
		name string
		run  func()
	}{
		{"idle", func() { time.Sleep(time.Minute) }},
		{"verify", func() { p.runPlugin("verify", p.cluster.Name) }},
		{"compact", p.compact},
		{"lose-leader", p.loseLeader},
		{"defragment", func() { p.runPlugin("defrag", p.cluster.Name) }},
		{"restart", p.restart},
		{"add", func() { p.resize(4) }},
		{"remove", func() { p.resize(3) }},
		{"heal", p.heal},
		{"upgrade", p.upgrade},
		{"snapshot", func() { p.store.takeSnapshot(p.store.bucket.Location("", false)) }},
		{"recover", p.loseAndRecover},
		{"restore", p.store.restoreAged},
		{"by-hand", func() { p.store.restoreByHand() }},
	} {
		if only == "" || strings.Contains(only, o.name) {
			p.measure(o.name, o.run)
		}
	}
}

// TestLargestDatabase saves, verifies and restores a database of almost 8 GiB, etcd's advised maximum. It needs 40 GB of disk space.
func TestLargestDatabase(t *testing.T) {
	megabytes := intFromEnv(t, "BENCH_DATA_MB", 7800)
	t.Setenv("BENCH_FRESH", "1")
	b, err := bed.Connect()
	if err != nil {
		t.Fatal(err)
	}
	c := &v1alpha2.EtcdCluster{Namespace: b.Namespace(t), Name: "bench"}
	c.Spec.Version, c.Spec.Replicas = etcdVersion, new(int32(1))
	c.Spec.Storage = v1alpha2.StorageSpec{Size: mebibytes(4 * megabytes)}
	c.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(9 << 30))} // a restore wants a tenth of it free
	s := &snapshotBench{benchCluster: &benchCluster{t: t, Bed: b, cluster: c}}
	s.must(s.Create(t.Context(), c))
	s.await("ready", s.ready)
	s.writeAged(megabytes)
	fmt.Printf("\nThe file has %s\n", s.refresh().Status.DBSize)
	measure := func(name string, run func()) {
		began, peaks := time.Now(), s.watchMemory()
		run()
		_, agent := peaks()
		fmt.Printf("%-13s %6.1f s, agent %d MB\n", name, time.Since(began).Seconds(), agent/1e6)
	}
	measure("snapshot", func() { s.takeSnapshot(s.bucket.Location("", false)) })
	measure("verification", func() { s.runPlugin("snapshot", "verify", s.last.Name, "--wait") })
	measure("restore", func() { s.restoreWithOperator() })
}

type largeCluster struct {
	*sickCluster
	store *snapshotBench
	line  *timeline
	rows  []string
}

func newLargeCluster(t *testing.T, b *bed.Bed, megabytes int) *largeCluster {
	t.Helper()
	c := &v1alpha2.EtcdCluster{Namespace: b.Namespace(t), Name: "bench"}
	c.Spec.Version, c.Spec.Storage = etcdVersion, v1alpha2.StorageSpec{Size: mebibytes(4 * megabytes), ReplacedVolumeTTLSeconds: new(int64(0))}
	c.Spec.Options = &v1alpha2.EtcdOptions{
		QuotaBackendBytes:      new(min(2*int64(megabytes)<<20, 8<<30)),
		SnapshotCatchUpEntries: new(10 * int64(megabytes)), // more than the writes during a start, as the manual advises
	}
	p := &benchCluster{t: t, Bed: b, cluster: c}
	p.must(p.Create(t.Context(), c))
	p.await("ready", p.ready)
	large := &largeCluster{sickCluster: &sickCluster{benchCluster: p}, store: &snapshotBench{benchCluster: p}}
	large.store.writeAged(megabytes)
	large.roll(func(o *v1alpha2.EtcdCluster) { o.Spec.Resources = withLessMemoryThan(megabytes) })
	large.sickCluster, large.line = p.withServiceClients(), watchTimeline(t, b, c.Namespace)
	return large
}

func mebibytes(n int) apiresource.Quantity {
	return *apiresource.NewQuantity(int64(n)<<20, apiresource.BinarySI)
}

func withLessMemoryThan(megabytes int) corev1.ResourceRequirements {
	return corev1.ResourceRequirements{Limits: corev1.ResourceList{corev1.ResourceMemory: mebibytes(megabytes * 3 / 4)}}
}

func (p *largeCluster) printRows() {
	fmt.Printf("\n%-13s %8s %14s %12s %12s %10s %10s\n",
		"OPERATION", "SECONDS", "FAILED WRITES", "SLOWEST", "OPERATOR MB", "AGENT MB", "MB READ")
	fmt.Print(strings.Join(p.rows, ""))
}

// measure prints what an operation costs.
func (p *largeCluster) measure(name string, run func()) {
	p.await("ready", p.ready)
	journal := p.load.Journal
	failed, began := p.failedWrites(), time.Now()
	p.load.TakeSlowest()
	peaks := p.watchMemory()
	readBefore := p.megabytesRead()
	run()
	took := time.Since(began)
	read := p.megabytesRead() - readBefore
	acks := journal.Acks()
	p.await("writes", func() bool { return journal.Acks() > acks+100 })
	operator, agent := peaks()
	row := fmt.Sprintf("%-13s %8.1f %14d %12.2f %12d %10d %10d\n", name, took.Seconds(), p.failedWrites()-failed,
		p.load.TakeSlowest().Seconds(), operator/1e6, agent/1e6, read)
	p.rows = append(p.rows, row)
	fmt.Print(row)
	p.line.show(began)
}

func (p *largeCluster) failedWrites() (n int) {
	for _, c := range p.load.Clients() {
		n += c.Failures
	}
	return n
}

// watchMemory samples the operator and its programs in the cluster's namespace. The figure of those leaves out the page cache.
func (p *benchCluster) watchMemory() (stop func() (operator, agent int64)) {
	ctx, end := context.WithCancel(p.t.Context())
	namespace := p.cluster.Namespace
	var operator, agent int64
	var sampling sync.WaitGroup
	sampling.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(time.Second) {
			bytes, _ := p.OperatorResident(ctx) // a sample may be missing
			operator = max(operator, bytes)
			var pods corev1.PodList
			_ = p.List(ctx, &pods, client.InNamespace(namespace))
			for i := range pods.Items {
				_, own, _ := bed.Memory(&pods.Items[i], "etcd-operator")
				agent = max(agent, own)
			}
		}
	})
	return func() (int64, int64) {
		end()
		sampling.Wait()
		return operator, agent
	}
}

func (p *benchCluster) runPlugin(args ...string) {
	var out strings.Builder
	cmd := plugin.Command(cli.NewSession(cli.Environment{
		In: strings.NewReader(""), Out: &out, ErrOut: &out,
		Clock: clock.RealClock{}, Getenv: func(string) string { return "" },
	}))
	cmd.SetArgs(append(args, "--kubeconfig="+p.Kubeconfig(), "--namespace="+p.cluster.Namespace))
	err := cmd.ExecuteContext(p.t.Context())
	p.t.Cleanup(func() { p.t.Log(out.String()) })
	p.must(err)
	p.await("ready", p.ready)
}

func (p *largeCluster) change(edit func(*v1alpha2.EtcdCluster)) *v1alpha2.EtcdCluster {
	wanted := p.refresh().DeepCopy()
	edit(wanted)
	p.must(p.Patch(p.t.Context(), wanted, client.MergeFrom(p.cluster)))
	return wanted
}

func (p *largeCluster) roll(edit func(*v1alpha2.EtcdCluster)) {
	wanted := p.change(edit)
	p.await("the rollout", func() bool { return p.ready() && p.hasSettings(wanted) })
}

func (p *largeCluster) restart() {
	p.roll(func(o *v1alpha2.EtcdCluster) {
		metav1.SetMetaDataAnnotation(&o.ObjectMeta, v1alpha2.AnnotationRestartedAt, "now")
	})
}

func (p *largeCluster) compact() {
	etcd := p.dial()
	defer etcd.Close()
	newest, err := etcd.Get(p.t.Context(), "any")
	p.must(err)
	_, err = etcd.Compact(p.t.Context(), newest.Header.Revision, clientv3.WithCompactPhysical())
	p.must(err)
	time.Sleep(time.Minute) // the leader checks the hashes
}

// loseLeader deletes the leader's Pod, and prints the slowest write of each of the next ten minutes. After the operation "compact",
// the next leader asks that member for a hash that it no longer has.
func (p *largeCluster) loseLeader() {
	p.must(p.deletePod(p.leader()))
	for minute := 1; minute <= 10; minute++ {
		time.Sleep(time.Minute)
		fmt.Printf("minute %d: the slowest write took %.2f s\n", minute, p.load.TakeSlowest().Seconds())
	}
}

func (p *largeCluster) upgrade() {
	p.roll(func(o *v1alpha2.EtcdCluster) { o.Spec.Version = nextVersion })
}

func (p *largeCluster) resize(members int32) {
	p.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Replicas = &members })
	p.await("the new size", func() bool { return len(p.refresh().Status.Members) == int(members) && p.ready() })
}

func (p *largeCluster) heal() {
	victim := p.follower()
	p.must(p.deletePVC(victim))
	p.await("the replacement", func() bool { return p.isGone(victim) && p.ready() })
}

// loseAndRecover includes the time in which the operator finds the loss, and prepares the recovery. It leaves a single member.
func (p *largeCluster) loseAndRecover() {
	p.loseQuorum()
	p.awaitPrepared()
	p.change(func(o *v1alpha2.EtcdCluster) { o.Spec.Replicas = new(int32(1)) })
	requested := time.Now()
	p.recover()
	fmt.Printf("recover: %.1f s after the request\n", time.Since(requested).Seconds())
}

// awaitNewCluster waits until the first member serves. Each further one takes as long as the operation "add".
func (p *benchCluster) awaitNewCluster(before string) {
	p.await("the new cluster", func() bool {
		status := p.refresh().Status
		return status.ClusterID != before && meta.IsStatusConditionTrue(status.Conditions, v1alpha2.ConditionAvailable)
	})
}
