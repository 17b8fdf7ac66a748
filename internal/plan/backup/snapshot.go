package backup

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// Times for snapshots.
const (
	// AgentRequeue is the time between two reconciles while an agent runs: the process in a Job that saves, deletes or verifies a snapshot.
	AgentRequeue = 2 * time.Second
	// ObstacleRequeue is the time between two reconciles while something is missing.
	ObstacleRequeue = 3 * time.Second

	firstRetryDelay  = 5 * time.Second // after the first failed attempt; it doubles with each one
	maxRetryDelay    = time.Minute
	maxDeleteDelay   = time.Hour // longest time between attempts to delete stored data: missing permissions seldom appear within a minute
	maxVerifications = 3         // attempts for one requested verification

	hangTimeout         = 5 * time.Minute // a Job that still runs this long after its deadline counts as failed
	deletionMarkTimeout = time.Minute     // a snapshot that still exists this long after its schedule marked it for deletion keeps its data
)

// SnapshotPhase is the progress of an EtcdSnapshot, as in package v1alpha2.
type SnapshotPhase string

// Phases of an EtcdSnapshot.
const (
	SnapshotPending  SnapshotPhase = "Pending"
	SnapshotStarted  SnapshotPhase = "Started"
	SnapshotComplete SnapshotPhase = "Complete"
	SnapshotFailed   SnapshotPhase = "Failed"
)

// AgentKind is the task of an agent, with the same values as in package task.
type AgentKind string

// Kinds of agents.
const (
	SaveAgent   AgentKind = "save"
	DeleteAgent AgentKind = "delete"
	VerifyAgent AgentKind = "drill"
)

// AttemptState is the state of an attempt.
type AttemptState int

// States of an attempt.
const (
	AttemptRunning AttemptState = iota
	AttemptSucceeded
	AttemptFailed
)

// Attempt is the work of one agent, in a Job of its own.
type Attempt struct {
	Job     string
	Number  int
	Request string // the requested verification that it belongs to
	State   AttemptState
	// PodRemains means that its Pod may still run, whatever State says. JobDeleting means that its Job is being deleted.
	PodRemains, JobDeleting bool
	JobDeletingSince        time.Time
	// Outdated means that its Pod waits, and that a new Job would refer to other objects, such as another CA bundle, so this Job is deleted.
	// SlowToStart means that its Pod takes too long to start.
	Outdated, SlowToStart bool
	// TimedOut means that Kubernetes stopped it at its deadline.
	TimedOut bool
	// OnlySidecars means that its agent has exited, but other containers of its Pod still run.
	OnlySidecars, AgentRunning bool
	// UnstartedFor is the age of a running attempt while none of its containers has started, and otherwise 0.
	UnstartedFor time.Duration
	// LacksCapacity means that its Pod cannot be created or scheduled.
	LacksCapacity bool
	// EndsBy is when Kubernetes stops it.
	EndsBy time.Time
	// Reason and Message say why it failed, or what it waits for.
	Reason, Message   string
	FailedPermanently bool // it failed, and any further attempt would fail too
	NameConflict      bool // it failed because the store has something else under the name of this snapshot
	StoredDataBad     bool // it failed because the stored data is missing or differs from the saved data
	Ended             time.Time
}

// Obstacle is something that an agent needs and that is missing. Without a reason nothing is missing.
type Obstacle struct {
	Reason, Message string
	Permanent       bool // waiting does not help
}

func (o Obstacle) isBlocking() bool { return o.Reason != "" }

// SnapshotRecord is what status remembers of a snapshot.
type SnapshotRecord struct {
	Phase            SnapshotPhase
	Attempts         int       // attempts that have begun
	Ended            time.Time // when the last attempt failed; zero while one runs
	LastVerification string    // the last value of Snapshot.VerificationRequest that has an outcome
}

// IsFinished reports whether the snapshot is complete or has failed permanently.
func (r SnapshotRecord) IsFinished() bool {
	return r.Phase == SnapshotComplete || r.Phase == SnapshotFailed
}

// Snapshot is everything that the next step for an EtcdSnapshot depends on.
type Snapshot struct {
	Now, Created           time.Time     // Created is when the operator first saw the EtcdSnapshot
	Deadline               time.Duration // time for all attempts, from Created on
	Deleting, HasFinalizer bool          // HasFinalizer keeps the EtcdSnapshot until its data is deleted
	DeletedAt              time.Time     // when its deletion was requested
	DeleteStored           bool          // its data is deleted with it
	NamespaceTerminating   bool          // its namespace is being deleted: no Job can be created any more
	NeededBy               string        // the cluster that is being restored from its data, empty if there is none
	MarkedForDeletion      time.Time     // when its schedule marked it for deletion, zero if it did not
	Replaced               bool          // the cluster to save is gone, and another one has its name
	ReusesStored           bool          // it adopts the snapshot that is already stored, instead of taking a new one
	OnPVC                  bool          // its Jobs mount a PVC
	Record                 SnapshotRecord
	// Saves, Deletes and Verifications are the attempts whose Jobs exist, ordered by number, after those of earlier requests.
	Saves, Deletes, Verifications []Attempt
	// Inherited is the Job with which version 0.5 of the operator began to take the snapshot. It is Outdated unless its agent is running.
	Inherited           []Attempt
	Cluster, Store      Obstacle // why the cluster cannot be read, and why the store cannot be used
	Refusal             string   // why Kubernetes rejected the last Job
	Problem             Problem
	VerificationRequest string // identifies the requested verification; empty if there is none
}

// SnapshotStep is one write for an EtcdSnapshot. Steps are comparable.
//
//sumtype:decl
type SnapshotStep interface{ snapshotStep() }

type (
	// Nothing changes nothing. It is a ScheduleStep too.
	Nothing struct{}
	// AddSnapshotFinalizer keeps the EtcdSnapshot until its data is deleted.
	AddSnapshotFinalizer struct{}
	// RemoveSnapshotFinalizer lets Kubernetes delete the EtcdSnapshot.
	RemoveSnapshotFinalizer struct{}
	// CancelDeletion keeps the data of a snapshot that its schedule marked for deletion.
	CancelDeletion struct{}
	// RunAgent creates the Job of an attempt.
	RunAgent struct {
		Kind    AgentKind
		Number  int
		Request string
	}
	// DeleteJob deletes the Job of an attempt, and its Pod.
	DeleteJob struct{ Job string }
)

func (Nothing) snapshotStep()                 {}
func (AddSnapshotFinalizer) snapshotStep()    {}
func (RemoveSnapshotFinalizer) snapshotStep() {}
func (CancelDeletion) snapshotStep()          {}
func (RunAgent) snapshotStep()                {}
func (DeleteJob) snapshotStep()               {}

// SnapshotDecision is the next step and the status to report.
type SnapshotDecision struct {
	Step   SnapshotStep
	Rule   string         // the rule that decided
	Record SnapshotRecord // the record after the step
	Status progress.Status
	// Reason and Message go into the conditions. Without a reason the previous ones stay.
	Reason, Message string
	Failed          *Attempt // the attempt that was found to have failed in this reconcile
	DecidingAttempt *Attempt // the attempt that the decision is based on
	Outcome         VerificationOutcome
	Verifying       Verifying
	Problem         Problem
	// RequeueAfter is the time until the next reconcile if nothing changes. Zero means that none is needed.
	RequeueAfter time.Duration
}

// Verifying is the state of a verification that has no outcome yet. Without a message there is none.
type Verifying struct {
	Waits   bool // it cannot begin
	Message string
}

type snapshotRule struct {
	name   string
	decide func(Snapshot) (SnapshotDecision, bool)
}

// snapshotRules are tried in order, and the first that returns a decision wins. The finalizer is added before the first attempt,
// so that stored data is always deleted when it should be.
var snapshotRules = []snapshotRule{
	{"cancel-deletion", cancelDeletionMark},
	{"finalizer", syncSnapshotFinalizer},
	{"interrupt-attempts", interruptAttempts},
	{"delete-data", deleteStored},
	{"end-sidecars", stopSidecars},
	{"verify", verifySnapshot},
	{"delete-old-verifications", deleteOldVerifications},
	{"delete-old-attempts", deleteOldSaves},
	{"release-claim", releasePVC},
	{"report-result", reportEnd},
	{"running", reportRunningSave},
	{"succeeded", recordSaveSuccess},
	{"failed", recordSaveFailure},
	{"replaced", failIfClusterReplaced},
	{"too-late", failAtDeadline},
	{"inherited", awaitInherited},
	{"await-retry", awaitRetry},
	{"obstacle", awaitClusterAndStore},
}

// NextSnapshot returns the next step for an EtcdSnapshot: to save, verify or delete its data.
func NextSnapshot(s Snapshot) SnapshotDecision {
	s = s.explainTimeout()
	d := decideSnapshot(s)
	d.Problem = s.nextProblem()
	return d
}

func decideSnapshot(s Snapshot) SnapshotDecision {
	for _, r := range snapshotRules {
		if d, ok := r.decide(s); ok {
			d.Rule = r.name
			return d
		}
	}
	d := s.run(SaveAgent, s.countAttempts()+1, "")
	d.Rule = "begin"
	d.Reason = reasons.Saving
	d.Message = fmt.Sprintf("%s: attempt %d begins", s.activity(), s.countAttempts()+1)
	d.Record = SnapshotRecord{Phase: SnapshotStarted, Attempts: s.countAttempts() + 1, LastVerification: s.Record.LastVerification}
	return d
}

// report returns a decision without a step. The record stays as it is, except that an empty phase becomes Pending.
func (s Snapshot) report(status progress.Status, reason, message string, requeueAfter time.Duration) SnapshotDecision {
	record := s.Record
	if record.Phase == "" {
		record.Phase = SnapshotPending
	}
	return SnapshotDecision{Step: Nothing{}, Record: record, Status: status, Reason: reason, Message: message, RequeueAfter: requeueAfter}
}

func (s Snapshot) take(step SnapshotStep) SnapshotDecision {
	d := s.report(progress.Progressing, "", "", AgentRequeue)
	d.Step = step
	return d
}

func (s Snapshot) run(kind AgentKind, number int, request string) SnapshotDecision {
	return s.take(RunAgent{Kind: kind, Number: number, Request: request})
}

// countAttempts returns the number of attempts to save. An attempt with a Job counts even if the operator crashed before it recorded that
// attempt.
func (s Snapshot) countAttempts() int {
	if last := lastAttempt(s.Saves); last != nil {
		return max(last.Number, s.Record.Attempts)
	}
	return s.Record.Attempts
}

func lastAttempt(attempts []Attempt) *Attempt {
	if len(attempts) == 0 {
		return nil
	}
	return &attempts[len(attempts)-1]
}

// retryDelayAfter returns the time between a failed attempt and the next one.
func retryDelayAfter(number int) time.Duration { return doubledDelay(number, maxRetryDelay) }

func doubledDelay(number int, longest time.Duration) time.Duration {
	wait := firstRetryDelay
	for range number - 1 {
		wait *= 2
		if wait >= longest {
			return longest
		}
	}
	return wait
}

// syncSnapshotFinalizer keeps the finalizer in line with deletionPolicy: it adds the finalizer for Delete, and removes it for Retain.
func syncSnapshotFinalizer(s Snapshot) (SnapshotDecision, bool) {
	switch {
	case s.Deleting && !s.HasFinalizer:
		return s.report(progress.Progressing, "", "", 0), true
	case s.HasFinalizer && !s.DeleteStored:
		if d, busy := s.stopDeletion(); busy {
			return d, true
		}
		return s.take(RemoveSnapshotFinalizer{}), true
	case s.DeleteStored && !s.HasFinalizer:
		return s.take(AddSnapshotFinalizer{}), true
	}
	return SnapshotDecision{}, false
}
