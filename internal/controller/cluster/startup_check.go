package cluster

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/helperpod"
)

// The startup check starts etcd once with a new version or new options, in a separate Pod without data, before a rollout restarts the first
// member with them.

// +kubebuilder:rbac:groups="",resources=pods,verbs=create;delete

// deleteStartupCheck deletes the startup check Pod. If forced is true, Kubernetes does not wait for the node to confirm that the Pod
// has stopped.
func (r *Reconciler) deleteStartupCheck(ctx context.Context, s *observe.State, forced bool) error {
	if forced {
		return helperpod.ForceDelete(ctx, r.Client, s.StartupCheck)
	}
	return helperpod.Delete(ctx, r.Client, s.StartupCheck)
}

// createStartupCheck creates the startup check Pod. If Kubernetes rejects the Pod or its name is in use, the
// startup check is recorded as prevented.
func (r *Reconciler) createStartupCheck(ctx context.Context, s *observe.State, observed model.Cluster) error {
	pod := resource.StartupCheck(s.Rollout(observed.RolloutChoice).Requested(), resource.StartupCheckIntent{
		OperatorImage: r.OperatorImage, EtcdRepository: r.EtcdRepository, PlatformUserIDs: r.PlatformUserIDs,
		EtcdImages: intent.DesiredImages(r.EtcdImages, s.Cluster),
	})
	err := helperpod.Create(ctx, r.Client, pod)
	if kube.IsRefusal(err) || apierrors.IsAlreadyExists(err) {
		why := observe.OneLine(kube.Message(err)) + resource.RefusalHint(kube.Message(err))
		return r.recordStartupCheck(ctx, s, observed, model.RecordStartupCheck{Result: model.StartupPrevented, Message: why})
	}
	return err
}
