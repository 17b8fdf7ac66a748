package v1alpha2

import "k8s.io/apimachinery/pkg/api/resource"

// ConditionVolumeGrowthBlocked is True while storage.maxSize is set, but the operator cannot give members more space automatically.
const ConditionVolumeGrowthBlocked = "VolumeGrowthBlocked"

// Reasons of ConditionVolumeGrowthBlocked.
const (
	ReasonVolumeLimitReached = "VolumeLimitReached"
	ReasonVolumeCannotGrow   = "VolumeCannotGrow"
	ReasonGrowthNeedsRestart = "GrowthNeedsRestart"
)

// VolumeGrowth says how far the operator has enlarged a member's volume by itself. Sizes below storage.size have no effect.
type VolumeGrowth struct {
	// Requested is the size that the PersistentVolumeClaim should request.
	Requested resource.Quantity `json:"requested"`
	// Reached is the last requested size that the volume has got. The default quota and the default WAL size follow it.
	Reached resource.Quantity `json:"reached"`
}
