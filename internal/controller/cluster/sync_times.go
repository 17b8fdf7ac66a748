package cluster

import (
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// syncTimes remembers when each voter and the spare were last known to have every acknowledged write. A recovery from a member's data loses
// no write from before that time.
//
// The status gets this time (currentAt) only when the member's health changes, so that an idle cluster causes no writes. After an operator
// restart, the older time in the status is still a valid lower bound.
type syncTimes struct{ byCluster sync.Map }

// record remembers the members that have every write now, and sets currentAt in the status for all members and the spare.
func (g *syncTimes) record(s *observe.State) {
	key := client.ObjectKeyFromObject(s.Cluster)
	stored, _ := g.byCluster.Load(key)
	before, _ := stored.(map[string]time.Time)
	seen := map[string]time.Time{}
	note := func(m *v1alpha2.MemberSummary, follows, isCurrent bool) {
		at := before[m.Name]
		if isCurrent {
			at = s.QueriedAt.Add(-time.Second).Truncate(time.Second) // a follower applies an entry while it still writes it to its disk
		}
		seen[m.Name] = at
		if !at.IsZero() && (m.CurrentAt == nil || (!follows && at.After(m.CurrentAt.Time))) {
			m.CurrentAt = &metav1.Time{Time: at}
		}
	}
	for i := range s.Cluster.Status.Members {
		m := &s.Cluster.Status.Members[i]
		serves := m.Healthy && m.Role == v1alpha2.MemberRoleVoter // it has served a linearizable read
		note(m, serves, serves)
	}
	if spare := s.Cluster.Status.Spare; spare != nil {
		leader := s.Leader()
		follows := spare.Healthy && leader != nil && leader.Probe.Healthy
		note(spare, follows, follows && s.Find(spare.Name).Probe.Status.RaftAppliedIndex >= leader.Probe.Status.RaftIndex)
	}
	g.byCluster.Store(key, seen)
}

func (g *syncTimes) forget(key types.NamespacedName) { g.byCluster.Delete(key) }
