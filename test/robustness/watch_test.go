//go:build robustness

package robustness

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

// watchedEvent is one event of a watch.
type watchedEvent struct {
	key      string
	revision int64
}

// watchLog has all events that one watch has reported since revision 1. Each key is written once, so it must appear once.
type watchLog struct {
	mu     sync.Mutex
	events []watchedEvent
	keys   map[string]int64
	seen   int64 // all events up to this revision are in the log
}

// add appends the events of one response. They must continue the log.
func (g *watchLog) add(answer clientv3.WatchResponse) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.keys == nil {
		g.keys = map[string]int64{}
	}
	last := g.seen
	for _, e := range answer.Events {
		key := string(e.Kv.Key)
		switch earlier, twice := g.keys[key]; {
		case e.Kv.ModRevision <= g.seen:
			return fmt.Errorf("WATCH: revision %d comes after %d, or in two parts", e.Kv.ModRevision, g.seen)
		case e.Kv.ModRevision < last:
			return fmt.Errorf("WATCH: revision %d comes after %d", e.Kv.ModRevision, last)
		case twice:
			return fmt.Errorf("WATCH: key %s of revision %d comes again at %d", key, earlier, e.Kv.ModRevision)
		}
		last = e.Kv.ModRevision
		g.keys[key] = last
		g.events = append(g.events, watchedEvent{key, last})
	}
	g.seen = max(last, g.seen)
	return nil
}

func (g *watchLog) next() int64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.seen + 1
}

// check requires that the log has exactly the stored keys, with their revisions.
func (g *watchLog) check(ctx context.Context, stored map[string]int64, revision int64) error {
	newest := int64(0)
	for _, r := range stored {
		newest = max(newest, r)
	}
	for g.next() <= newest {
		if ctx.Err() != nil {
			return fmt.Errorf("WATCH: the log ends at revision %d, but %d is stored", g.next()-1, newest)
		}
		sleep(ctx, 50*time.Millisecond)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for key, r := range stored {
		if g.keys[key] != r {
			return traffic.Verdict(fmt.Sprintf("WATCH: key %s has revision %d, but the log has %d", key, r, g.keys[key]))
		}
	}
	for key, r := range g.keys {
		if stored[key] == 0 && r <= revision {
			return traffic.Verdict(fmt.Sprintf("WATCH: the log has key %s at revision %d, but it does not exist at %d", key, r, revision))
		}
	}
	return nil
}

// watchAll watches all keys from revision 1 on. Whenever the stream ends, it continues where it was.
func (l *load) watchAll(ctx context.Context, c *clientv3.Client) {
	for ctx.Err() == nil {
		inner, cancel := context.WithCancel(ctx)
		for answer := range c.Watch(inner, journalPrefix, clientv3.WithPrefix(), clientv3.WithRev(l.watchLog.next())) {
			if answer.Err() != nil {
				break
			}
			if err := l.watchLog.add(answer); err != nil {
				l.addFailure("%s", err)
				cancel()
				return
			}
		}
		cancel()
		sleep(ctx, 100*time.Millisecond)
	}
}

// watchSome watches from random past revisions, and requires the same events as in the log.
func (l *load) watchSome(ctx context.Context, c *clientv3.Client) {
	for ; ctx.Err() == nil; sleep(ctx, 500*time.Millisecond) {
		top := l.watchLog.next()
		from := max(1, top-rand.Int64N(200)-1)
		inner, cancel := context.WithTimeout(ctx, time.Duration(1+rand.IntN(4))*time.Second)
		var events []watchedEvent
		for answer := range c.Watch(inner, journalPrefix, clientv3.WithPrefix(), clientv3.WithRev(from)) {
			for _, e := range answer.Events {
				events = append(events, watchedEvent{string(e.Kv.Key), e.Kv.ModRevision})
			}
		}
		cancel()
		if err := l.watchLog.compare(from, events); err != nil {
			l.addFailure("%s", err)
			return
		}
	}
}

// compare compares the events since a revision with the log, as far as both have them.
func (g *watchLog) compare(from int64, events []watchedEvent) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	i := 0
	for _, e := range g.events {
		if e.revision < from {
			continue
		}
		if i == len(events) {
			return nil
		}
		if events[i] != e {
			return fmt.Errorf("WATCH: from revision %d on, event %d is %v, but the log has %v", from, i, events[i], e)
		}
		i++
	}
	return nil
}
