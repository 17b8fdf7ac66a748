package archive_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"runtime"
	"runtime/metrics"
	"syscall"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
)

// BenchmarkMerge merges puts of 1 KiB from encrypted segments of 200 events. The largest case needs 6 GB for temporary files.
//
//	go test ./internal/snapshot/archive -run '^$' -bench Merge -benchtime 1x -timeout 30m
func BenchmarkMerge(b *testing.B) {
	for _, c := range []struct{ events, keys int }{{100_000, 20_000}, {1_000_000, 100_000}, {10_000_000, 100_000}} {
		b.Run(fmt.Sprint("events=", c.events), func(b *testing.B) {
			a := archive.Archive{Folder: diskFolder{&storetest.Memory{}, b.TempDir()}, Keys: keysOf(newKey())}
			source := archivetest.New(b, a.Folder, archive.Timeline{ID: "a1"})
			source.Key, source.Tick = a.Keys.Current(), 10*time.Millisecond
			base, out := source.Snapshot(), filepath.Join(b.TempDir(), "out")
			source.Generate(c.events, c.keys, 1024)
			p := must(a.Resolve(b.Context(), archive.Target{}))
			runtime.GC()
			var peak uint64
			heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
			a.Progress = func(archive.Step, int64, int64) {
				metrics.Read(heap)
				peak = max(peak, heap[0].Value.Uint64())
			}
			before := cpuSeconds(b)
			for b.Loop() {
				equal(b, must(a.Merge(b.Context(), p, base, out)).Events, int64(c.events))
			}
			b.ReportMetric(float64(c.events*b.N)/(cpuSeconds(b)-before), "events/cpu-s")
			b.ReportMetric(float64(c.events*b.N)/b.Elapsed().Seconds(), "events/s")
			b.ReportMetric(float64(peak)/1e6, "peak-heap-MB")
		})
	}
}

func cpuSeconds(b *testing.B) float64 {
	var usage syscall.Rusage
	check(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e9
}

// diskFolder keeps only the names of objects in the measured memory.
type diskFolder struct {
	store.Folder
	dir string
}

func (f diskFolder) file(name string) string { return filepath.Join(f.dir, filepath.Base(name)) }

func (f diskFolder) Put(ctx context.Context, name string, data []byte) error {
	return errors.Join(f.Folder.Put(ctx, name, nil), os.WriteFile(f.file(name), data, 0o600))
}

func (f diskFolder) Get(_ context.Context, o store.Object) (io.ReadCloser, error) {
	return os.Open(f.file(o.Name))
}

func (f diskFolder) List(ctx context.Context, l store.Listing) iter.Seq2[store.Object, error] {
	return func(yield func(store.Object, error) bool) {
		f.Folder.List(ctx, l)(func(o store.Object, failure error) bool {
			if info, err := os.Stat(f.file(o.Name)); err == nil {
				o.Bytes = info.Size()
			}
			return yield(o, failure)
		})
	}
}
