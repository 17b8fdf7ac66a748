package backup

import (
	"strings"
	"testing"
)

// TestNoAttemptBeginsWhileAJobOfOperator05Runs uses a snapshot that version 0.5 of the operator began to take, in the "old Job". If a new
// attempt began while that Job may still run, two Jobs would write the same snapshot.
func TestNoAttemptBeginsWhileAJobOfOperator05Runs(t *testing.T) {
	first := RunAgent{Kind: SaveAgent, Number: 1}
	for name, tc := range map[string]struct {
		inherited Attempt // the old Job; the zero value is a running one
		seconds   int     // age of the snapshot, whose deadline is an hour
		step      SnapshotStep
		phase     SnapshotPhase
		message   string
	}{
		"a running old Job is waited for": {Attempt{}, 60, Nothing{}, SnapshotStarted, "waiting for Job s-snapshot"},
		"a stuck old Job is deleted":      {Attempt{Outdated: true}, 60, DeleteJob{Job: "s-snapshot"}, SnapshotStarted, ""},
		"a deleted old Job is waited for": {Attempt{Outdated: true, JobDeleting: true}, 60, Nothing{}, SnapshotStarted,
			"waiting for Job s-snapshot"},
		"a failed old Job's Pod is awaited": {Attempt{State: AttemptFailed, PodRemains: true}, 60, Nothing{}, SnapshotStarted,
			"waiting for Job s-snapshot"},
		"attempt 1 follows a failed old Job": {Attempt{State: AttemptFailed}, 60, first, SnapshotStarted, "attempt 1"},
		"attempt 1 also follows a success":   {Attempt{State: AttemptSucceeded}, 60, first, SnapshotStarted, "attempt 1"},
		"the snapshot fails if the old Job outlasts the deadline": {Attempt{JobDeleting: true}, 3600, Nothing{}, SnapshotFailed,
			"Job s-snapshot of version 0.5 of the operator did not finish"},
	} {
		t.Run(name, func(t *testing.T) {
			tc.inherited.Job = "s-snapshot"
			d := NextSnapshot(Snapshot{
				Now: after(tc.seconds), Created: noon, Deadline: 3600e9, Record: SnapshotRecord{Phase: SnapshotStarted},
				Inherited: []Attempt{tc.inherited},
			})
			if d.Step != tc.step || d.Record.Phase != tc.phase || !strings.Contains(d.Message, tc.message) {
				t.Errorf("got %T %+v", d.Step, d)
			}
		})
	}
}

func TestDataThatOperator05StoredIsDeletedWithItsEtcdSnapshot(t *testing.T) {
	for name, tc := range map[string]struct {
		phase     SnapshotPhase
		inherited []Attempt
		step      SnapshotStep
	}{
		"complete: the data is deleted":      {SnapshotComplete, nil, RunAgent{Kind: DeleteAgent, Number: 1}},
		"started: any data is deleted":       {SnapshotStarted, nil, RunAgent{Kind: DeleteAgent, Number: 1}},
		"a running old Job is stopped first": {SnapshotStarted, []Attempt{{Job: "s-snapshot"}}, DeleteJob{Job: "s-snapshot"}},
		"pending: no data is stored yet":     {SnapshotPending, nil, RemoveSnapshotFinalizer{}},
	} {
		t.Run(name, func(t *testing.T) {
			d := NextSnapshot(Snapshot{
				Now: after(60), Created: noon, Deadline: 3600e9, Deleting: true, HasFinalizer: true, DeleteStored: true,
				Record: SnapshotRecord{Phase: tc.phase}, Inherited: tc.inherited,
			})
			if d.Step != tc.step {
				t.Errorf("got %T %+v", d.Step, d)
			}
		})
	}
}
