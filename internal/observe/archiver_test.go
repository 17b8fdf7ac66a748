package observe

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestPauseWaitsForARunningArchiverFromTheChangeOfTheSpecOn(t *testing.T) {
	for name, tc := range map[string]struct {
		phase    corev1.PodPhase
		synced   string
		observed int64
		want     plan.Archiving
	}{
		"the pause is new":              {corev1.PodRunning, "", 3, plan.Archiving{Unsynced: true}},
		"it has met an earlier request": {corev1.PodRunning, "pause-2", 4, plan.Archiving{Unsynced: true, Waited: time.Hour}},
		"it has met this request":       {corev1.PodRunning, "pause-4", 4, plan.Archiving{}},
		"it does not run":               {corev1.PodPending, "", 4, plan.Archiving{Down: true}},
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
