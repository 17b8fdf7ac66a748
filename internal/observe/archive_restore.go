package observe

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// addArchive adds an archive with a restore target to the recovery sources. The name includes the host only if another store has the same
// URI.
func (ro *RecoveryObserver) addArchive(at v1alpha2.SnapshotLocation, until v1alpha2.ArchiveTarget) *RecoverySource {
	at = task.FolderOf(task.Source(at))
	name := task.URI(at)
	if slices.ContainsFunc(ro.Sources, func(r *RecoverySource) bool { return r.Name == name }) {
		name = ArchiveNameWithHost(at)
	}
	return ro.addSource(name, model.InArchive, &v1alpha2.MemberRestore{Source: at, Until: &until})
}

// ArchiveNameWithHost returns a name that tells an archive from one with the same URI in another object store.
func ArchiveNameWithHost(folder v1alpha2.SnapshotLocation) string {
	return task.URI(folder) + " at " + task.HostOf(folder)
}

// addArchives adds the latest point of each archive of the current cluster ID. Its revision and time are lower bounds.
func (ro *RecoveryObserver) addArchives() {
	id := ro.cluster.Status.ClusterID
	var known []v1alpha2.SnapshotLocation
	isKnown := func(at v1alpha2.SnapshotLocation) bool {
		return slices.ContainsFunc(known, func(other v1alpha2.SnapshotLocation) bool { return task.SameLocation(at, other) })
	}
	for _, schedule := range ro.schedules {
		st := schedule.Status.Continuous
		at := schedule.Spec.Destination
		isRestorable := st != nil && st.Timeline == id && st.RestorableSince != nil
		if isRestorable && task.InBucket(at) && !isKnown(at) {
			known = append(known, at)
			ro.addLatestPoint(at, st.End)
		}
	}
	// An archive outlives its schedule, and stays behind when the destination changes. Its snapshots still show where it is.
	for _, o := range ro.snapshots {
		if at := o.Spec.Destination; ro.isUsableBaseSnapshot(o) && !isKnown(at) {
			known = append(known, at)
			ro.addLatestPoint(at, nil)
		}
	}
}

// addLatestPoint adds the latest point of an archive: the one that its schedule reports, or its newest base snapshot if that is later.
func (ro *RecoveryObserver) addLatestPoint(at v1alpha2.SnapshotLocation, reported *v1alpha2.ArchivePoint) {
	source := ro.addArchive(at, v1alpha2.ArchiveTarget{Timeline: ro.cluster.Status.ClusterID})
	source.ClusterID = ro.cluster.Status.ClusterID
	if reported != nil {
		source.Revision = reported.Revision
		source.CurrentAt = reported.Time.Time
	}
	for _, o := range slices.Backward(ro.snapshots) {
		if !ro.isUsableBaseSnapshot(o) || !task.SameLocation(o.Spec.Destination, at) {
			continue
		}
		source.Mark = ro.marks.OfSnapshot(ro.cluster, o) // a restore begins with the newest base
		if data := storage.SnapshotData(ro.cluster, o); data.Revision > source.Revision {
			source.Revision = data.Revision
			source.CurrentAt = LossBoundOf(&data).CurrentAt
		}
	}
}

// avoidBadBases completes a restore from an archive. Its snapshots may be those of any cluster in the namespace.
func avoidBadBases(ctx context.Context, from client.Reader, namespace string, r *v1alpha2.MemberRestore) error {
	if r == nil || r.Until == nil {
		return nil
	}
	var all v1alpha2.EtcdSnapshotList
	if err := from.List(ctx, &all, client.InNamespace(namespace)); err != nil && !apierrors.IsForbidden(err) { // as for a user of the plugin
		return listError(&all, err)
	}
	r.Avoid = inventory.BasesToAvoid(all.Items, r.Source)
	return nil
}

// isUsableBaseSnapshot reports whether the cluster could be restored by replaying an archive on top of o.
func (ro *RecoveryObserver) isUsableBaseSnapshot(o *v1alpha2.EtcdSnapshot) bool {
	isInArchive := intent.IsBaseSnapshot(o) && task.InBucket(o.Spec.Destination)
	return isInArchive && isRestorable(ro.cluster, o) && SnapshotObstacle(ro.cluster, o) == ""
}

// FetchedPoint returns the archive point that the fetch container of pod has restored, or nil. pod may be nil.
func FetchedPoint(pod *corev1.Pod) *v1alpha2.ArchivePoint {
	point, _ := FetchedLineage(pod)
	return point
}

// FetchedLineage is like FetchedPoint, but also returns the ancestors of that point's timeline.
func FetchedLineage(pod *corev1.Pod) (point *v1alpha2.ArchivePoint, ancestors []v1alpha2.ArchivePoint) {
	if pod == nil {
		return nil, nil
	}
	report := task.ParseReport(kube.ResultOf(pod, memberpod.FetchContainer).Exit.Message)
	return report.Point, report.Ancestors
}

// RestoredFrom returns the archive point that the members bootstrap from, or nil, and the ancestors of its timeline.
func (s *State) RestoredFrom() (point *v1alpha2.ArchivePoint, ancestors []v1alpha2.ArchivePoint) {
	for _, m := range s.Members {
		point, ancestors = FetchedLineage(m.Pod)
		if point != nil && !isRemoved(m.Object) {
			return point, ancestors
		}
	}
	return s.Cluster.Status.RestoredFrom, s.Cluster.Status.Ancestors
}

// UnencryptedDataNotice returns the fetch container's warning that it restored unencrypted objects although encryption keys are configured.
func (s *State) UnencryptedDataNotice() string {
	for _, m := range s.Members {
		if m.Pod == nil || isRemoved(m.Object) {
			continue
		}
		if report := task.ParseReport(kube.ResultOf(m.Pod, memberpod.FetchContainer).Exit.Message); report.Succeeded {
			return report.Message
		}
	}
	return ""
}

// queryFetch returns the state of the fetch container of pod. It is empty if the container does not respond.
func (o *Observer) queryFetch(ctx context.Context, pod *corev1.Pod) task.FetchState {
	if o.ReadFetch == nil || pod == nil || pod.Status.PodIP == "" || kube.ResultOf(pod, memberpod.FetchContainer).State != kube.Running {
		return task.FetchState{}
	}
	state, _ := o.ReadFetch(ctx, pod.Status.PodIP)
	return state
}

// FetchProgress describes a fetch in steps of 10 %, so that the status is rarely written. It is empty if the size is unknown.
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
