package cluster

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/lifecycle"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
)

// checkRefusal retries a rollout that Kubernetes had rejected, if a dry run of a new member passes. Any failed dry run only postpones the
// retry: an error would block every repair while a webhook is down.
func (r *Reconciler) checkRefusal(ctx context.Context, s *observe.State, observed model.Cluster) error {
	err := r.dryRunMember(ctx, s, observed)
	if err == nil || kube.IsDryRunUnsupported(err) {
		return r.recordRollout(ctx, s, func(rollout *v1alpha2.RolloutStatus) { rollout.Failed = nil })
	}
	return r.recordRollout(ctx, s, func(rollout *v1alpha2.RolloutStatus) {
		rollout.Failed.Message = observe.OneLine(kube.Message(err)) + resource.RefusalHint(kube.Message(err))
		rollout.Failed.RetryTime = &metav1.Time{Time: r.Now().Add(lifecycle.RefusedRetry)}
	})
}

// dryRunMember checks whether Kubernetes would admit the PVC and Pod of a new member. An exceeded quota is ignored if deleting a spare or a
// previous cluster's Pod would free enough of it.
func (r *Reconciler) dryRunMember(ctx context.Context, s *observe.State, observed model.Cluster) error {
	m := resource.Member(s.Rollout(observed.RolloutChoice).Requested(), resource.MemberIntent{Ordinal: s.LastOrdinal + 1})
	m.UID = s.Cluster.UID // Kubernetes refuses an owner without one
	if m.Spec.Storage.Medium != v1alpha2.StorageMediumMemory {
		if err := r.Client.Create(ctx, resource.PVC(m), client.DryRunAll); err != nil {
			return err
		}
	}
	err := r.Client.Create(ctx, resource.Pod(m, r.podIntent(s.Cluster)), client.DryRunAll)
	deletable := slices.Clone(s.PreviousPods)
	for _, spare := range s.Spares {
		deletable = append(deletable, spare.Pod)
	}
	freesQuota := func(pod *corev1.Pod) bool { return pod != nil && kube.FitsInPlaceOf(pod, kube.Message(err)) }
	if err != nil && slices.ContainsFunc(deletable, freesQuota) {
		return nil
	}
	return err
}

func (r *Reconciler) podIntent(c *v1alpha2.EtcdCluster) resource.PodIntent {
	return resource.PodIntent{
		ShutdownDelay: r.ShutdownDelay,
		OperatorImage: r.OperatorImage, EtcdRepository: r.EtcdRepository, PlatformUserIDs: r.PlatformUserIDs, Proxy: r.Proxy,
		EtcdImages: intent.ClusterImages(r.EtcdImages, c),
	}
}

func (r *Reconciler) setWriteRefused(c *v1alpha2.EtcdCluster) {
	message := observe.OneLine(r.Refusals.Of(client.ObjectKeyFromObject(c)))
	conditions := condition.NewWriter(&c.Status.Conditions, c.Generation, r.Now())
	conditions.SetWhile(v1alpha2.ConditionWriteRefused, message != "", reasons.WriteRefused, message)
}
