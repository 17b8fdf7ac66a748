package authentication

import (
	"context"
	"errors"
	"fmt"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcdauth"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
)

// maxSteps limits the steps that follow one observation, so that a reconcile soon sees changes of the spec and frees its worker.
const maxSteps = 256

// takeSteps takes the step of first, and the routine steps after it. Reading all users and roles before each would take quadratic work.
// Only a new observation ends with AuthReady.
func (r *Reconciler) takeSteps(ctx context.Context, s *authState, client etcd.Client, first auth.Decision) (time.Duration, error) {
	d := first
	isRecordPending := false
	for taken := 1; ; taken++ {
		isRoutine := s.auth.IsRoutine(d.Step)
		isForEtcd := !changesOnlyRecord(d.Step)
		if isForEtcd && isRecordPending { // the record says what the operator is about to do
			if err := r.updateStatus(ctx, s, first, false); err != nil {
				return 0, err
			}
		}
		isRecordPending = !isForEtcd && (isRecordPending || !isAfterTheFact(d.Step))
		if err := r.takeStep(ctx, s, client, d); err != nil {
			if taken > 1 { // etcd may have acknowledged a password
				err = errors.Join(err, r.updateStatus(ctx, s, d, false))
			}
			return 0, err
		}
		if !isRoutine || taken == maxSteps {
			break
		}
		next, ok := s.nextRoutineStep(ctx, client, d.Step)
		if !ok {
			break
		}
		r.recordEvents(s.cluster, d, true)
		d = next
	}
	return r.finishReconcile(ctx, s, d, true)
}

func changesOnlyRecord(step auth.Step) bool {
	_, is := (auth.Record{}).With(step)
	return is
}

// isAfterTheFact reports whether a step only records what etcd shows. Losing it does no harm: the next observation leads to it again.
func isAfterTheFact(step auth.Step) bool {
	switch step.(type) {
	case auth.ForgetUser, auth.ForgetRole, auth.RecordPassword:
		return true
	default:
		return false
	}
}

// nextRoutineStep adds a step to the observation, and returns the one after it. It returns false if that needs a new observation.
func (s *authState) nextRoutineStep(ctx context.Context, client etcd.Client, taken auth.Step) (auth.Decision, bool) {
	s.auth.Observed = s.auth.Observed.After(taken)
	if recorded, ok := taken.(auth.RecordUser); ok && s.connection.TryNextPassword(ctx, &s.auth, recorded.User) != nil {
		return auth.Decision{}, false
	}
	d := auth.Next(s.auth)
	if !s.auth.IsRoutine(d.Step) {
		return d, false
	}
	// The record must not claim a user or a role that somebody else has created since the observation.
	return d, !changesOnlyRecord(d.Step) || etcdauth.IsUnchanged(ctx, client, s.auth.Observed)
}

// takeStep changes etcd or the record. A password that etcd has acknowledged is recorded too, because etcd never returns passwords.
func (r *Reconciler) takeStep(ctx context.Context, s *authState, client etcd.Client, d auth.Decision) error {
	if record, changes := s.auth.Record.With(d.Step); changes {
		return r.writeRecord(ctx, s, record)
	}
	logger := log.FromContext(ctx).WithValues("rule", d.Rule, "detail", d.Message)
	if err := s.connection.TakeStep(ctx, client, d.Step); err != nil {
		logger.Info("step failed", "error", err.Error())
		return fmt.Errorf("%s: %w", d.Message, err)
	}
	logger.Info("step succeeded")
	password, isKnown := s.auth.Observed.Acknowledged(d.Step)
	if !isKnown {
		return nil
	}
	record, _ := s.auth.Record.With(password)
	return r.writeRecord(ctx, s, record)
}
