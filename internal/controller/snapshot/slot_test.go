package snapshot

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/runtime/slot"
)

func scheduled(s *v1alpha2.EtcdSnapshot) {
	s.Labels = map[string]string{v1alpha2.LabelSchedule: "nightly"}
}

// limit gives the operator a new line with one place, as after a restart.
func (w *world) limit(taken bool) {
	w.Agents = &slot.Limiter{MaxConcurrent: 1, MaxDuration: time.Minute, Now: w.clock.Now, Running: func(context.Context) (slot.Work, error) {
		if taken {
			return slot.Work{{Name: "other"}: w.clock.Now()}, nil
		}
		return nil, nil
	}}
}

func (w *world) expectRunning(shard string, want int) {
	w.t.Helper()
	if work, err := RunningAgents(w.t.Context(), w.store, shard); err != nil || len(work) != want {
		w.t.Fatalf("shard %s has %v at work (%v), want %d", shard, work, err, want)
	}
}

func TestWaitingForATurnUsesNothingOfTheDeadline(t *testing.T) {
	w := newWorld(t, scheduled)
	w.limit(true)
	w.settle()
	w.advance(5 * time.Hour)
	w.expectStatus(v1alpha2.SnapshotPending, "AwaitingTurn", "limits.snapshots=1")
	w.expectJobs()

	w.limit(false)
	w.settle()
	w.expectRunning(v1alpha2.DefaultShard, 1)
	w.expectRunning("b", 0)
	w.limit(true)
	w.endAgent("now-1", nil)
	w.settle()
	w.expectRunning(v1alpha2.DefaultShard, 0)
	w.advance(time.Minute)
	w.advance(5 * time.Hour)
	w.expectStatus(v1alpha2.SnapshotStarted, "AwaitingTurn")

	w.limit(false)
	w.settle()
	if left := *w.job("now-2").Spec.ActiveDeadlineSeconds; left != 59*60 {
		t.Errorf("the second attempt has %d seconds", left)
	}
	w.endAgent("now-2", successReport())
	w.settle()
	w.expectStatus(v1alpha2.SnapshotComplete, v1alpha2.ReasonSnapshotComplete)
}

func TestSnapshotHasNoPlaceWhileItsPodCannotStart(t *testing.T) {
	noNode := corev1.PodCondition{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: "Unschedulable", Message: "no nodes"}
	for name, tc := range map[string]struct {
		pod   *corev1.PodStatus
		grace time.Duration
	}{
		"quota": {nil, progress.ObstacleGrace},
		"node":  {&corev1.PodStatus{Phase: corev1.PodPending, Conditions: []corev1.PodCondition{noNode}}, progress.ObstacleGrace},
		"disk":  {new(waitingAgent("ContainerCreating", "")), progress.SlowStartGrace},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, scheduled)
			w.settle()
			if tc.pod != nil {
				w.pod("now-1", *tc.pod)
			}
			w.advance(tc.grace - time.Second)
			w.expectRunning(v1alpha2.DefaultShard, 1)
			w.advance(time.Second)
			w.expectRunning(v1alpha2.DefaultShard, 0)

			preparing := waitingAgent("PodInitializing", "")
			preparing.InitContainerStatuses = workingAgent().ContainerStatuses
			preparing.InitContainerStatuses[0].Name = "fetch"
			for _, started := range []corev1.PodStatus{preparing, workingAgent()} {
				w.pod("now-1", started)
				w.settle()
				w.expectRunning(v1alpha2.DefaultShard, 1)
			}
		})
	}
}

func TestOneClusterTakesOnePlace(t *testing.T) {
	w := newWorld(t, nil)
	w.settle()
	other, job := &v1alpha2.EtcdSnapshot{}, w.job("now-1").DeepCopy()
	kubetest.Must(t, w.store.Get(t.Context(), snapshotKey, other))
	other.ObjectMeta = metav1.ObjectMeta{Namespace: "ns", Name: "other"}
	job.Name, job.ResourceVersion, job.OwnerReferences[0].Name = "other-1", "", "other"
	kubetest.Must(t, w.store.Create(t.Context(), other))
	kubetest.Must(t, w.store.Create(t.Context(), job))
	w.expectRunning(v1alpha2.DefaultShard, 1)
}

func TestOnlyAnOverdueSnapshotGoesBeforeADegradedCluster(t *testing.T) {
	for waited, jobs := range map[time.Duration][]string{time.Minute: nil, 31 * time.Minute: {"now-1"}} {
		w := newWorld(t, scheduled)
		w.limit(true)
		w.settle()
		w.advance(waited)
		w.Agents.TryAcquire(t.Context(), slot.Ticket{Key: types.NamespacedName{Namespace: "ns"}, Rank: -1})
		w.Agents.MaxConcurrent++
		w.settle()
		w.expectJobs(jobs...)
	}
}

func TestSnapshotWithoutAScheduleNeverWaits(t *testing.T) {
	w := newWorld(t, nil)
	w.limit(true)
	w.settle()
	w.expectJobs("now-1")
}

func TestSnapshotWithoutAJobKeepsNoPlace(t *testing.T) {
	w := newWorld(t, scheduled)
	kubetest.Must(t, w.store.Create(t.Context(), &batchv1.Job{Namespace: "ns", Name: "now-1"}))
	w.limit(false)
	_, err := w.reconcileOnce(t.Context(), snapshotKey)
	kubetest.Must(t, err)
	w.expectStatus(v1alpha2.SnapshotPending, v1alpha2.ReasonNameTaken)
	if w.Agents.TryAcquire(t.Context(), slot.Ticket{}) > 0 {
		t.Error("another snapshot has to wait")
	}
}

// dueSnapshots returns the states of n snapshots that need a Job. The later its cluster, the older is the last snapshot of that.
func (w *world) dueSnapshots(n int) (due []*snapshotState) {
	w.limit(true)
	w.settle()
	model, err := w.readState(w.t.Context(), w.store, snapshotKey)
	kubetest.Must(w.t, err)
	for i := range n {
		s := *model
		s.snapshot, s.prerequisites.cluster = model.snapshot.DeepCopy(), model.prerequisites.cluster.DeepCopy()
		s.snapshot.Name = fmt.Sprintf("s%04d", i)
		s.prerequisites.cluster.Status.LastSnapshot = &v1alpha2.LastSnapshot{CompletedAt: metav1.NewTime(noon.AddDate(0, 0, -i))}
		due = append(due, &s)
	}
	return due
}

func TestThousandScheduledSnapshotsTakeTurnsWithTheEndangeredFirst(t *testing.T) {
	w := newWorld(t, scheduled)
	due := w.dueSnapshots(1000)
	for _, s := range due[20:40] {
		s.prerequisites.cluster.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionDegraded, Status: metav1.ConditionTrue}}
	}
	w.limit(false)
	w.Agents.MaxConcurrent = 20
	for round := range 50 {
		want := slices.Clone(due[:len(due)-20])
		if round < 2 { // the first ones find no line, and the degraded ones follow
			want = slices.Clone(due[20:])
		}
		due = slices.DeleteFunc(due, func(s *snapshotState) bool { return w.decide(t.Context(), s).Reason != "AwaitingTurn" })
		if !slices.Equal(due, want) {
			t.Fatalf("round %d: the wrong snapshots began: %d wait, want %d", round, len(due), len(want))
		}
		w.clock.Step(15 * time.Second)
	}
}
