package plan_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/etcd-operator/internal/plan"
)

var noon = time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)

func after(seconds int) time.Time { return noon.Add(time.Duration(seconds) * time.Second) }

// snapshotWithAttempt returns a snapshot with one attempt, a minute after it was created.
func snapshotWithAttempt(t plan.Attempt, record plan.SnapshotRecord) plan.Snapshot {
	return plan.Snapshot{Now: after(60), Created: noon, Deadline: time.Hour, Record: record, Saves: []plan.Attempt{t}}
}

func TestNextStepOfASnapshot(t *testing.T) {
	started := plan.SnapshotRecord{Phase: plan.SnapshotStarted, Attempts: 1}
	failureRecorded := plan.SnapshotRecord{Phase: plan.SnapshotStarted, Attempts: 1, Ended: after(58)}
	complete := plan.SnapshotRecord{Phase: plan.SnapshotComplete, Attempts: 1}
	failed := plan.Attempt{
		Job: "s-1", Number: 1, State: plan.AttemptFailed, Reason: "StoreUnreachable", Message: "connection refused", Ended: after(58),
	}
	running := plan.Attempt{Job: "s-1", Number: 1}
	succeeded := plan.Attempt{Job: "s-1", Number: 1, State: plan.AttemptSucceeded}
	final, stuck := failed, running
	final.Final, stuck.Outdated, stuck.Message = true, true, "a ConfigMap is gone"
	nearDeadline := snapshotWithAttempt(failed, plan.SnapshotRecord{Phase: plan.SnapshotStarted, Attempts: 1, Ended: after(3596)})
	nearDeadline.Now = after(3597)
	fresh := plan.Snapshot{Now: noon, Created: noon, Deadline: time.Hour}
	with := func(s plan.Snapshot, change func(*plan.Snapshot)) plan.Snapshot {
		change(&s)
		return s
	}
	for _, tc := range []struct {
		name    string
		given   plan.Snapshot
		step    plan.SnapshotStep
		phase   plan.SnapshotPhase
		reason  string
		message string
	}{
		{"the first attempt begins at once", fresh, plan.RunAgent{Kind: plan.SaveAgent, Number: 1}, plan.SnapshotStarted, "Saving", "attempt 1"},
		{"with deletionPolicy Delete the finalizer is added first", with(fresh, func(s *plan.Snapshot) { s.DeleteStored = true }),
			plan.AddSnapshotFinalizer{}, plan.SnapshotPending, "", ""},
		{"with deletionPolicy Retain the finalizer is removed", with(fresh, func(s *plan.Snapshot) { s.HasFinalizer = true }),
			plan.RemoveSnapshotFinalizer{}, plan.SnapshotPending, "", ""},
		{"a missing cluster is waited for, and reported before a missing Secret", with(fresh, func(s *plan.Snapshot) {
			s.Cluster, s.Store = plan.Obstacle{Reason: "ClusterMissing", Message: "no db"}, plan.Obstacle{Reason: "SecretMissing", Message: "no s"}
		}), plan.Nothing{}, plan.SnapshotPending, "ClusterMissing", "no db"},
		{"a missing Secret is waited for", with(fresh, func(s *plan.Snapshot) {
			s.Store = plan.Obstacle{Reason: "SecretMissing", Message: "no s"}
		}), plan.Nothing{}, plan.SnapshotPending, "SecretMissing", "no s"},
		{"waiting ends with the deadline", with(fresh, func(s *plan.Snapshot) {
			s.Now, s.Store = after(3600), plan.Obstacle{Reason: "SecretMissing", Message: "no s"}
		}), plan.Nothing{}, plan.SnapshotFailed, "DeadlineExceeded", "not complete within 1h0m0s: no s"},
		{"a running attempt continues", snapshotWithAttempt(running, started), plan.Nothing{}, plan.SnapshotStarted, "Saving", "Job s-1"},
		{"a running attempt continues even if it is not recorded", snapshotWithAttempt(running, plan.SnapshotRecord{}),
			plan.Nothing{}, plan.SnapshotStarted, "Saving", "Job s-1"},
		{"an attempt that waits for an outdated object is ended", snapshotWithAttempt(stuck, started),
			plan.DeleteJob{Job: "s-1"}, plan.SnapshotStarted, "Saving", "a ConfigMap is gone"},
		{"an attempt overdue only by Kubernetes' clock continues", with(snapshotWithAttempt(running, started), func(s *plan.Snapshot) {
			s.Saves[0].EndsBy = noon.Add(-time.Hour)
		}), plan.Nothing{}, plan.SnapshotStarted, "Saving", "Job s-1"},
		{"a successful attempt completes the snapshot", snapshotWithAttempt(succeeded, started), plan.Nothing{}, plan.SnapshotComplete,
			"Complete", ""},
		{"a success after the deadline counts", with(snapshotWithAttempt(succeeded, started), func(s *plan.Snapshot) { s.Now = after(4000) }),
			plan.Nothing{}, plan.SnapshotComplete, "Complete", ""},
		{"a failed attempt is recorded first", snapshotWithAttempt(failed, started), plan.Nothing{}, plan.SnapshotStarted, "StoreUnreachable",
			"attempt 1 failed: connection refused; the next one begins 5s later"},
		{"an attempt without a Job has failed", with(snapshotWithAttempt(failed, started), func(s *plan.Snapshot) { s.Saves = nil }),
			plan.Nothing{}, plan.SnapshotStarted, "Interrupted", "its Job was deleted"},
		{"a failure that would recur fails the snapshot", snapshotWithAttempt(final, started), plan.Nothing{}, plan.SnapshotFailed,
			"StoreUnreachable", "too"},
		{"the next attempt waits for 5s", snapshotWithAttempt(failed, failureRecorded), plan.Nothing{}, plan.SnapshotStarted, "", ""},
		{"the next attempt begins after the delay", with(snapshotWithAttempt(failed, failureRecorded), func(s *plan.Snapshot) {
			s.Now = after(63)
		}), plan.RunAgent{Kind: plan.SaveAgent, Number: 2}, plan.SnapshotStarted, "Saving", "attempt 2"},
		{"without enough time there is no other attempt", nearDeadline, plan.Nothing{}, plan.SnapshotFailed, "DeadlineExceeded",
			"attempt 1 failed: StoreUnreachable: connection refused"},
		{"the Jobs of failed attempts are deleted, except the last one", plan.Snapshot{
			Now: after(60), Created: noon, Deadline: time.Hour, Record: plan.SnapshotRecord{Phase: plan.SnapshotFailed, Attempts: 2},
			Saves: []plan.Attempt{failed, {Job: "s-2", Number: 2, State: plan.AttemptFailed}},
		}, plan.DeleteJob{Job: "s-1"}, plan.SnapshotFailed, "", ""},
		{"a complete snapshot stays complete", snapshotWithAttempt(succeeded, complete), plan.Nothing{}, plan.SnapshotComplete, "", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := plan.NextSnapshot(tc.given)
			if d.Step != tc.step || d.Record.Phase != tc.phase || d.Reason != tc.reason || !strings.Contains(d.Message, tc.message) {
				t.Errorf("got %T %+v, want %T %+v, phase %s, reason %q, message %q", d.Step, d, tc.step, tc.step, tc.phase, tc.reason, tc.message)
			}
		})
	}
}

// TestDataIsDeletedBeforeItsEtcdSnapshot starts from a complete EtcdSnapshot with deletionPolicy Delete that is being deleted. Saves are
// the attempts to store its data, and Deletes the attempts to delete that data. RemoveSnapshotFinalizer lets the EtcdSnapshot go.
func TestDataIsDeletedBeforeItsEtcdSnapshot(t *testing.T) {
	given := plan.Snapshot{
		Now: after(60), Created: noon, Deadline: time.Hour, Deleting: true, HasFinalizer: true, DeleteStored: true,
		Record: plan.SnapshotRecord{Phase: plan.SnapshotComplete, Attempts: 1},
	}
	with := func(change func(*plan.Snapshot)) plan.Snapshot {
		s := given
		change(&s)
		return s
	}
	deleteAttempt := func(state plan.AttemptState) []plan.Attempt {
		return []plan.Attempt{{Job: "s-delete-1", Number: 1, State: state, Reason: "StoreAccessDenied", Message: "403", Ended: after(58)}}
	}
	for _, tc := range []struct {
		name    string
		given   plan.Snapshot
		step    plan.SnapshotStep
		message string
	}{
		{"a Job with the agent deletes the data", given, plan.RunAgent{Kind: plan.DeleteAgent, Number: 1}, ""},
		{"with deletionPolicy Retain the data stays", with(func(s *plan.Snapshot) { s.DeleteStored = false }), plan.RemoveSnapshotFinalizer{},
			""},
		{"without an attempt there is no data", with(func(s *plan.Snapshot) { s.Record = plan.SnapshotRecord{} }),
			plan.RemoveSnapshotFinalizer{}, ""},
		{"a failed snapshot may have left data, which is deleted", with(func(s *plan.Snapshot) { s.Record.Phase = plan.SnapshotFailed }),
			plan.RunAgent{Kind: plan.DeleteAgent, Number: 1}, ""},
		{"an unrecorded attempt is recorded first", with(func(s *plan.Snapshot) {
			s.Record, s.Saves = plan.SnapshotRecord{}, []plan.Attempt{{Job: "s-1", Number: 1, State: plan.AttemptFailed}}
		}), plan.Nothing{}, "attempt 1 had begun"},
		{"a running attempt is stopped first", with(func(s *plan.Snapshot) { s.Saves = []plan.Attempt{{Job: "s-1", Number: 1}} }),
			plan.DeleteJob{Job: "s-1"}, ""},
		{"an attempt is stopped even if only its Pod is left", with(func(s *plan.Snapshot) {
			s.Saves = []plan.Attempt{{Job: "s-1", Number: 1, State: plan.AttemptFailed, PodRemains: true}}
		}), plan.DeleteJob{Job: "s-1"}, ""},
		{"the end of the attempt is waited for", with(func(s *plan.Snapshot) {
			s.Saves = []plan.Attempt{{Job: "s-1", Number: 1, JobDeleting: true}}
		}), plan.Nothing{}, "s-1"},
		{"if the Job does not end, the message says what to do", with(func(s *plan.Snapshot) {
			s.Now, s.Saves = after(600), []plan.Attempt{{Job: "s-1", Number: 1, JobDeleting: true, JobDeletingSince: noon}}
		}), plan.Nothing{}, "does not end: if its node is gone permanently"},
		{"a running deletion is waited for", with(func(s *plan.Snapshot) { s.Deletes = deleteAttempt(plan.AttemptRunning) }), plan.Nothing{},
			"s-delete-1"},
		{"after the deletion the EtcdSnapshot goes", with(func(s *plan.Snapshot) { s.Deletes = deleteAttempt(plan.AttemptSucceeded) }),
			plan.RemoveSnapshotFinalizer{}, ""},
		{"foreign data under the snapshot's name stays", with(func(s *plan.Snapshot) {
			s.Deletes = deleteAttempt(plan.AttemptFailed)
			s.Deletes[0].Foreign, s.Deletes[0].Final = true, true
		}), plan.RemoveSnapshotFinalizer{}, ""},
		{"the data stays if the namespace is being deleted, because no Job can run there", with(func(s *plan.Snapshot) {
			s.Ending, s.Store = true, plan.Obstacle{Reason: "SecretMissing"}
		}), plan.RemoveSnapshotFinalizer{}, ""},
		{"a failed deletion is reported with a remedy", with(func(s *plan.Snapshot) { s.Deletes = deleteAttempt(plan.AttemptFailed) }),
			plan.Nothing{},
			"403; to keep the data and delete only the EtcdSnapshot, set deletionPolicy to Retain"},
		{"a failure with a time in the future is retried at once", with(func(s *plan.Snapshot) {
			s.Deletes = deleteAttempt(plan.AttemptFailed)
			s.Deletes[0].Ended = after(86400)
		}), plan.RunAgent{Kind: plan.DeleteAgent, Number: 2}, ""},
		{"even a final failure is retried, because people may correct its cause", with(func(s *plan.Snapshot) {
			s.Deletes, s.Now = deleteAttempt(plan.AttemptFailed), after(63)
			s.Deletes[0].Final = true
		}), plan.RunAgent{Kind: plan.DeleteAgent, Number: 2}, ""},
		{"a failed deletion is retried", with(func(s *plan.Snapshot) { s.Deletes, s.Now = deleteAttempt(plan.AttemptFailed), after(63) }),
			plan.RunAgent{Kind: plan.DeleteAgent, Number: 2}, ""},
		{"the deletion of a failed snapshot's data is given up after an hour", with(func(s *plan.Snapshot) {
			s.Record.Phase, s.Now, s.DeletedAt, s.Deletes = plan.SnapshotFailed, after(3600), noon, deleteAttempt(plan.AttemptFailed)
		}), plan.RemoveSnapshotFinalizer{}, ""},
		{"the deletion of a failed snapshot's data is retried within that hour", with(func(s *plan.Snapshot) {
			s.Record.Phase, s.Now, s.DeletedAt, s.Deletes = plan.SnapshotFailed, after(3599), noon, deleteAttempt(plan.AttemptFailed)
		}), plan.RunAgent{Kind: plan.DeleteAgent, Number: 2}, ""},
		{"the deletion of a failed snapshot's data is tried at least once", with(func(s *plan.Snapshot) {
			s.Record.Phase, s.Now, s.DeletedAt = plan.SnapshotFailed, after(9000), noon
		}), plan.RunAgent{Kind: plan.DeleteAgent, Number: 1}, ""},
		{"the deletion of a failed snapshot's data is given up after an hour without the Secret", with(func(s *plan.Snapshot) {
			s.Record.Phase, s.Now, s.DeletedAt, s.Store = plan.SnapshotFailed, after(3600), noon, plan.Obstacle{Reason: "SecretMissing"}
		}), plan.RemoveSnapshotFinalizer{}, ""},
		{"a deletion is not given up after a successful save that is not recorded yet", with(func(s *plan.Snapshot) {
			s.Record.Phase, s.Now, s.DeletedAt, s.Deletes = plan.SnapshotStarted, after(3600), noon, deleteAttempt(plan.AttemptFailed)
			s.Saves = []plan.Attempt{{Job: "s-1", Number: 1, State: plan.AttemptSucceeded}}
		}), plan.RunAgent{Kind: plan.DeleteAgent, Number: 2}, ""},
		{"the deletion of a complete snapshot's data is never given up", with(func(s *plan.Snapshot) {
			s.Now, s.DeletedAt, s.Deletes = after(90000), noon, deleteAttempt(plan.AttemptFailed)
		}), plan.RunAgent{Kind: plan.DeleteAgent, Number: 2}, ""},
		{"a missing Secret is waited for", with(func(s *plan.Snapshot) {
			s.Store = plan.Obstacle{Reason: "SecretMissing", Message: "no s"}
		}), plan.Nothing{}, "no s; to keep the data"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if d := plan.NextSnapshot(tc.given); d.Step != tc.step || !strings.Contains(d.Message, tc.message) {
				t.Errorf("got %T %+v, want %T %+v and message %q", d.Step, d, tc.step, tc.step, tc.message)
			}
		})
	}
}

// TestRefusedDeletionsAreRetriedLessAndLessOften also checks that the answer of the store stays visible during later attempts.
func TestRefusedDeletionsAreRetriedLessAndLessOften(t *testing.T) {
	s := plan.Snapshot{
		Now: noon, Created: noon, Deadline: time.Hour, Deleting: true, DeletedAt: noon, HasFinalizer: true, DeleteStored: true,
		Record: plan.SnapshotRecord{Phase: plan.SnapshotComplete, Attempts: 1},
	}
	attempts := 0
	for s.Now.Before(noon.Add(24 * time.Hour)) {
		d := plan.NextSnapshot(s)
		if d.Recheck > time.Minute {
			t.Fatalf("next pass after %s, want at most a minute, to notice a deletion of the namespace", d.Recheck)
		}
		s.Now = s.Now.Add(max(d.Recheck, time.Second))
		step, retried := d.Step.(plan.RunAgent)
		switch {
		case retried:
			attempts++
			s.Deletes = []plan.Attempt{{
				Job: "d", Number: step.Number, State: plan.AttemptFailed, Reason: "StoreAccessDenied", Message: "403", Ended: s.Now,
			}}
		case d.Reason != "StoreAccessDenied":
			t.Fatalf("got %s: %s", d.Reason, d.Message)
		}
		if attempts > 1 && retried && d.Reason != "" {
			t.Fatalf("attempt %d reports %s: %s", attempts, d.Reason, d.Message)
		}
	}
	if attempts < 20 || attempts > 40 {
		t.Errorf("%d attempts in a day", attempts)
	}
	s.Deletes[0].State = plan.AttemptRunning
	if d := plan.NextSnapshot(s); d.Reason != "" || d.Step != plan.SnapshotStep(plan.Nothing{}) {
		t.Errorf("reason %s during another attempt", d.Reason)
	}
}

// TestVerificationReportsItsProgress checks that people see why a verification waits. Without a message, a Pod that fits no node would
// wait unnoticed for hours.
func TestVerificationReportsItsProgress(t *testing.T) {
	const verifying = "verifying the snapshot by restoring it into a temporary member (attempt 1)"
	s := plan.Snapshot{
		Now: after(60), Created: noon, Deadline: time.Hour, Request: "r", Record: plan.SnapshotRecord{Phase: plan.SnapshotComplete, Attempts: 1},
	}
	for _, tc := range []struct {
		name     string
		attempts []plan.Attempt
		want     plan.Verifying
	}{
		{"begins", nil, plan.Verifying{Message: verifying}},
		{"runs", []plan.Attempt{{Job: "d", Number: 1, Request: "r"}}, plan.Verifying{Message: verifying}},
		{"waits", []plan.Attempt{{Job: "d", Number: 1, Request: "r", Message: "no node has room"}},
			plan.Verifying{Waits: true, Message: "verification attempt 1 waits in Job d: no node has room"}},
		{"is retried", []plan.Attempt{{Job: "d", Number: 1, Request: "r", State: plan.AttemptFailed, Message: "no store", Ended: after(58)}},
			plan.Verifying{Message: "verification attempt 1 was inconclusive: no store; the next one begins 5s later"}},
		{"is over", []plan.Attempt{{Job: "d", Number: 1, Request: "r", State: plan.AttemptSucceeded}}, plan.Verifying{}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s.Verifications = tc.attempts
			if d := plan.NextSnapshot(s); d.Verifying != tc.want {
				t.Errorf("got %+v", d.Verifying)
			}
		})
	}
}

// TestEachRequestedVerificationHasOneOutcome starts from a complete snapshot. Request r1 for its verification is answered, and r2 is new.
func TestEachRequestedVerificationHasOneOutcome(t *testing.T) {
	given := plan.Snapshot{
		Now: after(60), Created: noon, Deadline: time.Hour, Request: "r2",
		Record: plan.SnapshotRecord{Phase: plan.SnapshotComplete, Attempts: 1, AnsweredRequest: "r1"},
	}
	verification := func(number int, state plan.AttemptState, damaged bool) func(*plan.Snapshot) {
		return func(s *plan.Snapshot) {
			s.Verifications = append(s.Verifications, plan.Attempt{
				Job: fmt.Sprint("d-", number), Number: number, Request: "r2", State: state, ConcernsStored: damaged, Ended: after(30),
			})
		}
	}
	for _, tc := range []struct {
		name    string
		changes []func(*plan.Snapshot)
		step    plan.SnapshotStep
		outcome plan.VerificationOutcome
	}{
		{"a new request begins a verification", nil, plan.RunAgent{Kind: plan.VerifyAgent, Number: 1, Request: "r2"}, ""},
		{"an answered request begins none", []func(*plan.Snapshot){func(s *plan.Snapshot) { s.Request = "r1" }}, plan.Nothing{}, ""},
		{"an incomplete snapshot cannot be verified", []func(*plan.Snapshot){func(s *plan.Snapshot) { s.Record.Phase = plan.SnapshotFailed }},
			plan.Nothing{}, ""},
		{"the Job of an earlier request is deleted", []func(*plan.Snapshot){func(s *plan.Snapshot) {
			s.Verifications = []plan.Attempt{{Job: "d-0", Number: 1, Request: "r1"}}
		}}, plan.DeleteJob{Job: "d-0"}, ""},
		{"a running verification is waited for", []func(*plan.Snapshot){verification(1, plan.AttemptRunning, false)}, plan.Nothing{}, ""},
		{"a successful one verifies the snapshot", []func(*plan.Snapshot){verification(1, plan.AttemptSucceeded, false)}, plan.Nothing{},
			plan.VerificationPassed},
		{"damaged data is reported at once", []func(*plan.Snapshot){verification(1, plan.AttemptFailed, true)}, plan.Nothing{},
			plan.VerificationFailed},
		{"other failures are retried", []func(*plan.Snapshot){verification(1, plan.AttemptFailed, false)},
			plan.RunAgent{Kind: plan.VerifyAgent, Number: 2, Request: "r2"}, ""},
		{"a verification has three attempts at most", []func(*plan.Snapshot){
			verification(1, plan.AttemptFailed, false), verification(2, plan.AttemptFailed, false), verification(3, plan.AttemptFailed, false),
		}, plan.Nothing{}, plan.VerificationInconclusive},
		{"without credentials it is inconclusive", []func(*plan.Snapshot){func(s *plan.Snapshot) { s.Store.Reason = "SecretMissing" }},
			plan.Nothing{}, plan.VerificationInconclusive},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := given
			for _, change := range tc.changes {
				change(&s)
			}
			d := plan.NextSnapshot(s)
			if d.Step != tc.step || d.Outcome != tc.outcome {
				t.Errorf("got %T %+v, want %T %+v and %q", d.Step, d, tc.step, tc.step, tc.outcome)
			}
			if answered := d.Record.AnsweredRequest == "r2"; answered != (tc.outcome != "") {
				t.Errorf("answered is %q with the outcome %q", d.Record.AnsweredRequest, tc.outcome)
			}
		})
	}
}

func TestRetryDelayDoublesUpToAMinute(t *testing.T) {
	var got []time.Duration
	for n := 1; n <= 6; n++ {
		s := snapshotWithAttempt(plan.Attempt{Job: "j", Number: n, State: plan.AttemptFailed}, plan.SnapshotRecord{
			Phase: plan.SnapshotStarted, Attempts: n, Ended: after(60),
		})
		got = append(got, plan.NextSnapshot(s).Recheck)
	}
	want := []time.Duration{5 * time.Second, 10 * time.Second, 20 * time.Second, 40 * time.Second, time.Minute, time.Minute}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// TestEverySnapshotEnds checks that a snapshot always becomes complete or failed. Attempts succeed, fail or lose their Jobs at random, and
// the operator crashes at random before it writes the status.
func TestEverySnapshotEnds(t *testing.T) {
	for seed := range uint64(3000) {
		random := rand.New(rand.NewPCG(seed, 1))
		s := plan.Snapshot{Now: noon, Created: noon, Deadline: 10 * time.Minute, DeleteStored: seed%2 == 0}
		done := false
		for range 2000 {
			d := plan.NextSnapshot(s)
			succeeded := len(s.Saves) > 0 && s.Saves[len(s.Saves)-1].State == plan.AttemptSucceeded
			if d.Record.Phase == plan.SnapshotComplete && !succeeded && s.Record.Phase != plan.SnapshotComplete {
				t.Fatalf("seed %d: complete without a successful attempt: %+v", seed, s)
			}
			switch step := d.Step.(type) {
			case plan.AddSnapshotFinalizer:
				s.HasFinalizer = true
			case plan.RunAgent:
				for _, other := range s.Saves {
					if other.State == plan.AttemptRunning || other.Number >= step.Number {
						t.Fatalf("seed %d: attempt %d begins while another runs, or reuses a number: %+v", seed, step.Number, other)
					}
				}
				if s.DeleteStored && !s.HasFinalizer {
					t.Fatalf("seed %d: data is stored without a finalizer", seed)
				}
				s.Saves = append(s.Saves, plan.Attempt{Job: fmt.Sprint("s-", step.Number), Number: step.Number})
			case plan.DeleteJob:
				if s.Saves[0].Job != step.Job || s.Saves[0].State == plan.AttemptRunning {
					t.Fatalf("seed %d: Job %s is deleted from %+v", seed, step.Job, s.Saves)
				}
				s.Saves = s.Saves[1:]
			}
			if random.IntN(4) > 0 { // otherwise it crashes before it writes the status
				s.Record = d.Record
			}
			if done = s.Record.Final() && d.Step == plan.SnapshotStep(plan.Nothing{}) && d.Recheck == 0; done {
				break
			}
			s.Now = s.Now.Add(max(d.Recheck, time.Second))
			endAttempt(&s, random)
		}
		if !done {
			t.Fatalf("seed %d: never ends: %+v", seed, s)
		}
	}
}

// endAttempt chooses at random whether a running attempt succeeds, fails, loses its Job, or keeps running.
func endAttempt(s *plan.Snapshot, random *rand.Rand) {
	if len(s.Saves) == 0 {
		return
	}
	last := &s.Saves[len(s.Saves)-1]
	if last.State != plan.AttemptRunning {
		return
	}
	switch random.IntN(10) {
	case 0:
		last.State, last.Ended = plan.AttemptSucceeded, s.Now
	case 1, 2, 3:
		last.State, last.Ended, last.Reason = plan.AttemptFailed, s.Now, "StoreUnreachable"
	case 4:
		if s.Record.Attempts == last.Number {
			s.Saves = s.Saves[:len(s.Saves)-1]
		}
	}
}
