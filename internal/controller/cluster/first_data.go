package cluster

import (
	"context"
	"errors"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// checkFirstDataIsKept fails if an older CRD would prune the choice from the status. The cluster would then start with other data, or none.
func (r *Reconciler) checkFirstDataIsKept(ctx context.Context, c *v1alpha2.EtcdCluster) error {
	chosen := resource.FirstDataOf(c)
	if chosen == nil || (chosen.Restore == nil && resource.BootstrapOf(c) == nil) {
		return nil
	}
	trial := c.DeepCopy()
	trial.Status.FirstData = chosen
	if err := r.Client.Status().Patch(ctx, trial, client.MergeFrom(c), client.DryRunAll); err != nil && !kube.IsDryRunUnsupported(err) {
		return fmt.Errorf("record the first data: %w", err)
	}
	if trial.Status.FirstData == nil {
		return errors.New("the CRD of EtcdCluster lacks status.firstData: upgrade the CRDs")
	}
	return nil
}

// stopPreviousMember deletes an orphaned member only if Kubernetes would accept the first new one. Nothing can start an orphan again.
func (r *Reconciler) stopPreviousMember(ctx context.Context, s *observe.State, name string) error {
	if err := r.checkFirstDataIsKept(ctx, s.Cluster); err != nil {
		return err
	}
	if err := r.dryRunMember(ctx, s); err != nil && !kube.IsDryRunUnsupported(err) {
		return fmt.Errorf("it keeps running, because Kubernetes would refuse the first new member: %w", err)
	}
	return r.deleteMember(ctx, s.FindPreviousMember(name))
}
