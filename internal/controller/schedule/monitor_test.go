package schedule

import (
	"context"
	"errors"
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

func TestMonitorNeverBlocksAndEnqueuesOnlyOnChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, queue, responses := NewWithT(t), &countingQueue{}, make(chan *task.ArchiverState)
		m := &Monitor{Clock: clock.RealClock{}, Query: func(ctx context.Context, _ string) (state *task.ArchiverState, err error) {
			select {
			case state = <-responses:
			case <-ctx.Done():
			}
			if state == nil {
				err = errors.New("no answer")
			}
			return state, err
		}}
		g.Expect(m.Start(t.Context(), queue)).To(Succeed())
		hear := func() Observation {
			synctest.Wait()
			return m.Observe(nightly, []Target{{Pod: "a"}})["a"]
		}
		g.Expect(hear().State).To(BeNil())
		for revision := range int64(5) {
			responses <- &task.ArchiverState{Stored: revision, Lag: time.Duration(revision)}
		}
		g.Expect(hear().State.Stored).To(BeEquivalentTo(4))
		g.Expect(queue.passes).To(Equal(1))
		responses <- nil
		g.Expect(hear()).To(And(HaveField("Unreachable", true), HaveField("State.Stored", int64(4))))
		g.Expect(queue.passes).To(Equal(2))

		m.Observe(nightly, nil)
		synctest.Wait()
		select {
		case responses <- nil:
			t.Error("a forgotten archiver is still asked")
		case <-time.After(time.Hour):
		}
	})
}
