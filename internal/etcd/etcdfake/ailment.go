package etcdfake

import "time"

// Ailment is a fault under which a member runs on, and answers the calls that need no quorum. The zero Ailment is none.
type Ailment struct {
	// These two only show in samples.
	SyncTime  time.Duration // of its log
	BusyCores float64       // clients use up all the CPU that it gets, which is this much

	CutFromAll bool   // it exchanges no messages with any peer
	CutFrom    string // nor with the one that has this peer URL

	// With these, it keeps its leader but fails all reads, and cannot lead.
	CutOneWay    bool // no peer gets its messages
	DiskHangs    bool // it stores nothing, and so answers no peer
	LosesPackets bool // it replicates and votes, but the leader confirms no read in time
}

// Afflict sets the ailment of the member with this peer URL. It outlasts a restart.
func (w *World) Afflict(peerURL string, a Ailment) { w.change(func() { w.ailments[peerURL] = a }) }

// SlowDisk afflicts a member with nothing but syncs that take this long. With 0, it is well again.
func (w *World) SlowDisk(peerURL string, syncTime time.Duration) {
	w.Afflict(peerURL, Ailment{SyncTime: syncTime})
}

func (p *Process) ailment() Ailment { return p.world.ailments[p.args.PeerURL] }

func (p *Process) isCutFrom(q *Process) bool {
	a := p.ailment()
	return p.world.cuts[[2]string{p.args.PeerURL, q.args.PeerURL}] || p != q && (a.CutFromAll || a.CutFrom == q.args.PeerURL)
}

// isSilent reports whether p sends its peers nothing, not even a vote.
func (p *Process) isSilent() bool { return p.ailment().CutOneWay || p.ailment().DiskHangs }

// isStalled reports whether p replicates no new entries.
func (p *Process) isStalled() bool { return p.world.stalled[p.args.PeerURL] || p.isSilent() }

func (p *Process) mayLead() bool { return !p.isSilent() && !p.ailment().LosesPackets }
