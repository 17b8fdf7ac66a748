//go:build e2e

package e2e

import (
	"runtime"
	"testing"
	"time"

	"golang.org/x/sync/semaphore"
)

// The total number of members is limited, however many tests run in parallel. On an overloaded machine members respond too late,
// and failures would have no meaning.
var (
	maxMembers  = 4 * runtime.NumCPU()
	memberSlots = semaphore.NewWeighted(int64(maxMembers))
)

// parallel runs a test in parallel with others, as soon as the limit on members allows it. peak is the highest number of members that the
// test has at any time. All are reserved at once, so that tests cannot deadlock.
func parallel(t *testing.T, peak int) {
	t.Helper()
	t.Parallel()
	began := time.Now()
	taken := int64(min(peak, maxMembers))
	if err := memberSlots.Acquire(t.Context(), taken); err != nil {
		t.Fatalf("wait for room for %d members: %v", peak, err)
	}
	t.Cleanup(func() { memberSlots.Release(taken) })
	t.Logf("waited %.0f s for room for %d members", time.Since(began).Seconds(), peak)
}
