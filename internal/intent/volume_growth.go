package intent

import (
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// RequestedSize returns the size that the PVC of m should request.
func RequestedSize(m *v1alpha2.EtcdMember) resource.Quantity {
	if g := m.Spec.VolumeGrowth; g != nil {
		return grownSize(m.Spec.Storage, &g.Requested)
	}
	return m.Spec.Storage.Size
}

// UsableSize returns the volume size from which the default quota and WAL limits are derived. An automatic expansion counts only once it
// has succeeded. Otherwise the quota would not protect a volume that fails to grow.
func UsableSize(m *v1alpha2.EtcdMember) resource.Quantity {
	if g := m.Spec.VolumeGrowth; g != nil {
		return grownSize(m.Spec.Storage, &g.Reached)
	}
	return m.Spec.Storage.Size
}

// NewVolumeSize returns the size of the volume that a new member of c gets.
func NewVolumeSize(c *v1alpha2.EtcdCluster) resource.Quantity {
	return grownSize(c.Spec.Storage, c.Status.GrownVolumeSize)
}

func grownSize(s v1alpha2.StorageSpec, grown *resource.Quantity) resource.Quantity {
	if grown == nil || s.Medium == v1alpha2.StorageMediumMemory || s.Size.Cmp(*grown) >= 0 {
		return s.Size
	}
	return grown.DeepCopy()
}

// StorageForRestore returns the storage for a new cluster that has to hold the data of c.
func StorageForRestore(c *v1alpha2.EtcdCluster) v1alpha2.StorageSpec {
	s := *c.Spec.Storage.DeepCopy()
	s.Size = NewVolumeSize(c)
	if s.MaxSize != nil && s.MaxSize.Cmp(s.Size) < 0 {
		s.MaxSize = new(s.Size)
	}
	return s
}

// GrowthOfNewMember gives a new member the size to which the other volumes have grown. The size is not part of the template, so growth
// neither starts a rollout nor is rolled back.
func GrowthOfNewMember(c *v1alpha2.EtcdCluster) *v1alpha2.VolumeGrowth {
	size := NewVolumeSize(c)
	if size.Equal(c.Spec.Storage.Size) {
		return nil
	}
	return &v1alpha2.VolumeGrowth{Requested: size, Reached: size}
}

// LacksGrowth reports whether the volumes of c have grown beyond the volume of m.
func LacksGrowth(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) bool {
	g := GrowthOfNewMember(c)
	return g != nil && g.Reached.Cmp(UsableSize(m)) > 0
}

// Growth returns spec.volumeGrowth for a requested and a reached size in bytes.
func Growth(requested, reached int64) *v1alpha2.VolumeGrowth {
	return &v1alpha2.VolumeGrowth{
		Requested: *resource.NewQuantity(requested, resource.BinarySI), Reached: *resource.NewQuantity(reached, resource.BinarySI),
	}
}
