package observe

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestPauseWaitsForARunningArchiverFromTheChangeOfTheSpecOn(t *testing.T) {
	for name, tc := range map[string]struct {
		phase    corev1.PodPhase
		synced   string
		observed int64
		want     model.Archiving
	}{
		"the pause is new":              {corev1.PodRunning, "", 3, model.Archiving{Unsynced: true}},
		"it has met an earlier request": {corev1.PodRunning, "pause-2", 4, model.Archiving{Unsynced: true, Waited: time.Hour}},
		"it has met this request":       {corev1.PodRunning, "pause-4", 4, model.Archiving{}},
		"it does not run":               {corev1.PodPending, "", 4, model.Archiving{Down: true}},
	} {
		named := metav1.ObjectMeta{Namespace: "ns", Name: "demo", UID: "1", Generation: 4}
		s := &State{Cluster: &v1alpha2.EtcdCluster{ObjectMeta: named}}
		s.Cluster.Spec.Replicas, s.Cluster.Status.ObservedGeneration = new(int32(0)), tc.observed
		pod := resource.Archiver(&v1alpha2.EtcdSnapshotSchedule{ObjectMeta: named}, s.Cluster, resource.AgentIntent{})
		pod.Name, pod.Status.Phase = "archiver", tc.phase
		resource.SetNotes(pod, resource.ArchiveNotes{Synced: tc.synced})
		kubetest.Must(t, s.readArchivePods(t.Context(), kubetest.NewClient(pod)))
		if got := s.buildArchiving(time.Time{}.Add(time.Hour)); got != tc.want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

// On a dead node, an evicted archiver stays terminating until the Node returns or is deleted.
func TestTerminatingArchiverIsDownOnlyUntilItsSuccessorRuns(t *testing.T) {
	s := &State{Cluster: &v1alpha2.EtcdCluster{}}
	successor := resource.Archiver(&v1alpha2.EtcdSnapshotSchedule{}, s.Cluster, resource.AgentIntent{})
	successor.Status.Phase = corev1.PodRunning
	evicted := successor.DeepCopy()
	evicted.DeletionTimestamp = &metav1.Time{Time: time.Unix(1000, 0)}
	pending := successor.DeepCopy()
	pending.Status.Phase = corev1.PodPending
	other := successor.DeepCopy()
	other.Labels[v1alpha2.LabelSchedule] = "other"
	for name, tc := range map[string]struct {
		pods   []corev1.Pod
		isDown bool
	}{
		"no successor":           {[]corev1.Pod{*evicted}, true},
		"a pending successor":    {[]corev1.Pod{*evicted, *pending}, true},
		"a running successor":    {[]corev1.Pod{*evicted, *successor}, false},
		"another schedule's":     {[]corev1.Pod{*evicted, *other}, true},
		"another one is pending": {[]corev1.Pod{*evicted, *successor, *pending}, true},
	} {
		s.archivePods = tc.pods
		if got := s.buildArchiving(time.Unix(5000, 0)); got.Down != tc.isDown {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
