package archiver

import (
	"cmp"
	"encoding/json"
	"net/http"
	"sync"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// component is a part of the archiver that can fail independently. State reports the first failing one, in this order.
type component int

const (
	componentOrders component = iota
	componentStore
	componentSegment
	componentEnd
	componentMember
	componentSurvey
	componentLeases
	componentUsers
	componentSpec
	numComponents
)

// status is the state that the archiver's goroutines share.
type status struct {
	task.ArchiverState
	orders     task.Orders
	obstacles  [numComponents]error
	failedAt   [numComponents]time.Time // when each component began to fail
	safeUntil  time.Time                // the store has all writes acknowledged before this time
	lastBreak  int64                    // the revision at which uploads last resumed after a discontinuity, or 0
	isSurveyed bool                     // the store was listed after lastBreak, so Gaps and NeedsSnapshot are current
	storedAt   time.Time                // the time of the last segment
	endRefuted bool                     // the cluster has served a read since orders.EndAt was set
	endPending bool                     // an end record is in the spool, or its upload is unconfirmed
	endStored  bool
}

// isStopped reports whether the operator says that all members have stopped, and no member has responded since.
func (f status) isStopped() bool { return f.orders.EndAt != 0 && !f.endRefuted && f.Member == "" }

func (f *status) noteStored(e entry) {
	if e.After > f.Stored {
		f.lastBreak = e.After
		f.isSurveyed = false
	}
	f.Stored = max(f.Stored, e.Last)
	f.Synced = cmp.Or(e.sync, f.Synced)
	f.endStored = e.End
	f.endPending = false
	f.storedAt = e.Time
	f.CaughtUp = f.CaughtUp || !e.completeUntil.IsZero()
	f.safeUntil = later(f.safeUntil, e.completeUntil)
}

// lag also counts the time in which leases and users cannot reach the store. They change without a new revision.
func (f status) lag(now time.Time) time.Duration {
	lag := max(0, now.Sub(f.safeUntil))
	for _, c := range []component{componentStore, componentSegment, componentLeases, componentUsers} {
		if f.obstacles[c] != nil {
			lag = max(lag, now.Sub(f.failedAt[c]))
		}
	}
	return lag
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// sharedStatus guards the status with a mutex.
type sharedStatus struct {
	mu     sync.Mutex
	status status
}

func (b *sharedStatus) read() status {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.status
}

func (b *sharedStatus) update(change func(*status)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	change(&b.status)
}

// refuteEnd records that the cluster has served a read, so it has not stopped. endAt is Orders.EndAt from before that read. If the operator
// has changed EndAt since, the read proves nothing, and is ignored.
func (b *sharedStatus) refuteEnd(endAt int64) {
	b.update(func(f *status) { f.endRefuted = f.endRefuted || f.orders.EndAt == endAt })
}

// report sets or clears the error of a component. It logs an error once, not on every retry.
func (a *Archiver) report(c component, err error) {
	var before error
	a.status.update(func(f *status) {
		before = f.obstacles[c]
		f.obstacles[c] = err
		if before == nil && err != nil {
			f.failedAt[c] = a.Now()
		}
	})
	if err != nil && (before == nil || before.Error() != err.Error()) {
		a.Log.Info("archiving failed, retrying", "error", err.Error())
	}
}

// State returns what the operator needs to know. It may be called at any time.
func (a *Archiver) State() task.ArchiverState {
	f := a.status.read()
	state := f.ArchiverState
	state.Timeline = a.Timeline.ID
	state.Ended = f.endStored || f.endPending
	if f.storedAt.Sub(a.Now()) > archive.MaxClockSkew {
		state.AheadUntil = f.storedAt.Truncate(time.Minute).Add(time.Minute)
	}
	if f.endStored && f.isStopped() && f.Stored >= f.orders.EndAt {
		state.CaughtUp = true
		return state
	}
	state.CaughtUp = f.CaughtUp && f.Surveyed
	if !f.safeUntil.IsZero() {
		state.Lag = f.lag(a.Now())
	}
	for _, err := range f.obstacles {
		if err != nil {
			state.Reason, state.Message = a.Explain(err)
			return state
		}
	}
	if state.Ended {
		state.Reason = task.Interrupted
		state.Message = "the end record is being written or withdrawn"
	}
	return state
}

// Handler serves the state, and nothing else.
func (a *Archiver) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+task.StatePath, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(a.State())
	})
	return mux
}
