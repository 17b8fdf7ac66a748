package resource

import (
	"strconv"

	corev1 "k8s.io/api/core/v1"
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

// UsableSize returns the size that the defaults of m's etcd follow. A request of the operator does not count until the storage has granted
// it: otherwise the quota would no longer protect a volume that fails to grow.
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

// StorageLike returns the storage for a new cluster that has to hold the data of c.
func StorageLike(c *v1alpha2.EtcdCluster) v1alpha2.StorageSpec {
	s := *c.Spec.Storage.DeepCopy()
	if s.Size = NewVolumeSize(c); s.MaxSize != nil && s.MaxSize.Cmp(s.Size) < 0 {
		s.MaxSize = new(s.Size)
	}
	return s
}

// growthOfNewMember is no part of a template, so that growth neither starts a rollout nor is rolled back.
func growthOfNewMember(c *v1alpha2.EtcdCluster) *v1alpha2.VolumeGrowth {
	size := NewVolumeSize(c)
	if size.Equal(c.Spec.Storage.Size) {
		return nil
	}
	return &v1alpha2.VolumeGrowth{Requested: size, Reached: size}
}

// LacksGrowth reports whether the volumes of c have grown beyond that of m.
func LacksGrowth(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) bool {
	g := growthOfNewMember(c)
	return g != nil && g.Reached.Cmp(UsableSize(m)) > 0
}

// Growth returns the record of two sizes in bytes.
func Growth(requested, reached int64) *v1alpha2.VolumeGrowth {
	return &v1alpha2.VolumeGrowth{
		Requested: *resource.NewQuantity(requested, resource.BinarySI), Reached: *resource.NewQuantity(reached, resource.BinarySI),
	}
}

// MaxWALBytes returns the bytes that the write-ahead log of a Pod's etcd takes with the largest writes, or 0 without a Pod.
func MaxWALBytes(pod *corev1.Pod) int64 {
	const fileBytes, beyondAnyVolume = 64 << 20, 1 << 60
	limits := LogLimitsOf(pod)
	if limits.EntryBytes == 0 {
		return 0
	}
	files, _ := strconv.ParseInt(flagOf(pod, maxWALsFlag), 10, 32) // 0 without the flag
	return max(min(limits.OnVolume, beyondAnyVolume/limits.EntryBytes)*limits.EntryBytes+walOverhead, (files+1)*fileBytes)
}
