package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/backup"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/cli"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/status"
	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/observe"
)

// This file submits, follows and cancels a recovery request. A token identifies the request, which is in one of these states:
//
//   - Pending: the plugin has written it to spec.recovery, and the operator has not accepted it yet.
//   - Running: the operator has copied it to status.recovery. It can be canceled until its point of no return.
//   - Finished: the cluster serves again, or the phase is Failed. A canceled recovery also ends as Failed.
//
// A pending and a running request can exist together, when a new request is about to replace an older one.

const (
	// refusalGracePeriod is how long the operator has to keep refusing a request before the command gives up.
	refusalGracePeriod = 10 * time.Second
	// acknowledgeTimeout is the longest wait for the operator to acknowledge a cancellation.
	acknowledgeTimeout = 2 * time.Minute
)

// recoveryStatusFor returns status.recovery if it belongs to the request with this token, or nil.
func recoveryStatusFor(c *v1alpha2.EtcdCluster, token string) *v1alpha2.RecoveryStatus {
	if r := c.Status.Recovery; r != nil && r.Request.Token == token {
		return r
	}
	return nil
}

func isInSpec(c *v1alpha2.EtcdCluster, token string) bool {
	return c.Spec.Recovery != nil && c.Spec.Recovery.Token == token
}

// unfinishedRequest returns a copy of the pending request, or else of the running one, or nil.
func unfinishedRequest(c *v1alpha2.EtcdCluster) *v1alpha2.RecoverySpec {
	switch active := intent.ActiveRecovery(c); {
	case observe.UnrecordedRequest(c) != nil, active != nil && isInSpec(c, active.Request.Token):
		return c.Spec.Recovery.DeepCopy()
	case active != nil:
		return active.Request.DeepCopy()
	}
	return nil
}

// isBeingCanceled reports whether the running request was canceled, and the operator has not acknowledged that yet.
// The restore of a new cluster is never in the spec, and cannot be canceled.
func isBeingCanceled(c *v1alpha2.EtcdCluster) bool {
	r := c.Status.Recovery
	if !observe.CanCancel(r) || intent.IsInitialRestore(c) || observe.UnrecordedRequest(c) != nil {
		return false
	}
	return !isInSpec(c, r.Request.Token) || c.Spec.Recovery.Cancel
}

func isRestore(token string) bool { return strings.HasPrefix(token, string(intent.RestoreToken)) }

// patchRequest reads the cluster, lets change alter spec.recovery, and patches it. It retries on conflict.
func (r *recoverOptions) patchRequest(ctx context.Context, change func(*v1alpha2.EtcdCluster) error) error {
	return retry.RetryOnConflict(retry.DefaultRetry, func() error {
		c, err := r.get(ctx)
		if err != nil {
			return err
		}
		changed := c.DeepCopy()
		if err := change(changed); err != nil || equality.Semantic.DeepEqual(c.Spec.Recovery, changed.Spec.Recovery) {
			return err
		}
		if request := changed.Spec.Recovery; request != nil && request.TimeoutSeconds == nil {
			request.TimeoutSeconds = new(int32(r.validFor.forCluster(c) / time.Second))
		}
		return kube.Patch(ctx, r.kube, c, changed, cli.FieldOwner)
	})
}

// submit writes request to spec.recovery. previewed is the cluster as it was when the user was shown the preview.
// submit fails if another request has started or finished since then, because the preview is then out of date.
func (r *recoverOptions) submit(ctx context.Context, previewed *v1alpha2.EtcdCluster, request *v1alpha2.RecoverySpec) error {
	err := r.patchRequest(ctx, func(c *v1alpha2.EtcdCluster) error {
		otherHasRun := intent.LastRecoveryNumber(c) != intent.LastRecoveryNumber(previewed) && recoveryStatusFor(c, request.Token) == nil
		if otherHasRun || isBeingCanceled(c) || !equality.Semantic.DeepEqual(unfinishedRequest(c), unfinishedRequest(previewed)) {
			return fmt.Errorf("another request has started or finished meanwhile: see kubectl etcd status %s", c.Name)
		}
		if err := checkRequestInGit(c); err != nil && !isInSpec(c, request.Token) {
			return err
		}
		c.Spec.Recovery = request.DeepCopy()
		return nil
	})
	if err != nil {
		return fmt.Errorf("request the recovery of %s: %w", previewed.Name, err)
	}
	return nil
}

// checkRequestInGit refuses to replace a spec.recovery that a GitOps tool applies. The next sync would merge the old and the new
// request. If the API server rejects the merged spec, a forced sync deletes and recreates the EtcdCluster.
func checkRequestInGit(c *v1alpha2.EtcdCluster) error {
	if c.Spec.Recovery == nil || !cli.IsInGit(c, "recovery") {
		return nil
	}
	return fmt.Errorf("%s applies a manifest with another spec.recovery: remove that from Git first, or make this request there",
		cli.GitOpsTool(c))
}

// removeRequest removes spec.recovery if it has this token. Otherwise "kubectl apply" would merge leftover fields, such as force,
// into the next request.
func (r *recoverOptions) removeRequest(ctx context.Context, token string) error {
	err := r.patchRequest(ctx, func(c *v1alpha2.EtcdCluster) error {
		if isInSpec(c, token) {
			c.Spec.Recovery = nil
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("remove spec.recovery from the EtcdCluster: %w", err)
	}
	return nil
}

// unfinishedError is a failure that leaves a request active. Its advice applies only while the cluster exists.
type unfinishedError struct {
	cause  error
	advice string
}

func (e unfinishedError) Error() string { return e.cause.Error() + "\n" + e.advice }
func (e unfinishedError) Unwrap() error { return e.cause }

// follow prints the operator's progress until the cluster serves again. submittedHere is true if this command made the request.
// If the operator refuses such a request, follow removes it: otherwise it could take effect later, when nobody expects it.
func (r *recoverOptions) follow(ctx context.Context, c *v1alpha2.EtcdCluster, token string, submittedHere bool) error {
	began := r.Clock.Now()
	c, refusal, err := r.awaitOutcome(ctx, c, token)
	switch recovery := recoveryStatusFor(c, token); {
	case err != nil:
		return unfinishedError{err, r.stillActiveText(c, token)}
	case refusal != "" && submittedHere:
		return errors.Join(fmt.Errorf("the operator refuses to recover %s: %s", c.Name, refusal), r.removeRequest(ctx, token))
	case refusal != "":
		return fmt.Errorf("the operator refuses to recover %s: %s\n%s", c.Name, refusal, r.stillActiveText(c, token))
	case recovery == nil:
		return fmt.Errorf("the request was cancelled or replaced by another client: see kubectl etcd status %s", c.Name)
	case recovery.Phase == v1alpha2.RecoveryFailed:
		return errors.Join(errors.New(recovery.Message), r.removeRequest(ctx, token))
	}
	return errors.Join(r.Fprintf(r.Out, "%s", recoveredText(c, r.Clock.Since(began), r.undoCommand(ctx, c))), r.removeRequest(ctx, token))
}

// awaitOutcome waits until a request has finished or is refused. It always returns the last state of the cluster that it has seen.
func (r *recoverOptions) awaitOutcome(
	ctx context.Context, c *v1alpha2.EtcdCluster, token string,
) (last *v1alpha2.EtcdCluster, refusal string, err error) {
	line, text := ui.NewProgress(r.ErrOut), "waiting for the operator"
	graceStart := r.Clock.Now() // reset by each poll that finds no refusal
	line.Keep = true
	timeout := r.timeout.forCluster(c)
	err = r.Await(ctx, timeout, func() (bool, error) {
		read, err := r.get(ctx)
		if err != nil {
			return false, err
		}
		c = read
		if isFinished(c, token) {
			return true, nil
		}
		s := cmp.Or(observe.SummarizeRequest(c), &observe.RequestSummary{Message: cmp.Or(status.PublishedSummary(c).Message, text)})
		text = s.Message
		line.Update(text, "")
		replaced := c.Spec.Recovery != nil && !isInSpec(c, token)
		if s.State != observe.RequestNoEffect || replaced {
			graceStart = r.Clock.Now()
		} else if r.Clock.Since(graceStart) > refusalGracePeriod {
			refusal = text
		}
		return refusal != "", nil
	}, func() error {
		return fmt.Errorf("the recovery of %s did not finish within %s: %s", r.key.Name, timeout, text)
	})
	return c, refusal, err
}

// isFinished reports whether a request is gone, has failed, or has led to a cluster that serves.
func isFinished(c *v1alpha2.EtcdCluster, token string) bool {
	r := recoveryStatusFor(c, token)
	if r == nil {
		return !isInSpec(c, token) || c.Spec.Recovery.Cancel
	}
	recovered := r.ServingSince != nil && isAvailable(c)
	return recovered || r.Phase == v1alpha2.RecoveryFailed
}

// cancelRequests implements --cancel.
func (r *recoverOptions) cancelRequests(ctx context.Context) error {
	c, err := r.get(ctx)
	if err != nil {
		return err
	}
	if r.DryRun && (unfinishedRequest(c) != nil || c.Spec.Recovery != nil) {
		return r.previewCancel(ctx, c)
	}
	if unfinishedRequest(c) != nil {
		_, err := r.cancelAll(ctx, c)
		return err
	}
	text, last := c.Name+" has no pending or running request.\n", c.Status.Recovery
	if request := c.Spec.Recovery; request != nil {
		if err := r.removeRequest(ctx, request.Token); err != nil {
			return err
		}
		text += "spec.recovery had no effect any more, and is removed.\n"
		last = recoveryStatusFor(c, request.Token)
	}
	switch {
	case last == nil:
	case last.Phase == v1alpha2.RecoveryFailed:
		text += "The last request did not replace the data: " + last.Message + "\n"
	default:
		return tooLate(c)
	}
	return r.Fprintf(r.Out, "%s", text)
}

func (r *recoverOptions) previewCancel(ctx context.Context, c *v1alpha2.EtcdCluster) error {
	last := c.Status.Recovery
	targetsLast := last != nil && (intent.ActiveRecovery(c) != nil || isInSpec(c, last.Request.Token))
	if targetsLast && intent.IsIrreversible(last) {
		return tooLate(c)
	}
	err := r.CheckOnServer(func() error {
		if request := unfinishedRequest(c); request != nil {
			return r.patchRequest(ctx, func(c *v1alpha2.EtcdCluster) error { return setCancel(c, request.Token) })
		}
		return r.removeRequest(ctx, c.Spec.Recovery.Token)
	})
	if err != nil {
		return err
	}
	return r.PrintDryRun("cancel the request of %s", c.Name)
}

// cancelAll cancels the pending and the running request of c, whichever exist. It returns the updated cluster.
func (r *recoverOptions) cancelAll(ctx context.Context, c *v1alpha2.EtcdCluster) (*v1alpha2.EtcdCluster, error) {
	current, running := unfinishedRequest(c), intent.ActiveRecovery(c)
	c, err := r.cancelOne(ctx, current)
	if err == nil && running != nil && running.Request.Token != current.Token {
		return r.cancelOne(ctx, &running.Request)
	}
	return c, err
}

// cancelOne cancels one request, and waits for the operator to acknowledge it. It returns an error unless the cancellation was in time.
func (r *recoverOptions) cancelOne(ctx context.Context, request *v1alpha2.RecoverySpec) (*v1alpha2.EtcdCluster, error) {
	token := request.Token
	if err := r.patchRequest(ctx, func(c *v1alpha2.EtcdCluster) error { return setCancel(c, token) }); err != nil {
		return nil, fmt.Errorf("cancel the request: %w", err)
	}
	c, err := r.awaitOperator(ctx, func(c *v1alpha2.EtcdCluster) bool {
		if recovery := recoveryStatusFor(c, token); recovery != nil {
			return !observe.CanCancel(recovery)
		}
		return c.Status.ObservedGeneration >= c.Generation
	})
	if err != nil {
		return nil, fmt.Errorf("%w\nThe cancellation stays in spec.recovery, and it is unknown whether it was in time. Check again with: %s",
			err, cancelCommand(r.key.Name, token))
	}
	recovery := recoveryStatusFor(c, token)
	wasTooLate := recovery != nil && recovery.Phase != v1alpha2.RecoveryFailed // a canceled recovery ends as Failed
	if wasTooLate {
		return nil, errors.Join(tooLate(c), r.patchRequest(ctx, func(c *v1alpha2.EtcdCluster) error {
			if isInSpec(c, token) {
				c.Spec.Recovery.Cancel = false // the recovery may still need force and nodesOff
			}
			return nil
		}))
	}
	if err := r.removeRequest(ctx, token); err != nil {
		return nil, err
	}
	return c, r.Fprintf(r.Out, "%s", canceledText(c, request))
}

// setCancel sets cancel in the request with this token, unless that would have no effect.
func setCancel(c *v1alpha2.EtcdCluster, token string) error {
	switch current, recovery := unfinishedRequest(c), recoveryStatusFor(c, token); {
	case current == nil, recovery != nil && !observe.CanCancel(recovery):
	case current.Token != token:
		return fmt.Errorf("another request has replaced it meanwhile: see kubectl etcd status %s", c.Name)
	default:
		current.Cancel = true
		c.Spec.Recovery = current
	}
	return nil
}

func (r *recoverOptions) awaitOperator(ctx context.Context, isDone func(*v1alpha2.EtcdCluster) bool) (c *v1alpha2.EtcdCluster, err error) {
	line, timeout := ui.NewProgress(r.ErrOut), min(r.timeout.Duration, acknowledgeTimeout)
	defer line.End()
	err = r.Await(ctx, timeout, func() (done bool, err error) {
		if c, err = r.get(ctx); err != nil {
			return false, err
		}
		done = isDone(c)
		if !done {
			line.Update("waiting for the operator to finish the request", "")
		}
		return done, nil
	}, func() error {
		return fmt.Errorf("the operator did not respond within %s: see kubectl etcd status %s", timeout, r.key.Name)
	})
	return c, err
}

// undoCommand returns the command that undoes a restore, or "" if none is known to work.
func (r *recoverOptions) undoCommand(ctx context.Context, c *v1alpha2.EtcdCluster) string {
	if !isInMemory(c) {
		followedQuorumLoss := c.Status.Recovery.LostSince != nil
		if followedQuorumLoss || retentionSeconds(c) == 0 {
			return ""
		}
		return restoreCommandLine(c.Name, previousData)
	}
	name := fmt.Sprint(c.Name, beforeRestore, intent.LastRecoveryNumber(c))
	saved, err := backup.GetSnapshot(ctx, r.kube, client.ObjectKey{Namespace: c.Namespace, Name: name})
	if err != nil || saved.Status.Phase != v1alpha2.SnapshotComplete {
		return ""
	}
	return restoreCommandLine(c.Name, name)
}
