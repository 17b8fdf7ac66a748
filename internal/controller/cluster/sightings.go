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

// sightings remembers when each voter last answered a linearizable read. It then had every acknowledged write, so a recovery from its data
// loses none from before that time.
//
// The status gets this time only when the member's health changes, so that an idle cluster causes no writes. If the operator restarts, the
// older time in the status is still true.
type sightings struct{ byCluster sync.Map }

// record remembers the healthy voters, and sets currentAt in the summaries of all members.
func (g *sightings) record(s *observe.State, members []v1alpha2.MemberSummary) {
	key := client.ObjectKeyFromObject(s.Cluster)
	stored, _ := g.byCluster.Load(key)
	before, _ := stored.(map[string]time.Time)
	seen := map[string]time.Time{}
	for i := range members {
		m := &members[i]
		isCurrent := m.Healthy && m.Role == v1alpha2.MemberRoleVoter
		if seen[m.Name] = before[m.Name]; isCurrent {
			// A follower applies an entry while it still writes it to its disk.
			seen[m.Name] = s.QueriedAt.Add(-time.Second).Truncate(time.Second)
		}
		if at := seen[m.Name]; !at.IsZero() && (m.CurrentAt == nil || !isCurrent && at.After(m.CurrentAt.Time)) {
			m.CurrentAt = &metav1.Time{Time: at}
		}
	}
	g.byCluster.Store(key, seen)
}

func (g *sightings) forget(key types.NamespacedName) { g.byCluster.Delete(key) }
