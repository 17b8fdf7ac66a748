package member

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/reasons"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// volumeSize returns the desired, requested and actual size of the member's volume. It is zero without a bound PVC.
func (s *memberState) volumeSize() storage.VolumeSize {
	if s.inMemory() || !s.ownsPVC() {
		return storage.VolumeSize{}
	}
	return storage.SizeOf(s.pvc, intent.RequestedSize(s.member))
}

// expandVolume changes the PVC to request the member's size. If the API server refuses, because of a quota or the
// StorageClass, the status reports it. That is not a failure of the member, which continues with its current volume.
func (r *Reconciler) expandVolume(ctx context.Context, s *memberState) error {
	err := r.patchObject(ctx, s.pvc, func(o client.Object) { storage.Expand(s.member, o.(*corev1.PersistentVolumeClaim)) })
	if kube.IsRefusal(err) {
		s.expansionRefusal = kube.Message(err)
		return nil
	}
	return err
}

// setExpanding sets or removes the condition that reports the expansion of the volume. A refusal stays until the API
// server accepts the request, or no expansion is needed any more.
func (s *memberState) setExpanding(conditions condition.Writer) {
	size := s.volumeSize()
	before := meta.FindStatusCondition(s.member.Status.Conditions, v1alpha2.ConditionVolumeExpanding)
	if !size.IsTooSmall() { // the volume is large enough
		conditions.Remove(v1alpha2.ConditionVolumeExpanding)
		return
	}
	c := metav1.Condition{Type: v1alpha2.ConditionVolumeExpanding, Status: metav1.ConditionTrue}
	switch {
	case s.expansionRefusal != "":
		c.Reason = v1alpha2.ReasonExpansionRefused
		c.Message = s.expansionRefusal
	case size.NeedsRequest() && before != nil && before.Reason == v1alpha2.ReasonExpansionRefused:
		c.Reason = before.Reason
		c.Message = before.Message
	case size.NeedsRequest():
		c.Reason = v1alpha2.ReasonExpansionRequested
		c.Message = "the PersistentVolumeClaim is about to request " + size.Desired.String()
	default:
		c.Reason, c.Message = storage.ExpansionProgress(s.pvc)
	}
	conditions.Put(c)
}

// recordExpansionEvent records an Event when a volume has grown, and when its expansion is refused or fails.
func (r *Reconciler) recordExpansionEvent(s *memberState, changed *v1alpha2.EtcdMember) {
	before := meta.FindStatusCondition(s.member.Status.Conditions, v1alpha2.ConditionVolumeExpanding)
	after := meta.FindStatusCondition(changed.Status.Conditions, v1alpha2.ConditionVolumeExpanding)
	switch {
	case before != nil && after == nil && s.ownsPVC():
		capacity := s.pvc.Status.Capacity[corev1.ResourceStorage]
		r.Recorder.Eventf(s.member, s.pvc, corev1.EventTypeNormal, reasons.VolumeExpanded, "Observe",
			"PersistentVolumeClaim %s now has %s", s.pvc.Name, capacity.String())
	case after == nil || (before != nil && before.Reason == after.Reason):
	case after.Reason == v1alpha2.ReasonExpansionRefused || after.Reason == v1alpha2.ReasonExpansionFailed:
		reason := reasons.VolumeExpansionFailed
		if after.Reason == v1alpha2.ReasonExpansionRefused {
			reason = reasons.VolumeExpansionRefused
		}
		r.Recorder.Eventf(s.member, s.pvc, corev1.EventTypeWarning, reason, "Observe", "%s",
			fmt.Sprintf("PersistentVolumeClaim %s: %s", s.pvc.Name, after.Message))
	}
}
