//go:build bench

package bench

import (
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestRestoreAndStandbyFromAnArchive generates an archive, and measures a restore of its end, the lag of a standby, and its promotion.
// BENCH_DATA_MB is the size of the snapshot, 1024 by default, and BENCH_EVENTS the number of later writes of 1 KiB, a million.
func TestRestoreAndStandbyFromAnArchive(t *testing.T) {
	megabytes, events := intFromEnv(t, "BENCH_DATA_MB", 1024), intFromEnv(t, "BENCH_EVENTS", 1_000_000)
	s := newPointBench(t, megabytes, events)
	fmt.Printf("\n%d MB and %d events\n", megabytes, events)
	restored := s.timeUntilServing(func() { s.createFromArchive("restored", false) })
	fmt.Printf("  the restore serves after %.1f s (goal: 45)\n", restored.Seconds())
	s.must(s.Delete(t.Context(), s.cluster))

	s.createFromArchive("standby", true)
	s.await("the standby", func() bool { return s.holds(v1alpha2.ConditionReady) })
	s.approachMerge()
	lags := s.measureLag()
	fmt.Printf("  at 100 writes/s, with a merge, the status is %.1f s behind, at most %.1f s (goal: 10)\n", median(lags), slices.Max(lags))
	fmt.Printf("  it serves %.1f s after the promotion (goal: 30)\n", s.timeUntilServing(s.promote).Seconds())
}

// TestLargeStandby adds the promotion to the operations of TestLargeDatabase, with the same memory limit.
func TestLargeStandby(t *testing.T) {
	megabytes := intFromEnv(t, "BENCH_DATA_MB", 500)
	s := newPointBench(t, megabytes, 10_000)
	s.resources = withLessMemoryThan(megabytes)
	s.createFromArchive("standby", true)
	s.await("the standby", func() bool { return s.holds(v1alpha2.ConditionReady) })
	peaks := s.watchMemory()
	took := s.timeUntilServing(s.promote)
	operator, agent := peaks()
	fmt.Printf("\n%d MB: the promotion takes %.1f s; the operator uses %d MB, and the agent %d\n",
		megabytes, took.Seconds(), operator/1e6, agent/1e6)
}

// pointBench has a model of a primary, which writes into a real bucket.
type pointBench struct {
	snapshotBench
	at        v1alpha2.SnapshotLocation
	primary   *archivetest.Source
	resources corev1.ResourceRequirements // of the next cluster
}

func newPointBench(t *testing.T, megabytes, events int) *pointBench {
	t.Helper()
	b, err := bed.Connect()
	if err != nil {
		t.Fatal(err)
	}
	s := &pointBench{benchCluster: &benchCluster{t: t, Bed: b, cluster: &v1alpha2.EtcdCluster{}}}
	s.cluster.Namespace = b.Namespace(t)
	s.prepareStore()
	s.generate(megabytes, events)
	return s
}

const generatedKeys, generatedBytes = 100_000, 1024

func (s *pointBench) generate(megabytes, events int) {
	defer debug.SetGCPercent(debug.SetGCPercent(10)) // the model has the data in memory, and for a moment its snapshot too
	s.at = s.bucket.Location("primary/", false)
	secret, err := s.bucket.Secret("")
	s.must(err)
	folder, err := store.OpenFolder(s.at, store.Access{Secret: func(key string) string { return string(secret.Data[key]) }})
	s.must(err)
	const tick, keysPerMegabyte = 10 * time.Millisecond, 64
	keys := megabytes * keysPerMegabyte
	s.primary = archivetest.New(s.t, folder, archive.Timeline{ID: "a", Start: time.Now().Add(-time.Duration(keys+events) * tick)})
	s.primary.Tick = tick
	value := strings.Repeat("x", 1<<20/keysPerMegabyte-128)
	for i := range keys {
		s.primary.Put(fmt.Sprintf("/fill/%d", i), value)
	}
	s.primary.Flush()
	s.primary.Snapshot()
	s.primary.Forget()
	s.primary.Generate(events, generatedKeys, generatedBytes)
	debug.FreeOSMemory() // the restore needs the page cache
}

func (s *pointBench) createFromArchive(name string, standby bool) {
	s.primary.Now = time.Now()
	s.primary.Flush() // shows that the primary is alive
	s.cluster = &v1alpha2.EtcdCluster{
		Namespace: s.cluster.Namespace, Name: name,
		Spec: v1alpha2.EtcdClusterSpec{
			Replicas: new(int32(1)), Version: etcdVersion, Storage: v1alpha2.StorageSpec{Size: resource.MustParse("16Gi")},
			Options: &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(6 << 30))}, Standby: standby, Resources: s.resources,
			Bootstrap: &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{Source: &s.at, Until: &v1alpha2.ArchiveTarget{}}},
		},
	}
	s.must(s.Create(s.t.Context(), s.cluster))
}

func (s *pointBench) promote() {
	const failover = `{"metadata":{"annotations":{"` + v1alpha2.AnnotationPromote + `":"force"}},"spec":{"standby":null}}`
	s.must(s.Patch(s.t.Context(), s.cluster, client.RawPatch(types.MergePatchType, []byte(failover))))
}

// holds reads the cluster, and reports whether a condition is true.
func (s *pointBench) holds(condition string) bool {
	s.must(s.Get(s.t.Context(), client.ObjectKeyFromObject(s.cluster), s.cluster))
	all := s.cluster.Status.Conditions
	if ready := meta.FindStatusCondition(all, v1alpha2.ConditionReady); ready != nil && ready.Reason == v1alpha2.FailureRestore {
		s.t.Fatal(ready.Message)
	}
	return meta.IsStatusConditionTrue(all, condition)
}

func (s *pointBench) timeUntilServing(request func()) time.Duration {
	began := time.Now()
	request()
	s.await("the cluster", func() bool { return s.holds(v1alpha2.ConditionAvailable) })
	if got := s.cluster.Status.RestoredFrom; got == nil || got.Revision != s.primary.Revision {
		s.t.Fatalf("restored %+v, want revision %d", got, s.primary.Revision)
	}
	return time.Since(began)
}

// approachMerge gives the standby almost 2,000 segments, so that it merges them ten seconds later.
func (s *pointBench) approachMerge() {
	s.primary.Now = time.Now()
	for range 1995 {
		s.primary.Put("key", "")
		s.primary.Now = time.Now()
		s.primary.Flush()
	}
	s.await("the segments", func() bool {
		return s.holds(v1alpha2.ConditionReady) && s.cluster.Status.Standby.Reached.Revision == s.primary.Revision
	})
}

// measureLag stores segments as an archiver does, and samples the age of the oldest write that the standby's status lacks.
func (s *pointBench) measureLag() (seconds []float64) {
	began, first := time.Now(), s.primary.Revision
	s.primary.Now = began
	s.await("the writes", func() bool {
		if time.Since(s.primary.Now) >= task.DefaultPeriod {
			s.primary.Generate(int(task.DefaultPeriod/s.primary.Tick), generatedKeys, generatedBytes)
		}
		s.holds(v1alpha2.ConditionReady)
		covered := time.Duration(s.cluster.Status.Standby.Reached.Revision-first) * s.primary.Tick
		seconds = append(seconds, (time.Since(began) - covered).Seconds())
		return time.Since(began) > 90*time.Second
	})
	return seconds
}
