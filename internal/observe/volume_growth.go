package observe

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// growthTimeout is how long an expansion may take before the cluster reports it. Some storage drivers never report a result.
const growthTimeout = 10 * time.Minute

// setVolumeGrowth describes the volumes that the operator may expand automatically, up to spec.storage.maxSize.
func (s *State) setVolumeGrowth(c *plan.Facts, now time.Time) {
	c.VolumeGrowth.OldClass = s.memberWithOldClass()
	c.VolumeGrowth.NotModified = s.modificationProblem(now)
	if limit := s.Cluster.Spec.Storage.MaxSize; limit != nil {
		c.VolumeGrowth.Limit = limit.Value()
	}
	for i, m := range s.Members {
		if m.Object.Spec.Removal != nil || (c.VolumeGrowth.Limit == 0 && m.Object.Spec.VolumeGrowth == nil) {
			continue
		}
		v := s.growingVolume(m, now)
		if v.Capacity == 0 {
			continue
		}
		c.VolumeGrowth.Volumes = append(c.VolumeGrowth.Volumes, v)
		c.Members[i].Findings.PodBackendQuota = quotaOf(m)
	}
}

func (s *State) growingVolume(m *Member, now time.Time) model.GrowingVolume {
	size := storage.SizeOf(m.PVC, intent.RequestedSize(m.Object))
	usable := intent.UsableSize(m.Object)
	if size.Capacity.IsZero() {
		return model.GrowingVolume{}
	}
	name := className(m.PVC)
	v := model.GrowingVolume{
		Member: m.Object.Name, Usable: usable.Value(), Requested: size.Desired.Value(), Capacity: size.Capacity.Value(),
		MaxWALSize:    memberpod.MaxWALBytes(m.Pod),
		NotExpandable: name == "" || s.classes[name] == classNotExpandable || s.classes[name] == classGone,
	}
	if size.Desired.Equal(m.Object.Spec.Storage.Size) { // a user has asked for this size: see diskState
		return v
	}
	resizeNeedsRestart := size.IsTooSmall() && growsAtRestart(m, now)
	hasRoomForQuota := v.Usable <= v.Capacity // Usable comes from the EtcdMember's spec, which can be ahead of the PVC
	v.NeedsRestart = resizeNeedsRestart || (hasRoomForQuota && s.needsGrownQuota(m))
	if size.IsTooSmall() && !v.NeedsRestart {
		v.Refusal = volumeRefusal(expansionCondition(m), now)
	}
	return v
}

// needsGrownQuota reports whether m should restart to get the larger --quota-backend-bytes that its expanded volume allows. A standby
// does not wait until it is nearly full, because its restart affects no clients.
func (s *State) needsGrownQuota(m *Member) bool {
	usable := intent.UsableSize(m.Object)
	isRespondingStandby := s.standbySize > 0
	return needsQuotaOf(m, usable) || (isRespondingStandby && quotaOf(m) < intent.Quota(m.Object.Spec.Options, usable))
}

func (s *State) memberWithOldClass() string {
	for _, m := range s.Members {
		spec := &m.Object.Spec
		if spec.Removal == nil && spec.Storage.VolumeAttributesClassName != s.Cluster.Spec.Storage.VolumeAttributesClassName {
			return m.Object.Name
		}
	}
	return ""
}

// modificationProblem returns why a volume does not get its VolumeAttributesClass, or an empty string.
func (s *State) modificationProblem(now time.Time) string {
	for _, m := range s.membersAndSpares() {
		o := m.Object
		c := meta.FindStatusCondition(o.Status.Conditions, v1alpha2.ConditionVolumeModifying)
		if why := volumeRefusal(c, now); why != "" && c.ObservedGeneration == o.Generation && o.Spec.Removal == nil {
			return fmt.Sprintf("the volume of %s lacks the VolumeAttributesClass %s: %s", o.Name, o.Spec.Storage.VolumeAttributesClassName, why)
		}
	}
	return ""
}

// volumeRefusal quotes the condition of an expansion or modification that has failed or timed out.
func volumeRefusal(c *metav1.Condition, now time.Time) string {
	if c == nil || (!isExpansionRefused(c) && timeSince(c.LastTransitionTime.Time, now) < growthTimeout) {
		return ""
	}
	if c.Message == "" {
		return c.Reason
	}
	return c.Reason + ": " + c.Message
}

// GrownVolumeSize returns status.grownVolumeSize: the largest size in the status, on an EtcdMember, or of a PVC that somebody else has
// enlarged or that the cluster starts from. So it survives both a lost status and a recovery that replaces all members.
func (s *State) GrownVolumeSize() *apiresource.Quantity {
	var reached []apiresource.Quantity
	for _, m := range s.Members {
		if g := m.Object.Spec.VolumeGrowth; g != nil && g.Reached.Cmp(m.Object.Spec.Storage.Size) > 0 {
			reached = append(reached, g.Reached)
		}
		if size, ok := sizeAbove(m.PVC, intent.RequestedSize(m.Object)); ok && m.Object.Status.IsVoter {
			reached = append(reached, size)
		}
	}
	for _, pvc := range s.recovery.chosenPVCs {
		if size, ok := sizeAbove(pvc, s.Cluster.Spec.Storage.Size); ok {
			reached = append(reached, size)
		}
	}
	if recorded := s.Cluster.Status.GrownVolumeSize; recorded != nil {
		reached = append(reached, *recorded)
	}
	if len(reached) == 0 {
		return nil
	}
	return new(slices.MaxFunc(reached, func(a, b apiresource.Quantity) int { return a.Cmp(b) }))
}

// sizeAbove returns the size that a PVC requests and has, if that is above expected. More capacity than was requested does not count:
// a local disk has the size that it has.
func sizeAbove(pvc *corev1.PersistentVolumeClaim, expected apiresource.Quantity) (apiresource.Quantity, bool) {
	size := storage.SizeOf(pvc, expected)
	return size.Requested, size.Requested.Cmp(expected) > 0 && size.Capacity.Cmp(size.Requested) >= 0
}
