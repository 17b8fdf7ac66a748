package slot

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/internal/plan/precedence"
)

func ticket(n int) Ticket {
	return Ticket{Key: types.NamespacedName{Name: fmt.Sprint(n)}, Rank: -n}
}

func newLine(places int, work Work, now func() time.Time) *Limiter {
	running := func(context.Context) (Work, error) { return maps.Clone(work), nil }
	return &Limiter{MaxConcurrent: places, MaxDuration: 10 * time.Minute, Running: running, Now: now}
}

func TestThousandTicketsAreServedInOrderWithinTheLimit(t *testing.T) {
	now, work, due := time.Unix(1e9, 0), Work{}, map[int]time.Time{}
	clock := func() time.Time { return now }
	line := newLine(20, work, clock)
	for n := range 1000 {
		due[n] = now
	}
	for second := 0; len(due) > 0; second, now = second+1, now.Add(time.Second) {
		maps.DeleteFunc(work, func(_ types.NamespacedName, began time.Time) bool { return now.Sub(began) >= 5*time.Second })
		restarts := second == 101
		if restarts {
			line = newLine(20, work, clock)
		}
		waiting := slices.Sorted(maps.Keys(due))
		for i, n := range waiting {
			if due[n].After(now) && !restarts {
				continue
			}
			if due[n] = now.Add(line.TryAcquire(t.Context(), ticket(n))); due[n].After(now) {
				continue
			}
			delete(due, n)
			if work[ticket(n).Key] = now; len(work) > 20 || second > 0 && len(waiting)-i > 20 {
				t.Fatalf("second %d: %d are at work, and the last one was at position %d", second, len(work), len(waiting)-i)
			}
		}
		if second > 250 {
			t.Fatalf("places stayed free: %d tickets still wait", len(due))
		}
	}
}

func TestNobodyKeepsAPlaceForEver(t *testing.T) {
	now := time.Unix(1e9, 0)
	line := newLine(1, Work{ticket(9).Key: now}, func() time.Time { return now })
	for _, step := range []struct {
		claim  string
		after  time.Duration
		ticket int
		begins bool
	}{
		{"the place is taken", 10*time.Minute - time.Second, 3, false},
		{"another ticket comes first", time.Second, 2, false},
		{"the work is stuck, and that ticket is gone", time.Minute, 2, true},
		{"the cache does not show the new work yet", 2 * time.Second, 1, false},
		{"that work never began", cacheLag, 1, true},
	} {
		now = now.Add(step.after)
		if begins := line.TryAcquire(t.Context(), ticket(step.ticket)) == 0; begins != step.begins {
			t.Fatalf("%s: the work begins: %t", step.claim, begins)
		}
	}
}

// One namespace has 100 clusters whose work never ends, as with a store that hangs.
func TestOneNamespaceDoesNotKeepAllPlaces(t *testing.T) {
	began := time.Unix(1e9, 0)
	now := began
	work := Work{}
	line := newLine(20, work, func() time.Time { return now })
	other := Ticket{types.NamespacedName{Namespace: "bank", Name: "main"}, precedence.Priority{Since: began.Add(time.Second)}}
	for ; now.Sub(began) <= line.MaxDuration; now = now.Add(20 * time.Second) {
		for n := range 100 {
			key := types.NamespacedName{Namespace: "shop", Name: fmt.Sprint(n)}
			if work[key].IsZero() && line.TryAcquire(t.Context(), Ticket{key, precedence.Priority{Since: began}}) == 0 {
				work[key] = now
			}
		}
		if line.TryAcquire(t.Context(), other) == 0 {
			return
		}
	}
	t.Error("the only cluster of another namespace got none of the places that became free")
}
