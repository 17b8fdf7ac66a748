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
	// minSnapshotCount limits the cost of Raft snapshots: each one needs several fsyncs.
	minSnapshotCount = 100
	// walOverhead is the size of three WAL files: the oldest and the newest, which are only partly used, and the preallocated one.
	walOverhead = 3 * 64 << 20
)

const snapshotCountFlag = "--snapshot-count="

// The defaults of etcd.
const (
	etcdSnapshotCount   = 10_000
	etcd35SnapshotCount = 100_000
	etcdCatchUpEntries  = 5000
	etcdRequestBytes    = 1536 << 10
	etcdTrimInterval    = 100 // since 3.6, etcd trims the in-memory Raft log after this many entries; 3.5 does so with each snapshot
)

// WALSpace returns the bytes that remain for WAL entries when the database is at its quota.
func WALSpace(volume, quota int64) int64 { return max(volume-quota-walOverhead, 0) }

// fittingSnapshotCount returns how many maximum-size writes fit into half of WALSpace. etcd releases WAL files only after --snapshot-count
// writes, whatever their size. The other half is for released files, which etcd purges only every 30 seconds.
func fittingSnapshotCount(volume resource.Quantity, o *v1alpha2.EtcdOptions) int64 {
	largest := cmp.Or(ptr.Deref(o.MaxRequestBytes, 0), etcdRequestBytes)
	return min(max(WALSpace(volume.Value(), Quota(o, volume))/2/largest, minSnapshotCount), etcdSnapshotCount)
}

// VolumeForSnapshotCount doubles a volume until its default snapshotCount reaches wanted, or etcd's default. It also returns that count.
func VolumeForSnapshotCount(volume resource.Quantity, o *v1alpha2.EtcdOptions, wanted int64) (resource.Quantity, int64) {
	const largest = 1 << 40
	for volume.Sign() > 0 && volume.Value() < largest && fittingSnapshotCount(volume, o) < min(wanted, etcdSnapshotCount) {
		volume = *resource.NewQuantity(2*volume.Value(), volume.Format)
	}
	return volume, fittingSnapshotCount(volume, o)
}

// LogLimits bound the length of a member's Raft log, in the WAL and in memory.
type LogLimits struct {
	OnVolume, InMemory int64 // numbers of entries
	EntryBytes         int64 // size of the largest entry
}

// LogLimitsOf returns the limits that etcd in this Pod was started with. They are 0 if the Pod has no etcd.
func LogLimitsOf(pod *corev1.Pod) LogLimits {
	if pod == nil || len(etcdCommand(pod)) == 0 {
		return LogLimits{}
	}
	number := func(flag string) int64 {
		n, _ := strconv.ParseInt(flagOf(pod, flag), 10, 64) // 0 without the flag
		return n
	}
	count, trim := cmp.Or(number(snapshotCountFlag), etcdSnapshotCount), int64(etcdTrimInterval)
	if minorOf(VersionOf(pod)) == "3.5" {
		count = cmp.Or(number(snapshotCountFlag), etcd35SnapshotCount)
		trim = count
	}
	catchUp := cmp.Or(number("--snapshot-catchup-entries="), number("--experimental-snapshot-catchup-entries="), etcdCatchUpEntries)
	return LogLimits{OnVolume: count, InMemory: catchUp + trim, EntryBytes: cmp.Or(number("--max-request-bytes="), etcdRequestBytes)}
}
