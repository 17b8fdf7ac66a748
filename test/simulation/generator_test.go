package simulation

import (
	"fmt"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/features"
)

// defaultHistories is how many histories run without further settings. They include the seeds that draw each pair of features.
const defaultHistories = 17

// TestRandomHistories draws a cluster from the table of features for each seed, and lets it live three times: through a storm of events
// that overlap, through trials, in which each fault is measured, and through a recovery. properties_test.go has what must hold.
func TestRandomHistories(t *testing.T) {
	usual := max(defaultHistories, features.CoveringSeeds())
	count, first := seedRange(t, usual, 2000)
	var rules ruleCount
	if text := os.Getenv("SIMULATION_MINUTES"); text != "" {
		duration, err := time.ParseDuration(text + "m")
		if err != nil {
			t.Fatalf("SIMULATION_MINUTES: %v", err)
		}
		for began := time.Now(); time.Since(began) < duration; first += largestBatch {
			runBatch(t, first, largestBatch, &rules)
		}
		rules.report(t, false)
		return
	}
	t.Cleanup(func() { rules.report(t, first == 1 && count >= usual && rules.lives == 3*count && !t.Failed()) })
	if count <= largestBatch {
		runHistories(t, first, count, &rules)
		return
	}
	for from := first; from < first+count; from += largestBatch {
		runBatch(t, from, min(largestBatch, first+count-from), &rules)
	}
}

// largestBatch limits the memory: a test holds the worlds of its parallel subtests until the last one has ended.
const largestBatch = 25

func runBatch(t *testing.T, first, count int, rules *ruleCount) {
	t.Run(fmt.Sprint("from ", first), func(t *testing.T) { runHistories(t, first, count, rules) })
}

func runHistories(t *testing.T, first, count int, rules *ruleCount) {
	lives := map[string]func(*randomHistory){
		"storm": (*randomHistory).runStorm, "trials": (*randomHistory).compareTrials, "copies": (*randomHistory).recoverClumsily,
	}
	for seed := first; seed < first+count; seed++ {
		for name, live := range lives {
			t.Run(fmt.Sprint(seed, "-", name), func(t *testing.T) {
				t.Parallel()
				r := newRandomHistory(t, seed, features.Draw(seed))
				defer rules.add(r.decided)
				live(r)
				t.Logf("%v: %d writes until %s", r.set, r.objects.writes, r.clock.Now().Format(time.StampMilli))
			})
		}
	}
}

// randomHistory is a cluster with drawn features, and the person who looks after it.
type randomHistory struct {
	*mixed
	seed int
	set  features.Set
	// script draws all that a twin has to share. Unlike the world's source, it does not depend on what the operator does.
	script *rand.Rand

	lostClusterID string // of the cluster whose quorum an event has destroyed; no other may need a recovery
	promise       *promise
	harm          *harm // nil outside trials
	optional      optionalSteps
	shrinksByHand bool

	hasChangedValue bool
}

// event is something that happens. It gets a member, which it may ignore.
type event func(*v1alpha2.EtcdMember)

func newRandomHistory(t *testing.T, seed int, set features.Set) *randomHistory {
	r := &randomHistory{seed: seed, set: set, script: rand.New(rand.NewPCG(uint64(seed), 1))}
	r.mixed = newMixed(t, seed, oneOf(r.script, networkDisks, zonalImmediate, zonalFirstConsumer, localDisks, localDisks))
	r.inMemory = set.Has(features.InMemory)
	r.decided = map[string]bool{}
	r.etcd.HideLogins()
	r.comparesData = true
	r.enableDefaultPolicy()
	r.waitsForRequeue = true
	r.afterStep = r.noteStep
	r.eachTurn = r.afterTurn
	r.addNode("node-d", "zone-a")
	r.addNode("node-e", "zone-b")
	r.logf("%v on %s disks", set, r.storage.kind)
	return r
}

func (r *randomHistory) afterTurn() {
	r.applyLoad()
	r.runOldOperator()
	if r.rng.IntN(5) == 0 {
		r.runIfDue(oneOf(r.rng, "consistency", "network"), demo)
		r.consent()
		r.watchDamage()
	}
	r.checkPromise()
	r.measureHarm()
	r.checkVoters()
	r.shrinkByHand()
}
