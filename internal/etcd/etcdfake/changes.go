package etcdfake

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/quorum"
)

// healthInterval is how long a voter must have been connected to count as healthy (etcd: etcdserver.HealthInterval).
const healthInterval = 5 * time.Second

// AddLearner implements etcd.Changer (etcd: server.go, AddMember and mayAddMember as of 3.5.30, 3.6.11 and 3.7.0).
func (c *client) AddLearner(ctx context.Context, peerURL string) (etcd.Member, error) {
	if err := checkURL(peerURL); err != nil {
		return etcd.Member{}, fmt.Errorf("parse peer URL: %w", err)
	}
	added := etcd.Member{ID: addedID(peerURL, c.world.clock.Now()), PeerURLs: []string{peerURL}, Learner: true}
	err := c.call(ctx, "AddLearner", true, refusedByLearner(c.asRoot(func(p *Process) error {
		voters := len(p.state().voters())
		if voters > 1 && p.countConnected() < quorum.Size(voters+1) { // etcd: util.go, isConnectedToQuorumAfterAddingNewMemberSince
			return etcd.ErrUnhealthyCluster
		}
		return c.apply(p, func(s *state) (*state, error) { return s.add(added) })
	})))
	if err != nil {
		return etcd.Member{}, err
	}
	return added, nil
}

// AddVoter adds a voter through this member, as "etcdctl member add" does. The operator never does that.
func (p *Process) AddVoter(peerURL string) (err error) {
	w := p.world
	w.change(func() {
		added := etcd.Member{ID: addedID(peerURL, w.clock.Now()), PeerURLs: []string{peerURL}}
		err = (&client{world: w}).apply(p, func(s *state) (*state, error) { return s.add(added) })
	})
	return err
}

// Remove implements etcd.Changer (etcd: server.go, mayRemoveMember).
func (c *client) Remove(ctx context.Context, id uint64) error {
	return c.call(ctx, "Remove", true, refusedByLearner(c.asRoot(func(p *Process) error {
		if err := p.mayRemove(id); err != nil {
			return err
		}
		return c.apply(p, func(s *state) (*state, error) { return s.remove(id) })
	})))
}

// mayRemove returns an error if etcd would refuse to remove the member.
func (p *Process) mayRemove(id uint64) error {
	if p.state().isLearner(id) {
		return nil
	}
	rest := slices.DeleteFunc(p.state().voters(), func(m etcd.Member) bool { return m.ID == id })
	if countStarted(rest) < quorum.Size(len(rest)) { // etcd: api/membership.(*RaftCluster).IsReadyToRemoveVotingMember
		return etcd.ErrNotEnoughStarted
	}
	if _, active := p.peers[id]; !active && id != p.data.memberID {
		return nil
	}
	if p.countConnected()-1 < quorum.Size(len(p.state().voters())-1) {
		return etcd.ErrUnhealthyCluster
	}
	return nil
}

// countStarted counts the members that have a name: initial members, and members that have started once.
func countStarted(members []etcd.Member) int {
	count := 0
	for _, m := range members {
		if m.Name != "" {
			count++
		}
	}
	return count
}

// countConnected counts the voters that were connected to p for the health interval, including p (etcd: util.go, numConnectedSince).
func (p *Process) countConnected() int {
	count := 0
	for _, m := range p.state().voters() {
		link, active := p.peers[m.ID]
		connected := active && p.world.clock.Since(link.since) > healthInterval
		if m.ID == p.data.memberID || connected {
			count++
		}
	}
	return count
}

// Promote implements etcd.Changer (etcd: server.go, PromoteMember). A follower forwards the request to the leader.
func (c *client) Promote(ctx context.Context, id uint64) error {
	return c.call(ctx, "Promote", true, refusedByLearner(c.asRoot(func(p *Process) error {
		l := c.world.leaderOf(p)
		if l == nil {
			return errNoAnswer
		}
		if err := l.mayPromote(id); err != nil {
			return err
		}
		return c.apply(p, func(s *state) (*state, error) { return s.promote(id) })
	})))
}

// UpdatePeerURL implements etcd.Changer (etcd: server.go, UpdateMember, which does not check the health of members).
func (c *client) UpdatePeerURL(ctx context.Context, id uint64, peerURL string) error {
	if err := checkURL(peerURL); err != nil {
		return fmt.Errorf("parse peer URL: %w", err)
	}
	return c.call(ctx, "UpdatePeerURL", true, refusedByLearner(c.asRoot(func(p *Process) error {
		return c.apply(p, func(s *state) (*state, error) { return s.updatePeerURL(id, peerURL) })
	})))
}

// mayPromote returns an error if etcd would refuse to promote the member (etcd: server.go, isLearnerReady and mayPromoteMember). Whether it
// is a learner is checked later, when the change is applied.
func (p *Process) mayPromote(id uint64) error {
	if _, listed := p.state().member(id); !listed {
		return etcd.ErrMemberNotFound
	}
	if 10*p.match[id] < 9*p.match[p.data.memberID] { // readyPercentThreshold
		return etcd.ErrLearnerNotReady
	}
	voters := p.state().voters()
	if countStarted(voters)+1 < quorum.Size(len(voters)+1) { // etcd: api/membership.(*RaftCluster).IsReadyToPromoteMember
		return etcd.ErrNotEnoughStarted
	}
	return nil
}

// apply validates a change of the membership against the leader's log and commits it.
func (c *client) apply(p *Process, change func(*state) (*state, error)) error {
	l := c.world.leaderOf(p)
	if l == nil || !c.world.canCommit(l) {
		return errNoAnswer
	}
	next, err := change(l.state())
	if err != nil {
		return err
	}
	return c.world.commit(p, next, "")
}

// MoveLeader implements etcd.Changer (etcd: api/v3rpc.(*maintenanceServer).MoveLeader and server.go, MoveLeader). If the new leader is down
// or behind, the call times out.
func (c *client) MoveLeader(ctx context.Context, to uint64) error {
	return c.call(ctx, "MoveLeader", true, refusedByLearner(c.asRoot(func(p *Process) error {
		if !p.leads() {
			return etcd.ErrNotLeader
		}
		if !p.state().votes(to) {
			return etcd.ErrBadTransferee
		}
		next := c.world.member(p.data.clusterID, to)
		if next == p {
			return nil
		}
		if next == nil || !c.world.linked(p, next) || next.isStalled() || !next.mayLead() {
			return errNoAnswer
		}
		c.world.makeLeader(next)
		return nil
	})))
}
