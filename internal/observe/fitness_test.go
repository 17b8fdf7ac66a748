package observe

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/utils/clock"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/plan/fitness"
)

// sampledPeers records whether the metrics of any member were read.
type sampledPeers struct {
	etcd.PeerReader
	wasRead atomic.Bool
}

func (p *sampledPeers) Sample(context.Context, etcd.Target) (etcd.Sample, error) {
	p.wasRead.Store(true)
	return etcd.Sample{HasLeader: true}, nil
}

// The status of each cluster says that its member is slow and stuck.
func TestOnlyAClusterOfOurOwnWithAQuorumIsMeasured(t *testing.T) {
	slow := fitness.Verdict{Slow: fitness.SlowDisk}
	for name, tc := range map[string]struct {
		change     func(*State)
		isMeasured bool
		want       fitness.Verdict
	}{
		"it serves":         {func(*State) {}, true, slow},
		"it has no quorum":  {func(s *State) { s.MemberList = nil }, false, slow},
		"it is taken over":  {func(s *State) { s.isAdoptingLegacy = true }, false, slow},
		"it joins an older": {func(s *State) { s.Cluster.Spec.Join = &v1alpha2.JoinSpec{} }, false, slow},
		"it is paused":      {func(s *State) { s.MemberList, s.Cluster.Spec.Replicas = nil, new(int32(0)) }, false, fitness.Verdict{}},
	} {
		s, peers := healthyState(), &sampledPeers{}
		m := s.Members[0]
		m.Pod.Status.Phase, m.Pod.Status.ContainerStatuses = "Running", runningEtcd()
		s.Cluster.Status.Members = []v1alpha2.MemberSummary{
			{Name: m.Object.Name, Slow: string(fitness.SlowDisk), NotServing: &v1alpha2.NotServing{Cause: string(fitness.NoLeader)}},
		}
		tc.change(s)
		o := Observer{Peers: peers, Histories: NewHistories(clock.RealClock{}), Now: time.Now}
		o.measure(t.Context(), s)
		if got := s.fitness.Of(m.Object.Name); got != tc.want || peers.wasRead.Load() != tc.isMeasured {
			t.Errorf("%s: got %+v; measured: %t", name, got, peers.wasRead.Load())
		}
	}
}

func TestReadsGetMoreTimeBesideASlowMember(t *testing.T) {
	for slow, want := range map[fitness.Cause]time.Duration{"": readyTimeout, fitness.SlowDisk: slowClusterTimeout} {
		s, o := healthyState(), Observer{}
		s.Cluster.Status.Members = []v1alpha2.MemberSummary{{Name: "another", Slow: string(slow)}}
		s.fitness = o.earlierHistory(s.Cluster)
		if got := o.probeTimeout(s, s.Members[0], etcd.Target{}); got != want {
			t.Errorf("%q: got %s, want %s", slow, got, want)
		}
	}
}
