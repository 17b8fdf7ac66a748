package plan_test

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan"
)

// TestNoAttemptBeginsWhileAJobOfOperator05Runs uses a snapshot that version 0.5 of the operator began to take, in the "old Job". If a new
// attempt began while that Job may still run, two Jobs would write the same snapshot.
func TestNoAttemptBeginsWhileAJobOfOperator05Runs(t *testing.T) {
	first := plan.RunAgent{Kind: plan.SaveAgent, Number: 1}
	for name, tc := range map[string]struct {
		inherited plan.Attempt // the old Job; the zero value is a running one
		seconds   int          // age of the snapshot, whose deadline is an hour
		step      plan.SnapshotStep
		phase     plan.SnapshotPhase
		message   string
	}{
		"a running old Job is waited for": {plan.Attempt{}, 60, plan.Nothing{}, plan.SnapshotStarted, "the end of Job s-snapshot"},
		"a stuck old Job is deleted":      {plan.Attempt{Outdated: true}, 60, plan.DeleteJob{Job: "s-snapshot"}, plan.SnapshotStarted, ""},
		"a deleted old Job is waited for": {plan.Attempt{Outdated: true, JobDeleting: true}, 60, plan.Nothing{}, plan.SnapshotStarted,
			"the end of Job s-snapshot"},
		"a failed old Job's Pod is awaited": {plan.Attempt{State: plan.AttemptFailed, PodRemains: true}, 60, plan.Nothing{}, plan.SnapshotStarted,
			"the end of Job s-snapshot"},
		"attempt 1 follows a failed old Job": {plan.Attempt{State: plan.AttemptFailed}, 60, first, plan.SnapshotStarted, "attempt 1"},
		"attempt 1 also follows a success":   {plan.Attempt{State: plan.AttemptSucceeded}, 60, first, plan.SnapshotStarted, "attempt 1"},
		"the snapshot fails if the old Job outlasts the deadline": {plan.Attempt{JobDeleting: true}, 3600, plan.Nothing{}, plan.SnapshotFailed,
			"Job s-snapshot of version 0.5 of the operator did not end"},
	} {
		t.Run(name, func(t *testing.T) {
			tc.inherited.Job = "s-snapshot"
			d := plan.NextSnapshot(plan.Snapshot{
				Now: after(tc.seconds), Created: noon, Deadline: 3600e9, Record: plan.SnapshotRecord{Phase: plan.SnapshotStarted},
				Inherited: []plan.Attempt{tc.inherited},
			})
			if d.Step != tc.step || d.Record.Phase != tc.phase || !strings.Contains(d.Message, tc.message) {
				t.Errorf("got %T %+v", d.Step, d)
			}
		})
	}
}

func TestDataThatOperator05StoredIsDeletedWithItsEtcdSnapshot(t *testing.T) {
	for name, tc := range map[string]struct {
		phase     plan.SnapshotPhase
		inherited []plan.Attempt
		step      plan.SnapshotStep
	}{
		"complete: the data is deleted":      {plan.SnapshotComplete, nil, plan.RunAgent{Kind: plan.DeleteAgent, Number: 1}},
		"started: any data is deleted":       {plan.SnapshotStarted, nil, plan.RunAgent{Kind: plan.DeleteAgent, Number: 1}},
		"a running old Job is stopped first": {plan.SnapshotStarted, []plan.Attempt{{Job: "s-snapshot"}}, plan.DeleteJob{Job: "s-snapshot"}},
		"pending: no data is stored yet":     {plan.SnapshotPending, nil, plan.RemoveSnapshotFinalizer{}},
	} {
		t.Run(name, func(t *testing.T) {
			d := plan.NextSnapshot(plan.Snapshot{
				Now: after(60), Created: noon, Deadline: 3600e9, Deleting: true, HasFinalizer: true, DeleteStored: true,
				Record: plan.SnapshotRecord{Phase: tc.phase}, Inherited: tc.inherited,
			})
			if d.Step != tc.step {
				t.Errorf("got %T %+v", d.Step, d)
			}
		})
	}
}
