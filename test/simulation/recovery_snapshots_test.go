package simulation

import (
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// saveAndChange takes a snapshot, and then changes what its status says.
func (w *world) saveAndChange(name string, change func(*v1alpha2.EtcdSnapshotStatus)) {
	s, asked := w.requestSnapshot(name), w.clock.Now()
	w.waitFor("the snapshot is complete, and older than the next one", func() bool {
		w.must(w.store.Get(w.t.Context(), client.ObjectKeyFromObject(s), s))
		return s.Status.Phase == v1alpha2.SnapshotComplete && w.clock.Since(asked) > 5*time.Second
	})
	change(&s.Status)
	w.must(w.store.Status().Update(w.t.Context(), s))
}

func TestUnusableSnapshotsAreNamedAndOlderOnesOffered(t *testing.T) {
	w := newWorld(t, 1)
	running(1, "")(w)
	w.saveAndChange("oldest", func(*v1alpha2.EtcdSnapshotStatus) {})
	w.saveAndChange("good", func(*v1alpha2.EtcdSnapshotStatus) {})
	w.saveAndChange("wrong", func(s *v1alpha2.EtcdSnapshotStatus) {
		s.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionVerified, Status: metav1.ConditionFalse, Message: "the hash differs"}}
	})
	w.saveAndChange("full", func(s *v1alpha2.EtcdSnapshotStatus) { s.Artifact.SizeBytes = 8 << 30 })
	w.loseVolumeOf(w.members()[0].Name)

	var loss *v1alpha2.QuorumLossStatus
	w.waitFor("the status offers the newest snapshot that can be used", func() bool {
		loss = w.cluster().Status.QuorumLoss
		return loss != nil && loss.Permanent && loss.Data != nil && loss.Data.Name == "good"
	})
	for name, problem := range map[string]string{"full": "quota", "wrong": "the hash differs", "oldest": ""} {
		if !slices.ContainsFunc(loss.Others, func(d v1alpha2.RecoveryData) bool {
			return d.Name == name && strings.Contains(d.Problem, problem) && (d.Problem == "") == (problem == "")
		}) {
			t.Errorf("got the other copies %+v, want %s with the problem %q", loss.Others, name, problem)
		}
	}
}

func TestClusterOfVersion05InMemoryRecoversFromItsSnapshot(t *testing.T) {
	w := newWorld(t, 1)
	running(1, v1alpha2.StorageMediumMemory)(w)
	inheritCluster(w)
	w.waitFor("the cluster is taken over", func() bool { return isTakenOver(w) })
	w.saveAndChange("saved", func(*v1alpha2.EtcdSnapshotStatus) {})
	w.deletePod(w.members()[0].Name)
	w.waitFor("a recovery is requested", w.acceptLoss)
	w.awaitPhase(v1alpha2.RecoveryComplete)
}
