package member

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/provision"
	"github.com/cozystack/etcd-operator/internal/runtime/condition"
	"github.com/cozystack/etcd-operator/internal/storage"
)

func (s *memberState) lacksAttributes() bool {
	return !s.inMemory() && s.ownsPVC() && storage.LacksAttributes(s.member, s.pvc)
}

// modifyingCondition returns the condition VolumeModifying, or nil if there is none for the member's current spec.
func (s *memberState) modifyingCondition() *metav1.Condition {
	c := meta.FindStatusCondition(s.member.Status.Conditions, v1alpha2.ConditionVolumeModifying)
	if c == nil || c.ObservedGeneration != s.member.Generation {
		return nil
	}
	return c
}

func (s *memberState) readModification(now time.Time) provision.Modification {
	if !s.lacksAttributes() || storage.AttributesClassOf(s.pvc) == s.member.Spec.Storage.VolumeAttributesClassName {
		return provision.Modification{}
	}
	if c := s.modifyingCondition(); c != nil && c.Reason == v1alpha2.ReasonExpansionRefused {
		return provision.Modification{Needed: true, Refused: true, RefusedAgo: now.Sub(c.LastTransitionTime.Time)}
	}
	return provision.Modification{Needed: true}
}

// modifyVolume sets the member's VolumeAttributesClass in its PVC. A refusal is reported, but is not a failure of the member.
func (r *Reconciler) modifyVolume(ctx context.Context, s *memberState) error {
	class := s.member.Spec.Storage.VolumeAttributesClassName
	pvc := s.pvc.DeepCopy()
	pvc.Spec.VolumeAttributesClassName = new(class)
	switch err := kube.Patch(ctx, r.Client, s.pvc, pvc); {
	case kube.IsRefusal(err):
		s.modificationRefusal = kube.Message(err)
	case err != nil:
		return fmt.Errorf("set the VolumeAttributesClass of PersistentVolumeClaim %s: %w", s.pvc.Name, err)
	case storage.AttributesClassOf(pvc) != class:
		s.modificationRefusal = "the API server ignores volumeAttributesClassName: " +
			"it needs Kubernetes 1.34 or the feature gate VolumeAttributesClass, and no admission policy may overwrite it"
	}
	return nil
}

// setModifying sets or removes the condition VolumeModifying. Its time is that of the last refusal, or of the last change of its reason.
func (s *memberState) setModifying(conditions condition.Writer) {
	const kind = v1alpha2.ConditionVolumeModifying
	switch {
	case !s.lacksAttributes():
		conditions.Remove(kind)
	case s.modificationRefusal != "":
		conditions.Remove(kind)
		conditions.Set(kind, true, v1alpha2.ReasonExpansionRefused, s.modificationRefusal)
	case !s.modification.Refused:
		reason, message := storage.ModificationProgress(s.pvc, s.member.Spec.Storage.VolumeAttributesClassName)
		if before := s.modifyingCondition(); before == nil || before.Reason != reason {
			conditions.Remove(kind)
		}
		conditions.Set(kind, true, reason, message)
	}
}
