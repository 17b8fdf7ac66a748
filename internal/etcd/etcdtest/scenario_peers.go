package etcdtest

import (
	"fmt"
	"slices"
	"testing"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// connectedPeers is the scenario for etcd.PeerReader: the leader's metrics list the members that run, but not those that are dead or hang.
func connectedPeers(t *testing.T, c *cluster) {
	names := []string{"a", "b", "c"}
	c.formCluster(t, names...)
	ids := map[string]uint64{}
	for _, name := range names {
		ids[name] = c.id(t, "a", name)
	}

	_, followers := c.roles(t, names...)
	victim := followers[0]
	rest := without(names, victim)

	step(t, "the leader is connected to all other members", func(t *testing.T) { c.waitHeard(t, ids, names...) })
	step(t, "a killed member is missing until it serves again", func(t *testing.T) {
		c.h.Kill(t, victim)
		c.waitHeard(t, ids, rest...)
		_, err := c.h.Peers().ConnectedPeers(within(t, timeout), etcd.Target{Endpoint: c.h.MetricsAddress(victim)})
		wantErr(t, "read from the dead member", err, etcd.ErrUnreachable)
		c.restart(t, victim)
		c.waitServing(t, victim)
		c.waitHeard(t, ids, names...)
	})
	step(t, "a member that hangs is missing although its connections are open", func(t *testing.T) {
		c.h.Freeze(t, victim)
		c.waitHeard(t, ids, rest...)
		_, err := c.h.Peers().ConnectedPeers(within(t, deadline), etcd.Target{Endpoint: c.h.MetricsAddress(victim)})
		wantErr(t, "read from the hanging member", err, etcd.ErrUnreachable)
	})
}

// waitHeard waits until the leader of these members is connected to all others of them, and to no other member.
func (c *cluster) waitHeard(t testing.TB, ids map[string]uint64, names ...string) {
	t.Helper()
	c.eventually(t, fmt.Sprintf("be connected: %v", names), func() error {
		leader, followers := c.roles(t, names...)
		var want []uint64
		for _, name := range followers {
			want = append(want, ids[name])
		}
		slices.Sort(want)
		heard, err := c.h.Peers().ConnectedPeers(within(t, timeout), etcd.Target{Endpoint: c.h.MetricsAddress(leader)})
		if err == nil && !slices.Equal(heard, want) {
			err = fmt.Errorf("%s is connected to %x, want %x", leader, heard, want)
		}
		return err
	})
}
