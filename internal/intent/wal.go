package intent

import (
	"cmp"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

const (
	// minSnapshotCount limits the cost of Raft snapshots: each one needs several fsyncs.
	minSnapshotCount = 100
	// WalOverhead is the size of three WAL files: the oldest and the newest, which are only partly used, and the preallocated one.
	WalOverhead = 3 * 64 << 20
)

// The defaults of etcd.
const (
	EtcdSnapshotCount   = 10_000
	Etcd35SnapshotCount = 100_000
	EtcdCatchUpEntries  = 5000
	EtcdRequestBytes    = 1536 << 10
	EtcdTrimInterval    = 100 // since 3.6, etcd trims the in-memory Raft log after this many entries; 3.5 does so with each snapshot
)

// WALSpace returns the bytes that remain for WAL entries when the database is at its quota.
func WALSpace(volume, quota int64) int64 { return max(volume-quota-WalOverhead, 0) }

// fittingSnapshotCount returns how many maximum-size writes fit into half of WALSpace. etcd releases WAL files only after --snapshot-count
// writes, whatever their size. The other half is for released files, which etcd purges only every 30 seconds.
func fittingSnapshotCount(volume resource.Quantity, o *v1alpha2.EtcdOptions) int64 {
	largest := cmp.Or(ptr.Deref(o.MaxRequestBytes, 0), EtcdRequestBytes)
	return min(max(WALSpace(volume.Value(), Quota(o, volume))/2/largest, minSnapshotCount), EtcdSnapshotCount)
}

// VolumeForSnapshotCount doubles a volume until its default snapshotCount reaches wanted, or etcd's default. It also returns that count.
func VolumeForSnapshotCount(volume resource.Quantity, o *v1alpha2.EtcdOptions, wanted int64) (resource.Quantity, int64) {
	const largest = 1 << 40
	for volume.Sign() > 0 && volume.Value() < largest && fittingSnapshotCount(volume, o) < min(wanted, EtcdSnapshotCount) {
		volume = *resource.NewQuantity(2*volume.Value(), volume.Format)
	}
	return volume, fittingSnapshotCount(volume, o)
}
