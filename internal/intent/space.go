package intent

import (
	"cmp"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

const (
	// ShortWALFiles replaces etcd's default of five 64 MB WAL files on volumes below smallVolume. They would use the space that defragmenting
	// a full database needs. etcd never purges a file that it needs for a restart.
	ShortWALFiles = 2
	smallVolume   = 4 << 30
)

// Quota returns the size of the database in bytes at which etcd refuses writes. If the options do not set it, half of
// the volume remains free for the WAL and for snapshots. A user can raise a quota that is used up, but a full disk
// stops etcd.
func Quota(o *v1alpha2.EtcdOptions, volume resource.Quantity) int64 {
	if o != nil && o.QuotaBackendBytes != nil {
		return cmp.Or(*o.QuotaBackendBytes, v1alpha2.DefaultQuotaBackendBytes)
	}
	return min(cmp.Or(volume.Value()/2, v1alpha2.DefaultQuotaBackendBytes), v1alpha2.DefaultQuotaBackendBytes)
}

// WithVolumeDefaults returns the options with a quota and WAL limits that fit the volume, if o does not set them.
func WithVolumeDefaults(volume resource.Quantity, o *v1alpha2.EtcdOptions) *v1alpha2.EtcdOptions {
	options := ptr.Deref(o, v1alpha2.EtcdOptions{})
	if options.QuotaBackendBytes == nil && !volume.IsZero() {
		options.QuotaBackendBytes = new(Quota(nil, volume))
	}
	if options.MaxWALs == nil && !volume.IsZero() && volume.Value() < smallVolume {
		options.MaxWALs = new(int32(ShortWALFiles))
	}
	if options.SnapshotCount == nil && !volume.IsZero() {
		options.SnapshotCount = new(fittingSnapshotCount(volume, &options))
	}
	return &options
}

// GetsShortWAL reports whether HasShortWAL is true for the next Pod of m.
func GetsShortWAL(m *v1alpha2.EtcdMember) bool {
	n := ptr.Deref(WithVolumeDefaults(UsableSize(m), m.Spec.Options).MaxWALs, 0)
	return n > 0 && n <= ShortWALFiles
}
