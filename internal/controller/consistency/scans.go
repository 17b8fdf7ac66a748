package consistency

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

const (
	// A scan starts only while fewer than this many are running; urgent scans have higher limits. This bounds traffic and memory.
	maxRegularScans = 2
	maxAwaitedScans = 4
	maxSuspectScans = 6
	// scanSlice is how long one reconcile reads pages. After scanPause, the next one observes the cluster again and continues.
	scanSlice = 10 * time.Second
	scanPause = time.Second
	// maxScanIdle frees the slot of a scan whose cluster was paused, deleted or handed to another shard.
	maxScanIdle = 5 * time.Minute
	// maxScanTime aborts a scan that never reaches the last key.
	maxScanTime = 6 * time.Hour
)

// scans tracks the paginated comparisons in progress. They start over after a restart of the operator.
type scans struct {
	mu   sync.Mutex
	open map[types.NamespacedName]openScan
}

type openScan struct {
	*observe.Scan
	clusterID            string
	begun, lastReconcile time.Time
}

// admit returns the scan of a cluster, if the cluster has a concurrency slot or one is free.
func (s *scans) admit(key types.NamespacedName, known consistency.Comparisons) (openScan, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.hasSlotLocked(key, known) {
		return openScan{}, false
	}
	if s.open == nil {
		s.open = map[types.NamespacedName]openScan{}
	}
	scan := s.open[key]
	scan.lastReconcile = known.Now
	s.open[key] = scan
	return scan, true
}

func (s *scans) hasSlot(key types.NamespacedName, known consistency.Comparisons) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hasSlotLocked(key, known)
}

func (s *scans) hasSlotLocked(key types.NamespacedName, known consistency.Comparisons) bool {
	maps.DeleteFunc(s.open, func(_ types.NamespacedName, o openScan) bool { return known.Now.Sub(o.lastReconcile) > maxScanIdle })
	_, isOpen := s.open[key]
	switch {
	case isOpen:
		return true
	case !known.SuspectSince.IsZero():
		return len(s.open) < maxSuspectScans
	case known.Awaited || known.Requested:
		return len(s.open) < maxAwaitedScans
	}
	return len(s.open) < maxRegularScans
}

func (s *scans) save(key types.NamespacedName, scan openScan) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open[key] = scan
}

func (s *scans) end(key types.NamespacedName) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.open, key)
}

// compare compares a small database, or the next pages of a large one. begun is zero until there is a result.
func (r *Reconciler) compare(
	ctx context.Context, state *observe.State, observed model.Cluster, known consistency.Comparisons,
) (outcome consistency.Result, begun time.Time) {
	key, now := client.ObjectKeyFromObject(state.Cluster), r.Now()
	if !state.NeedsPages() {
		return state.CompareData(ctx, observed, func(_, _ int64) {}), now
	}
	scan, admitted := r.scans.admit(key, known)
	if !admitted {
		return outcome, time.Time{}
	}
	if id := state.Cluster.Status.ClusterID; scan.Scan == nil || scan.clusterID != id || scan.begun.Before(known.SuspectSince) {
		scan = openScan{Scan: state.BeginScan(observed), clusterID: id, begun: now, lastReconcile: now}
		r.scans.save(key, scan)
	}
	if now.Sub(scan.begun) > maxScanTime {
		return consistency.Result{Agreement: consistency.Unclear, Message: fmt.Sprint("the comparison timed out after ", maxScanTime)}, now
	}
	outcome, done := state.ContinueScan(ctx, observed, scan.Scan, func() bool { return r.Now().Sub(now) < scanSlice })
	if !done {
		return outcome, time.Time{}
	}
	return outcome, scan.begun
}
