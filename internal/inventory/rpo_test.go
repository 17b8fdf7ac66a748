package inventory

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// backedUp is a cluster with an hourly schedule, and a snapshot whose save began at ten.
type backedUp struct {
	v1alpha2.EtcdCluster
	snapshots []v1alpha2.EtcdSnapshot
	schedules []v1alpha2.EtcdSnapshotSchedule
}

var ten = time.Date(2027, 1, 8, 10, 0, 0, 0, time.UTC)

func newBackedUp() *backedUp {
	b := &backedUp{snapshots: make([]v1alpha2.EtcdSnapshot, 1), schedules: make([]v1alpha2.EtcdSnapshotSchedule, 1)}
	b.Status.ClusterID = "1"
	b.snapshots[0].Status = v1alpha2.EtcdSnapshotStatus{
		Phase: v1alpha2.SnapshotComplete, CompletedAt: &metav1.Time{Time: ten.Add(time.Minute)},
		Artifact: &v1alpha2.SnapshotArtifact{ClusterID: "1", Duration: &metav1.Duration{Duration: time.Minute}},
	}
	b.schedules[0].Spec.Schedule = "@hourly"
	return b
}

func (b *backedUp) record() { b.Status.Backup = BackupOf(&b.EtcdCluster, b.snapshots, b.schedules) }

func archiving(b *backedUp) {
	s := &b.schedules[0]
	s.Spec.Continuous = &v1alpha2.ContinuousBackup{}
	s.Status.Continuous = &v1alpha2.ContinuousStatus{Timeline: "1", RestorableSince: &metav1.Time{Time: ten}}
	s.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionArchiving, Status: metav1.ConditionTrue}}
}

func TestRPOIsTheAgeOfWhatCanBeRestored(t *testing.T) {
	const hourly, continuous = 75 * time.Minute, 62 * time.Second
	suspend := func(b *backedUp) { b.schedules[0].Spec.Suspend = true }
	remove := func(b *backedUp) { b.schedules = nil }
	stopAtEleven := func(b *backedUp) {
		b.schedules[0].Status.Continuous.End = &v1alpha2.ArchivePoint{Time: metav1.NewTime(ten.Add(time.Hour))}
	}
	for claim, tc := range map[string]struct {
		changes []func(*backedUp)
		want    RPO // at noon
	}{
		"a suspended schedule keeps its promise": {[]func(*backedUp){suspend}, RPO{true, 2 * time.Hour, hourly}},
		"so does a deleted one":                  {[]func(*backedUp){remove}, RPO{true, 2 * time.Hour, hourly}},
		"an archive follows":                     {[]func(*backedUp){archiving}, RPO{true, 2 * time.Second, continuous}},
		"an archive has stopped":                 {[]func(*backedUp){archiving, stopAtEleven}, RPO{true, time.Hour, continuous}},
		"an archive was just suspended":          {[]func(*backedUp){archiving, suspend}, RPO{true, 2 * time.Hour, continuous}},
		"nothing checks a deleted archive":       {[]func(*backedUp){archiving, remove}, RPO{true, 2 * time.Hour, continuous}},
		"the archive is of the timeline before a restore": {
			[]func(*backedUp){archiving, func(b *backedUp) { b.schedules[0].Status.Continuous.Timeline = "0" }},
			RPO{true, 2 * time.Hour, continuous},
		},
		"a paused cluster needs no backups": {
			[]func(*backedUp){func(b *backedUp) { b.Spec.Replicas = new(int32(0)) }}, RPO{true, 2 * time.Hour, 0},
		},
		"the snapshot has failed its verification": {[]func(*backedUp){func(b *backedUp) {
			b.snapshots[0].Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionVerified, Status: metav1.ConditionFalse}}
		}}, RPO{false, 0, hourly}},
	} {
		b := newBackedUp()
		b.record()
		for _, change := range tc.changes {
			change(b)
			b.record()
		}
		if got := RPOOf(&b.EtcdCluster, ten.Add(2*time.Hour)); got != tc.want {
			t.Errorf("%s: got %+v, want %+v", claim, got, tc.want)
		}
	}
}
