package simulation

import (
	"context"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/controller/cluster"
	"github.com/cozystack/etcd-operator/internal/runtime/slot"
)

func TestReplacementWaitsForItsTurnAndThenHoldsAPlace(t *testing.T) {
	w := runningOn(t, zonalFirstConsumer)
	running := func() slot.Work {
		work, err := cluster.RunningReplacements(t.Context(), w.store, v1alpha2.DefaultShard)
		w.must(err)
		return work
	}
	others := slot.Work{{Name: "other"}: w.clock.Now()}
	w.operator.Cluster.Replacements = &slot.Limiter{
		MaxConcurrent: 1, MaxDuration: 24 * time.Hour, Now: w.clock.Now, Running: func(context.Context) (slot.Work, error) { return others, nil },
	}
	w.destroyNodes(w.nodesInZoneOf(w.members()[0].Name)...)
	w.runTurns(50)
	w.clock.Step(10 * time.Minute)
	w.waitFor("the cluster says that it waits", func() bool {
		return meta.FindStatusCondition(w.cluster().Status.Conditions, v1alpha2.ConditionReady).Reason == "AwaitingTurn"
	})
	w.runTurns(50)
	w.verifySameMembers()

	others = nil
	w.waitFor("the cluster has a place", func() bool { return len(running()) == 1 })
	w.waitFor("the place is free again", func() bool { return len(running()) == 0 })
	if !isOneReplaced(w) {
		t.Error("the place is free before the member is replaced")
	}
	w.verify()
}

func (w *world) countRollouts() int {
	work, err := cluster.RunningRollouts(w.t.Context(), w.store, v1alpha2.DefaultShard)
	w.must(err)
	return len(work)
}

// limitRollouts gives the operator a new line with one place, as after a restart.
func (w *world) limitRollouts(taken bool) {
	others := slot.Work{}
	if taken {
		others[client.ObjectKey{Name: "other"}] = w.clock.Now()
	}
	w.operator.Cluster.Rollouts = &slot.Limiter{
		MaxConcurrent: 1, MaxDuration: 24 * time.Hour, Now: w.clock.Now, Running: func(context.Context) (slot.Work, error) { return others, nil },
	}
}

func TestRolloutWaitsForItsTurnAndThenKeepsIt(t *testing.T) {
	restart := func(w *world) { w.setPullSecret("new") }
	for name, tc := range map[string]struct{ setup, change func(*world) }{
		"restart":   {runningVersion("3.6.16"), restart},
		"spare":     {runningWithSpare, restart},
		"upgrade":   {runningVersion("3.5.35"), changeVersionWithSchedule("3.6.16")},
		"downgrade": {runningVersion("3.6.16"), changeVersion("3.5.35")},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 1)
			tc.setup(w)
			pods, spare := w.livePods(), w.hasSpareCondition()
			w.limitRollouts(true)
			tc.change(w)
			w.linger(time.Hour)
			w.waitFor("the cluster says that it waits", func() bool { return w.conditionOf("Progressing").Reason == "AwaitingTurn" })
			var snapshots v1alpha2.EtcdSnapshotList
			w.must(w.store.List(t.Context(), &snapshots))
			isGone := func(p corev1.Pod) bool { return w.podByUID(p.UID).UID != p.UID }
			if slices.ContainsFunc(pods, isGone) || len(snapshots.Items)+w.countRollouts() > 0 || w.hasSpareCondition() != spare {
				t.Fatalf("the rollout has begun: %s", w.describe())
			}

			w.limitRollouts(false)
			w.waitFor("the cluster has a place", func() bool { return w.countRollouts() == 1 })
			w.limitRollouts(true)
			w.waitFor("the place is free again", func() bool {
				if progress := w.conditionOf("Progressing"); progress.Reason == "DeadlineExceeded" {
					t.Fatal(progress.Message)
				}
				return w.countRollouts() == 0
			})
			if len(slices.DeleteFunc(pods, isGone)) > 0 {
				t.Errorf("the place is free before all members have restarted: %s", w.describe())
			}
			w.waitFor("the cluster is ready", func() bool { return w.reason() == "AsDesired" })
			w.verify()
		})
	}
}

func (w *world) hasSpareCondition() bool {
	return meta.IsStatusConditionTrue(w.cluster().Status.Conditions, v1alpha2.ConditionSpareReady)
}
