package precedence

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestEachPlaceGoesToTheNamespaceWithTheFewestAndThenByRank(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 300 {
		held := map[string]int{"0": random.IntN(5), "1": random.IntN(5)}
		var all []Ticket
		for _, rank := range random.Perm(12) {
			all = append(all, Ticket{Namespace: fmt.Sprint(random.IntN(4)), Rank: rank})
		}
		left := all
		places := maps.Clone(held)
		for want := range all {
			next := slices.MinFunc(left, func(a, b Ticket) int { return cmp.Or(places[a.Namespace]-places[b.Namespace], a.Rank-b.Rank) })
			if got := CountAhead(next, slices.Values(without(all, next)), held); got != want {
				t.Fatalf("%v has %d ahead, want %d; places: %v; tickets: %v", next, got, want, held, all)
			}
			places[next.Namespace]++
			left = without(left, next)
		}
	}
}

func without(all []Ticket, t Ticket) []Ticket {
	return slices.DeleteFunc(slices.Clone(all), func(o Ticket) bool { return o == t })
}
