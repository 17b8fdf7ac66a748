package observe

import (
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
	"github.com/cozystack/etcd-operator/internal/plan/copies"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
)

// BytesInUse returns the largest dbSizeInUse of a member in the status.
func BytesInUse(c *v1alpha2.EtcdCluster) (most int64) {
	for _, m := range c.Status.Members {
		if m.DBSizeInUse != nil {
			most = max(most, m.DBSizeInUse.Value())
		}
	}
	return most
}

// NeedsPages reports whether the data must be compared page by page, because a member has too much of it for one HashKV call.
func (s *State) NeedsPages() bool {
	for answer := range s.probes {
		if answer.Status != nil && !safety.MayHashAtOnce(answer.Status.DBSizeInUse).Allowed() {
			return true
		}
	}
	return false
}

// IsComparisonPending reports whether a planned replacement would have to wait for a comparison.
func IsComparisonPending(c *v1alpha2.EtcdCluster, now time.Time) bool {
	requested := now
	if request := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionComparisonRequested); request != nil {
		requested = request.LastTransitionTime.Time
	}
	last := ptr.Deref(c.Status.Consistency, v1alpha2.ConsistencyCheck{}).CheckedAt
	return consistency.IsPending(requested, last.Time, now, BytesInUse(c))
}

// OutvotedIDs returns the listed members that a majority has outvoted.
func (s *State) OutvotedIDs() (ids []uint64) {
	for _, m := range s.Members {
		if m.Entry != nil && s.Marks()[m.Object.Name].Trust == copies.Outvoted {
			ids = append(ids, m.Entry.ID)
		}
	}
	return ids
}

func (s *State) buildConsistency(now time.Time) model.Consistency {
	c := model.Consistency{Pending: IsComparisonPending(s.Cluster, now)}
	groups, origins := inventory.DisputedGroups(s.Cluster), s.origins()
	for i := range groups {
		var names []string
		for _, m := range s.Members {
			if m.Entry != nil && !m.Entry.Learner && origins.GroupOf(m.Entry.ID, groups) == i {
				names = append(names, m.Object.Name)
			}
		}
		if len(names) > 0 {
			c.Groups = append(c.Groups, names)
		}
	}
	for _, m := range s.Members {
		if m.Object.Annotations[v1alpha2.AnnotationReplace] == v1alpha2.ReplaceDiverged {
			c.GivenUp = append(c.GivenUp, m.Object.Name)
		}
	}
	return c
}
