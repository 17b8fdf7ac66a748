package member

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
)

// removeLegacyFinalizer removes the finalizer of version 0.5 of the operator from a deleted EtcdMember, because that version may no longer
// run. If the cluster stays, removeLegacyFinalizer first labels the volume: once the EtcdMember is gone, only the labels show whose data
// the volume holds.
//
// A member of version 0.5 that is not adopted yet keeps the finalizer while its cluster exists, because the member first has to be
// removed from etcd. It is checked again later: when a namespace is deleted, a member may be deleted before its cluster.
func (r *Reconciler) removeLegacyFinalizer(ctx context.Context, key types.NamespacedName) (reconcile.Result, error) {
	s, err := readState(ctx, r.APIReader, key)
	if err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if !identity.HasPendingLegacyFinalizer(s.member) {
		return reconcile.Result{}, nil
	}
	if !s.mayRemoveFinalizer() {
		return reconcile.Result{RequeueAfter: requeue.MaxDelay}, nil
	}
	if volume := s.planVolume(); !s.isClusterGone() && volume.Ours && !volume.SetAside && !volume.Labelled {
		if err := r.labelVolume(ctx, s); err != nil {
			return reconcile.Result{}, err
		}
		return reconcile.Result{RequeueAfter: progress.CacheDelay}, nil
	}
	before := s.member.DeepCopy()
	identity.RemoveLegacyFinalizer(s.member)
	if err := client.IgnoreNotFound(kube.Patch(ctx, r.Client, before, s.member)); err != nil {
		return reconcile.Result{}, fmt.Errorf("remove the finalizer from EtcdMember %s: %w", s.member.Name, err)
	}
	return reconcile.Result{}, nil
}

// mayRemoveFinalizer reports whether a deleted member may lose the finalizer now. It may if its cluster is deleted too. Otherwise this
// operator must have created or adopted the member, and the member must not be waiting for its removal from etcd.
func (s *memberState) mayRemoveFinalizer() bool {
	return s.isClusterGone() || (!identity.IsInherited(s.member) && !intent.AwaitsRemoval(s.member))
}
