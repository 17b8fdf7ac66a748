package observe

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// readArchivePods reads the Pods of continuous backups, but only while a step may have to wait for them.
func (s *State) readArchivePods(ctx context.Context, from client.Reader) error {
	if intent.SyncRequest(s.Cluster) == "" && !slices.ContainsFunc(s.Members, func(m *Member) bool { return m.Object.Spec.Dormant }) {
		return nil
	}
	return s.listArchivePods(ctx, from)
}

func (s *State) listArchivePods(ctx context.Context, from client.Reader) error {
	var list corev1.PodList
	err := from.List(ctx, &list, client.InNamespace(s.Cluster.Namespace), client.MatchingLabels(resource.ArchivePodLabels(s.Cluster)))
	s.archivePods = list.Items
	return listError(&list, err)
}

// buildArchiving reads the annotations that the archive controller has put on the archiver Pods. See resource.ArchiveNotes for Sealed and
// Synced.
func (s *State) buildArchiving(now time.Time) (a model.Archiving) {
	request := intent.SyncRequest(s.Cluster)
	for i := range s.archivePods {
		switch pod := &s.archivePods[i]; {
		case resource.IsFinalRevisionPod(pod):
			a.Sealed = a.Sealed || !memberpod.HasEnded(pod)
		case isRunningArchiver(pod):
			notes := resource.NotesOf(pod)
			a.Sealed = a.Sealed || notes.Sealed
			a.Unsynced = a.Unsynced || (request != "" && notes.Synced != request)
		case resource.IsArchiver(pod):
			a.Down = a.Down || !s.isReplacedArchiver(pod)
		}
	}
	if (a.Sealed || a.Unsynced) && s.Cluster.Status.ObservedGeneration == s.Cluster.Generation {
		a.Waited = timeSince(lastStepTime(s.Cluster), now)
	}
	return a
}

// isReplacedArchiver reports whether another archiver of the same schedule runs in place of a terminating one, which a dead node never
// confirms as stopped.
func (s *State) isReplacedArchiver(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp != nil && slices.ContainsFunc(s.archivePods, func(other corev1.Pod) bool {
		return isRunningArchiver(&other) && other.Labels[v1alpha2.LabelSchedule] == pod.Labels[v1alpha2.LabelSchedule]
	})
}

func isRunningArchiver(pod *corev1.Pod) bool {
	return resource.IsArchiver(pod) && pod.DeletionTimestamp == nil && pod.Status.Phase == corev1.PodRunning
}
