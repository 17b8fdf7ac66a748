package member

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/provision"
)

// A step that was planned from the cache is confirmed against the API server. To save requests, common steps read again only the objects
// that they depend on.

// confirmPartially plans again with partialReader. It returns a nil state if a full read is needed: the step has no such reader, a failure
// is involved, or another step is now due.
func (r *Reconciler) confirmPartially(
	ctx context.Context, req reconcile.Request, cached *memberState, next provision.Decision,
) (*memberState, provision.Decision) {
	from := r.partialReader(next.Step)
	if from == nil || cached.involvesFailure(next) {
		return nil, next
	}
	s, confirmed, err := r.decide(ctx, from, req)
	if err != nil || s.involvesFailure(confirmed) || (confirmed.Step != next.Step && confirmed.Step != provision.Nothing) {
		return nil, next
	}
	s.isPartlyCached = true
	return s, confirmed
}

// partialReader returns a reader that takes from the cache what a step does not depend on. It returns nil if the step needs everything
// from the API server.
func (r *Reconciler) partialReader(step provision.Step) client.Reader {
	switch step {
	case provision.LabelPod, provision.LabelVolume: // labels follow from the EtcdMember, and the write fails if its object has changed
		return kube.ReaderByType(r.Client, r.APIReader, &v1alpha2.EtcdMember{})
	case provision.CreateVolume, provision.CreateGrantedPod, provision.UseGrant, provision.ReleasePod:
		// Peers and certificates only go into annotations, which LabelPod corrects.
		return kube.ReaderByType(r.APIReader, r.Client, &corev1.PodList{}, &corev1.Secret{}, &corev1.ConfigMap{})
	default:
		return nil
	}
}

// involvesFailure reports whether a failure may begin or end in this reconcile.
func (s *memberState) involvesFailure(next provision.Decision) bool {
	return next.Failure != "" || s.placement.needsAttention() || s.hasFailure()
}
