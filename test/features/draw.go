package features

import (
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Set is the origin and the features of one cluster, in the order of the table.
type Set []Name

// maxCovering limits the size of the sets that cover the pairs. With all features on, some would hide the others.
const maxCovering = 9

// Draw returns the set of a seed. The seeds from 1 to CoveringSeeds have each pair that the API allows. All others are random.
func Draw(seed int) Set {
	if seed >= 1 && seed <= CoveringSeeds() {
		return slices.Clone(covering()[seed-1])
	}
	rng := rand.New(rand.NewPCG(uint64(seed), 0))
	origins := where(func(f Feature) bool { return f.IsOrigin })
	set := Set{origins[rng.IntN(len(origins))]}
	for _, i := range rng.Perm(len(Table)) {
		if more := set.with(Table[i].Name); more.isAllowed() && rng.IntN(Table[i].rarity()) == 0 {
			set = more
		}
	}
	return set
}

// rarity is n if one of n random sets asks for f. A feature that brings others along or keeps the operator from acting is rarer.
func (f Feature) rarity() int {
	if f.Needs != "" || f.Price != "" {
		return 6
	}
	return 2
}

// CoveringSeeds returns how many seeds it takes to draw each allowed pair.
func CoveringSeeds() int { return len(covering()) }

// covering fills one set after the other with pairs that no earlier one has.
var covering = sync.OnceValue(func() (sets []Set) {
	for open := allowedPairs(); len(open) > 0; {
		var set Set
		for _, pair := range open {
			if more := set.with(pair[:]...); more.isAllowed() && len(more) <= maxCovering {
				set = more
			}
		}
		if more := set.with(New); more.isAllowed() {
			set = more
		}
		open = slices.DeleteFunc(open, func(pair [2]Name) bool { return set.Has(pair[0]) && set.Has(pair[1]) })
		sets = append(sets, set)
	}
	return sets
})

func allowedPairs() (pairs [][2]Name) {
	for i, a := range Table {
		for _, b := range Table[:i] {
			if (Set{}).with(a.Name, b.Name).isAllowed() {
				pairs = append(pairs, [2]Name{a.Name, b.Name})
			}
		}
	}
	return pairs
}

// Has reports whether the set has a feature or an origin.
func (s Set) Has(name Name) bool { return slices.Contains(s, name) }

// Origin returns how the cluster comes into being.
func (s Set) Origin() Name { return s[0] }

// Only returns the part of the set whose rows meet a condition.
func (s Set) Only(keep func(Feature) bool) Set {
	return where(func(f Feature) bool { return s.Has(f.Name) && keep(f) })
}

// TurnOn writes the features into the spec of c.
func (s Set) TurnOn(c *v1alpha2.EtcdCluster) {
	for _, f := range Table {
		if s.Has(f.Name) && f.TurnOn != nil {
			f.TurnOn(c)
		}
	}
}

// with also adds what the features need.
func (s Set) with(names ...Name) Set {
	s = slices.Concat(s, names)
	for _, f := range slices.Backward(Table) {
		if s.Has(f.Name) {
			s = append(s, f.Needs)
		}
	}
	return where(func(f Feature) bool { return s.Has(f.Name) })
}

func (s Set) isAllowed() bool {
	origins := s.Only(func(f Feature) bool { return f.IsOrigin })
	refused := s.Only(func(f Feature) bool { return s.Has(f.Excludes) })
	return len(origins) <= 1 && len(refused) == 0
}

func where(is func(Feature) bool) (set Set) {
	for _, f := range Table {
		if is(f) {
			set = append(set, f.Name)
		}
	}
	return set
}
