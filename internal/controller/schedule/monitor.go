package schedule

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/sourcegraph/conc/panics"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const pollInterval = 3 * time.Second

// Observation is the last response of an archiver.
type Observation struct {
	State       *task.ArchiverState // nil until the first response
	At          time.Time           // when the last successful query was sent, or else when polling began
	Unreachable bool                // the last query failed
}

// Target is an archiver to poll.
type Target struct{ Pod, Address string }

// Monitor polls archivers in the background, so that no reconcile blocks on one. It enqueues a schedule only if an archiver's state has
// changed significantly.
type Monitor struct {
	Clock clock.Clock
	Query func(ctx context.Context, address string) (*task.ArchiverState, error)

	mu          sync.Mutex
	startPoller func(types.NamespacedName, Target, *poller) context.CancelFunc
	pollers     map[types.NamespacedName]map[Target]*poller
}

type poller struct {
	observed   Observation
	lastReadAt time.Time
	trigger    chan struct{}
	stop       context.CancelFunc
}

// Start implements source.Source. It does not block, and polling stops when ctx is canceled.
func (m *Monitor) Start(ctx context.Context, queue workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.pollers = map[types.NamespacedName]map[Target]*poller{}
	m.startPoller = func(key types.NamespacedName, target Target, p *poller) context.CancelFunc {
		ctx, stop := context.WithCancel(ctx)
		go m.poll(ctx, target, p, func() { queue.Add(reconcile.Request{NamespacedName: key}) })
		return stop
	}
	return nil
}

// String names the source in the log.
func (*Monitor) String() string { return "archiver monitor" }

// Observe returns the last responses of a schedule's archivers by Pod name, and triggers new queries. It stops polling the schedule's
// archivers that are not in targets.
func (m *Monitor) Observe(key types.NamespacedName, targets []Target) map[string]Observation {
	m.mu.Lock()
	defer m.mu.Unlock()
	responses, kept := map[string]Observation{}, map[Target]*poller{}
	for _, target := range targets {
		p := m.pollers[key][target]
		if p == nil {
			p = &poller{observed: Observation{At: m.Clock.Now()}, trigger: make(chan struct{}, 1)}
			p.stop = m.startPoller(key, target, p)
		}
		// Rate-limited, because a response can trigger the next reconcile.
		if m.Clock.Since(p.lastReadAt) >= time.Second/2 && len(p.trigger) == 0 {
			p.trigger <- struct{}{}
		}
		p.lastReadAt = m.Clock.Now()
		kept[target] = p
		responses[target.Pod] = p.observed
	}
	for target, p := range m.pollers[key] {
		if kept[target] == nil {
			p.stop()
		}
	}
	m.pollers[key] = kept
	if len(kept) == 0 {
		delete(m.pollers, key)
	}
	return responses
}

func (m *Monitor) poll(ctx context.Context, target Target, p *poller, enqueue func()) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.trigger:
		case <-m.Clock.After(pollInterval):
		}
		sentAt := m.Clock.Now()
		state, err := m.safeQuery(ctx, target)
		m.mu.Lock()
		before := p.observed
		if err != nil {
			p.observed.Unreachable = true
		} else {
			p.observed = Observation{State: state, At: sentAt}
		}
		changed := fingerprint(before) != fingerprint(p.observed)
		m.mu.Unlock()
		if changed {
			enqueue()
		}
	}
}

// safeQuery turns a panic into an error, because controller-runtime does not recover panics in this goroutine.
func (m *Monitor) safeQuery(ctx context.Context, target Target) (state *task.ArchiverState, err error) {
	if caught := panics.Try(func() { state, err = m.Query(ctx, target.Address) }); caught != nil {
		err = caught.AsError()
		log.FromContext(ctx).Error(err, "cannot query an archiver", "pod", target.Pod)
	}
	return state, err
}

// fingerprint summarizes the fields whose change needs a reconcile. It omits those that change with every etcd write.
func fingerprint(h Observation) string {
	if s := h.State; s != nil {
		return fmt.Sprintln(h.Unreachable, s.CaughtUp, s.NeedsSnapshot, readGaps(s.Gaps),
			s.Synced, s.Ended, s.Reason, s.Since, s.Unlisted, s.OtherWriter)
	}
	return fmt.Sprint(h.Unreachable)
}
