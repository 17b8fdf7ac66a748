package ownership

import (
	"testing"
)

// world has a cluster and two shards. A shard reads the cluster, reads the other's Lease and acts, and anything may happen in between.
type world struct {
	record record
	shards [2]process
}

type record struct {
	owner    int // -1 if there is none
	claimed  bool
	selected [2]bool
}

type process struct {
	stopped, open, busy bool
	reads               int
	seen                record
	otherStopped        bool
	outdated            bool // a write would be a conflict
}

func (w world) write(r record) world {
	w.record = r
	for i := range w.shards {
		w.shards[i].outdated = w.shards[i].reads > 0
	}
	return w
}

func (w world) advance(i int) world {
	switch p := &w.shards[i]; {
	case p.stopped:
	case p.reads == 0:
		p.reads, p.seen = 1, w.record
	case p.reads == 1:
		p.reads, p.otherStopped = 2, w.shards[1-i].stopped
	default:
		return w.act(i)
	}
	return w
}

func (w world) act(i int) world {
	p, r := w.shards[i], w.record
	owner := map[int]Owner{-1: Nobody, i: ThisShard, 1 - i: RunningShard}[p.seen.owner]
	if owner == RunningShard && p.otherStopped {
		owner = StoppedShard
	}
	w.shards[i] = process{open: p.open, busy: p.busy}
	switch step := Next(Facts{Owner: owner, Claimed: p.seen.claimed, Selected: p.seen.selected[i], Open: p.open, Busy: p.busy}); step {
	case Open, Close:
		w.shards[i].open = step == Open
	case Release:
		r.owner, r.claimed = -1, false
	case Claim:
		r.claimed = true
	case Take:
		r.owner, r.claimed = i, false
	}
	if p.outdated || r == w.record {
		return w
	}
	return w.write(r)
}

func (w world) successors() (all []world) {
	for i, p := range w.shards {
		restarted, passed, labelled := w, w, w.record
		restarted.shards[i] = process{stopped: !p.stopped}
		passed.shards[i].busy = p.open && !p.busy
		labelled.selected[i] = !labelled.selected[i]
		all = append(all, w.advance(i), restarted, passed, w.write(labelled))
	}
	return all
}

func (w world) settles() bool {
	w.shards[0].busy, w.shards[1].busy = false, false
	for n := range 60 {
		w = w.advance(n % 2)
	}
	wanted, open := false, false
	for i, p := range w.shards {
		wanted = wanted || w.record.selected[i] && !p.stopped
		open = open || w.record.selected[i] && p.open
	}
	return open == wanted
}

func TestExactlyOneShardActsInEveryOrderOfEvents(t *testing.T) {
	seen := map[world]bool{}
	for todo := []world{{}}; len(todo) > 0; todo = todo[1:] {
		w := todo[0]
		if w.shards[0].busy && w.shards[1].busy {
			t.Fatalf("both shards act: %+v", w)
		}
		if !w.settles() {
			t.Fatalf("no shard gets the cluster: %+v", w)
		}
		for _, next := range w.successors() {
			if !seen[next] {
				seen[next], todo = true, append(todo, next)
			}
		}
	}
	t.Logf("%d states", len(seen))
}
