package backup

import (
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// awaitInherited waits for a Job that version 0.5 of the operator created for this snapshot, because two Jobs must not write the same
// snapshot. Attempt 1 follows, and uses or replaces the data that the old Job has stored. An old Job whose Pod is not running is deleted.
func awaitInherited(s Snapshot) (SnapshotDecision, bool) {
	if !s.hasInheritedAgent() {
		return SnapshotDecision{}, false
	}
	t := s.Inherited[0]
	d := s.report(progress.Progressing, reasons.Saving,
		fmt.Sprintf("waiting for Job %s, created by version 0.5 of the operator, to finish; then attempt 1 begins", t.Job), AgentRequeue)
	if t.Outdated && !t.JobDeleting {
		d.Step = DeleteJob{t.Job}
	}
	return d, true
}

// hasInheritedAgent reports whether the agent of version 0.5 of the operator may still store something.
func (s Snapshot) hasInheritedAgent() bool {
	return slices.ContainsFunc(s.Inherited, func(t Attempt) bool { return t.State == AttemptRunning || t.PodRemains || t.JobDeleting })
}

// wasStartedByLegacyOperator reports whether version 0.5 of the operator began to take the snapshot, and no attempt of this operator
// followed. Version 0.5 recorded the phase, but counted no attempts.
func (s Snapshot) wasStartedByLegacyOperator() bool {
	return s.Record.Attempts == 0 && (s.Record.Phase == SnapshotStarted || s.Record.Phase == SnapshotComplete)
}
