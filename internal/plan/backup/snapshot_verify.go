package backup

import (
	"cmp"
	"fmt"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

const verifyingFormat = "verifying the snapshot by restoring it into a temporary member (attempt %d)"

// verifySnapshot runs a requested verification. If the stored data is damaged, the first attempt decides. Other failures, such as
// an unreachable store, are retried.
func verifySnapshot(s Snapshot) (SnapshotDecision, bool) {
	if s.Record.Phase != SnapshotComplete || s.VerificationRequest == "" || s.VerificationRequest == s.Record.LastVerification {
		return SnapshotDecision{}, false
	}
	var attempts []Attempt
	for _, t := range s.Verifications {
		switch {
		case t.Request == s.VerificationRequest:
			attempts = append(attempts, t)
		case !t.JobDeleting:
			return s.take(DeleteJob{t.Job}), true // it belongs to an earlier request
		}
	}
	t := lastAttempt(attempts)
	switch {
	case t == nil:
		return s.runVerification(1), true
	case t.State == AttemptRunning:
		return s.reportVerifying(t), true
	}
	return s.judgeVerification(t), true
}

func (s Snapshot) reportVerifying(t *Attempt) SnapshotDecision {
	d := s.report(progress.Ready, "", "", AgentRequeue)
	d.Verifying = Verifying{Message: fmt.Sprintf(verifyingFormat, t.Number)}
	if t.Message != "" {
		why := cmp.Or(s.Store.Message, t.Message)
		d.Verifying = Verifying{Waits: true, Message: fmt.Sprintf("verification attempt %d is pending in Job %s: %s", t.Number, t.Job, why)}
	}
	if t.Outdated && !t.JobDeleting {
		d.Step = DeleteJob{t.Job}
	}
	return d
}

// judgeVerification decides what a finished attempt shows about the snapshot.
func (s Snapshot) judgeVerification(t *Attempt) SnapshotDecision {
	switch {
	case t.State == AttemptSucceeded:
		return s.endVerification(VerificationPassed, t)
	case t.StoredDataBad:
		return s.endVerification(VerificationFailed, t)
	case t.FailedPermanently || t.Number >= maxVerifications:
		return s.endVerification(VerificationInconclusive, t)
	}
	if wait := s.waitAfter(t, retryDelayAfter(t.Number)); wait > 0 {
		d := s.report(progress.Ready, "", "", min(wait, maxRetryDelay))
		d.Verifying.Message = fmt.Sprintf("verification attempt %d was inconclusive: %s; the next one begins %s later",
			t.Number, t.Message, retryDelayAfter(t.Number))
		return d
	}
	return s.runVerification(t.Number + 1)
}

func (s Snapshot) runVerification(number int) SnapshotDecision {
	if s.Store.isBlocking() {
		missing := &Attempt{Number: number, Reason: s.Store.Reason, Message: s.Store.Message, Ended: s.Now}
		return s.endVerification(VerificationInconclusive, missing)
	}
	d := s.run(VerifyAgent, number, s.VerificationRequest)
	d.Verifying.Message = fmt.Sprintf(verifyingFormat, number)
	return d
}

func (s Snapshot) endVerification(outcome VerificationOutcome, t *Attempt) SnapshotDecision {
	d := s.report(progress.Ready, "", "", AgentRequeue)
	d.Record.LastVerification = s.VerificationRequest
	d.Outcome = outcome
	d.DecidingAttempt = t
	return d
}

// deleteOldVerifications deletes the Jobs of verifications except the last, which is kept for its container log.
func deleteOldVerifications(s Snapshot) (SnapshotDecision, bool) {
	if len(s.Verifications) < 2 || s.Verifications[0].JobDeleting {
		return SnapshotDecision{}, false
	}
	return s.take(DeleteJob{s.Verifications[0].Job}), true
}
