package etcdfake

import (
	"slices"
	"time"
)

// lostLogMessage is the message of raft's crash when the leader knows that a member had more entries than it has now.
const lostLogMessage = "tocommit is out of range [lastIndex]. Was the raft log corrupted, truncated, or lost?"

// settle simulates raft after an event, such as a start or a write: it elects leaders and replicates logs until nothing changes any more.
// Each step in the condition reports whether it changed something, and the loop then begins again.
func (w *World) settle() {
	w.askForHashes()
	for {
		w.updateConnections()
		w.dropLostLeaders()
		if !w.stopRemoved() && !w.electLeader() && !w.replicate() && !w.publishMembers() {
			return
		}
	}
}

// updateConnections records since when members have been connected (etcd: rafthttp.Transporter.ActiveSince).
func (w *World) updateConnections() {
	for _, p := range w.processes {
		before := p.peers
		p.peers = map[uint64]peer{}
		for _, m := range p.state().members {
			q := w.member(p.data.clusterID, m.ID)
			switch {
			case q == nil || q == p || !w.linked(p, q):
			case before[m.ID].process == q:
				p.peers[m.ID] = before[m.ID]
			default:
				p.peers[m.ID] = peer{process: q, since: w.clock.Now()}
			}
		}
	}
}

// stopRemoved stops members that learn of their removal: either rafthttp answers them with 410, or they apply it themselves. The exit code
// of a member that was removed while it ran is 0. With the real etcd, a removed member that starts again ends with 0 or 1.
func (w *World) stopRemoved() bool {
	for _, p := range w.processes {
		for _, q := range w.processes {
			if !w.linked(p, q) || !slices.Contains(q.state().removed, p.data.memberID) {
				continue
			}
			if p.serving {
				p.end(0, "the member has been permanently removed from the cluster")
			} else {
				p.end(1, "server is stopping")
			}
			return true
		}
	}
	return false
}

// dropLostLeaders makes leaders without a majority step down, and other members forget leaders that are gone (etcd:
// raft.Config.CheckQuorum).
func (w *World) dropLostLeaders() {
	for _, p := range w.processes {
		if p.leads() && (!p.mayLead() || w.countSupporters(p) < p.state().majority()) {
			p.leader = 0
			p.match = nil
		}
	}
	for _, p := range w.processes {
		if w.leaderOf(p) == nil {
			p.leader = 0
		}
	}
}

// leaderOf returns the leader that p follows, or nil if p is not connected to it any more.
func (w *World) leaderOf(p *Process) *Process {
	if p.leader == 0 {
		return nil
	}
	l := w.member(p.data.clusterID, p.leader)
	if l == nil || !l.leads() || !w.linked(p, l) {
		return nil
	}
	if _, listed := l.state().member(p.data.memberID); !listed {
		return nil
	}
	return l
}

// countSupporters counts the voters in p's member list that are connected to p and follow no other leader.
func (w *World) countSupporters(p *Process) int {
	count := 0
	for _, v := range p.state().voters() {
		q := w.member(p.data.clusterID, v.ID)
		if q != nil && w.linked(p, q) && !q.isSilent() && (q.leader == 0 || q.leader == p.data.memberID) {
			count++
		}
	}
	return count
}

// electLeader elects at most one leader among the voters that have none, and reports whether it did. A candidate needs a majority of
// connected voters without a leader whose logs are not newer than its own (etcd: raft.(*raft).campaign).
func (w *World) electLeader() bool {
	candidates := slices.DeleteFunc(slices.Clone(w.processes), func(p *Process) bool {
		return p.leader != 0 || !p.state().votes(p.data.memberID) || !p.mayLead()
	})
	slices.SortStableFunc(candidates, func(a, b *Process) int {
		switch {
		case a.data.log.newer(b.data.log), !b.data.log.newer(a.data.log) && a.data.memberID < b.data.memberID:
			return -1
		}
		return 1
	})
	for _, c := range candidates {
		if w.countVotes(c) >= c.state().majority() {
			w.makeLeader(c)
			return true
		}
	}
	return false
}

func (w *World) countVotes(c *Process) (votes int) {
	for _, v := range c.state().voters() {
		q := w.member(c.data.clusterID, v.ID)
		if q != nil && w.linked(c, q) && !q.isSilent() && q.leader == 0 && !q.data.log.newer(c.data.log) {
			votes++
		}
	}
	return votes
}

// makeLeader makes p the leader of all members that it is connected to.
func (w *World) makeLeader(p *Process) {
	term := p.data.term
	var followers []*Process
	for _, q := range w.processes {
		if _, listed := p.state().member(q.data.memberID); listed && w.linked(p, q) {
			followers = append(followers, q)
			term = max(term, q.data.term)
		}
	}
	for _, q := range followers {
		q.setLeader(p.data.memberID)
		q.match = nil
		q.data.term = term + 1
	}
	p.match = map[uint64]uint64{p.data.memberID: p.data.log.lastIndex()}
	w.propose(p, p.state(), "")
	w.versionsChecked = time.Time{} // check versions again; server.go, monitorClusterVersions waits for the first commit in a term
}

// propose appends an entry to the log of leader l if a majority replicates it.
func (w *World) propose(l *Process, s *state, key string) bool {
	if !w.canCommit(l) {
		return false
	}
	l.data.log = l.data.log.append(l.data.term, s, key)
	l.match[l.data.memberID] = l.data.log.lastIndex()
	w.replicate()
	return true
}

// canCommit reports whether l leads and a majority of the voters replicates its entries.
func (w *World) canCommit(l *Process) bool {
	if l == nil || !l.leads() {
		return false
	}
	count := 0
	for _, v := range l.state().voters() {
		if q := w.member(l.data.clusterID, v.ID); q != nil && w.leaderOf(q) == l && !q.isStalled() {
			count++
		}
	}
	return count >= l.state().majority()
}

// replicate brings followers up to date. A follower crashes if it lost entries that the leader knows it had, or has entries that the leader
// never had (etcd: raft.(*raftLog).commitTo and maybeAppend).
func (w *World) replicate() bool {
	changed := false
	for _, p := range w.processes {
		for _, l := range w.processes {
			if l == p || p.exit != nil || !l.leads() || !w.linked(p, l) {
				continue
			}
			if _, listed := l.state().member(p.data.memberID); listed && w.follow(p, l) {
				changed = true
			}
		}
	}
	return changed
}

// follow makes p a follower of l and copies the log of l, unless p follows another leader. It reports whether anything changed.
func (w *World) follow(p, l *Process) bool {
	if p.leader != 0 && p.leader != l.data.memberID {
		return false
	}
	changed := p.leader == 0
	p.setLeader(l.data.memberID)
	p.data.term = max(p.data.term, l.data.term)
	switch {
	case p.data.log.lastIndex() < l.match[p.data.memberID]:
		p.end(2, lostLogMessage)
		return true
	case p.isStalled():
		return changed
	case !l.data.log.continues(p.data.log):
		p.end(2, "entry conflict with committed entry")
		return true
	}
	changed = changed || p.data.log != l.data.log
	if p.tokensValidAfter == nil {
		p.tokensValidAfter = l.data.log
	}
	if p.data.log == nil { // etcd sends a new member its database, unless it still has the whole log
		p.receiveSnapshot(l)
	}
	p.data.log = l.data.log
	l.match[p.data.memberID] = p.data.log.lastIndex()
	return changed
}

// publishMembers records the name and client URL of members that have started (etcd: server.go, publishV3). etcd serves clients only after
// that is committed and the member has applied it (etcd: embed.(*serveCtx).serve waits for ReadyNotify).
func (w *World) publishMembers() bool {
	for _, p := range w.processes {
		l := w.leaderOf(p)
		if p.serving || p.isStalled() || !w.canCommit(l) {
			continue
		}
		m, _ := l.state().member(p.data.memberID)
		m.Name = p.args.Name
		m.ClientURLs = []string{p.args.ClientURL}
		p.serving = true
		w.propose(l, l.state().replace(m), "")
		return true
	}
	return false
}
