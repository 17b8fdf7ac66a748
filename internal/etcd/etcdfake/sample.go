package etcdfake

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// Samples look as if clients wrote and read all the time: each member does each thing once in a period.
const period, usualSyncTime, usualRoundTrip = 100 * time.Millisecond, 2 * time.Millisecond, time.Millisecond

// A member without enough CPU waits for it in its round trips, and in three of four syncs. busyWait is the mean.
const usualCores, busyWait = 0.01, 600 * time.Millisecond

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
	p.count()
	s := p.counted
	s.Started = p.started
	s.HasLeader = p.leader != 0
	s.Occupied = p.isDefragmenting()
	s.Logged = p.data.log.lastIndex()
	s.Applied = p.data.log.lastIndex()
	return s, nil
}

// count adds the periods since the last sample, as if p had been in its present state all the while.
func (p *Process) count() {
	s, n := &p.counted, uint64(max(p.world.clock.Since(p.started)-p.countedFor, 0)/period)
	p.countedFor += time.Duration(n) * period
	s.CPUTime += time.Duration(float64(n) * float64(period) * cmp.Or(p.ailment().BusyCores, usualCores))
	if !p.ailment().DiskHangs {
		p.countSyncs(n)
	}
	if p.world.checkRead(p) != nil {
		s.LateReads += n
	}
	s.Received = cloneMap(s.Received) // earlier samples and forks keep their maps
	s.Trips = cloneMap(s.Trips)
	s.TripTime = cloneMap(s.TripTime)
	for id, peer := range p.peers {
		if !peer.process.isStalled() {
			s.Received[id] += n
		}
		s.Trips[id] += n
		onNetwork := max(usualRoundTrip, p.ailment().RoundTrip, peer.process.ailment().RoundTrip)
		s.TripTime[id] += time.Duration(n) * (onNetwork + p.cpuWait() + peer.process.cpuWait())
	}
}

func (p *Process) countSyncs(n uint64) {
	s, onDisk := &p.counted, cmp.Or(p.ailment().SyncTime, usualSyncTime)
	s.Syncs += n
	s.Commits += n
	s.SyncTime += time.Duration(n) * (onDisk + p.cpuWait())
	s.CommitTime += time.Duration(n) * (onDisk + p.cpuWait())
	switch {
	case onDisk > etcd.FastSync:
	case p.cpuWait() > 0:
		s.FastSyncs += n / 4
	default:
		s.FastSyncs += n
	}
}

func (p *Process) cpuWait() time.Duration {
	if p.ailment().BusyCores > 0 {
		return busyWait
	}
	return 0
}

func cloneMap[V any](from map[uint64]V) map[uint64]V {
	to := map[uint64]V{}
	maps.Copy(to, from)
	return to
}

// setLeader also counts the changes of the leader (etcd: raft.go, leaderChanges).
func (p *Process) setLeader(id uint64) {
	if p.leader != id {
		p.counted.Elections++
	}
	p.leader = id
}

// ReceiveSnapshot gives a follower the leader's database, as if it had lagged by more entries than the leader keeps.
func (p *Process) ReceiveSnapshot() {
	p.world.change(func() { p.receiveSnapshot(p.world.leaderOf(p)) })
}

func (p *Process) receiveSnapshot(leader *Process) {
	p.data.damage = leader.data.damage
	p.counted.Snapshots = cloneMap(p.counted.Snapshots)
	p.counted.Snapshots[leader.data.memberID]++
}
