package archiver

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

type unusedFeed struct{ etcd.Feed }

func (unusedFeed) Close() error { return nil }

func TestFollowersComeFirstAndTheFailedMemberLast(t *testing.T) {
	for _, c := range []struct{ previous, down, want string }{
		{want: "b"}, {previous: "b", want: "c"}, {previous: "c", want: "b"}, {previous: "gone", down: "b", want: "c"},
		{previous: "b", down: "c", want: "leader"}, {previous: "b", down: "c leader", want: "b"},
	} {
		f := newWatcher(&Archiver{Connect: func(_ context.Context, at task.Endpoint) (Member, error) {
			if slices.Contains(strings.Fields(c.down), at.Member) {
				return Member{}, etcd.ErrUnreachable
			}
			return Member{at, unusedFeed{}, etcd.Status{MemberID: uint64(at.Member[0]), Leader: 'l'}}, nil
		}})
		f.previous, f.status.status.orders.Endpoints = c.previous, []task.Endpoint{{Member: "leader"}, {Member: "b"}, {Member: "c"}}
		if s, err := f.choose(t.Context()); err != nil || s.member.Member != c.want {
			t.Errorf("%+v: got %+v, %v", c, s, err)
		}
	}
}

// stoppedFeed is the connection to a member that has stopped since.
type stoppedFeed struct{ unusedFeed }

func (stoppedFeed) Revision(context.Context) (int64, error) { return 0, etcd.ErrUnreachable }

func TestOnlyAnAnswerAfterTheOrderRefutesTheEnd(t *testing.T) {
	for orderedWhileAsking, wantStopped := range map[string]bool{"before": false, "leader": true, "last": true} {
		f := newWatcher(&Archiver{Clock: time.Now, recorder: &recorder{}})
		f.ReadOrders = func() (task.Orders, error) { return task.Orders{EndAt: 7}, nil }
		f.Connect = func(_ context.Context, at task.Endpoint) (Member, error) {
			if at.Member == orderedWhileAsking {
				_ = f.loadOrders()
			}
			if at.Member != "leader" {
				return Member{}, etcd.ErrUnreachable
			}
			return Member{at, stoppedFeed{}, etcd.Status{MemberID: 1, Leader: 1}}, nil
		}
		f.status.status.orders.Endpoints = []task.Endpoint{{Member: "before"}, {Member: "leader"}, {Member: "last"}}
		if err := f.followOne(t.Context()); f.status.read().isStopped() != wantStopped {
			t.Errorf("with an order while %q is asked, the cluster counts as stopped: %t (%v)", orderedWhileAsking, !wantStopped, err)
		}
	}
}

func TestALoginThatDidNotFinishGetsMoreTime(t *testing.T) {
	ctx, end := context.WithCancel(t.Context())
	defer end()
	var hadTime []bool
	f := newWatcher(&Archiver{Clock: time.Now, spool: &spool{limit: 1}, Connect: func(ctx context.Context, _ task.Endpoint) (Member, error) {
		if hadTime = append(hadTime, ctx.Err() == nil); len(hadTime) == 2 {
			end()
		}
		return Member{}, etcd.ErrLoginUnanswered
	}})
	f.status.status.orders.Endpoints = []task.Endpoint{{Member: "a"}}
	if f.run(ctx); !slices.Equal(hadTime, []bool{false, true}) {
		t.Errorf("with limits of 0, these attempts had time: %v", hadTime)
	}
}

func TestOnlyPatchesWithReliableWatchesAreFollowed(t *testing.T) {
	for version, want := range map[string]bool{"3.5.21": false, "3.5.22": true, "3.6.0-rc.1": false, "3.6.2": true, "3.7.0": true} {
		if err := checkPatch(version); (err == nil) != want {
			t.Errorf("%s: %v", version, err)
		}
	}
}
