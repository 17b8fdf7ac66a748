package observe

import (
	"context"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// listingVoter lists the members 1 and 2.
type listingVoter struct {
	etcd.Client
	err error
}

func (v listingVoter) Members(context.Context) (etcd.MemberList, error) {
	return etcd.MemberList{Members: []etcd.Member{{ID: 1}, {ID: 2}}}, v.err
}

func threeRunningVoters() *State {
	s := &State{Cluster: &v1alpha2.EtcdCluster{}}
	running := []corev1.ContainerStatus{{
		Name: memberpod.EtcdContainer, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}},
	}}
	for _, id := range []string{"1", "2", "3"} {
		s.Members = append(s.Members, &Member{
			Object: &v1alpha2.EtcdMember{Status: v1alpha2.EtcdMemberStatus{MemberID: id, IsVoter: true}},
			Pod:    &corev1.Pod{Status: corev1.PodStatus{ContainerStatuses: running}},
		})
	}
	return s
}

func TestLeavingMemberIsQueriedUnlessEtcdHasCertainlyRemovedIt(t *testing.T) {
	for err, want := range map[error]int{nil: 1, etcd.ErrNoLeader: 2} {
		s := threeRunningVoters()
		s.Members[0].Probe = ProbeResult{Client: listingVoter{err: err}, Status: &etcd.Status{}, Healthy: true}
		s.Members[1].Object.Spec.Removal, s.Members[2].Object.Spec.Removal = &v1alpha2.MemberRemoval{}, &v1alpha2.MemberRemoval{}
		if got := s.listedLeavingMembers(t.Context()); len(got) != want || got[0] != s.Members[1] {
			t.Errorf("with the error %v, %d members are queried", err, len(got))
		}
	}
}

func TestPauseWaitsForAnswersOnlyWhileAQuorumRuns(t *testing.T) {
	for _, c := range []struct {
		replicas, stopped int32
		waits             bool
	}{{0, 1, true}, {0, 2, false}, {3, 2, true}} {
		s := threeRunningVoters()
		s.Cluster.Spec.Replicas = &c.replicas
		for _, m := range s.Members[:c.stopped] {
			m.Object.Spec.Dormant, m.Pod = true, nil
		}
		if limit := new(Observer).probeTimeout(s, s.Members[2], etcd.Target{}); (limit > leaderlessTimeout) != c.waits {
			t.Errorf("%+v: the time limit is %s", c, limit)
		}
	}
}
