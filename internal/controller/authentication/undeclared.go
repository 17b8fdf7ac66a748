package authentication

import (
	"context"
	"errors"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// mightHideAuthEnabled reports whether a user could enable authentication without the operator noticing. With mutual TLS, the operator's
// certificate authenticates it as root, so its requests would keep working.
func mightHideAuthEnabled(c *v1alpha2.EtcdCluster) bool {
	return !isStopped(c) && c.Status.ClusterID != "" && intent.StageOf(c, identity.ClientPlane) == v1alpha2.TLSMutual
}

// detectAuthEnabled sets status.authEnabled if a user has enabled authentication directly in etcd. Normal reconciles then follow.
// It probes by authenticating with an empty user name, because an AuthStatus request would add an entry to the Raft log.
func (r *Reconciler) detectAuthEnabled(ctx context.Context, c *v1alpha2.EtcdCluster) (reconcile.Result, error) {
	key := client.ObjectKeyFromObject(c)
	if left := r.idle.idleFor(ctx, key, c.Status.ClusterID, r.Now()); left > 0 {
		return reconcile.Result{RequeueAfter: left}, nil
	}
	r.idle.forget(key)
	observed, _, err := r.Observer.Observe(ctx, key)
	if err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(fmt.Errorf("read the state of the cluster: %w", err))
	}
	defer observed.Close()
	probeCtx, cancel := context.WithTimeout(ctx, etcdTimeout)
	defer cancel()
	if voter := observed.VoterClient(); voter != nil && errors.Is(voter.LogIn(probeCtx), etcd.ErrAuthFailed) {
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
