package schedule

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
)

// A backup tool creates all EtcdSnapshots at once, also those whose data retention has deleted since the backup.
func TestRestoredSnapshotCountsAsFailureOnlyWithoutANewerOne(t *testing.T) {
	restored := func(age time.Duration, phase v1alpha2.SnapshotPhase) backup.ScheduledSnapshot {
		return planSnapshot(&v1alpha2.EtcdSnapshot{
			Name: string(phase), CreationTimestamp: metav1.NewTime(eight), Labels: map[string]string{"velero.io/restore-name": "prod"},
			Annotations: map[string]string{v1alpha2.AnnotationScheduledAt: eight.Add(-age).Format(time.RFC3339)},
			Status:      v1alpha2.EtcdSnapshotStatus{Phase: phase},
		})
	}
	for age, want := range map[time.Duration]int{3 * time.Hour: 0, time.Hour: 1} {
		s := backup.Schedule{Now: eight, Snapshots: []backup.ScheduledSnapshot{
			restored(age, v1alpha2.SnapshotFailed), restored(2*time.Hour, v1alpha2.SnapshotComplete),
		}}
		if got := s.Record(backup.ScheduleRecord{}).Failures; got != want {
			t.Errorf("the missing snapshot is %s old: got %d failures, want %d", age, got, want)
		}
	}
}
