package plugin

import (
	"context"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
)

type leadingClient struct {
	etcd.Client
	move func(to uint64) error
}

func (c leadingClient) MoveLeader(_ context.Context, to uint64) error { return c.move(to) }

func withLeaderMoves(s *observe.State, move func(to uint64) error) testEnv {
	return testEnv{state: s, dialer: dialFunc(func(to etcd.Target) (etcd.Client, error) {
		c, err := stateDialer{State: s}.Dial(to)
		return leadingClient{c, move}, err
	})}
}

func TestMoveLeaderGivesTheLeadToTheNamedMember(t *testing.T) {
	s := demoState(3)
	for _, m := range s.Members[1:] {
		var got uint64
		out, err := withLeaderMoves(s, func(to uint64) error { got = to; return nil }).run(t, "move-leader", "demo", "--to", m.Object.Name)
		if err != nil || got != m.Probe.Status.MemberID {
			t.Errorf("%s: moved to %x, %v", m.Object.Name, got, err)
		}
		contains(t, out, m.Object.Name+" is now the leader, instead of "+names[0])
	}
}

func TestMoveLeaderToTheLeaderDoesNothing(t *testing.T) {
	out, calls, err := recordRun(t, demoState(3), nil, "move-leader", "demo", "--to", names[0])
	if err != nil || len(calls) > 0 {
		t.Errorf("got %v after %q", err, calls)
	}
	contains(t, out, names[0]+" is already the leader: nothing to do")
}

func TestMoveLeaderRefusesAMemberThatCannotLead(t *testing.T) {
	down := demoState(3)
	stopAnswering(down.Members[1], true)
	for want, c := range map[string]struct {
		state *observe.State
		to    string
	}{
		`"demo-x" is not a member of demo, whose members are: ` + names[0]: {demoState(3), "demo-x"},

		`"" is not a member`: {demoState(3), ""},
		"is a learner":       {observations["growing"]().State, names[3]},
		"is not healthy":     {down, names[1]},
		"has a slow disk":    {withSlowFollower(), names[2]},
	} {
		_, calls, err := recordRun(t, c.state, nil, "move-leader", "demo", "--to", c.to)
		if err == nil || !strings.Contains(err.Error(), want) || len(calls) > 0 {
			t.Errorf("got %v after %q, want %s", err, calls, want)
		}
	}
}

func TestMoveLeaderToAMemberFailsIfTheLeaderHasResignedMeanwhile(t *testing.T) {
	env := withLeaderMoves(demoState(3), func(uint64) error { return etcd.ErrNotLeader })
	if _, err := env.run(t, "move-leader", "demo", "--to", names[1]); err == nil || !strings.Contains(err.Error(), "run the command again") {
		t.Errorf("got %v", err)
	}
}
