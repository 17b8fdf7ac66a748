package cluster

import (
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// A learner answers from its own data, so its health does not show that it has every write.
func TestSpareIsCurrentOnlyWithAllEntriesOfALeaderThatHasAQuorum(t *testing.T) {
	member := func(name string, healthy bool, status etcd.Status) *observe.Member {
		m := &observe.Member{Object: &v1alpha2.EtcdMember{}, Probe: observe.ProbeResult{Status: &status, Healthy: healthy}}
		m.Object.Name = name
		return m
	}
	for _, c := range []struct {
		applied            uint64
		hasQuorum, current bool
	}{{10, true, true}, {9, true, false}, {10, false, false}} {
		s := &observe.State{
			Cluster: &v1alpha2.EtcdCluster{}, QueriedAt: noon,
			Members: []*observe.Member{
				member("a", c.hasQuorum, etcd.Status{MemberID: 1, Leader: 1, RaftIndex: 10}),
				member("b", true, etcd.Status{MemberID: 2, Leader: 1}),
			},
			Spares: []*observe.Member{member("spare", true, etcd.Status{RaftAppliedIndex: c.applied})},
		}
		s.Cluster.Status.Spare = &v1alpha2.MemberSummary{Name: "spare", Healthy: true}
		new(syncTimes).record(s)
		if at := s.Cluster.Status.Spare.CurrentAt; (at != nil) != c.current {
			t.Errorf("%+v: current at %v", c, at)
		}
	}
}
