package cluster

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/upgrade"
)

// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdsnapshots,verbs=create
// +kubebuilder:rbac:groups=etcd-operator.cozystack.io,resources=etcdsnapshotschedules,verbs=get;list;watch

// takeSnapshot creates the EtcdSnapshot that precedes a change of the minor version.
func (r *Reconciler) takeSnapshot(ctx context.Context, s *observe.State) error {
	snapshot := s.UpgradeSnapshot(r.Now())
	if snapshot == nil {
		return nil // no destination is configured any more
	}
	if err := r.Client.Create(ctx, snapshot); err != nil && !apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("create EtcdSnapshot %s: %w", snapshot.Name, err)
	}
	return nil
}

// setUpgradeChecks sets status.rollout.checks.
func setUpgradeChecks(st *v1alpha2.EtcdClusterStatus, observed model.Cluster) {
	var checks []v1alpha2.RolloutCheck
	for _, c := range upgrade.Checks(observed) {
		checks = append(checks, v1alpha2.RolloutCheck{Name: c.Name, OK: c.OK, Message: c.Message})
	}
	if st.Rollout == nil {
		st.Rollout = &v1alpha2.RolloutStatus{}
	}
	st.Rollout.Checks = checks
	clearEmptyRollout(st)
}
