package etcdfake

import (
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// Process is a simulated etcd process, running or ended.
type Process struct {
	world *World
	args  Args
	data  *volume
	exit  *Exit

	tokensValidAfter *entry // end of the log when the process started or first caught up; it rejects auth tokens that were issued before
	serving          bool   // it answers clients
	leader           uint64
	match            map[uint64]uint64 // while it leads: how many entries of its log each member has
	peers            map[uint64]peer   // the members that it is connected to

	defragmentsUntil time.Time // it answers no calls until then
	fragmentedSize   int64     // of its database, if it ends before that
	hashing          hashing

	started    time.Time
	countedFor time.Duration // from its start to its last sample
	counted    etcd.Sample
}

type peer struct {
	process *Process
	since   time.Time
}

// Stop ends the process with exit code 0 if it still runs. Its volume stays as it is.
func (p *Process) Stop() {
	p.world.change(func() { p.end(0, "") })
}

// Exited returns how the process ended; nil while it runs.
func (p *Process) Exited() *Exit {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	return p.exit
}

// Ready reports whether the member would respond with 200 on /readyz: it serves clients, is a voter, and can read linearizably.
func (p *Process) Ready() bool {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	answers := p.serving && !p.isDefragmenting() && p.world.checkRead(p) == nil
	return answers && p.state().votes(p.data.memberID) && !p.hasAlarm(etcd.AlarmCorrupt)
}

// Started returns when the process has started.
func (p *Process) Started() time.Time { return p.started }

// Leads reports whether the member is a leader.
func (p *Process) Leads() bool {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	return p.leads()
}

// Put writes a key through this member, as a client of the cluster does. If it returns no error, the write is acknowledged.
func (p *Process) Put(key string) error {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	defer p.world.settle()
	return changeError(p.put(key))
}

func (p *Process) put(key string) error {
	switch {
	case p.world.checkAnswers(p) != nil:
		return p.world.checkAnswers(p)
	case p.state().isLearner(p.data.memberID):
		return etcd.ErrLearnerRefuses
	case p.refusesWrites(etcd.AlarmCorrupt):
		return ErrCorrupt
	case p.refusesWrites(etcd.AlarmNoSpace):
		return ErrNoSpace
	}
	return p.world.commit(p, p.state(), key)
}

// Keys lists the keys that this member holds, in the order of the writes.
func (p *Process) Keys() []string {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	return p.data.log.keys()
}

// SetDBSize sets the size of the database that the member reports, in bytes.
func (p *Process) SetDBSize(total, inUse int64) {
	p.world.change(func() {
		p.data.dbSize = total
		p.data.dbSizeInUse = inUse
	})
}

// IsDefragmenting reports whether the member does not respond because it is being defragmented.
func (p *Process) IsDefragmenting() bool {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	return p.isDefragmenting()
}

func (p *Process) isDefragmenting() bool { return p.world.clock.Now().Before(p.defragmentsUntil) }

func (p *Process) state() *state { return p.data.log.lastState() }

func (p *Process) leads() bool { return p.exit == nil && p.match != nil && p.leader == p.data.memberID }

// end removes the process from the world. It copies the slice of processes first, because callers may be iterating over it.
func (p *Process) end(code int, message string) {
	if p.exit != nil {
		return
	}
	if p.isDefragmenting() {
		p.data.dbSize = p.fragmentedSize
	}
	p.exit = &Exit{Code: code, Message: message}
	p.serving = false
	p.leader = 0
	p.match = nil
	p.world.processes = slices.DeleteFunc(slices.Clone(p.world.processes), func(q *Process) bool { return q == p })
}
