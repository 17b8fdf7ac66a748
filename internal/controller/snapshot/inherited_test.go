package snapshot

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// inheritedSnapshot returns a function that gives an EtcdSnapshot a status as version 0.5 of the operator writes it.
func inheritedSnapshot(phase v1alpha2.SnapshotPhase, ready metav1.ConditionStatus, reason string) func(*v1alpha2.EtcdSnapshot) {
	return func(s *v1alpha2.EtcdSnapshot) {
		s.Status = v1alpha2.EtcdSnapshotStatus{Phase: phase, Conditions: []metav1.Condition{{
			Type: "Ready", Status: ready, Reason: reason, ObservedGeneration: 1, LastTransitionTime: metav1.NewTime(noon.Add(-48 * time.Hour)),
		}}}
		if phase == v1alpha2.SnapshotComplete {
			s.Status.Artifact = &v1alpha2.SnapshotArtifact{URI: "s3://backup/prod/now.db", SizeBytes: 5 << 20, Checksum: "sha256:abc"}
		}
	}
}

// inheritedJob creates the Job with which version 0.5 of the operator takes the snapshot.
func (w *world) inheritedJob() {
	w.t.Helper()
	owner := metav1.NewControllerRef(w.snapshot(), v1alpha2.GroupVersion.WithKind("EtcdSnapshot"))
	kubetest.Must(w.t, w.store.Create(w.t.Context(), &batchv1.Job{
		Namespace: "ns", Name: "now-snapshot", UID: "j1", Labels: map[string]string{v1alpha2.LabelCluster: "demo"},
		OwnerReferences: []metav1.OwnerReference{*owner}}))
}

func TestAFinishedSnapshotOfVersion05StaysAsItIs(t *testing.T) {
	for _, before := range []func(*v1alpha2.EtcdSnapshot){
		inheritedSnapshot(v1alpha2.SnapshotComplete, metav1.ConditionTrue, "SnapshotStored"),
		inheritedSnapshot(v1alpha2.SnapshotFailed, metav1.ConditionFalse, "JobFailed"),
	} {
		w := newWorld(t, before)
		want := w.snapshot().Status
		want.ObservedGeneration, want.CompletedAt = 1, &want.Conditions[0].LastTransitionTime
		w.settle()
		w.advance(2 * time.Hour)
		if diff := cmp.Diff(want, w.snapshot().Status); diff != "" {
			t.Errorf("%s (-want +got):\n%s", want.Phase, diff)
		}
		w.expectJobs()
		if events := w.takeEventReasons(); len(events) > 0 {
			t.Errorf("%s: Events are %q", want.Phase, events)
		}
	}
}

// The operator waits for the running Job of version 0.5 (now-snapshot) to end, and then takes the snapshot with its own Job (now-1).
func TestARunningSnapshotOfVersion05IsTakenAgain(t *testing.T) {
	w := newWorld(t, inheritedSnapshot(v1alpha2.SnapshotStarted, metav1.ConditionFalse, "JobCreated"))
	w.inheritedJob()
	w.pod("now-snapshot", corev1.PodStatus{Phase: corev1.PodRunning})
	w.settle()
	w.expectStatus(v1alpha2.SnapshotStarted, "Saving", "waiting for Job now-snapshot")
	w.expectJobs("now-snapshot")
	w.endJob("now-snapshot", batchv1.JobComplete, "")
	w.advance(2 * time.Second)
	w.expectJobs("now-1", "now-snapshot")
	w.endAgent("now-1", successReport())
	w.settle()
	w.expectStatus(v1alpha2.SnapshotComplete, "Complete")
}

func TestAWaitingJobOfVersion05IsRemoved(t *testing.T) {
	for _, phase := range []v1alpha2.SnapshotPhase{v1alpha2.SnapshotPending, v1alpha2.SnapshotStarted} {
		w := newWorld(t, inheritedSnapshot(phase, metav1.ConditionFalse, "JobRunning"))
		w.inheritedJob()
		w.pod("now-snapshot", waitingAgent("ImagePullBackOff", "no such image"))
		w.settle()
		w.expectJobs("now-1")
	}
}

// The operator takes over a cluster that version 0.5 created by converting its objects. The snapshot must wait for the end of that.
func TestASnapshotWaitsUntilItsClusterIsTakenOver(t *testing.T) {
	w := newWorld(t, nil)
	c, m := &v1alpha2.EtcdCluster{}, &v1alpha2.EtcdMember{}
	w.change(c, "demo", func() {})
	w.change(m, "demo-a", func() {
		// Without a peer URL in its spec, this member looks like one of version 0.5.
		m.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(c, v1alpha2.GroupVersion.WithKind("EtcdCluster"))}
	})
	w.settle()
	w.expectStatus(v1alpha2.SnapshotPending, v1alpha2.ReasonClusterNotReady, "adopting EtcdCluster demo from version 0.5")
	w.expectJobs()
	w.change(m, "demo-a", func() {
		// The member is converted, but the take-over of the cluster is not complete yet.
		m.Spec.PeerURL, m.Spec.DataDirectory, m.Spec.HeadlessService = "http://a", ".", "demo-headless"
	})
	w.advance(3 * time.Second)
	w.expectJobs()
	w.change(c, "demo", func() { c.Status.TakeOver = &v1alpha2.TakeOverStatus{Phase: v1alpha2.TakeOverComplete} })
	w.advance(3 * time.Second)
	if _, given := w.taskOf("now-1"); given.Endpoints[0].URL != "http://demo-a.demo-headless.ns.svc:2379" {
		t.Errorf("the agent has the endpoints %+v", given.Endpoints)
	}
}
