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

// Heard is the last answer of an archiver.
type Heard struct {
	State  *task.ArchiverState // nil until it has answered
	At     time.Time           // of the question for that answer, or of the first question
	Silent bool                // the last question got no answer
}

// Target is an archiver that can be asked.
type Target struct{ Pod, Address string }

// Monitor asks archivers for their state in the background, so that no reconcile waits for one. It causes a reconcile only if an answer has
// news.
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

// Start makes the monitor a source of a controller. It does not block, and all questions end with ctx.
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
func (*Monitor) String() string { return "answers of archivers" }

// Hear returns the last answers of these archivers of a schedule by Pod, and asks them again. It forgets the schedule's other archivers.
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
		if m.Clock.Since(l.wantedAt) >= time.Second/2 && len(l.askNow) == 0 { // not at every reconcile, because an answer can cause the next
			l.askNow <- struct{}{}
		}
		l.wantedAt, kept[target], answers[target.Pod] = m.Clock.Now(), l, l.heard
	}
	for target, l := range m.listeners[key] {
		if kept[target] == nil {
			l.stop()
		}
	}
	if m.listeners[key] = kept; len(kept) == 0 {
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
		if l.heard.Silent = true; err == nil {
			l.heard = Heard{State: state, At: askedAt}
		}
		hasNews := summarize(before) != summarize(l.heard)
		m.mu.Unlock()
		if hasNews {
			wake()
		}
	}
}

// ask treats a panic like silence, because no reconcile is there to recover from it.
func (m *Monitor) ask(ctx context.Context, target Target) (state *task.ArchiverState, err error) {
	if caught := panics.Try(func() { state, err = m.Ask(ctx, target.Address) }); caught != nil {
		err = caught.AsError()
		log.FromContext(ctx).Error(err, "cannot ask an archiver", "pod", target.Pod)
	}
	return state, err
}

// summarize leaves out what changes with every write to etcd.
func summarize(h Heard) string {
	if s := h.State; s != nil {
		return fmt.Sprintln(h.Silent, s.CaughtUp, s.NeedsSnapshot, readGaps(s.Gaps), s.Synced, s.Ended, s.Reason, s.Since, s.Unlisted, s.Rival)
	}
	return fmt.Sprint(h.Silent)
}
