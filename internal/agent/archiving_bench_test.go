//go:build bench

package agent

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// TestArchiverCosts measures an archiver with encryption, three members with fsync, and an S3 server. A missed goal does not fail it.
func TestArchiverCosts(t *testing.T) {
	etcdtest.NeedReal(t)
	b := newBackedUp(t, etcdtest.Versions(t)[0], 3)
	for _, m := range b.members {
		b.end(m, syscall.SIGTERM)
		b.revive(m, b.version, "--unsafe-no-fsync=false")
		m.awaitServing(t)
	}
	b.task.Archive.Period = task.DefaultPeriod
	t.Setenv("GODEBUG", "gctrace=1")
	process := b.startProcess()
	b.saveBase()
	b.writeSteadily(2*time.Second, nil)
	<-time.After(task.DefaultPeriod)
	idle := b.millicores(process, func() { <-time.After(20 * time.Second) })

	const rounds, phase = 6, 4 * time.Second
	var with, without, lost []time.Duration
	var busy float64
	var heap int
	for round := range rounds {
		acknowledged := map[int64]time.Time{}
		// Each round kills the archiver at another point of its period.
		length := phase + time.Duration(round)*task.DefaultPeriod/rounds
		busy += b.millicores(process, func() { with = append(with, b.writeSteadily(length, acknowledged)...) })
		killed := time.Now()
		process.kill(t)
		lost = append(lost, 0)
		if first, isLost := acknowledged[b.lastSegment().Last+1]; isLost {
			lost[round] = killed.Sub(first).Round(10 * time.Millisecond)
		}
		heap = max(heap, largestHeap(process.errors.String()))
		without = append(without, b.writeSteadily(phase, nil)...)
		process = b.startProcess()
	}
	fmt.Printf("writes lost by a kill at 100 writes/s: at most %v, of %v (goal: 3 s)\n", slices.Max(lost), lost)
	fmt.Printf("millicores: %.1f idle (goal: 2), %.1f at 100 writes/s (goal: 50)\n", idle, busy/rounds)
	fmt.Printf("largest heap: %d MB (goal: 32)\n", heap)
	slices.Sort(with)
	slices.Sort(without)
	for _, percent := range []int{50, 90, 99} {
		is, was := with[len(with)*percent/100], without[len(without)*percent/100]
		fmt.Printf("p%d of writes: %v without, %v with the archiver: %+.1f %% (goal: 5 %%)\n", percent, was, is, 100*float64(is-was)/float64(was))
	}
}

// writeSteadily puts 100 random values of 1 KiB a second, and returns their latencies.
func (b *backedUp) writeSteadily(span time.Duration, acknowledged map[int64]time.Time) (took []time.Duration) {
	value, tick := make([]byte, 1024), time.Tick(10*time.Millisecond)
	for end := time.Now().Add(span); time.Now().Before(end); <-tick {
		_, _ = rand.Read(value)
		began := time.Now()
		revision := b.write(fmt.Sprint("key-", len(took)), string(value))
		if took = append(took, time.Since(began)); acknowledged != nil {
			acknowledged[revision] = time.Now()
		}
	}
	return took
}

func (b *backedUp) millicores(process *child, during func()) float64 {
	used := func() (nanoseconds float64) {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", process.cmd.Process.Pid))
		for _, file := range threads {
			text, err := os.ReadFile(file)
			b.ok(err)
			n, err := strconv.ParseFloat(strings.Fields(string(text))[0], 64)
			b.ok(err)
			nanoseconds += n
		}
		if nanoseconds == 0 {
			b.Fatal("this kernel does not count the CPU time of threads")
		}
		return nanoseconds
	}
	before, began := used(), time.Now()
	during()
	return 1000 * (used() - before) / float64(time.Since(began))
}

// largestHeap reads the log of the garbage collector, with its goals too: the heap grows to them.
func largestHeap(log string) (megabytes int) {
	megabytes = 4 // the goal before the first collection
	for _, found := range regexp.MustCompile(`->(\d+)->\d+ MB, (\d+) MB goal`).FindAllStringSubmatch(log, -1) {
		reached, _ := strconv.Atoi(found[1])
		goal, _ := strconv.Atoi(found[2])
		megabytes = max(megabytes, reached, goal)
	}
	return megabytes
}
