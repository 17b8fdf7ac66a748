//go:build robustness

package robustness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/cozystack/etcd-operator/test/e2e/traffic"
	"github.com/cozystack/etcd-operator/test/robustness/report"
)

// TestRobustness causes one fault after another in several worlds, each with one etcd cluster and its own operator. After each fault the
// cluster must recover without losing an acknowledged write, and no invariant may have been violated at any time.
func TestRobustness(t *testing.T) {
	blocks, err := selectBlocks()
	must(t, err)
	h := newHarness(t)
	run := &session{t: t, h: h, began: time.Now(), commit: report.Commit()}
	queue := make(chan block)
	var workers sync.WaitGroup
	for range min(*flagWorlds, len(blocks)) {
		workers.Go(func() {
			for b := range queue {
				run.runBlock(b)
			}
		})
	}
	for _, b := range blocks {
		queue <- b
	}
	close(queue)
	workers.Wait()
	run.summarize(blocks)
}

// session is one run of TestRobustness.
type session struct {
	t      *testing.T
	h      *harness
	began  time.Time
	commit string

	mu      sync.Mutex
	results []result
	worlds  int
}

// runBlock runs all faults of a block. After a failure it continues in a new world.
func (run *session) runBlock(b block) {
	for len(b.faults) > 0 {
		b.faults = b.faults[run.runWorld(b):]
	}
}

// runWorld creates a world, and runs the faults of the block in it until one fails. It returns how many faults it has used up.
func (run *session) runWorld(b block) int {
	run.mu.Lock()
	run.worlds++
	ns := fmt.Sprintf("w%d", run.worlds)
	run.mu.Unlock()
	w, err := run.h.newWorld(ns, b.cfg, b.faults[0].seed)
	failed := err != nil
	defer func() {
		if w != nil {
			w.end(failed)
		}
	}()
	if err != nil {
		run.addResult(result{Seed: b.faults[0].seed, Fault: creating, World: b.cfg.String(), Error: err.Error()}, ns)
		return 1
	}
	for n, fault := range b.faults {
		r := w.runFault(fault)
		run.addResult(r, ns)
		if r.Error != "" {
			failed = true
			return n + 1
		}
	}
	return len(b.faults)
}

// creating is recorded instead of a fault if the cluster did not become ready.
const creating = "create"

func (run *session) addResult(r result, ns string) {
	run.mu.Lock()
	defer run.mu.Unlock()
	run.results = append(run.results, r)
	if err := run.save(); err != nil {
		run.t.Error(err)
	}
	if r.Error == "" {
		if testing.Verbose() {
			fmt.Printf("%s %-5s seed %-6d %-22s %6.1f s, gap %4.1f s  %s %s\n", time.Now().Format("15:04:05"), ns, r.Seed, r.Fault,
				float64(r.RecoveryMS)/1000, float64(r.GapMS)/1000, r.World, r.Crash)
		}
		return
	}
	run.t.Errorf("seed %d, %s, %s, in %s:\n%s\nrepeat: %s; the logs are in %s",
		r.Seed, r.Fault, r.World, ns, r.Error, repeatCommand(r), keptLogs)
}

// repeatCommand returns how to repeat a fault.
func repeatCommand(r result) string {
	if *flagEach {
		return fmt.Sprintf("make robustness ARGS=-each SEED=%d, with FAULTS=%s for only this one", r.Seed, r.Fault)
	}
	faults, block := "", r.Seed-r.Seed%blockSize
	if *flagFaults != "" {
		faults = "FAULTS=" + *flagFaults + " "
	}
	return fmt.Sprintf("make robustness %sSEED=%d N=1, or with the faults before it SEED=%d N=%d", faults, r.Seed, block, r.Seed-block+1)
}

// runFault causes a fault, waits for the recovery, and verifies the world.
func (w *world) runFault(f seededFault) result {
	r := result{Seed: f.seed, Fault: f.name, World: w.cfg.String(), At: time.Now().UTC().Format(time.RFC3339)}
	s := &faultRun{world: w, ctx: w.ctx, rng: f.newRand()}
	err := w.await(func(ctx context.Context) (err error) {
		s.memberIDs, err = w.readMemberIDs(ctx)
		return err
	})
	if err != nil {
		r.Error = "before the fault: " + err.Error()
		return r
	}
	w.load.gap()
	w.load.registers.startRound(w.ctx)
	w.logf("fault: %s, seed %d", f.name, f.seed)
	s.endCause()
	err = f.inject(s)
	w.logf("fault: %s has ended: %v", f.name, err)
	if err == nil {
		err = s.awaitHealthy()
		r.RecoveryMS = time.Since(s.recoveryStart).Milliseconds()
		w.logf("fault: %s: recovered after %d ms: %v", f.name, r.RecoveryMS, err)
	}
	for _, undo := range s.cleanup {
		err = errors.Join(err, undo())
	}
	r.Crash = s.crash
	r.GapMS = w.load.gap().Milliseconds()
	if err == nil {
		err = w.verify(s, &r)
	} else if !isFinal(err) {
		err = errors.Join(err, w.load.verify(w.ctx), w.verdict())
	}
	if err != nil {
		r.Error = err.Error()
		if c, e := w.cluster(w.ctx); e == nil {
			r.Error += "\n" + conditions(c)
			w.logf("%s", r.Error)
		}
	}
	return r
}

// verify checks data, members, acknowledged writes, invariants and linearizability after a recovery.
func (w *world) verify(s *faultRun, r *result) error {
	err := errors.Join(w.await(w.checkSameData), w.await(s.checkMembers), w.await(w.load.verify), w.verdict())
	history := w.load.registers.startRound(w.ctx)
	acked := w.load.journal.Acks()
	r.Operations, r.Acked, w.load.reportedAcks = len(history), acked-w.load.reportedAcks, acked
	verdict := checkLinearizable(history)
	r.Linear = string(verdict)
	if verdict == porcupine.Illegal {
		err = errors.Join(err, errors.New("NOT LINEARIZABLE: the history of the registers"))
		for _, o := range history {
			w.logf("history: %+v", o)
		}
	}
	return err
}

// checkMembers requires that exactly the expected members were replaced.
func (s *faultRun) checkMembers(ctx context.Context) error {
	now, err := s.world.readMemberIDs(ctx)
	if err != nil {
		return err
	}
	problems := s.findWrongMembers(now)
	for _, name := range s.expectedLost {
		if s.memberIDs[name] != 0 && now[name] != 0 {
			problems = append(problems, name+" lost its data and was not replaced")
		}
	}
	return replacement(problems)
}

// findWrongMembers finds members that have another ID, or were replaced without need.
func (s *faultRun) findWrongMembers(now map[string]uint64) (problems []string) {
	for name, id := range s.memberIDs {
		switch current, found := now[name]; {
		case found && current != id:
			problems = append(problems, fmt.Sprintf("%s had the ID %x and has %x", name, id, current))
		case !found && s.keepMembers && !slices.Contains(s.expectedLost, name):
			problems = append(problems, name+" was replaced without need")
		}
	}
	return problems
}

func replacement(problems []string) error {
	if len(problems) == 0 {
		return nil
	}
	slices.Sort(problems)
	return traffic.Verdict("REPLACEMENT: " + strings.Join(problems, "; "))
}
