package backup

import (
	"fmt"
	"slices"
)

// Problem is why a Job of the snapshot last waited or failed. The status remembers it, because Kubernetes deletes the Pod that showed the
// problem when the Job reaches its deadline.
type Problem struct{ Job, Message string }

// currentAttempts returns the attempts of the current task (delete, save or verify), or an empty list if there is no task.
func (s *Snapshot) currentAttempts() *[]Attempt {
	switch {
	case s.Deleting:
		return &s.Deletes
	case !s.Record.IsFinished():
		return &s.Saves
	case s.VerificationRequest != s.Record.LastVerification: // a verification is pending
		return &s.Verifications
	}
	return new([]Attempt)
}

// explainTimeout puts the remembered problem into the message of an attempt that was stopped at its deadline. The problem replaces the
// message if it is of the same Job, and is appended otherwise.
func (s Snapshot) explainTimeout() Snapshot {
	attempts := s.currentAttempts()
	t := lastAttempt(*attempts)
	if t == nil || !t.TimedOut || s.Problem.Message == "" {
		return s
	}
	*attempts = slices.Clone(*attempts)
	t = lastAttempt(*attempts)
	if s.Problem.Job == t.Job {
		t.Message = "it was still pending at its deadline: " + s.Problem.Message
	} else {
		t.Message += fmt.Sprintf("; Job %s had failed before: %s", s.Problem.Job, s.Problem.Message)
	}
	return s
}

// nextProblem returns the problem to remember. Every new Pod is Pending for a moment, so the previous attempt's error is kept
// until the new Pod has been Pending for too long.
func (s Snapshot) nextProblem() Problem {
	t := lastAttempt(*s.currentAttempts())
	switch {
	case t == nil || t.TimedOut:
		return s.Problem
	case t.State == AttemptFailed:
		return Problem{t.Job, t.failure()}
	case t.State == AttemptSucceeded:
		return Problem{}
	case t.Message == "" && s.Problem.Job == t.Job: // no waiting message, so the Pod has started
		return Problem{}
	case t.Message != "" && (t.SlowToStart || s.Problem.Message == "" || s.Problem.Job == t.Job):
		return Problem{t.Job, t.Message}
	}
	return s.Problem
}

// failure returns why an attempt failed. After a timeout it leaves out the reason, which would only name the deadline and not the cause.
func (t *Attempt) failure() string {
	if t.TimedOut {
		return t.Message
	}
	return t.Reason + ": " + t.Message
}

// stopSidecars deletes a Job whose own container has exited, but whose Pod keeps running because of injected sidecars. It does so only
// after the result of the attempt is recorded.
func stopSidecars(s Snapshot) (SnapshotDecision, bool) {
	if s.Deleting {
		return SnapshotDecision{}, false
	}
	recorded := func(t Attempt) bool {
		return s.Record.IsFinished() || t.Number < s.Record.Attempts || !s.Record.Ended.IsZero()
	}
	for _, t := range s.Saves {
		if t.OnlySidecars && !t.JobDeleting && recorded(t) {
			return s.take(DeleteJob{t.Job}), true
		}
	}
	for _, t := range s.Verifications {
		if t.OnlySidecars && !t.JobDeleting && t.Request == s.Record.LastVerification {
			return s.take(DeleteJob{t.Job}), true
		}
	}
	return SnapshotDecision{}, false
}
