package v1alpha2

import "k8s.io/apimachinery/pkg/api/resource"

// ConditionVolumeGrowthBlocked is True while storage.maxSize is set, but the operator cannot give members more space automatically.
// It is also True while a volume cannot get storage.volumeAttributesClassName.
const ConditionVolumeGrowthBlocked = "VolumeGrowthBlocked"

// ConditionVolumeModifying (EtcdMember) is True while the member's volume lacks storage.volumeAttributesClassName. Its reasons are
// Requested, Refused and Failed, as for ConditionVolumeExpanding.
const ConditionVolumeModifying = "VolumeModifying"

// VolumeGrowth says how far the operator has enlarged a member's volume by itself. Sizes below storage.size have no effect.
type VolumeGrowth struct {
	// Requested is the size that the PersistentVolumeClaim should request.
	Requested resource.Quantity `json:"requested"`
	// Reached is the last requested size that the volume has got. The default quota and the default WAL size follow it.
	Reached resource.Quantity `json:"reached"`
}
