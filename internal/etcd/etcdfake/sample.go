package etcdfake

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// Samples look as if clients wrote all the time: each member syncs its log once in a syncPeriod.
const syncPeriod, usualSyncTime = 100 * time.Millisecond, 2 * time.Millisecond

// counters are those of a process at its last sample.
type counters struct {
	syncs    uint64
	syncTime time.Duration
}

// SlowDisk sets how long the member with this peer URL takes to sync its log. With 0, it is fast again. Only its samples show that.
func (w *World) SlowDisk(peerURL string, syncTime time.Duration) {
	w.change(func() { w.syncTimes[peerURL] = syncTime })
}

// Sample implements etcd.PeerReader. etcd serves its metrics before it serves clients, and during a defragmentation.
func (r peerReader) Sample(ctx context.Context, port etcd.Target) (etcd.Sample, error) {
	w := r.world
	w.mu.Lock()
	defer w.mu.Unlock()
	p, err := r.listenerAt(ctx, port)
	if err != nil {
		return etcd.Sample{}, err
	}
	if p == nil || w.hidden[p.args.ClientURL] {
		return etcd.Sample{}, fmt.Errorf("%w: %w", etcd.ErrUnreachable, errNoAnswer)
	}
	periods := uint64(max(w.clock.Since(p.started), 0) / syncPeriod)
	if periods > p.counters.syncs {
		p.counters.syncTime += time.Duration(periods-p.counters.syncs) * cmp.Or(w.syncTimes[p.args.PeerURL], usualSyncTime)
		p.counters.syncs = periods
	}
	s := etcd.Sample{
		Started: p.started, HasLeader: p.leader != 0, Occupied: p.isDefragmenting(),
		Logged: p.data.log.lastIndex(), Applied: p.data.log.lastIndex(),
		Syncs: p.counters.syncs, SyncTime: p.counters.syncTime, Received: map[uint64]uint64{},
	}
	for id, q := range p.peers {
		if !w.stalled[q.process.args.PeerURL] {
			s.Received[id] = periods
		}
	}
	return s, nil
}
