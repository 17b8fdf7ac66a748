package doctor

import (
	"fmt"

	"k8s.io/utils/ptr"

	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// heapGrowth is how much memory etcd takes for each byte that it keeps: Go collects garbage when the heap has doubled.
const heapGrowth = 2

// logNearVolume finds a member whose WAL can fill its volume. It assumes the largest writes, because a measurement would warn only minutes
// before all members stop. If options.snapshotCount is set, the check is skipped: the user knows the write sizes better.
func logNearVolume(s *Subject) string {
	space := s.PlannerInput.Space
	if s.State == nil || space.Volume == 0 || s.options().SnapshotCount != nil {
		return ""
	}
	available := intent.WALSpace(space.Volume, space.Quota)
	for _, m := range s.State.Members {
		// Without any space for the WAL, the checks of the volume's size have the better advice.
		if log := memberpod.LogLimitsOf(m.Pod); available > 0 && log.OnVolume*log.EntryBytes > available {
			return fmt.Sprintf("%s keeps up to %d writes in its WAL: together with a full database, they fill the volume if they "+
				"average more than %d KiB", m.Object.Name, log.OnVolume, available/log.OnVolume>>10)
		}
	}
	return ""
}

// maxRaftSnapshotRate is the number of Raft snapshots a second from which they are reported. Each one needs several fsyncs.
const maxRaftSnapshotRate = 3

// frequentRaftSnapshots finds a default snapshotCount that slows writes. It advises a larger volume, because with a higher count alone,
// large writes could fill the volumes of all members.
func frequentRaftSnapshots(s *Subject) string {
	options := ptr.Deref(intent.OptionsOf(s.Cluster), v1alpha2.EtcdOptions{})
	if s.State == nil || options.SnapshotCount != nil || s.Cluster.Spec.Storage.Medium == v1alpha2.StorageMediumMemory {
		return ""
	}
	for _, m := range s.State.Members {
		measured := s.Measurements[m.Object.Name]
		rate := float64(measured.RaftSnapshots) / s.uptime(measured).Seconds()
		if m.Pod == nil || rate < maxRaftSnapshotRate {
			continue
		}
		count := memberpod.LogLimitsOf(m.Pod).OnVolume
		writesPerSecond := int64(rate * float64(count))
		if volume, higher := intent.VolumeForSnapshotCount(intent.NewVolumeSize(s.Cluster), &options, writesPerSecond); higher > count {
			return fmt.Sprintf("writes wait for %.0f Raft snapshots a second on %s, because its default snapshotCount is %d; "+
				"a volume of %s allows %d", rate, m.Object.Name, count, &volume, higher)
		}
	}
	return ""
}

// ordinaryWrite is a generous average size, in bytes, for writes of configuration, locks and Kubernetes objects.
const ordinaryWrite = 16 << 10

// logNearMemory finds a memory limit that even ordinary writes can exceed. The operator does not shorten the in-memory Raft log itself,
// because a follower that falls behind it needs a copy of the whole database.
func logNearMemory(s *Subject) string {
	if average, message := s.WriteSizeLimit(); average < ordinaryWrite {
		return message
	}
	return ""
}

func writeSizeLimited(s *Subject) string {
	if average, message := s.WriteSizeLimit(); average >= ordinaryWrite {
		return message
	}
	return ""
}

// WriteSizeLimit returns the average size of writes above which the Raft log exceeds the memory limit. The message is empty if the largest
// writes fit, or if users have chosen the length of the Raft log.
func (s *Subject) WriteSizeLimit() (average int64, message string) {
	available := s.memoryWithoutData() / heapGrowth
	entries := int64(0)
	if s.State == nil || available <= 0 || s.options().SnapshotCatchUpEntries != nil {
		return 0, ""
	}
	for _, m := range s.State.Members {
		if log := memberpod.LogLimitsOf(m.Pod); log.InMemory*log.EntryBytes > available {
			entries = max(entries, log.InMemory)
		}
	}
	if entries == 0 {
		return 0, ""
	}
	average = available / entries
	return average, fmt.Sprintf("members keep up to %d writes in memory: these exceed the limit of %s if they average more than %d KiB",
		entries, s.memoryLimit(), average>>10)
}

func dataNearMemory(s *Subject) string {
	if limit := s.memoryLimit(); !limit.IsZero() && s.memoryWithoutData() <= 0 {
		return fmt.Sprintf("the data may take %s of memory, which leaves nothing for etcd within its limit of %s", &s.Cluster.Spec.Storage.Size,
			limit)
	}
	return ""
}

func (s *Subject) memoryLimit() *apiresource.Quantity {
	limits := intent.ResourcesOf(s.Cluster).Limits
	return limits.Memory()
}

// memoryWithoutData returns the memory limit, minus the size of an in-memory volume. Without a limit, it is 0 or less.
func (s *Subject) memoryWithoutData() int64 {
	spec := &s.Cluster.Spec
	if spec.Storage.Medium == v1alpha2.StorageMediumMemory {
		return s.memoryLimit().Value() - spec.Storage.Size.Value()
	}
	return s.memoryLimit().Value()
}

func (s *Subject) options() v1alpha2.EtcdOptions {
	return ptr.Deref(s.Cluster.Spec.Options, v1alpha2.EtcdOptions{})
}
