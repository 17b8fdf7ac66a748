package etcdfake

import (
	"maps"

	"k8s.io/utils/clock"
)

// Fork returns a second World that begins in the state of w and then changes independently, with its own clock. Both share their logs,
// which are never modified.
func (w *World) Fork(c clock.PassiveClock) *World {
	w.mu.Lock()
	defer w.mu.Unlock()
	f := New(c)
	f.corruptions = w.corruptions
	f.versionsChecked = w.versionsChecked
	f.defragmentationTime = w.defragmentationTime
	f.hidesLogins = w.hidesLogins
	f.hashCheckTime = w.hashCheckTime
	maps.Copy(f.firstLogs, w.firstLogs)
	maps.Copy(f.cuts, w.cuts)
	maps.Copy(f.ailments, w.ailments)
	maps.Copy(f.stalled, w.stalled)
	maps.Copy(f.hidden, w.hidden)
	maps.Copy(f.presented, w.presented)

	copies := map[*volume]*volume{}
	copyOf := func(v *volume) *volume { // a process may still run on a volume that was wiped
		if copies[v] == nil {
			data := *v
			copies[v] = &data
		}
		return copies[v]
	}
	for name, v := range w.volumes {
		f.volumes[name] = copyOf(v)
	}
	forked := map[*Process]*Process{}
	for _, p := range w.processes {
		q := *p
		q.world = f
		q.data = copyOf(p.data)
		q.match = maps.Clone(p.match)
		forked[p] = &q
		f.processes = append(f.processes, &q)
	}
	for _, q := range f.processes {
		peers := map[uint64]peer{}
		for id, link := range q.peers {
			if other := forked[link.process]; other != nil {
				peers[id] = peer{process: other, since: link.since}
			}
		}
		q.peers = peers
	}
	return f
}
