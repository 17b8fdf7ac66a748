package etcdfake

import "time"

// Ailment is a gray failure: the member keeps running, and serves the calls that need no quorum. The zero value means healthy.
type Ailment struct {
	// These three only show in samples.
	RoundTrip time.Duration // to each peer, as etcd reports it: 1.5 real round trips without TLS
	SyncTime  time.Duration // WAL fsync latency
	BusyCores float64       // clients use up all the CPU that it gets, which is this much

	CutFromAll bool   // it exchanges no messages with any peer
	CutFrom    string // nor with the one that has this peer URL

	// With these, it keeps its leader but fails all reads, and cannot lead.
	CutOneWay    bool // no peer gets its messages
	DiskHangs    bool // it stores nothing, and so responds to no peer
	LosesPackets bool // it replicates and votes, but the leader confirms no read in time
}

// Afflict sets the fault of the member with this peer URL. It outlasts a restart.
func (w *World) Afflict(peerURL string, a Ailment) { w.change(func() { w.ailments[peerURL] = a }) }

// SlowDisk makes slow WAL fsyncs a member's only fault. With 0, the member is healthy again.
func (w *World) SlowDisk(peerURL string, syncTime time.Duration) {
	w.Afflict(peerURL, Ailment{SyncTime: syncTime})
}

func (p *Process) ailment() Ailment { return p.world.ailments[p.args.PeerURL] }

func (p *Process) isCutFrom(q *Process) bool {
	a := p.ailment()
	cutByFault := p != q && (a.CutFromAll || a.CutFrom == q.args.PeerURL)
	return p.world.cuts[[2]string{p.args.PeerURL, q.args.PeerURL}] || cutByFault
}

// isSilent reports whether p sends its peers nothing, not even a vote.
func (p *Process) isSilent() bool { return p.ailment().CutOneWay || p.ailment().DiskHangs }

// isStalled reports whether p replicates no new entries.
func (p *Process) isStalled() bool { return p.world.stalled[p.args.PeerURL] || p.isSilent() }

func (p *Process) mayLead() bool { return !p.isSilent() && !p.ailment().LosesPackets }
