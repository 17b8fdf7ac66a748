package etcdfake

import (
	"context"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/quorum"
)

// HashKV implements etcd.Reader (etcd: storage/mvcc.(*store).hashByRev). It needs no quorum.
func (c *client) HashKV(ctx context.Context, revision int64) (etcd.HashKV, error) {
	var hash etcd.HashKV
	err := c.call(ctx, "HashKV", false, refusedByLearner(c.asRoot(func(p *Process) error {
		var err error
		hash, err = p.data.hash(revision)
		return err
	})))
	return hash, err
}

// Defragment implements etcd.Changer.
func (c *client) Defragment(ctx context.Context) error {
	return c.call(ctx, "Defragment", true, refusedByLearner(c.asRoot(func(p *Process) error {
		p.fragmentedSize = p.data.dbSize
		p.data.dbSize = p.data.dbSizeInUse
		if c.world.defragmentationTime > 0 {
			p.defragmentsUntil = c.world.clock.Now().Add(c.world.defragmentationTime)
			return errNoAnswer
		}
		return nil
	})))
}

// SetDefragmentationTime sets how long a defragmentation takes. If d is not 0, Defragment times out and the member answers no calls for d.
func (w *World) SetDefragmentationTime(d time.Duration) {
	w.change(func() { w.defragmentationTime = d })
}

// Compact implements etcd.Changer.
func (c *client) Compact(ctx context.Context, revision int64) error {
	return c.call(ctx, "Compact", true, func(p *Process) error { return p.compact(revision) })
}

// hash hashes the data up to a revision. Unlike etcd, it does not keep the hashes of the last compactions to answer for their revisions.
func (v *volume) hash(revision int64) (etcd.HashKV, error) {
	now, compacted := v.log.revision(), v.log.lastState().compact
	switch {
	case revision == 0:
		revision = now
	case revision < compacted:
		return etcd.HashKV{}, etcd.ErrCompacted
	case revision > now:
		return etcd.HashKV{}, etcd.ErrFutureRevision
	}
	keys := v.log.keys()[:revision-1]
	sum := crc32.ChecksumIEEE(fmt.Append(nil, compacted, v.damage, keys))
	return etcd.HashKV{Hash: sum, Revision: revision, CompactRevision: compacted}, nil
}

// keys returns the written keys in the order of the writes. The key at index i has revision i+2.
func (e *entry) keys() []string {
	var keys []string
	for ; e != nil; e = e.prev {
		if e.key != "" {
			keys = append(keys, e.key)
		}
	}
	slices.Reverse(keys)
	return keys
}

// Compact compacts the key space up to a revision, as a client of the cluster does.
func (p *Process) Compact(revision int64) error {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	defer p.world.settle()
	return p.compact(revision)
}

func (p *Process) compact(revision int64) error {
	switch {
	case p.refusesWrites(etcd.AlarmCorrupt):
		return ErrCorrupt
	case revision <= p.state().compact:
		return etcd.ErrCompacted
	case revision > p.data.log.revision():
		return etcd.ErrFutureRevision
	}
	s := *p.state()
	s.compact = revision
	s.compactions++
	if err := p.world.commit(p, &s, ""); err != nil {
		return changeError(err)
	}
	if l := p.world.leaderOf(p); l != nil && l.args.CheckAtCompaction {
		return l.compareHashes()
	}
	return nil
}

// compareHashes imitates etcdserver.(*corruptionChecker).CompactHashCheck: the leader raises an alarm for each member whose hash differs
// from that of the majority. On 3.5, and if there is no majority, it raises a single alarm without a member ID.
func (p *Process) compareHashes() error {
	groups := map[uint32][]uint64{}
	for _, m := range p.state().members {
		q := p.world.member(p.data.clusterID, m.ID)
		if q == nil || !p.world.linked(p, q) {
			continue
		}
		hash, err := q.data.hash(p.data.log.revision())
		if err == nil {
			groups[hash.Hash] = append(groups[hash.Hash], m.ID)
		}
	}
	if len(groups) < 2 {
		return nil
	}
	unnamed, named, majority := etcd.Alarm{Type: etcd.AlarmCorrupt}, []etcd.Alarm{}, false
	for _, ids := range groups {
		if len(ids) >= quorum.Size(len(p.state().members)) {
			majority = true
			continue
		}
		for _, id := range ids {
			named = append(named, etcd.Alarm{MemberID: id, Type: etcd.AlarmCorrupt})
		}
	}
	if !majority || before36(p.args.Version) {
		return p.activateAlarms(unnamed)
	}
	return p.activateAlarms(named...)
}

// differsFromPeers reports whether a starting member and a serving peer have different data at the same revision, no matter which of them
// is damaged (etcd: etcdserver.(*corruptionChecker).InitialCheck). A real member of 3.5 knows its peers at start only if it has written a
// raft snapshot; a fake member always knows them.
func (w *World) differsFromPeers(p *Process) bool {
	mine, _ := p.data.hash(0)
	for _, m := range p.state().members {
		q := w.member(p.data.clusterID, m.ID)
		if q == nil || !w.linked(p, q) {
			continue
		}
		theirs, err := q.data.hash(mine.Revision)
		if err == nil && theirs.CompactRevision == mine.CompactRevision && theirs.Hash != mine.Hash {
			return true
		}
	}
	return false
}
