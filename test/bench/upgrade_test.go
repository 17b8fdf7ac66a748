//go:build bench

package bench

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"
	"text/tabwriter"
	"time"

	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

const nextVersion = "3.7.5"

// rollout is a change for which all members are restarted, one after the other.
type rollout struct {
	name      string
	change    func(o *v1alpha2.EtcdCluster, round int)
	took, gap []float64 // seconds
}

func rollouts() []*rollout {
	return []*rollout{
		{name: "one minor up", change: func(o *v1alpha2.EtcdCluster, _ int) { o.Spec.Version = nextVersion }},
		{name: "one minor down", change: func(o *v1alpha2.EtcdCluster, _ int) { o.Spec.Version = etcdVersion }},
		{name: "a new option", change: func(o *v1alpha2.EtcdCluster, round int) {
			o.Spec.Options = &v1alpha2.EtcdOptions{SnapshotCount: new(int64(5000 + round))}
		}},
		{name: "restart on request", change: func(o *v1alpha2.EtcdCluster, round int) {
			o.SetAnnotations(map[string]string{v1alpha2.AnnotationRestartedAt: strconv.Itoa(round)})
		}},
	}
}

// TestUpgrades measures the time from a change until all three members have it and are ready, and the longest time without a write.
// BENCH_DATA_MB is the size of the data.
func TestUpgrades(t *testing.T) {
	count, megabytes := intFromEnv(t, "BENCH_ROUNDS", 3), intFromEnv(t, "BENCH_DATA_MB", 0)
	b, err := bed.Connect()
	if err != nil {
		t.Fatal(err)
	}
	p, all := newBenchCluster(t, b, v1alpha2.StorageMediumDefault, megabytes), rollouts()
	for round := range count {
		for _, c := range all {
			p.measureRollout(c, round)
		}
	}
	fmt.Printf("\n%d rounds, 3 members, %d MB of data; seconds until all members have the change, and longest time without a write\n\n",
		count, megabytes)
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "CHANGE\tMEDIAN\tMAX\tLONGEST GAP\tGOAL")
	for _, c := range all {
		fmt.Fprintf(w, "%s\t%.1f\t%.1f\t%.2f\ta gap under 1\n", c.name, median(c.took), slices.Max(c.took), slices.Max(c.gap))
	}
	w.Flush()
}

// measureRollout makes the change and waits until the status records that all members have it.
func (p *benchCluster) measureRollout(c *rollout, round int) {
	p.t.Helper()
	w := p.startWriterWith(p.followEndpoints)
	before := p.refresh().DeepCopy()
	wanted := before.DeepCopy()
	c.change(wanted, round+1)
	began := time.Now()
	p.must(p.Patch(p.t.Context(), wanted, client.MergeFrom(before)))
	p.await(c.name, func() bool { return p.ready() && p.hasSettings(wanted) })
	took := time.Since(began)
	p.await("writes", w.moreAcks(100))
	longest, err := w.stop()
	p.must(err)
	fmt.Printf("  %-20s %6.1f s, longest gap %.2f s\n", c.name, took.Seconds(), longest.Seconds())
	c.took, c.gap = append(c.took, took.Seconds()), append(c.gap, longest.Seconds())
}

// hasSettings reports whether the status records that all members have the wanted settings.
func (p *benchCluster) hasSettings(wanted *v1alpha2.EtcdCluster) bool {
	t := p.cluster.Status.Template
	return t != nil && p.cluster.Status.UpdatedMembers == 3 && t.Version == wanted.Spec.Version &&
		t.RestartedAt == wanted.Annotations[v1alpha2.AnnotationRestartedAt] &&
		(wanted.Spec.Options == nil || t.Options != nil && ptr.Equal(t.Options.SnapshotCount, wanted.Spec.Options.SnapshotCount))
}
