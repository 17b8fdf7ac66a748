package observe

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// addArchive adds a point of an archive to the sources of a recovery.
func (s *State) addArchive(at v1alpha2.SnapshotLocation, until v1alpha2.ArchiveTarget) *RecoverySource {
	at = task.FolderOf(task.Source(at))
	return s.addSource(task.URI(at), plan.InArchive, &v1alpha2.MemberRestore{Source: at, Until: &until})
}

// addArchives adds the end of each archive of the present data. Its revision and time are those that it reaches at least.
func (s *State) addArchives() {
	id := s.Cluster.Status.ClusterID
	for _, schedule := range s.schedules {
		st, at := schedule.Status.Continuous, schedule.Spec.Destination
		isListed := func(r *RecoverySource) bool { return r.Name == task.URI(task.FolderOf(at)) }
		if st == nil || st.Timeline != id || st.RestorableSince == nil || slices.ContainsFunc(s.RecoverySources, isListed) {
			continue
		}
		source := s.addArchive(at, v1alpha2.ArchiveTarget{Timeline: id})
		if source.ClusterID = id; st.End != nil {
			source.Revision, source.CurrentAt = st.End.Revision, st.End.Time.Time
		}
		s.includeBases(source)
	}
}

// includeBases extends an archive to its newest snapshot. That matters until its schedule has reported the end.
func (s *State) includeBases(source *RecoverySource) {
	for _, o := range s.snapshots {
		isBase := o.Annotations[v1alpha2.AnnotationArchiveBase] == "true" && task.URI(task.FolderOf(o.Spec.Destination)) == source.Name
		if data := resource.SnapshotData(s.Cluster, o); isBase && s.isRestorable(o) && data.Revision > source.Revision {
			source.Revision, source.CurrentAt = data.Revision, PromiseOf(&data).CurrentAt
		}
	}
}

// FetchedPoint returns the point of an archive that a Pod has fetched, or nil. pod may be nil.
func FetchedPoint(pod *corev1.Pod) *v1alpha2.ArchivePoint {
	if pod == nil {
		return nil
	}
	return task.ParseReport(kube.ResultOf(pod, resource.FetchContainer).Exit.Message).Point
}

// RestoredFrom returns the point of an archive from which the members form the cluster, or nil.
func (s *State) RestoredFrom() *v1alpha2.ArchivePoint {
	for _, m := range s.Members {
		if point := FetchedPoint(m.Pod); point != nil && !isRemoved(m.Object) {
			return point
		}
	}
	return s.Cluster.Status.RestoredFrom
}

// askFetch returns the state of the container that fetches data in a Pod. It is empty unless that container answers.
func (o *Observer) askFetch(ctx context.Context, pod *corev1.Pod) task.FetchState {
	if o.ReadFetch == nil || pod == nil || pod.Status.PodIP == "" || kube.ResultOf(pod, resource.FetchContainer).State != kube.Running {
		return task.FetchState{}
	}
	state, _ := o.ReadFetch(ctx, pod.Status.PodIP)
	return state
}

// FetchProgress describes a fetch in steps of a tenth, so that a status with this text is seldom written. It may be empty.
func FetchProgress(p v1alpha2.SnapshotProgress) string {
	if p.TotalBytes <= 0 {
		return ""
	}
	done := min(10*p.Bytes/p.TotalBytes, 10) * 10
	if p.Step == task.StepMerging {
		return fmt.Sprintf("merging the snapshot with the archived changes (%d %%)", done)
	}
	return fmt.Sprintf("downloading a snapshot of %d MiB (%d %%)", p.TotalBytes>>20, done)
}
