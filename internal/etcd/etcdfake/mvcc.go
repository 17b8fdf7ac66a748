package etcdfake

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// hashing is what a process remembers of the leader's check after compactions.
type hashing struct {
	ticks           int64 // of its timer
	checkedRevision int64
	fullHashes      int64
}

// SetHashCheckTime sets how often leaders ask for the hash of the last compaction. By default, they never do.
func (w *World) SetHashCheckTime(d time.Duration) {
	w.change(func() { w.hashCheckTime = d })
}

// FullHashes returns how often the process has read its whole database for a leader's check.
func (p *Process) FullHashes() (n int64) {
	p.world.change(func() { n = p.hashing.fullHashes })
	return n
}

// MVCC implements etcd.PeerReader.
func (r peerReader) MVCC(ctx context.Context, port etcd.Target) (etcd.MVCC, error) {
	w := r.world
	w.mu.Lock()
	defer w.mu.Unlock()
	p, err := r.listenerAt(ctx, port)
	if err != nil {
		return etcd.MVCC{}, err
	}
	if p == nil || w.hidden[p.args.ClientURL] {
		return etcd.MVCC{}, fmt.Errorf("%w: %w", etcd.ErrUnreachable, errNoAnswer)
	}
	w.askForHashes()
	log := p.data.log
	keys := slices.Compact(slices.Sorted(slices.Values(log.keys())))
	return etcd.MVCC{
		Revision: log.revision(), Keys: int64(len(keys)), Puts: log.revision() - p.tokensValidAfter.revision(),
		CompactRevision: p.state().compact, CompactionsBegun: p.compactions(), CompactionsEnded: p.compactions(),
		FullHashes: p.hashing.fullHashes,
	}, nil
}

// CompactTwice implements etcd.Changer.
func (c *client) CompactTwice(ctx context.Context, revision int64) error {
	return c.call(ctx, "CompactTwice", true, func(p *Process) error {
		if err := p.compact(revision - 1); err != nil {
			return err
		}
		if revision > p.data.log.revision() {
			return etcd.ErrFutureRevision
		}
		s := *p.state()
		s.compact = revision
		s.unhashed = revision
		s.compactions++
		return changeError(p.world.commit(p, &s, ""))
	})
}

// compactions counts those that this process has applied. A new member gets its first data as a snapshot.
func (p *Process) compactions() int64 {
	return p.state().compactions - p.tokensValidAfter.lastState().compactions
}

// storesLastHash reports whether p has the hash of the last compaction (etcd: storage/mvcc.(*store).compact).
func (p *Process) storesLastHash() bool {
	return p.compactions() > 0 && p.state().unhashed != p.state().compact
}

// askForHashes runs the checks that are due (etcd: server.go, monitorCompactHash). It leaves out the hashes of earlier compactions,
// which cost nothing: a member without one answers ErrCompacted.
func (w *World) askForHashes() {
	if w.hashCheckTime == 0 {
		return
	}
	for _, p := range w.processes {
		due := int64(w.clock.Since(p.started)/w.hashCheckTime) - p.hashing.ticks
		p.hashing.ticks += due
		if due > 0 && p.leads() && p.storesLastHash() && p.hashing.checkedRevision < p.state().compact {
			p.askPeersForHash(due)
		}
	}
}

func (p *Process) askPeersForHash(times int64) {
	stored := 1
	for _, peer := range p.peers {
		if peer.process.storesLastHash() {
			stored++
		} else {
			peer.process.hashing.fullHashes += times
		}
	}
	if stored == len(p.state().members) {
		p.hashing.checkedRevision = p.state().compact
	}
}
