package backup

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

var noon = time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)

func after(seconds int) time.Time { return noon.Add(time.Duration(seconds) * time.Second) }

// snapshotWithAttempt returns a snapshot with one attempt, a minute after it was created.
func snapshotWithAttempt(t Attempt, record SnapshotRecord) Snapshot {
	return Snapshot{Now: after(60), Created: noon, Deadline: time.Hour, Record: record, Saves: []Attempt{t}}
}

func TestNextStepOfASnapshot(t *testing.T) {
	started := SnapshotRecord{Phase: SnapshotStarted, Attempts: 1}
	failureRecorded := SnapshotRecord{Phase: SnapshotStarted, Attempts: 1, Ended: after(58)}
	complete := SnapshotRecord{Phase: SnapshotComplete, Attempts: 1}
	failed := Attempt{
		Job: "s-1", Number: 1, State: AttemptFailed, Reason: "StoreUnreachable", Message: "connection refused", Ended: after(58),
	}
	running := Attempt{Job: "s-1", Number: 1}
	succeeded := Attempt{Job: "s-1", Number: 1, State: AttemptSucceeded}
	final, stuck := failed, running
	final.FailedPermanently, stuck.Outdated, stuck.Message = true, true, "a ConfigMap is gone"
	nearDeadline := snapshotWithAttempt(failed, SnapshotRecord{Phase: SnapshotStarted, Attempts: 1, Ended: after(3596)})
	nearDeadline.Now = after(3597)
	fresh := Snapshot{Now: noon, Created: noon, Deadline: time.Hour}
	with := func(s Snapshot, change func(*Snapshot)) Snapshot {
		change(&s)
		return s
	}
	for _, tc := range []struct {
		name    string
		given   Snapshot
		step    SnapshotStep
		phase   SnapshotPhase
		reason  string
		message string
	}{
		{"the first attempt begins at once", fresh, RunAgent{Kind: SaveAgent, Number: 1}, SnapshotStarted, "Saving", "attempt 1"},
		{"with deletionPolicy Delete the finalizer is added first", with(fresh, func(s *Snapshot) { s.DeleteStored = true }),
			AddSnapshotFinalizer{}, SnapshotPending, "", ""},
		{"with deletionPolicy Retain the finalizer is removed", with(fresh, func(s *Snapshot) { s.HasFinalizer = true }),
			RemoveSnapshotFinalizer{}, SnapshotPending, "", ""},
		{"a missing cluster is waited for, and reported before a missing Secret", with(fresh, func(s *Snapshot) {
			s.Cluster, s.Store = Obstacle{Reason: "ClusterMissing", Message: "no db"}, Obstacle{Reason: "SecretMissing", Message: "no s"}
		}), Nothing{}, SnapshotPending, "ClusterMissing", "no db"},
		{"a missing Secret is waited for", with(fresh, func(s *Snapshot) {
			s.Store = Obstacle{Reason: "SecretMissing", Message: "no s"}
		}), Nothing{}, SnapshotPending, "SecretMissing", "no s"},
		{"waiting ends with the deadline", with(fresh, func(s *Snapshot) {
			s.Now, s.Store = after(3600), Obstacle{Reason: "SecretMissing", Message: "no s"}
		}), Nothing{}, SnapshotFailed, "DeadlineExceeded", "not complete within 1h0m0s: no s"},
		{"a running attempt continues", snapshotWithAttempt(running, started), Nothing{}, SnapshotStarted, "Saving", "Job s-1"},
		{"a running attempt continues even if it is not recorded", snapshotWithAttempt(running, SnapshotRecord{}),
			Nothing{}, SnapshotStarted, "Saving", "Job s-1"},
		{"an attempt that waits for an outdated object is ended", snapshotWithAttempt(stuck, started),
			DeleteJob{Job: "s-1"}, SnapshotStarted, "Saving", "a ConfigMap is gone"},
		{"an attempt overdue only by Kubernetes' clock continues", with(snapshotWithAttempt(running, started), func(s *Snapshot) {
			s.Saves[0].EndsBy = noon.Add(-time.Hour)
		}), Nothing{}, SnapshotStarted, "Saving", "Job s-1"},
		{"a successful attempt completes the snapshot", snapshotWithAttempt(succeeded, started), Nothing{}, SnapshotComplete,
			"Complete", ""},
		{"a success after the deadline counts", with(snapshotWithAttempt(succeeded, started), func(s *Snapshot) { s.Now = after(4000) }),
			Nothing{}, SnapshotComplete, "Complete", ""},
		{"a failed attempt is recorded first", snapshotWithAttempt(failed, started), Nothing{}, SnapshotStarted, "StoreUnreachable",
			"attempt 1 failed: connection refused; the next one begins 5s later"},
		{"an attempt without a Job has failed", with(snapshotWithAttempt(failed, started), func(s *Snapshot) { s.Saves = nil }),
			Nothing{}, SnapshotStarted, "Interrupted", "its Job was deleted"},
		{"a failure that would recur fails the snapshot", snapshotWithAttempt(final, started), Nothing{}, SnapshotFailed,
			"StoreUnreachable", "too"},
		{"the next attempt waits for 5s", snapshotWithAttempt(failed, failureRecorded), Nothing{}, SnapshotStarted, "", ""},
		{"the next attempt begins after the delay", with(snapshotWithAttempt(failed, failureRecorded), func(s *Snapshot) {
			s.Now = after(63)
		}), RunAgent{Kind: SaveAgent, Number: 2}, SnapshotStarted, "Saving", "attempt 2"},
		{"without enough time there is no other attempt", nearDeadline, Nothing{}, SnapshotFailed, "DeadlineExceeded",
			"attempt 1 failed: StoreUnreachable: connection refused"},
		{"the Jobs of failed attempts are deleted, except the last one", Snapshot{
			Now: after(60), Created: noon, Deadline: time.Hour, Record: SnapshotRecord{Phase: SnapshotFailed, Attempts: 2},
			Saves: []Attempt{failed, {Job: "s-2", Number: 2, State: AttemptFailed}},
		}, DeleteJob{Job: "s-1"}, SnapshotFailed, "", ""},
		{"a complete snapshot stays complete", snapshotWithAttempt(succeeded, complete), Nothing{}, SnapshotComplete, "", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := NextSnapshot(tc.given)
			if d.Step != tc.step || d.Record.Phase != tc.phase || d.Reason != tc.reason || !strings.Contains(d.Message, tc.message) {
				t.Errorf("got %T %+v, want %T %+v, phase %s, reason %q, message %q", d.Step, d, tc.step, tc.step, tc.phase, tc.reason, tc.message)
			}
		})
	}
}

// TestDataIsDeletedBeforeItsEtcdSnapshot starts from a complete EtcdSnapshot with deletionPolicy Delete that is being deleted. Saves are
// the attempts to store its data, and Deletes the attempts to delete that data. RemoveSnapshotFinalizer lets the EtcdSnapshot go.
func TestDataIsDeletedBeforeItsEtcdSnapshot(t *testing.T) {
	given := Snapshot{
		Now: after(60), Created: noon, Deadline: time.Hour, Deleting: true, HasFinalizer: true, DeleteStored: true,
		Record: SnapshotRecord{Phase: SnapshotComplete, Attempts: 1},
	}
	with := func(change func(*Snapshot)) Snapshot {
		s := given
		change(&s)
		return s
	}
	deleteAttempt := func(state AttemptState) []Attempt {
		return []Attempt{{Job: "s-delete-1", Number: 1, State: state, Reason: "StoreAccessDenied", Message: "403", Ended: after(58)}}
	}
	for _, tc := range []struct {
		name    string
		given   Snapshot
		step    SnapshotStep
		message string
	}{
		{"a Job with the agent deletes the data", given, RunAgent{Kind: DeleteAgent, Number: 1}, ""},
		{"with deletionPolicy Retain the data stays", with(func(s *Snapshot) { s.DeleteStored = false }), RemoveSnapshotFinalizer{},
			""},
		{"without an attempt there is no data", with(func(s *Snapshot) { s.Record = SnapshotRecord{} }),
			RemoveSnapshotFinalizer{}, ""},
		{"a failed snapshot may have left data, which is deleted", with(func(s *Snapshot) { s.Record.Phase = SnapshotFailed }),
			RunAgent{Kind: DeleteAgent, Number: 1}, ""},
		{"an unrecorded attempt is recorded first", with(func(s *Snapshot) {
			s.Record, s.Saves = SnapshotRecord{}, []Attempt{{Job: "s-1", Number: 1, State: AttemptFailed}}
		}), Nothing{}, "attempt 1 had begun"},
		{"a running attempt is stopped first", with(func(s *Snapshot) { s.Saves = []Attempt{{Job: "s-1", Number: 1}} }),
			DeleteJob{Job: "s-1"}, ""},
		{"an attempt is stopped even if only its Pod is left", with(func(s *Snapshot) {
			s.Saves = []Attempt{{Job: "s-1", Number: 1, State: AttemptFailed, PodRemains: true}}
		}), DeleteJob{Job: "s-1"}, ""},
		{"the end of the attempt is waited for", with(func(s *Snapshot) {
			s.Saves = []Attempt{{Job: "s-1", Number: 1, JobDeleting: true, JobDeletingSince: s.Now}}
		}), Nothing{}, "s-1"},
		{"if the Job does not end, the message says what to do", with(func(s *Snapshot) {
			s.Now, s.Saves = after(600), []Attempt{{Job: "s-1", Number: 1, JobDeleting: true, JobDeletingSince: noon, EndsBy: after(3600)}}
		}), Nothing{}, "does not terminate: if its node is gone permanently"},
		{"a save that does not terminate is only waited for until its deadline", with(func(s *Snapshot) {
			s.Now, s.Saves = after(3601), []Attempt{{Job: "s-1", Number: 1, JobDeleting: true, JobDeletingSince: noon, EndsBy: after(3600)}}
		}), RunAgent{Kind: DeleteAgent, Number: 1}, ""},
		{"a verification is stopped first", with(func(s *Snapshot) { s.Verifications = []Attempt{{Job: "s-drill-1", Number: 1}} }),
			DeleteJob{Job: "s-drill-1"}, ""},
		{"a verification that does not terminate is not waited for, because it only reads", with(func(s *Snapshot) {
			s.Now = after(600)
			s.Verifications = []Attempt{{Job: "s-drill-1", Number: 1, State: AttemptFailed, JobDeleting: true, JobDeletingSince: noon}}
		}), RunAgent{Kind: DeleteAgent, Number: 1}, ""},
		{"a running deletion is waited for", with(func(s *Snapshot) { s.Deletes = deleteAttempt(AttemptRunning) }), Nothing{},
			"s-delete-1"},
		{"after the deletion the EtcdSnapshot goes", with(func(s *Snapshot) { s.Deletes = deleteAttempt(AttemptSucceeded) }),
			RemoveSnapshotFinalizer{}, ""},
		{"foreign data under the snapshot's name stays", with(func(s *Snapshot) {
			s.Deletes = deleteAttempt(AttemptFailed)
			s.Deletes[0].NameConflict, s.Deletes[0].FailedPermanently = true, true
		}), RemoveSnapshotFinalizer{}, ""},
		{"the data stays if the namespace is being deleted, because no Job can run there", with(func(s *Snapshot) {
			s.NamespaceTerminating, s.Store = true, Obstacle{Reason: "SecretMissing"}
		}), RemoveSnapshotFinalizer{}, ""},
		{"a failed deletion is reported with a remedy", with(func(s *Snapshot) { s.Deletes = deleteAttempt(AttemptFailed) }),
			Nothing{},
			"403; to keep the data and delete only the EtcdSnapshot, set deletionPolicy to Retain"},
		{"failed Jobs do not pile up behind one that does not terminate", with(func(s *Snapshot) {
			s.Deletes = []Attempt{
				{Job: "s-delete-1", Number: 1, State: AttemptFailed, JobDeleting: true},
				{Job: "s-delete-2", Number: 2, State: AttemptFailed},
				{Job: "s-delete-3", Number: 3, State: AttemptFailed},
			}
		}), DeleteJob{Job: "s-delete-2"}, ""},
		{"a failure with a time in the future is retried at once", with(func(s *Snapshot) {
			s.Deletes = deleteAttempt(AttemptFailed)
			s.Deletes[0].Ended = after(86400)
		}), RunAgent{Kind: DeleteAgent, Number: 2}, ""},
		{"even a final failure is retried, because people may correct its cause", with(func(s *Snapshot) {
			s.Deletes, s.Now = deleteAttempt(AttemptFailed), after(63)
			s.Deletes[0].FailedPermanently = true
		}), RunAgent{Kind: DeleteAgent, Number: 2}, ""},
		{"a failed deletion is retried", with(func(s *Snapshot) { s.Deletes, s.Now = deleteAttempt(AttemptFailed), after(63) }),
			RunAgent{Kind: DeleteAgent, Number: 2}, ""},
		{"the deletion of a failed snapshot's data is given up after an hour", with(func(s *Snapshot) {
			s.Record.Phase, s.Now, s.DeletedAt, s.Deletes = SnapshotFailed, after(3600), noon, deleteAttempt(AttemptFailed)
		}), RemoveSnapshotFinalizer{}, ""},
		{"the deletion of a failed snapshot's data is retried within that hour", with(func(s *Snapshot) {
			s.Record.Phase, s.Now, s.DeletedAt, s.Deletes = SnapshotFailed, after(3599), noon, deleteAttempt(AttemptFailed)
		}), RunAgent{Kind: DeleteAgent, Number: 2}, ""},
		{"the deletion of a failed snapshot's data is tried at least once", with(func(s *Snapshot) {
			s.Record.Phase, s.Now, s.DeletedAt = SnapshotFailed, after(9000), noon
		}), RunAgent{Kind: DeleteAgent, Number: 1}, ""},
		{"the deletion of a failed snapshot's data is given up after an hour without the Secret", with(func(s *Snapshot) {
			s.Record.Phase, s.Now, s.DeletedAt, s.Store = SnapshotFailed, after(3600), noon, Obstacle{Reason: "SecretMissing"}
		}), RemoveSnapshotFinalizer{}, ""},
		{"a deletion is not given up after a successful save that is not recorded yet", with(func(s *Snapshot) {
			s.Record.Phase, s.Now, s.DeletedAt, s.Deletes = SnapshotStarted, after(3600), noon, deleteAttempt(AttemptFailed)
			s.Saves = []Attempt{{Job: "s-1", Number: 1, State: AttemptSucceeded}}
		}), RunAgent{Kind: DeleteAgent, Number: 2}, ""},
		{"the deletion of a complete snapshot's data is never given up", with(func(s *Snapshot) {
			s.Now, s.DeletedAt, s.Deletes = after(90000), noon, deleteAttempt(AttemptFailed)
		}), RunAgent{Kind: DeleteAgent, Number: 2}, ""},
		{"a missing Secret is waited for", with(func(s *Snapshot) {
			s.Store = Obstacle{Reason: "SecretMissing", Message: "no s"}
		}), Nothing{}, "no s; to keep the data"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if d := NextSnapshot(tc.given); d.Step != tc.step || !strings.Contains(d.Message, tc.message) {
				t.Errorf("got %T %+v, want %T %+v and message %q", d.Step, d, tc.step, tc.step, tc.message)
			}
		})
	}
}

// TestRefusedDeletionsAreRetriedLessAndLessOften also checks that the answer of the store stays visible during later attempts.
func TestRefusedDeletionsAreRetriedLessAndLessOften(t *testing.T) {
	s := Snapshot{
		Now: noon, Created: noon, Deadline: time.Hour, Deleting: true, DeletedAt: noon, HasFinalizer: true, DeleteStored: true,
		Record: SnapshotRecord{Phase: SnapshotComplete, Attempts: 1},
	}
	attempts := 0
	for s.Now.Before(noon.Add(24 * time.Hour)) {
		d := NextSnapshot(s)
		if d.RequeueAfter > time.Minute {
			t.Fatalf("next pass after %s, want at most a minute, to notice a deletion of the namespace", d.RequeueAfter)
		}
		s.Now = s.Now.Add(max(d.RequeueAfter, time.Second))
		step, retried := d.Step.(RunAgent)
		switch {
		case retried:
			attempts++
			s.Deletes = []Attempt{{
				Job: "d", Number: step.Number, State: AttemptFailed, Reason: "StoreAccessDenied", Message: "403", Ended: s.Now,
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
	s.Deletes[0].State = AttemptRunning
	if d := NextSnapshot(s); d.Reason != "" || d.Step != SnapshotStep(Nothing{}) {
		t.Errorf("reason %s during another attempt", d.Reason)
	}
}

// TestVerificationReportsItsProgress checks that people see why a verification waits. Without a message, a Pod that fits no node would
// wait unnoticed for hours.
func TestVerificationReportsItsProgress(t *testing.T) {
	const verifying = "verifying the snapshot by restoring it into a temporary member (attempt 1)"
	s := Snapshot{
		Now: after(60), Created: noon, Deadline: time.Hour, VerificationRequest: "r",
		Record: SnapshotRecord{Phase: SnapshotComplete, Attempts: 1},
	}
	for _, tc := range []struct {
		name     string
		attempts []Attempt
		want     Verifying
	}{
		{"begins", nil, Verifying{Message: verifying}},
		{"runs", []Attempt{{Job: "d", Number: 1, Request: "r"}}, Verifying{Message: verifying}},
		{"waits", []Attempt{{Job: "d", Number: 1, Request: "r", Message: "no node has room"}},
			Verifying{Waits: true, Message: "verification attempt 1 is pending in Job d: no node has room"}},
		{"is retried", []Attempt{{Job: "d", Number: 1, Request: "r", State: AttemptFailed, Message: "no store", Ended: after(58)}},
			Verifying{Message: "verification attempt 1 was inconclusive: no store; the next one begins 5s later"}},
		{"is over", []Attempt{{Job: "d", Number: 1, Request: "r", State: AttemptSucceeded}}, Verifying{}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s.Verifications = tc.attempts
			if d := NextSnapshot(s); d.Verifying != tc.want {
				t.Errorf("got %+v", d.Verifying)
			}
		})
	}
}

// TestEachRequestedVerificationHasOneOutcome starts from a complete snapshot. Request r1 for its verification is answered, and r2 is new.
func TestEachRequestedVerificationHasOneOutcome(t *testing.T) {
	given := Snapshot{
		Now: after(60), Created: noon, Deadline: time.Hour, VerificationRequest: "r2",
		Record: SnapshotRecord{Phase: SnapshotComplete, Attempts: 1, LastVerification: "r1"},
	}
	verification := func(number int, state AttemptState, damaged bool) func(*Snapshot) {
		return func(s *Snapshot) {
			s.Verifications = append(s.Verifications, Attempt{
				Job: fmt.Sprint("d-", number), Number: number, Request: "r2", State: state, StoredDataBad: damaged, Ended: after(30),
			})
		}
	}
	for _, tc := range []struct {
		name    string
		changes []func(*Snapshot)
		step    SnapshotStep
		outcome VerificationOutcome
	}{
		{"a new request begins a verification", nil, RunAgent{Kind: VerifyAgent, Number: 1, Request: "r2"}, ""},
		{"an answered request begins none", []func(*Snapshot){func(s *Snapshot) { s.VerificationRequest = "r1" }}, Nothing{}, ""},
		{"an incomplete snapshot cannot be verified", []func(*Snapshot){func(s *Snapshot) { s.Record.Phase = SnapshotFailed }},
			Nothing{}, ""},
		{"the Job of an earlier request is deleted", []func(*Snapshot){func(s *Snapshot) {
			s.Verifications = []Attempt{{Job: "d-0", Number: 1, Request: "r1"}}
		}}, DeleteJob{Job: "d-0"}, ""},
		{"a running verification is waited for", []func(*Snapshot){verification(1, AttemptRunning, false)}, Nothing{}, ""},
		{"a successful one verifies the snapshot", []func(*Snapshot){verification(1, AttemptSucceeded, false)}, Nothing{},
			VerificationPassed},
		{"damaged data is reported at once", []func(*Snapshot){verification(1, AttemptFailed, true)}, Nothing{},
			VerificationFailed},
		{"other failures are retried", []func(*Snapshot){verification(1, AttemptFailed, false)},
			RunAgent{Kind: VerifyAgent, Number: 2, Request: "r2"}, ""},
		{"a verification has three attempts at most", []func(*Snapshot){
			verification(1, AttemptFailed, false), verification(2, AttemptFailed, false), verification(3, AttemptFailed, false),
		}, Nothing{}, VerificationInconclusive},
		{"without credentials it is inconclusive", []func(*Snapshot){func(s *Snapshot) { s.Store.Reason = "SecretMissing" }},
			Nothing{}, VerificationInconclusive},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := given
			for _, change := range tc.changes {
				change(&s)
			}
			d := NextSnapshot(s)
			if d.Step != tc.step || d.Outcome != tc.outcome {
				t.Errorf("got %T %+v, want %T %+v and %q", d.Step, d, tc.step, tc.step, tc.outcome)
			}
			if answered := d.Record.LastVerification == "r2"; answered != (tc.outcome != "") {
				t.Errorf("answered is %q with the outcome %q", d.Record.LastVerification, tc.outcome)
			}
		})
	}
}

func TestRetryDelayDoublesUpToAMinute(t *testing.T) {
	var got []time.Duration
	for n := 1; n <= 6; n++ {
		s := snapshotWithAttempt(Attempt{Job: "j", Number: n, State: AttemptFailed}, SnapshotRecord{
			Phase: SnapshotStarted, Attempts: n, Ended: after(60),
		})
		got = append(got, NextSnapshot(s).RequeueAfter)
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
		s := Snapshot{Now: noon, Created: noon, Deadline: 10 * time.Minute, DeleteStored: seed%2 == 0}
		done := false
		for range 2000 {
			d := NextSnapshot(s)
			succeeded := len(s.Saves) > 0 && s.Saves[len(s.Saves)-1].State == AttemptSucceeded
			if d.Record.Phase == SnapshotComplete && !succeeded && s.Record.Phase != SnapshotComplete {
				t.Fatalf("seed %d: complete without a successful attempt: %+v", seed, s)
			}
			switch step := d.Step.(type) {
			case AddSnapshotFinalizer:
				s.HasFinalizer = true
			case RunAgent:
				for _, other := range s.Saves {
					if other.State == AttemptRunning || other.Number >= step.Number {
						t.Fatalf("seed %d: attempt %d begins while another runs, or reuses a number: %+v", seed, step.Number, other)
					}
				}
				if s.DeleteStored && !s.HasFinalizer {
					t.Fatalf("seed %d: data is stored without a finalizer", seed)
				}
				s.Saves = append(s.Saves, Attempt{Job: fmt.Sprint("s-", step.Number), Number: step.Number})
			case DeleteJob:
				if s.Saves[0].Job != step.Job || s.Saves[0].State == AttemptRunning {
					t.Fatalf("seed %d: Job %s is deleted from %+v", seed, step.Job, s.Saves)
				}
				s.Saves = s.Saves[1:]
			}
			if random.IntN(4) > 0 { // otherwise it crashes before it writes the status
				s.Record = d.Record
			}
			if done = s.Record.IsFinished() && d.Step == SnapshotStep(Nothing{}) && d.RequeueAfter == 0; done {
				break
			}
			s.Now = s.Now.Add(max(d.RequeueAfter, time.Second))
			endAttempt(&s, random)
		}
		if !done {
			t.Fatalf("seed %d: never ends: %+v", seed, s)
		}
	}
}

// endAttempt chooses at random whether a running attempt succeeds, fails, loses its Job, or keeps running.
func endAttempt(s *Snapshot, random *rand.Rand) {
	if len(s.Saves) == 0 {
		return
	}
	last := &s.Saves[len(s.Saves)-1]
	if last.State != AttemptRunning {
		return
	}
	switch random.IntN(10) {
	case 0:
		last.State, last.Ended = AttemptSucceeded, s.Now
	case 1, 2, 3:
		last.State, last.Ended, last.Reason = AttemptFailed, s.Now, "StoreUnreachable"
	case 4:
		if s.Record.Attempts == last.Number {
			s.Saves = s.Saves[:len(s.Saves)-1]
		}
	}
}
