package schedule

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/onsi/gomega"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

type countingQueue struct {
	workqueue.TypedRateLimitingInterface[reconcile.Request]
	passes int
}

func (q *countingQueue) Add(reconcile.Request) { q.passes++ }

func TestMonitorNeverBlocksAndCausesPassesOnlyForNews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, queue, answers := NewWithT(t), &countingQueue{}, make(chan *task.ArchiverState)
		m := &Monitor{Clock: clock.RealClock{}, Ask: func(ctx context.Context, _ string) (state *task.ArchiverState, err error) {
			select {
			case state = <-answers:
			case <-ctx.Done():
			}
			if state == nil {
				err = errors.New("no answer")
			}
			return state, err
		}}
		g.Expect(m.Start(t.Context(), queue)).To(Succeed())
		hear := func() Heard {
			synctest.Wait()
			return m.Hear(nightly, []Target{{Pod: "a"}})["a"]
		}
		g.Expect(hear().State).To(BeNil())
		for revision := range int64(5) {
			answers <- &task.ArchiverState{Stored: revision, Lag: time.Duration(revision)}
		}
		g.Expect(hear().State.Stored).To(BeEquivalentTo(4))
		g.Expect(queue.passes).To(Equal(1))
		answers <- nil
		g.Expect(hear()).To(And(HaveField("Silent", true), HaveField("State.Stored", int64(4))))
		g.Expect(queue.passes).To(Equal(2))

		m.Hear(nightly, nil)
		synctest.Wait()
		select {
		case answers <- nil:
			t.Error("a forgotten archiver is still asked")
		case <-time.After(time.Hour):
		}
	})
}

func TestOnlyAStateCountsAsAnAnswer(t *testing.T) {
	for code, counts := range map[int]bool{http.StatusOK: true, http.StatusServiceUnavailable: false, http.StatusFound: false} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == task.StatePath {
				w.Header().Set("Location", "/elsewhere")
				w.WriteHeader(code)
			}
			_, _ = w.Write([]byte(`{"stored":7}`))
		}))
		if state, err := AskArchiver(t.Context(), server.Listener.Addr().String()); (err == nil && state.Stored == 7) != counts {
			t.Errorf("%d: got %+v, %v", code, state, err)
		}
		server.Close()
	}
}
