package authentication

import (
	"context"
	"errors"
	"fmt"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
)

// takeSteps takes the step of first, and the rest of its batch. Only a new observation ends with AuthReady.
func (r *Reconciler) takeSteps(ctx context.Context, s *authState, client etcd.Client, first auth.Decision) (time.Duration, error) {
	batch := auth.NewBatch(s.auth, r.Now())
	d := first
	for {
		if batch.Add(d.Step) {
			if err := r.updateStatus(ctx, s, first, false); err != nil {
				return 0, err
			}
		}
		if err := r.takeStep(ctx, s, client, d); err != nil {
			if d == first {
				return 0, err
			}
			s.auth.Record = batch.End(s.auth, uncertainStep(d.Step, err))
			return 0, errors.Join(err, r.updateStatus(ctx, s, d, false))
		}
		next, ok := s.nextInBatch(ctx, batch, d.Step)
		if !ok {
			break
		}
		r.recordEvents(s.cluster, d, true)
		d = next
		select { // a requeue would cost a new observation
		case <-time.After(batch.Pause(s.auth, r.Now())):
		case <-ctx.Done():
		}
	}
	s.auth.Record = batch.End(s.auth, auth.Nothing{})
	return r.finishReconcile(ctx, s, d, true)
}

// uncertainStep returns a step that has failed with err, unless somebody else was first to create its user or role.
func uncertainStep(step auth.Step, err error) auth.Step {
	if errors.Is(err, etcd.ErrUserExists) || errors.Is(err, etcd.ErrRoleExists) {
		return auth.Nothing{}
	}
	return step
}

// nextInBatch adds a step to the observation, and returns the one after it. It returns false if that needs a new observation.
func (s *authState) nextInBatch(ctx context.Context, batch *auth.Batch, taken auth.Step) (auth.Decision, bool) {
	s.auth.Observed = s.auth.Observed.After(taken)
	if recorded, ok := taken.(auth.RecordUser); ok && s.connection.TryNextPassword(ctx, &s.auth, recorded.User) != nil {
		return auth.Decision{}, false
	}
	return batch.Next(s.auth)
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
