package observe

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

// Before the minor version changes, the operator takes a snapshot with the settings of a schedule.
// The oldest schedule is suspended, as after a move to another store. Its destination may not exist any more.
func TestUpgradeSnapshotUsesOldestActiveSchedule(t *testing.T) {
	build := kubetest.NewClientBuilder()
	for name, age := range map[string]time.Duration{"a-test": time.Hour, "nightly": 24 * time.Hour, "suspended": 48 * time.Hour} {
		o := &v1alpha2.EtcdSnapshotSchedule{}
		o.Spec.ActiveDeadlineSeconds = new(int64(7200))
		o.Namespace, o.Name, o.CreationTimestamp = "n", name, metav1.NewTime(noon.Add(-age))
		o.Spec.ClusterRef.Name, o.Spec.Suspend = "c", name == "suspended"
		o.Spec.Destination.PVC = &v1alpha2.PVCLocation{ClaimName: name}
		build.WithObjects(o)
	}
	s := &State{Cluster: &v1alpha2.EtcdCluster{Namespace: "n", Name: "c"}}
	from := build.Build()
	for range 2 { // a second read must not list the schedules twice
		if err := s.ReadSnapshots(t.Context(), from); err != nil {
			t.Fatal(err)
		}
	}
	got := s.UpgradeSnapshot(noon).Spec
	if name := got.Destination.PVC.ClaimName; name != "nightly" || len(s.schedules) != 3 {
		t.Errorf("got the destination of %s and %d schedules, want that of nightly and 3", name, len(s.schedules))
	}
	if got.ActiveDeadlineSeconds == nil || *got.ActiveDeadlineSeconds != 7200 {
		t.Error("the snapshot lacks the schedule's activeDeadlineSeconds, which a large database needs")
	}
}

func TestCopyTakesNoUpgradeSnapshotInThePrefixOfItsOriginal(t *testing.T) {
	for namespace, want := range map[string]bool{"prod": true, "staging": false} {
		o := &v1alpha2.EtcdSnapshot{Namespace: "prod", Name: "now", UID: "original"}
		o.Spec.Destination.S3 = &v1alpha2.S3Location{Bucket: "etcd", Key: "prod"}
		kubetest.Must(t, identity.RecordOrigin(o))
		o.Namespace, o.UID = namespace, "copy"
		s := stateWithNewVersion()
		s.snapshots = []*v1alpha2.EtcdSnapshot{o}
		if wanted, built := s.buildUpgradeSnapshot(noon).Wanted, s.UpgradeSnapshot(noon) != nil; wanted != want || built != want {
			t.Errorf("in %s, a snapshot is wanted: %t, and has a destination: %t", namespace, wanted, built)
		}
	}
}
