package schedule

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/runtime/requeue"
)

// keepTwoAndVerify keeps two snapshots, and verifies the newest one every five minutes.
func keepTwoAndVerify(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
	spec.Retention = keepLast(2)
	spec.Verify = &v1alpha2.SnapshotDrill{Period: metav1.Duration{Duration: 5 * time.Minute}}
}

// TestFifteenMinutesWithFailures takes a snapshot every minute. Meanwhile the store fails for three minutes, the operator is
// down for two, and one write fails, before or after it takes effect. In the end exactly the expected snapshots must have been
// created, verified and kept. In lists of snapshots, C means complete, F failed, V verified and I inconclusive verification.
func TestFifteenMinutesWithFailures(t *testing.T) {
	scenario := func(t *testing.T, failAt int, takesEffect bool) *world {
		w := newWorld(t, "* * * * *", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
			keepTwoAndVerify(spec)
			spec.Verify.Period.Duration = time.Minute
		})
		w.writes.FailAt, w.writes.TakesEffect = failAt, takesEffect
		storeFailsAt := eight.Add(5 * time.Minute)
		w.fails = func(due time.Time) bool {
			return !due.Before(storeFailsAt) && due.Before(storeFailsAt.Add(3*time.Minute))
		}
		w.run(9*time.Minute + 30*time.Second)
		w.now = w.now.Add(2*time.Minute + 15*time.Second) // the operator was down: the run of 8:10 is missed, that of 8:11 is late
		w.run(4*time.Minute + 10*time.Second)
		return w
	}
	undisturbed := scenario(t, -1, false)
	wantCreated := "08:01:00 08:02:00 08:03:00 08:04:00 08:05:00 08:06:00 08:07:00 08:08:00 " +
		"08:09:00 08:11:00 08:12:00 08:13:00 08:14:00 08:15:00"
	check := func(t *testing.T, w *world) {
		t.Helper()
		if created := strings.Join(w.created, " "); created != wantCreated {
			t.Errorf("created %s", created)
		}
		verified := strings.Join(slices.Compact(w.verified), " ") // while the store fails, one snapshot is verified repeatedly
		if verified != strings.Replace(wantCreated, "08:05:00 08:06:00 08:07:00 ", "", 1) {
			t.Errorf("verified %s", verified)
		}
		if existing := w.listSnapshots(); existing != "08:05F 08:06F 08:07F 08:14CV 08:15CV" {
			t.Errorf("existing %s", existing)
		}
		if deleted := strings.Join(w.deleted, " "); deleted != "08:01 08:02 08:03 08:04 08:08 08:09 08:11 08:12 08:13" {
			t.Errorf("deleted %s", deleted)
		}
		status := w.schedule().Status
		if status.LastSuccessfulSnapshot != "nightly-20260301-081500" || status.ConsecutiveFailures != 0 || status.LastVerifiedTime == nil {
			t.Errorf("status is %+v", status)
		}
	}
	check(t, undisturbed)
	if status := undisturbed.schedule().Status; status.Missed != 1 {
		t.Errorf("missed %d", status.Missed)
	}
	for write := 1; write <= len(undisturbed.writes.Log); write += 3 {
		takesEffect := write%2 == 0
		t.Run(fmt.Sprintf("write %d %s, takes effect %t", write, undisturbed.writes.Log[write-1], takesEffect), func(t *testing.T) {
			check(t, scenario(t, write, takesEffect))
		})
	}
}

func TestARunCreatesAnEtcdSnapshotAndUpdatesTheStatus(t *testing.T) {
	w := newWorld(t, "* * * * *", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
		spec.Compression, spec.ActiveDeadlineSeconds = v1alpha2.CompressionZstd, ptr.To[int64](90)
	})
	w.run(time.Minute)
	if len(w.snapshots()) != 1 {
		t.Fatalf("created %v", w.created)
	}
	s := w.snapshots()[0]
	if s.Name != "nightly-20260301-080100" || s.Labels[v1alpha2.LabelSchedule] != "nightly" || len(s.OwnerReferences) != 0 ||
		s.Annotations[v1alpha2.AnnotationScheduledAt] != "2026-03-01T08:01:00Z" || s.Spec.ClusterRef.Name != "demo" ||
		s.Spec.Destination.PVC.ClaimName != "backup" || s.Spec.Compression != v1alpha2.CompressionZstd ||
		*s.Spec.ActiveDeadlineSeconds != 90 || s.Spec.DeletionPolicy != v1alpha2.SnapshotRetain {
		t.Errorf("snapshot is %+v", s)
	}
	status := w.schedule().Status
	if status.LastScheduleTime.UTC() != eight.Add(time.Minute) || status.NextScheduleTime.UTC() != eight.Add(2*time.Minute) ||
		!slices.Equal(status.Active, []string{s.Name}) || w.conditions() != "Ready=True(NoSnapshotYet)" || status.ObservedGeneration != 1 {
		t.Errorf("status is %+v", status)
	}
	w.run(10 * time.Second)
	status = w.schedule().Status
	if len(status.Active) != 0 || status.LastSuccessfulSnapshot != s.Name || w.conditions() != "Ready=True(SnapshotComplete)" {
		t.Errorf("status is %+v", status)
	}
	if !slices.Contains(w.takeEvents(), "Normal SnapshotCreated taking the snapshot that is due at 2026-03-01T08:01:00Z") {
		t.Error("no Event")
	}
}

func TestFailuresAreReported(t *testing.T) {
	w := newWorld(t, "* * * * *", keepTwoAndVerify)
	w.fails = func(time.Time) bool { return true }
	w.run(6*time.Minute + 30*time.Second)
	status := w.schedule().Status
	if status.ConsecutiveFailures != 6 || status.LastFailure != "nightly-20260301-080600: the store does not answer" ||
		w.conditions() != "Ready=False(SnapshotFailed) Reconciling=True(SnapshotFailed)" {
		t.Errorf("%s: %+v", w.conditions(), status)
	}
	if existing := w.listSnapshots(); existing != "08:04F 08:05F 08:06F" { // the last three failed ones stay
		t.Errorf("existing %s", existing)
	}
	if strings.Join(w.deleted, " ") != "08:01 08:02 08:03" { // failed snapshots too, because they may have stored something
		t.Errorf("deleted the data of %v", w.deleted)
	}
	if n, err := testutil.GatherAndCount(w.registry, "etcd_operator_snapshot_schedule_consecutive_failures"); n != 1 || err != nil {
		t.Errorf("%d series: %v", n, err)
	}
}

func TestScheduleDeletesOnlyItsOwnSnapshots(t *testing.T) {
	w := newWorld(t, "* * * * *", keepTwoAndVerify)
	createOther := func(name string, change func(*v1alpha2.EtcdSnapshot)) {
		s := buildSnapshot(w.schedule(), eight.Add(-time.Hour))
		s.Name = name
		change(s)
		w.create(s)
		w.finish(s)
	}
	createOther("without-a-schedule", func(s *v1alpha2.EtcdSnapshot) { s.Labels = nil })
	createOther("of-another-schedule", func(s *v1alpha2.EtcdSnapshot) { s.Labels[v1alpha2.LabelSchedule] = "weekly" })
	createOther("of-another-cluster", func(s *v1alpha2.EtcdSnapshot) { s.Spec.ClusterRef.Name = "other" })
	w.run(5 * time.Minute)
	for _, name := range []string{"without-a-schedule", "of-another-schedule", "of-another-cluster"} {
		if !slices.ContainsFunc(w.snapshots(), func(s v1alpha2.EtcdSnapshot) bool { return s.Name == name }) {
			t.Errorf("%s is deleted", name)
		}
	}
	if len(w.deleted) == 0 {
		t.Error("no snapshot was deleted at all")
	}
}

func TestSnapshotIsKeptDuringARestore(t *testing.T) {
	w := newWorld(t, "* * * * *", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Retention = keepLast(2) })
	w.run(90 * time.Second)
	restored := &v1alpha2.EtcdCluster{Namespace: "ns", Name: "copy"}
	restored.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{}}
	restored.Spec.Bootstrap.Restore.SnapshotRef = new(w.schedule().Spec.ClusterRef)
	restored.Spec.Bootstrap.Restore.SnapshotRef.Name = "nightly-20260301-080100"
	w.create(restored)
	w.run(5 * time.Minute)
	if existing := w.listSnapshots(); existing != "08:01C 08:05C 08:06C" {
		t.Errorf("existing %s", existing)
	}
	restored.Status.ClusterID = "c" // the copy has formed, so it no longer needs the snapshot of 08:01
	kubetest.Must(t, w.store.Status().Update(t.Context(), restored))
	w.run(time.Minute)
	if existing := w.listSnapshots(); existing != "08:06C 08:07C" {
		t.Errorf("then existing %s", existing)
	}
}

func TestTheDeletionPolicyDecidesWhetherSnapshotsOutliveTheirSchedule(t *testing.T) {
	for policy, want := range map[v1alpha2.SnapshotDeletionPolicy]string{
		v1alpha2.SnapshotRetain: "08:01C 08:02C", v1alpha2.SnapshotDelete: "",
	} {
		t.Run(string(policy), func(t *testing.T) {
			w := newWorld(t, "* * * * *", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.DeletionPolicy = policy })
			w.run(2*time.Minute + 30*time.Second)
			kubetest.Must(t, w.store.Delete(t.Context(), w.schedule()))
			w.run(time.Minute)
			if existing := w.listSnapshots(); existing != want {
				t.Errorf("existing %q, want %q", existing, want)
			}
			if want == "" && strings.Join(w.deleted, " ") != "08:01 08:02" {
				t.Errorf("deleted the data of %v", w.deleted)
			}
			if err := w.store.Get(t.Context(), nightly, &v1alpha2.EtcdSnapshotSchedule{}); client.IgnoreNotFound(err) != nil || err == nil {
				t.Errorf("the schedule still exists: %v", err)
			}
			if n, err := testutil.GatherAndCount(w.registry); n != 0 || err != nil {
				t.Errorf("%d series are left: %v", n, err)
			}
		})
	}
}

func TestInvalidScheduleStallsUntilItIsCorrected(t *testing.T) {
	w := newWorld(t, "61 * * * *", nil)
	w.run(time.Minute)
	stalled := w.conditions()
	if !strings.Contains(stalled, "Ready=False(InvalidSchedule)") || !strings.Contains(stalled, "Stalled=True(InvalidSchedule)") {
		t.Errorf("conditions are %s", stalled)
	}
	if texts := strings.Join(w.takeEvents(), "; "); !strings.Contains(texts,
		"Warning InvalidSchedule spec.schedule: end of range (61) above") {
		t.Errorf("Events are %s", texts)
	}
	w.change(func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Schedule = "* * * * *" })
	w.run(65 * time.Second)
	if w.conditions() != "Ready=True(SnapshotComplete)" {
		t.Errorf("conditions are %s, created %v", w.conditions(), w.created)
	}
}

func TestNoSnapshotsWithoutARunningCluster(t *testing.T) {
	w := newWorld(t, "* * * * *", nil)
	kubetest.Must(t, w.store.Delete(t.Context(), &v1alpha2.EtcdCluster{Namespace: "ns", Name: "demo"}))
	w.run(3 * time.Minute)
	if len(w.created) > 0 || !strings.Contains(w.conditions(), "Ready=False(ClusterMissing)") || w.schedule().Status.Missed != 3 {
		t.Errorf("%s, created %v: %+v", w.conditions(), w.created, w.schedule().Status)
	}
	w.create(&v1alpha2.EtcdCluster{Namespace: "ns", Name: "demo",
		Spec: v1alpha2.EtcdClusterSpec{Replicas: ptr.To[int32](0)}})
	w.run(2 * time.Minute)
	if len(w.created) > 0 || w.conditions() != "Ready=True(ClusterPaused)" {
		t.Errorf("%s, created %v", w.conditions(), w.created)
	}
}

// TestMissingSecretIsReportedAtOnce checks that a missing Secret is reported before the first snapshot fails.
func TestMissingSecretIsReportedAtOnce(t *testing.T) {
	w := newWorld(t, "@daily", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
		spec.Destination = v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{
			Bucket: "backup", CredentialsSecretRef: &corev1.LocalObjectReference{Name: "s3"},
		}}
	})
	expectReady := func(reason, message string) {
		t.Helper()
		w.run(time.Minute)
		ready := meta.FindStatusCondition(w.schedule().Status.Conditions, v1alpha2.ConditionReady)
		if ready.Reason != reason || !strings.Contains(ready.Message, message) {
			t.Errorf("got %s: %s", ready.Reason, ready.Message)
		}
	}
	expectReady("SecretMissing", "Secret s3 with the credentials of the store does not exist")
	secret := &corev1.Secret{Namespace: "ns", Name: "s3", Data: map[string][]byte{"AWS_ACCESS_KEY_ID": {1}}}
	w.create(secret)
	expectReady("SecretMissing", "has no value for the key AWS_SECRET_ACCESS_KEY")
	secret.Data["AWS_SECRET_ACCESS_KEY"] = []byte{1}
	kubetest.Must(t, w.store.Update(t.Context(), secret))
	expectReady("NoSnapshotYet", "")
}

// TestInconclusiveVerificationKeepsTheVerifiedSnapshot uses keepLast 1. The only verified snapshot must stay after a later verification of
// it was inconclusive.
func TestInconclusiveVerificationKeepsTheVerifiedSnapshot(t *testing.T) {
	w := newWorld(t, "* * * * *", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { keepTwoAndVerify(spec); spec.Retention = keepLast(1) })
	w.run(70 * time.Second)
	s := w.snapshots()[0]
	s.Status.Verification.Outcome = v1alpha2.VerificationInconclusive
	kubetest.Must(t, w.store.Status().Update(t.Context(), &s))
	w.run(2 * time.Minute)
	if existing := w.listSnapshots(); existing != "08:01CI 08:03C" {
		t.Errorf("existing %s", existing)
	}
}

// TestClockThatIsAheadDeletesNothing sets the operator's clock, and only that, 30 days ahead for five minutes.
func TestClockThatIsAheadDeletesNothing(t *testing.T) {
	w := newWorld(t, "* * * * *", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) {
		spec.Retention = &v1alpha2.SnapshotRetention{KeepFor: &metav1.Duration{Duration: 24 * time.Hour}}
	})
	w.run(5*time.Minute + 30*time.Second)
	const ahead = 30 * 24 * time.Hour
	w.now, w.skew = w.now.Add(ahead), ahead
	w.run(5 * time.Minute)
	w.now, w.skew = w.now.Add(-ahead), 0
	w.run(5 * time.Minute)
	if len(w.deleted) > 0 {
		t.Errorf("deleted %v", w.deleted)
	}
	if len(w.created) < 15 || len(w.created) > 17 {
		t.Errorf("created %d: %v", len(w.created), w.created)
	}
}

// TestFailuresWithFutureTimesAreClearedByTheNextSuccess sets all clocks a day ahead while the store fails, and then back.
func TestFailuresWithFutureTimesAreClearedByTheNextSuccess(t *testing.T) {
	w := newWorld(t, "* * * * *", nil)
	w.run(70 * time.Second)
	w.now = w.now.Add(24 * time.Hour)
	w.fails = func(time.Time) bool { return true }
	w.run(3 * time.Minute)
	w.now = w.now.Add(-24 * time.Hour)
	w.fails = func(time.Time) bool { return false }
	w.run(3 * time.Minute)
	if failures := w.schedule().Status.ConsecutiveFailures; failures != 0 || !strings.Contains(w.conditions(), "Ready=True") {
		t.Errorf("%d failures, conditions are %s, existing %s", failures, w.conditions(), w.listSnapshots())
	}
}

func TestARunIsSkippedIfItsSnapshotNameIsTaken(t *testing.T) {
	w := newWorld(t, "* * * * *", nil)
	theirs := buildSnapshot(w.schedule(), eight.Add(time.Minute))
	theirs.Labels = nil
	w.create(theirs)
	w.run(time.Minute)
	texts := strings.Join(w.takeEvents(), "; ")
	if len(w.created) > 0 || !strings.Contains(texts, "NameTaken EtcdSnapshot nightly-20260301-080100 already exists") ||
		strings.Contains(texts, "SnapshotCreated") || w.schedule().Status.Missed != 1 {
		t.Errorf("created %v, missed %d, Events are %s", w.created, w.schedule().Status.Missed, texts)
	}
	w.run(65 * time.Second)
	if len(w.created) != 1 {
		t.Errorf("then created %v", w.created)
	}
}

func TestFullQuotaIsReportedAndRetentionMakesRoom(t *testing.T) {
	w := newWorld(t, "* * * * *", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Retention = keepLast(3) })
	w.run(3*time.Minute + 30*time.Second)
	w.Client = kubetest.RefuseIf(w.Client, func(r kubetest.Request) error {
		if r.Verb == kubetest.Create && len(w.snapshots()) >= 3 {
			return kubetest.Forbidden("etcdsnapshots", "exceeded quota")
		}
		return nil
	})
	w.run(time.Minute)
	if w.listSnapshots() != "08:01C 08:02C 08:03C" || w.schedule().Status.Missed > 0 ||
		!strings.Contains(w.conditions(), "Ready=False(SnapshotRefused)") {
		t.Errorf("existing %s, conditions are %s", w.listSnapshots(), w.conditions())
	}
	w.change(func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.Retention = keepLast(1) })
	w.run(time.Minute)
	if !strings.HasSuffix(w.listSnapshots(), "08:05C") || !strings.Contains(w.conditions(), "Ready=True") {
		t.Errorf("then existing %s, conditions are %s", w.listSnapshots(), w.conditions())
	}
}

// TestNothingIsDecidedWithAnOutdatedCache has a cache that does not contain the last snapshot yet. The run must not get a second one.
func TestNothingIsDecidedWithAnOutdatedCache(t *testing.T) {
	w := newWorld(t, "* * * * *", func(spec *v1alpha2.EtcdSnapshotScheduleSpec) { spec.ConcurrencyPolicy = v1alpha2.ConcurrencyAllow })
	w.run(59 * time.Second)
	stale := w.schedule()
	w.run(6 * time.Second)
	w.Client = interceptor.NewClient(w.Client.(client.WithWatch), interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
			if schedule, ok := o.(*v1alpha2.EtcdSnapshotSchedule); ok {
				stale.DeepCopyInto(schedule)
				return nil
			}
			return c.Get(ctx, key, o, opts...)
		},
		List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error { return nil },
	})
	before := len(w.writes.Log)
	result, err := requeue.Wrap(w).Reconcile(t.Context(), reconcile.Request{NamespacedName: nightly})
	if kubetest.Must(t, err); len(w.writes.Log) != before || result.RequeueAfter == 0 || len(w.takeEvents()) != 1 {
		t.Errorf("wrote %v, Events are %v", w.writes.Log[before:], w.takeEvents())
	}
}
