package resource

import (
	"cmp"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

const (
	// shortWALFiles replaces etcd's default of five 64 MB WAL files on volumes below smallVolume. They would use the space that defragmenting
	// a full database needs. etcd never purges a file that it needs for a restart.
	shortWALFiles = 2
	smallVolume   = 4 << 30
)

const maxWALsFlag = "--max-wals="

const quotaFlag = "--quota-backend-bytes="

// Quota returns the size of the database in bytes at which etcd refuses writes. If the options do not set it, half of
// the volume remains free for the WAL and for snapshots. A user can raise a quota that is used up, but a full disk
// stops etcd.
func Quota(o *v1alpha2.EtcdOptions, volume resource.Quantity) int64 {
	if o != nil && o.QuotaBackendBytes != nil {
		return cmp.Or(*o.QuotaBackendBytes, v1alpha2.DefaultQuotaBackendBytes)
	}
	return min(cmp.Or(volume.Value()/2, v1alpha2.DefaultQuotaBackendBytes), v1alpha2.DefaultQuotaBackendBytes)
}

// withVolumeDefaults returns the options with a quota and WAL limits that fit the volume, if o does not set them.
func withVolumeDefaults(volume resource.Quantity, o *v1alpha2.EtcdOptions) *v1alpha2.EtcdOptions {
	options := ptr.Deref(o, v1alpha2.EtcdOptions{})
	if options.QuotaBackendBytes == nil && !volume.IsZero() {
		options.QuotaBackendBytes = new(Quota(nil, volume))
	}
	if options.MaxWALs == nil && !volume.IsZero() && volume.Value() < smallVolume {
		options.MaxWALs = new(int32(shortWALFiles))
	}
	if options.SnapshotCount == nil && !volume.IsZero() {
		options.SnapshotCount = new(fittingSnapshotCount(volume, &options))
	}
	return &options
}

// HasShortWAL reports whether etcd in this Pod retains at most shortWALFiles WAL files.
func HasShortWAL(pod *corev1.Pod) bool {
	n, err := strconv.Atoi(flagOf(pod, maxWALsFlag))
	return err == nil && n > 0 && n <= shortWALFiles
}

// GetsShortWAL reports whether HasShortWAL is true for the next Pod of m.
func GetsShortWAL(m *v1alpha2.EtcdMember) bool {
	n := ptr.Deref(withVolumeDefaults(UsableSize(m), m.Spec.Options).MaxWALs, 0)
	return n > 0 && n <= shortWALFiles
}

// QuotaOfPod returns the quota that etcd in this Pod was started with. Without the flag, or with 0, it is etcd's
// default.
func QuotaOfPod(pod *corev1.Pod) int64 {
	if n, err := strconv.ParseInt(flagOf(pod, quotaFlag), 10, 64); err == nil && n > 0 {
		return n
	}
	return v1alpha2.DefaultQuotaBackendBytes
}
