package cluster

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
)

// requestLifetime is how long one data comparison stays valid for consecutive or queued planned replacements.
const requestLifetime = time.Hour

// setConsistency sets status.copiedFrom and the condition ComparisonRequested. The condition's time says when the comparison was requested,
// which starts a timeout.
func setConsistency(s *observe.State, observed plan.Cluster, d plan.Decision, st *v1alpha2.EtcdClusterStatus, now time.Time) {
	st.CopiedFrom = s.CopiedFrom()
	request := meta.FindStatusCondition(st.Conditions, v1alpha2.ConditionComparisonRequested)
	lasts := request != nil && now.Sub(request.LastTransitionTime.Time) < requestLifetime && plan.HasPlannedReplacement(observed)
	conditions := condition.NewWriter(&st.Conditions, s.Cluster.Generation, now)
	conditions.SetWhile(v1alpha2.ConditionComparisonRequested, lasts || d.RequestsComparison, reasons.AwaitingComparison,
		"a planned replacement has requested a comparison of the members' data: see status.consistency")
}

// recordAndPromote promotes a learner once status.copiedFrom lists the members whose database it may have copied. Usually an earlier
// reconcile has written that.
func (r *Reconciler) recordAndPromote(ctx context.Context, s *observe.State, m plan.Ref) error {
	copies := s.CopiedFrom()
	if !equality.Semantic.DeepEqual(copies, s.Cluster.Status.CopiedFrom) {
		if err := r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) { st.CopiedFrom = copies }); err != nil {
			return err
		}
	}
	return promoteLearner(ctx, s, m)
}
