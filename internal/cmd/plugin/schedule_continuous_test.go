package plugin

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestScheduleSetTurnsContinuousBackupOnOnlyForABucket(t *testing.T) {
	for flags, want := range map[string]bool{"--continuous": true, "--continuous=false": false, "--keep 3": false} {
		if got := changeSchedule(t, *store.DeepCopy(), flags).Continuous != nil; got != want {
			t.Errorf("%s: continuous is %t", flags, got)
		}
	}
	env := testEnv{state: demoState(1)}
	_, err := env.run(t, "schedule", "set", "demo", "--every", "6h", "--continuous")
	if err == nil || !strings.Contains(err.Error(), "needs a bucket") {
		t.Errorf("without a bucket: %v", err)
	}
}

func TestStatusSaysWhatTheArchiveCanRestore(t *testing.T) {
	schedule, since := snapshotObjects()[4].(*v1alpha2.EtcdSnapshotSchedule), metav1.Date(2026, 3, 1, 8, 0, 0, 0, time.UTC)
	schedule.Spec.Continuous = &v1alpha2.ContinuousBackup{}
	schedule.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionArchiving, Message: "the store is down"}}
	schedule.Status.Continuous = &v1alpha2.ContinuousStatus{
		RestorableSince: &since, Gaps: make([]v1alpha2.ArchiveGap, 2), End: &v1alpha2.ArchivePoint{Time: metav1.NewTime(since.Add(time.Hour))},
	}
	env := testEnv{state: demoState(1), objects: []client.Object{schedule}}
	out, err := env.run(t, "status", "demo")
	const want = "Archive the store is down; restorable from 2026-03-01 08:00:00 UTC to 2026-03-01 09:00:00 UTC, with 2 gaps"
	if !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
		t.Errorf("%v: %s", err, out)
	}
}
