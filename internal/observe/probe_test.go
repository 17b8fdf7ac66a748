package observe

import (
	"context"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
)

// timedVoter records the deadline of a read.
type timedVoter struct {
	etcd.Client
	leader   uint64
	deadline time.Time
}

func (v *timedVoter) Dial(etcd.Target) (etcd.Client, error) { return v, nil }

func (v *timedVoter) Status(context.Context) (etcd.Status, error) {
	return etcd.Status{Leader: v.leader}, nil
}

func (v *timedVoter) Read(ctx context.Context) error {
	v.deadline, _ = ctx.Deadline()
	return nil
}

func TestReadWaitsForALeaderOnlyIfOneCanCome(t *testing.T) {
	gone := v1alpha2.EtcdClusterStatus{QuorumLoss: &v1alpha2.QuorumLossStatus{Permanent: true}}
	for name, c := range map[string]struct {
		status v1alpha2.EtcdClusterStatus
		leader uint64
		waits  bool
	}{
		"an election":          {waits: true},
		"members can return":   {status: v1alpha2.EtcdClusterStatus{QuorumLoss: &v1alpha2.QuorumLossStatus{}}, waits: true},
		"the quorum is back":   {status: gone, leader: 1, waits: true},
		"the quorum is gone":   {status: gone},
		"the members all stop": {status: v1alpha2.EtcdClusterStatus{Recovery: &v1alpha2.RecoveryStatus{Phase: v1alpha2.RecoveryStopping}}},
	} {
		voter := &timedVoter{leader: c.leader}
		o := Observer{Dialer: voter, Now: time.Now, Timeout: 24 * time.Hour}
		s := &State{Cluster: &v1alpha2.EtcdCluster{Status: c.status}}
		o.queryTarget(t.Context(), s, &Member{Object: &v1alpha2.EtcdMember{}}, etcd.Target{})
		if waits := time.Until(voter.deadline) > time.Hour; waits != c.waits {
			t.Errorf("%s: the read waits: got %t, want %t", name, waits, c.waits)
		}
	}
}
