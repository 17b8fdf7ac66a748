//go:build robustness

package robustness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/test/e2e/traffic"
)

const (
	// journalPrefix is the prefix of keys that are written once and never deleted.
	journalPrefix = "j/"
	// clientTimeout is how long clients wait for an answer.
	clientTimeout = time.Second
	// writeInterval is the pause between two writes of the journal.
	writeInterval = 70 * time.Millisecond
)

// load is the constant client traffic on one cluster: writes that a journal records, watches, a lease, and the operations whose
// linearizability is checked. Its clients do not depend on the operator.
type load struct {
	w         *world
	journal   *traffic.Journal
	watchLog  *watchLog
	registers *registers

	running sync.WaitGroup
	cancel  context.CancelFunc

	mu         sync.Mutex
	failures   []error
	lastAck    time.Time // when the last write was acknowledged
	longestGap time.Duration

	reportedAcks int // acknowledgements that are already in results
	lost         int // acknowledged writes that verify has not found
}

// gap returns the longest time without an acknowledged write since the last call.
func (l *load) gap() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	worst := max(l.longestGap, time.Since(l.lastAck))
	l.longestGap = 0
	return worst
}

func (l *load) acknowledged(at time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.lastAck.IsZero() {
		l.longestGap = max(l.longestGap, at.Sub(l.lastAck))
	}
	l.lastAck = at
}

func (w *world) startLoad() error {
	j, err := traffic.NewJournal(w.dir + "/journal")
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(w.ctx)
	l := &load{w: w, journal: j, watchLog: &watchLog{}, registers: newRegisters(w), cancel: cancel, lastAck: time.Now()}
	w.load = l
	for _, part := range []func(context.Context, *clientv3.Client){
		l.write, l.watchAll, l.watchSome, l.holdLease, l.registers.client(0), l.registers.client(1),
	} {
		c, err := w.dial(ctx)
		if err != nil {
			return err
		}
		l.running.Go(func() {
			defer c.Close()
			part(ctx, c)
		})
	}
	return nil
}

// dial returns a client that always uses the addresses of the running members, without the spare.
func (w *world) dial(ctx context.Context) (*clientv3.Client, error) {
	endpoints := w.kubelet.endpoints()
	if len(endpoints) == 0 {
		return nil, errors.New("no member runs")
	}
	c, err := w.dialerOf(appUser)(endpoints...)
	if err != nil {
		return nil, err
	}
	go func() {
		last := fmt.Sprint(endpoints)
		for ctx.Err() == nil {
			sleep(ctx, 200*time.Millisecond)
			if now := w.kubelet.endpoints(); len(now) > 0 && fmt.Sprint(now) != last {
				c.SetEndpoints(now...)
				last = fmt.Sprint(now)
			}
		}
	}()
	return c, nil
}

// endpoints returns the client URLs of the running members, without the spare.
func (k *kubelet) endpoints() (all []string) {
	for _, r := range k.withoutSpare() {
		if r.isRunning() && r.address() != "" {
			all = append(all, k.w.clientURL(r.address()))
		}
	}
	return all
}

// addFailure records a wrong answer to a client.
func (l *load) addFailure(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failures = append(l.failures, traffic.Verdict(fmt.Sprintf(format, args...)))
}

func (l *load) failureError() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return errors.Join(l.failures...)
}

func (l *load) stop() {
	l.cancel()
	l.running.Wait()
	_ = l.journal.Close()
}

// write writes every key once. Every tenth transaction writes two keys, so that some revisions have several events.
func (l *load) write(ctx context.Context, c *clientv3.Client) {
	for n := 0; ctx.Err() == nil; n++ {
		keys := []string{fmt.Sprintf("%s%07d", journalPrefix, n)}
		if n%10 == 0 {
			keys = append(keys, keys[0]+"+")
		}
		var puts []clientv3.Op
		for _, k := range keys {
			if err := l.journal.Sending(k, "of "+k); err != nil {
				l.addFailure("%s", err)
				return
			}
			puts = append(puts, clientv3.OpPut(k, "of "+k))
		}
		limited, cancel := context.WithTimeout(ctx, clientTimeout)
		_, err := c.Txn(limited).Then(puts...).Commit()
		cancel()
		if err == nil {
			l.acknowledged(time.Now())
			for _, k := range keys {
				if err := l.journal.Acknowledged(k, time.Now()); err != nil {
					l.addFailure("%s", err)
					return
				}
			}
		}
		sleep(ctx, writeInterval)
	}
}

// verify reads all keys of the journal and compares them with the acknowledged writes and with the watch.
func (l *load) verify(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	c, err := l.w.dial(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	acked := l.journal.Acked()
	got, err := c.Get(ctx, journalPrefix, clientv3.WithPrefix())
	if err != nil {
		return fmt.Errorf("read the journal back: %w", err)
	}
	stored, revisions := map[string]string{}, map[string]int64{}
	for _, kv := range got.Kvs {
		stored[string(kv.Key)], revisions[string(kv.Key)] = string(kv.Value), kv.ModRevision
	}
	if err := l.journal.Check(acked, stored); err != nil {
		l.lost = len(slices.DeleteFunc(acked, func(key string) bool { return stored[key] != "" }))
		return fmt.Errorf("LOST WRITE: %w", err)
	}
	return l.watchLog.check(ctx, revisions, got.Header.Revision)
}

const leaseSeconds = 15

// holdLease renews a lease and requires that its key exists until the last granted TTL has passed.
func (l *load) holdLease(ctx context.Context, c *clientv3.Client) {
	const key = "lease"
	var id clientv3.LeaseID
	var until time.Time // end of the last granted TTL
	for ; ctx.Err() == nil; sleep(ctx, 700*time.Millisecond) {
		limited, cancel := context.WithTimeout(ctx, clientTimeout)
		began := time.Now()
		if id == 0 {
			if granted, err := c.Grant(limited, leaseSeconds); err == nil {
				if _, err := c.Put(limited, key, fmt.Sprint(granted.ID), clientv3.WithLease(granted.ID)); err == nil {
					id, until = granted.ID, began.Add(leaseSeconds*time.Second)
				}
			}
		} else if kept, err := c.KeepAliveOnce(limited, id); err == nil && kept.TTL > 0 {
			until = began.Add(time.Duration(kept.TTL) * time.Second)

		}
		cancel()
		if id == 0 {
			continue
		}
		limited, cancel = context.WithTimeout(ctx, clientTimeout)
		got, err := c.Get(limited, key)
		cancel()
		switch {
		case err != nil || len(got.Kvs) > 0:
		case time.Now().Before(until):
			l.addFailure("LEASE: the key was deleted %s too early", time.Until(until))
			id = 0
		default:
			id = 0 // it was not renewed in time: get a new one
		}
	}
}
