package authentication

import (
	"context"
	"errors"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// mayBeOnUnnoticed reports whether others could enable authentication without any effect on the operator, whose certificate makes it root.
func mayBeOnUnnoticed(c *v1alpha2.EtcdCluster) bool {
	return !isStopped(c) && c.Status.ClusterID != "" && resource.StageOf(c, resource.ClientPlane) == v1alpha2.TLSMutual
}

// noticeAuthentication sets status.authEnabled if others have enabled authentication. Ordinary passes follow from then on. It asks with a
// login without a name, because a request for the state of authentication would add an entry to etcd's raft log.
func (r *Reconciler) noticeAuthentication(ctx context.Context, c *v1alpha2.EtcdCluster) (reconcile.Result, error) {
	key := client.ObjectKeyFromObject(c)
	if left := r.idle.restFor(ctx, key, c.Status.ClusterID, r.Now()); left > 0 {
		return reconcile.Result{RequeueAfter: left}, nil
	}
	r.idle.forget(key)
	observed, _, err := r.Observer.Observe(ctx, key)
	if err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(fmt.Errorf("read the state of the cluster: %w", err))
	}
	defer observed.Close()
	login, cancel := context.WithTimeout(ctx, etcdTimeout)
	defer cancel()
	if voter := observed.VoterClient(); voter != nil && errors.Is(voter.LogIn(login), etcd.ErrAuthFailed) {
		after := c.DeepCopy()
		after.Status.AuthEnabled = true
		return reconcile.Result{}, kube.PatchStatus(ctx, r.Client, c, after)
	}
	if voters := r.Observer.VoterTargets(observed); len(voters) > 0 {
		r.idle.allowQuickCheck(key, r.Now(), func(ctx context.Context) bool { return r.isAuthOff(ctx, voters[0]) })
	}
	r.idle.remember(key, c.Status.ClusterID, r.Now().Add(progress.IdleDelay))
	return reconcile.Result{RequeueAfter: progress.IdleDelay}, nil
}

func (r *Reconciler) isAuthOff(ctx context.Context, at etcd.Target) bool {
	voter, err := r.Dialer.Dial(at)
	if err != nil {
		return false
	}
	defer voter.Close()
	return errors.Is(voter.LogIn(ctx), etcd.ErrAuthOff)
}
