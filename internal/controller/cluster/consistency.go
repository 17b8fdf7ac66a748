package cluster

import (
	"context"

	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// recordAndPromote promotes a learner once status.copiedFrom lists the members whose database it may have copied. Usually an earlier
// reconcile has written that.
func (r *Reconciler) recordAndPromote(ctx context.Context, s *observe.State, m model.Ref) error {
	copies := s.CopiedFrom()
	if !equality.Semantic.DeepEqual(copies, s.Cluster.Status.CopiedFrom) {
		if err := r.recordStatus(ctx, s, func(st *v1alpha2.EtcdClusterStatus) { st.CopiedFrom = copies }); err != nil {
			return err
		}
	}
	return promoteLearner(ctx, s, m)
}
