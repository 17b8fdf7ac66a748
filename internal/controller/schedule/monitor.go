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

const askInterval = 3 * time.Second

// Heard is the last response of an archiver.
type Heard struct {
	State  *task.ArchiverState // nil until the first response
	At     time.Time           // when the last successful query was sent, or else when polling began
	Silent bool                // the last query failed
}

// Target is an archiver to poll.
type Target struct{ Pod, Address string }

// Monitor polls archivers in the background, so that no reconcile blocks on one. It enqueues a schedule only if an archiver's state has
// changed significantly.
type Monitor struct {
	Clock clock.Clock
	Ask   func(ctx context.Context, address string) (*task.ArchiverState, error)

	mu        sync.Mutex
	begin     func(types.NamespacedName, Target, *listener) context.CancelFunc
	listeners map[types.NamespacedName]map[Target]*listener
}

type listener struct {
	heard    Heard
	wantedAt time.Time
	askNow   chan struct{}
	stop     context.CancelFunc
}

// Start implements source.Source. It does not block, and polling stops when ctx is canceled.
func (m *Monitor) Start(ctx context.Context, queue workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.listeners = map[types.NamespacedName]map[Target]*listener{}
	m.begin = func(key types.NamespacedName, target Target, l *listener) context.CancelFunc {
		ctx, stop := context.WithCancel(ctx)
		go m.listen(ctx, target, l, func() { queue.Add(reconcile.Request{NamespacedName: key}) })
		return stop
	}
	return nil
}

// String names the source in the log.
func (*Monitor) String() string { return "archiver monitor" }

// Hear returns the last responses of a schedule's archivers by Pod name, and triggers new queries. It stops polling the schedule's
// archivers that are not in targets.
func (m *Monitor) Hear(key types.NamespacedName, targets []Target) map[string]Heard {
	m.mu.Lock()
	defer m.mu.Unlock()
	answers, kept := map[string]Heard{}, map[Target]*listener{}
	for _, target := range targets {
		l := m.listeners[key][target]
		if l == nil {
			l = &listener{heard: Heard{At: m.Clock.Now()}, askNow: make(chan struct{}, 1)}
			l.stop = m.begin(key, target, l)
		}
		// Rate-limited, because a response can trigger the next reconcile.
		if m.Clock.Since(l.wantedAt) >= time.Second/2 && len(l.askNow) == 0 {
			l.askNow <- struct{}{}
		}
		l.wantedAt = m.Clock.Now()
		kept[target] = l
		answers[target.Pod] = l.heard
	}
	for target, l := range m.listeners[key] {
		if kept[target] == nil {
			l.stop()
		}
	}
	m.listeners[key] = kept
	if len(kept) == 0 {
		delete(m.listeners, key)
	}
	return answers
}

func (m *Monitor) listen(ctx context.Context, target Target, l *listener, wake func()) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-l.askNow:
		case <-m.Clock.After(askInterval):
		}
		askedAt := m.Clock.Now()
		state, err := m.ask(ctx, target)
		m.mu.Lock()
		before := l.heard
		if err != nil {
			l.heard.Silent = true
		} else {
			l.heard = Heard{State: state, At: askedAt}
		}
		hasNews := summarize(before) != summarize(l.heard)
		m.mu.Unlock()
		if hasNews {
			wake()
		}
	}
}

// ask turns a panic into an error, because controller-runtime does not recover panics in this goroutine.
func (m *Monitor) ask(ctx context.Context, target Target) (state *task.ArchiverState, err error) {
	if caught := panics.Try(func() { state, err = m.Ask(ctx, target.Address) }); caught != nil {
		err = caught.AsError()
		log.FromContext(ctx).Error(err, "cannot query an archiver", "pod", target.Pod)
	}
	return state, err
}

// summarize returns a fingerprint of the fields whose change needs a reconcile. It omits those that change with every etcd write.
func summarize(h Heard) string {
	if s := h.State; s != nil {
		return fmt.Sprintln(h.Silent, s.CaughtUp, s.NeedsSnapshot, readGaps(s.Gaps), s.Synced, s.Ended, s.Reason, s.Since, s.Unlisted, s.Rival)
	}
	return fmt.Sprint(h.Silent)
}
