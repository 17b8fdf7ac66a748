package doctor

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// startWithoutFlags lets member b run with the defaults of etcd.
func (s *Subject) startWithoutFlags(version string) *Subject {
	s.State.Members[1].Pod.Spec.Containers = []corev1.Container{{Name: "etcd", Image: "etcd:v" + version, Command: []string{"etcd"}}}
	return s
}

func (s *Subject) limitMemory(limit string) *Subject {
	s.Cluster.Spec.Resources.Limits = corev1.ResourceList{"memory": apiresource.MustParse(limit)}
	return s
}

func TestALongLogIsReportedUntilUsersChooseItsLength(t *testing.T) {
	for version, want := range map[string][2]string{"3.5.35": {" 81 KiB", " 2 KiB"}, "3.6.16": {" 819 KiB", " 51 KiB"}} {
		s := healthy().startWithoutFlags(version).limitMemory("512Mi")
		volume, memory := logNearVolume(s), logNearMemory(s)+writeSizeLimited(s)
		if !strings.HasSuffix(volume, want[0]) || !strings.HasSuffix(memory, want[1]) {
			t.Errorf("%s: got %q and %q, want %q", version, volume, memory, want)
		}
		s.Cluster.Spec.Options = &v1alpha2.EtcdOptions{SnapshotCount: new(int64(10000)), SnapshotCatchUpEntries: new(int64(5000))}
		if got := logNearVolume(s) + logNearMemory(s) + writeSizeLimited(s); got != "" {
			t.Errorf("%s, with both options: %s", version, got)
		}
	}
}

func TestTheDefaultsFitEveryVolumeThatIsNotCalledSmall(t *testing.T) {
	for size := int64(192 << 20); size < 40<<30; size += 64 << 20 {
		s, volume := healthy(), *apiresource.NewQuantity(size, apiresource.BinarySI)
		s.Cluster.Spec.Storage.Size, s.PlannerInput.Space = volume, model.Space{Volume: size, Quota: intent.Quota(nil, volume)}
		s.State.Members[0].Pod = resource.Pod(resource.Member(s.Cluster, resource.MemberIntent{}), resource.PodIntent{})
		small, log := smallVolume(s), logNearVolume(s)
		if size < 768<<20 && !strings.HasSuffix(small, "at least 768Mi") || size >= 768<<20 && small+log != "" {
			t.Fatalf("%s: got %q and %q", &volume, small, log)
		}
	}
}

// writeOnVolume starts member b on a volume of this size, and lets it write for a day.
func (s *Subject) writeOnVolume(size string, writesPerSecond int64) *Subject {
	volume := apiresource.MustParse(size)
	s.Cluster.Spec.Storage.Size = volume
	s.PlannerInput.Space = model.Space{Volume: volume.Value(), Quota: intent.Quota(s.Cluster.Spec.Options, volume)}
	pod := resource.Pod(resource.Member(s.Cluster, resource.MemberIntent{}), resource.PodIntent{})
	s.State.Members[1].Pod = pod
	s.measure(func(m *etcd.Measurements) {
		m.RaftSnapshots = writesPerSecond * 86400 / memberpod.LogLimitsOf(pod).OnVolume
	})
	return s
}

func TestFrequentRaftSnapshotsEndOnTheAdvisedVolume(t *testing.T) {
	for writes, size := range map[int64]string{500: "4Gi", 1500: "8Gi", 50_000: "32Gi"} {
		s := healthy().writeOnVolume("1Gi", writes)
		if got := evidenceOf(Examine(s), "FrequentRaftSnapshots"); !strings.Contains(got, "a volume of "+size) {
			t.Errorf("%d writes a second: got %q, want %s", writes, got, size)
		}
		s.writeOnVolume(size, writes)
		if got := frequentRaftSnapshots(s) + logNearVolume(s); got != "" {
			t.Errorf("%d writes a second on %s: %s", writes, size, got)
		}
	}
}

func TestRaftSnapshotsAreReportedOnlyIfTheDefaultDelaysWrites(t *testing.T) {
	chosen, inMemory := healthy(), healthy()
	chosen.Cluster.Spec.Options = &v1alpha2.EtcdOptions{SnapshotCount: new(int64(100))}
	inMemory.Cluster.Spec.Storage.Medium = v1alpha2.StorageMediumMemory
	for s, writes := range map[*Subject]int64{healthy(): 100, chosen: 5000, inMemory: 5000} {
		if got := frequentRaftSnapshots(s.writeOnVolume("1Gi", writes)); got != "" {
			t.Error(got)
		}
	}
}
