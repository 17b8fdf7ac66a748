//go:build bench

package bench

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"text/tabwriter"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// harmCase is a row of a report: a fault of a member, and the times measured for it in each round.
type harmCase struct {
	name string
	goal string
	do   func(*benchCluster, string) error
	took []float64 // seconds
}

// volumeHarms returns the faults of members with a volume. The time counts from the fault until all members are ready, one of them new.
func volumeHarms() []*harmCase {
	const goal = "under 15 s, p95 under 30 s"
	return []*harmCase{
		{name: "volume wiped", goal: goal, do: damageVolume(bed.Wipe)},
		{name: "claim deleted", goal: goal, do: (*benchCluster).deletePVC},
		{name: "log corrupt", goal: goal, do: damageVolume(bed.FlipLog)},
		{name: "database corrupt", goal: goal, do: damageVolume(bed.ScrambleDatabase)},
	}
}

// memoryHarms returns the faults of members in memory.
func memoryHarms() []*harmCase {
	return []*harmCase{{name: "memory Pod lost", goal: "under 15 s", do: (*benchCluster).deletePod}}
}

// TestHealing measures recoveries. BENCH_DATA_MB is the size of the data on volumes.
func TestHealing(t *testing.T) {
	count, megabytes := intFromEnv(t, "BENCH_ROUNDS", 5), intFromEnv(t, "BENCH_DATA_MB", 0)
	b, err := bed.Connect()
	if err != nil {
		t.Fatal(err)
	}
	all := slices.Concat(volumeHarms(), memoryHarms())
	killed := &harmCase{name: "leader killed", goal: "writes resume within 2 s", do: (*benchCluster).kill}
	handed := &harmCase{name: "leader replaced on request", goal: "p99 under 0.5 s", do: (*benchCluster).requestReplacement}
	t.Run("durable", func(t *testing.T) {
		p := newBenchCluster(t, b, v1alpha2.StorageMediumDefault, megabytes)
		for range count {
			for _, h := range all[:len(volumeHarms())] {
				p.measureRecovery(h)
			}
			p.measureGap(killed, false)
			p.measureGap(handed, true)
		}
	})
	t.Run("memory", func(t *testing.T) {
		p := newBenchCluster(t, b, v1alpha2.StorageMediumMemory, 0)
		for range count {
			for _, h := range all[len(volumeHarms()):] {
				p.measureRecovery(h)
			}
		}
	})
	if t.Failed() {
		return
	}
	fmt.Printf("\n%d rounds, %d MB of data on volumes; seconds from the fault until all members are ready,"+
		" one of them new\n\n", count, megabytes)
	printTable("FAULT", all)
	fmt.Printf("\nlongest time between two acknowledged writes\n\n")
	printTable("EVENT", []*harmCase{killed, handed})
}

func printTable(title string, rows []*harmCase) {
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, title+"\tMEDIAN\tP95\tMAX\tGOAL")
	for _, h := range rows {
		if len(h.took) == 0 {
			continue // excluded with -run
		}
		fmt.Fprintf(w, "%s\t%.2f\t%.2f\t%.2f\t%s\n", h.name, median(h.took), percentile(h.took, 95), slices.Max(h.took), h.goal)
	}
	w.Flush()
}

// percentile returns the value that percent of all values do not exceed.
func percentile(all []float64, percent int) float64 {
	sorted := slices.Sorted(slices.Values(all))
	return sorted[(len(sorted)*percent+99)/100-1]
}

// benchCluster is a cluster in which members fail repeatedly.
type benchCluster struct {
	t *testing.T
	*bed.Bed
	cluster *v1alpha2.EtcdCluster
	service string // the address that clients use instead of those of the Pods, if it is set
}

func newBenchCluster(t *testing.T, b *bed.Bed, medium v1alpha2.StorageMedium, megabytes int) *benchCluster {
	t.Helper()
	p := newEmptyCluster(t, b, medium, megabytes)
	p.writeData(megabytes)
	return p
}

// newEmptyCluster returns a cluster with room for that much data.
func newEmptyCluster(t *testing.T, b *bed.Bed, medium v1alpha2.StorageMedium, megabytes int) *benchCluster {
	t.Helper()
	size := resource.NewQuantity(int64(256+8*megabytes)<<20, resource.BinarySI)
	p := &benchCluster{t: t, Bed: b, cluster: &v1alpha2.EtcdCluster{
		Namespace: b.Namespace(t), Name: "bench",
		Spec: v1alpha2.EtcdClusterSpec{
			Version: etcdVersion,
			Storage: v1alpha2.StorageSpec{Size: *size, Medium: medium, ReplacedVolumeTTLSeconds: new(int64(0))},
			MemberReplacement: v1alpha2.MemberReplacement{
				MaxPerHour: new(int32(1000)),
			},
		},
	}}
	if megabytes > 0 {
		p.cluster.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(size.Value() / 2)}
	}
	p.must(p.Create(t.Context(), p.cluster))
	p.await("ready", p.ready)
	return p
}

// measureRecovery harms a follower and waits until it is replaced.
func (p *benchCluster) measureRecovery(h *harmCase) {
	p.t.Helper()
	p.writeData(0)
	victim := p.follower()
	began := time.Now()
	p.must(h.do(p, victim))
	p.await(h.name, func() bool { return p.isGone(victim) && p.ready() })
	h.record(time.Since(began))
}

// measureGap harms the leader and measures how long writes have to wait. replaced says whether the leader is replaced or only restarts.
func (p *benchCluster) measureGap(h *harmCase, replaced bool) {
	p.t.Helper()
	p.await("a leader", func() bool { return p.leader() != "" })
	victim := p.leader()
	restarts := p.restarts(victim)
	w := p.startWriter()
	p.must(h.do(p, victim))
	if replaced {
		p.await(h.name, func() bool { return p.isGone(victim) })
	} else {
		p.await(h.name, func() bool { return p.restarts(victim) > restarts })
	}
	p.await(h.name, p.ready)
	p.await("writes", w.moreAcks(100))
	longest, err := w.stop()
	p.must(err)
	h.record(longest)
}

func (h *harmCase) record(d time.Duration) {
	fmt.Printf("  %-28s %6.2f s\n", h.name, d.Seconds())
	h.took = append(h.took, d.Seconds())
}

func damageVolume(change func(volume string) error) func(*benchCluster, string) error {
	return func(p *benchCluster, victim string) error {
		pod := p.pod(victim)
		volume, err := p.VolumeDir(p.t.Context(), p.cluster.Namespace, "data-"+victim)
		if err != nil {
			return err
		}
		if err := bed.Signal(pod, "etcd", syscall.SIGSTOP); err != nil {
			return err
		}
		if err := change(filepath.Clean(volume)); err != nil {
			return err
		}
		return bed.Signal(pod, "etcd", syscall.SIGKILL)
	}
}

func (p *benchCluster) deletePVC(victim string) error {
	claim := &corev1.PersistentVolumeClaim{Namespace: p.cluster.Namespace, Name: "data-" + victim}
	if err := p.DeleteByHand(p.t.Context(), claim); err != nil {
		return err
	}
	return p.deletePod(victim)
}

func (p *benchCluster) deletePod(victim string) error {
	return p.Delete(p.t.Context(), p.pod(victim), client.GracePeriodSeconds(0))
}

func (p *benchCluster) kill(victim string) error {
	return bed.Signal(p.pod(victim), "etcd", syscall.SIGKILL)
}

func (p *benchCluster) requestReplacement(victim string) error {
	m := &v1alpha2.EtcdMember{Namespace: p.cluster.Namespace, Name: victim}
	ask := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:"bench"}}}`, v1alpha2.AnnotationReplace)
	return p.Patch(p.t.Context(), m, client.RawPatch("application/merge-patch+json", ask))
}

func (p *benchCluster) refresh() *v1alpha2.EtcdCluster {
	p.t.Helper()
	p.must(p.Get(p.t.Context(), client.ObjectKeyFromObject(p.cluster), p.cluster))
	return p.cluster
}

func (p *benchCluster) ready() bool {
	c := p.refresh()
	is := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady)
	hasAll := c.Status.ReadyMembers == *c.Spec.Replicas
	return is != nil && is.Status == metav1.ConditionTrue && is.ObservedGeneration == c.Generation && hasAll
}

func (p *benchCluster) leader() string { return p.refresh().Status.Leader }

// follower returns the newest member that is not the leader.
func (p *benchCluster) follower() string {
	p.t.Helper()
	c := p.refresh()
	for _, m := range slices.Backward(c.Status.Members) {
		if m.Name != c.Status.Leader {
			return m.Name
		}
	}
	p.t.Fatal("there is no follower")
	return ""
}

func (p *benchCluster) isGone(member string) bool {
	p.t.Helper()
	err := p.Get(p.t.Context(), client.ObjectKey{Namespace: p.cluster.Namespace, Name: member}, &v1alpha2.EtcdMember{})
	if !apierrors.IsNotFound(err) {
		p.must(err)
	}
	return err != nil
}

func (p *benchCluster) pod(member string) *corev1.Pod {
	p.t.Helper()
	pod := &corev1.Pod{}
	p.must(p.Get(p.t.Context(), client.ObjectKey{Namespace: p.cluster.Namespace, Name: member}, pod))
	return pod
}

func (p *benchCluster) restarts(member string) (n int32) {
	for _, c := range p.pod(member).Status.ContainerStatuses {
		n += c.RestartCount
	}
	return n
}

func (p *benchCluster) await(what string, done func() bool) {
	p.t.Helper()
	const limit, often = 2 * time.Hour, 20 * time.Millisecond
	for began := time.Now(); !done(); time.Sleep(max(often, time.Since(began)/100)) { // frequent calls would slow long work down
		if time.Since(began) > limit {
			p.t.Fatalf("%s: not done after %s", what, limit)
		}
	}
}

func (p *benchCluster) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}
