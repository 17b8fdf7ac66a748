//go:build robustness

package robustness

import (
	"fmt"
	"iter"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// blockSize is the number of faults that run one after another in one world, that is, on one etcd cluster. Each fault has a seed: seeds 0
// to 7 form the first block, 8 to 15 the second, and so on.
const blockSize = 8

// block is the configuration of a cluster, and the faults that run on it.
type block struct {
	cfg    config
	faults []seededFault
}

// seededFault is a fault and the seed of everything random about it.
type seededFault struct {
	seed uint64
	fault
}

// randomBlocks returns the faults for count seeds from first on. A seed always gives the same fault in the same world.
func randomBlocks(kinds []fault, first, count uint64) iter.Seq[block] {
	return func(yield func(block) bool) {
		for base := first - first%blockSize; base < first+count; base += blockSize {
			b := randomBlock(kinds, base)
			b.faults = slices.DeleteFunc(b.faults, func(f seededFault) bool { return f.seed < first || f.seed >= first+count })
			if !yield(b) {
				return
			}
		}
	}
}

// randomBlock returns the block that begins with the seed base.
func randomBlock(kinds []fault, base uint64) block {
	rng := rand.New(rand.NewPCG(base, 1))
	b := block{cfg: randomConfig(rng, kinds)}
	fitting := slices.DeleteFunc(slices.Clone(kinds), func(f fault) bool { return !f.suits(b.cfg) })
	for n := range blockSize {
		if n%len(fitting) == 0 {
			rng.Shuffle(len(fitting), func(i, j int) { fitting[i], fitting[j] = fitting[j], fitting[i] })
		}
		b.faults = append(b.faults, seededFault{base + uint64(n), fitting[n%len(fitting)]})
	}
	return b
}

// blocksOfEachKind spreads all kinds of faults evenly over the clusters. The seed determines the cluster of each kind, and the order.
func blocksOfEachKind(kinds []fault, seed uint64) ([]block, error) {
	blocks := make([]block, len(eachKindConfigs))
	for i, cfg := range eachKindConfigs {
		blocks[i].cfg = cfg
	}
	rng := rand.New(rand.NewPCG(seed, 2))
	for _, i := range rng.Perm(len(kinds)) {
		least := -1
		for at, b := range blocks {
			if kinds[i].suits(b.cfg) && (least < 0 || len(b.faults) < len(blocks[least].faults)) {
				least = at
			}
		}
		if least < 0 {
			return nil, fmt.Errorf("%s is possible in none of the clusters", kinds[i].name)
		}
		blocks[least].faults = append(blocks[least].faults, seededFault{seed, kinds[i]})
	}
	return blocks, nil
}

// keepKinds drops all other kinds, and leaves the named ones in their clusters. So a failure can be repeated in the same cluster.
func keepKinds(blocks []block, names []string) []block {
	for i := range blocks {
		blocks[i].faults = slices.DeleteFunc(blocks[i].faults, func(t seededFault) bool { return !slices.Contains(names, t.name) })
	}
	return slices.DeleteFunc(blocks, func(b block) bool { return len(b.faults) == 0 })
}

// findKinds returns the named kinds. Without names it returns all.
func findKinds(names string) ([]fault, error) {
	all := catalogue()
	if names == "" {
		return all, nil
	}
	var some []fault
	for name := range strings.SplitSeq(names, ",") {
		at := slices.IndexFunc(all, func(f fault) bool { return f.name == name })
		if at < 0 {
			return nil, fmt.Errorf("there is no fault %q", name)
		}
		some = append(some, all[at])
	}
	return some, nil
}

// selectBlocks returns what the flags ask for.
func selectBlocks() (iter.Seq[block], error) {
	kinds, err := findKinds(*flagFaults)
	if err != nil {
		return nil, err
	}
	if *flagPlain && !slices.ContainsFunc(kinds, func(f fault) bool { return f.suits(config{size: 3}) || f.suits(config{size: 5}) }) {
		return nil, fmt.Errorf("%s needs a feature, but -plain allows none", *flagFaults)
	}
	if *flagEach {
		blocks, err := blocksOfEachKind(catalogue(), *flagSeed)
		return slices.Values(keepKinds(blocks, namesOf(kinds))), err
	}
	if *flagFaults == "" {
		// There are many crash points, so this kind is run more often.
		crash := slices.IndexFunc(kinds, func(f fault) bool { return f.name == "crash-point" })
		kinds = append(kinds, slices.Repeat(kinds[crash:crash+1], 5)...)
	}
	if *flagMinutes > 0 {
		return randomBlocks(kinds, *flagSeed, math.MaxUint32), nil
	}
	return randomBlocks(kinds, *flagSeed, *flagCount), nil
}

func namesOf(kinds []fault) (all []string) {
	for _, f := range kinds {
		all = append(all, f.name)
	}
	return all
}

func TestEachFaultIsAssignedOnceToASuitableCluster(t *testing.T) {
	want := slices.Sorted(slices.Values(namesOf(catalogue())))
	for seed := range uint64(200) {
		blocks, err := blocksOfEachKind(catalogue(), seed)
		must(t, err)
		var have []string
		for _, b := range blocks {
			if len(b.faults) == 0 {
				t.Errorf("seed %d leaves the cluster of %s without faults", seed, b.cfg)
			}
			for _, fault := range b.faults {
				have = append(have, fault.name)
				if !fault.suits(b.cfg) {
					t.Errorf("seed %d assigns %s to a cluster of %s", seed, fault.name, b.cfg)
				}
			}
		}
		slices.Sort(have)
		if !slices.Equal(have, want) {
			t.Fatalf("seed %d assigns %v, the catalogue has %v", seed, have, want)
		}
	}
}
