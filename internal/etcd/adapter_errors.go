package etcd

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"sync/atomic"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"
)

// refusedErrors maps the texts of etcd's refusals to the sentinels in errors.go. After a refusal it is certain that nothing was changed.
var refusedErrors = map[string]error{
	rpctypes.ErrorDesc(rpctypes.ErrGRPCMemberNotFound):                ErrMemberNotFound,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCLearnerNotReady):               ErrLearnerNotReady,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCMemberNotLearner):              ErrNotLearner,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCTooManyLearners):               ErrTooManyLearners,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCPeerURLExist):                  ErrPeerURLExists,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCMemberExist):                   ErrPeerURLExists, // the ID is a hash of the URL and the time in seconds
	rpctypes.ErrorDesc(rpctypes.ErrGRPCUnhealthy):                     ErrUnhealthyCluster,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCMemberNotEnoughStarted):        ErrNotEnoughStarted,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCNotLeader):                     ErrNotLeader,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCBadLeaderTransferee):           ErrBadTransferee,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCNotSupportedForLearner):        ErrLearnerRefuses,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCInvalidDowngradeTargetVersion): ErrDowngradeTarget,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCWrongDowngradeVersionFormat):   ErrDowngradeTarget,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCDowngradeInProcess):            ErrDowngrading,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCNoInflightDowngrade):           ErrNotDowngrading,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCCompacted):                     ErrCompacted,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCFutureRev):                     ErrFutureRevision,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCUserEmpty):                     ErrAuthRequired,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCInvalidAuthToken):              ErrAuthRequired, // issued before a restart, or expired
	rpctypes.ErrorDesc(rpctypes.ErrGRPCAuthNotEnabled):                ErrAuthOff,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCAuthFailed):                    ErrAuthFailed,
	// etcd sends this one without a code (auth/store.go, CheckPassword).
	"auth: authentication failed, password was given for no password user": ErrNoPassword,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCPermissionDenied):                   ErrPermission,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCAuthOldRevision):                    ErrAuthChanged,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCRootUserNotExist):                   ErrRootMissing,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCRootRoleNotExist):                   ErrRootMissing,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCInvalidAuthMgmt):                    ErrRootProtected, // or a bad range, but Check stops those
	rpctypes.ErrorDesc(rpctypes.ErrGRPCUserAlreadyExist):                   ErrUserExists,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCUserNotFound):                       ErrUserNotFound,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCRoleAlreadyExist):                   ErrRoleExists,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCRoleNotFound):                       ErrRoleNotFound,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCRoleNotGranted):                     ErrNotGranted,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCPermissionNotGranted):               ErrNotGranted,
}

// noLeaderErrors are etcd's errors after it gave up waiting for its leader or for a quorum.
var noLeaderErrors = map[string]bool{
	rpctypes.ErrorDesc(rpctypes.ErrGRPCNoLeader):                   true,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCLeaderChanged):              true,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCTimeout):                    true,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCTimeoutDueToLeaderFail):     true,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCTimeoutDueToConnectionLost): true,
	rpctypes.ErrorDesc(rpctypes.ErrGRPCTimeoutWaitAppliedIndex):    true,
}

// maintenanceErrors maps the authentication errors of etcd's maintenance service to those of its other services. The maintenance service
// sends them without a code and with other texts.
var maintenanceErrors = map[string]error{
	"auth: user name is empty": rpctypes.ErrGRPCUserEmpty,
	"auth: invalid auth token": rpctypes.ErrGRPCInvalidAuthToken,
	"auth: permission denied":  rpctypes.ErrGRPCPermissionDenied,
	"auth: user not found":     rpctypes.ErrGRPCUserNotFound,
}

// normalizeError replaces an authentication error of the maintenance service with the one that all other services send.
func normalizeError(err error) error {
	if known := maintenanceErrors[errorText(err)]; known != nil {
		return known
	}
	return err
}

// readError wraps the error of a call that changes nothing with the matching sentinel. The text of err is kept.
func readError(err error, c *callState) error {
	switch refusal := refusedErrors[errorText(err)]; {
	case err == nil:
		return nil
	case c.authErr != nil:
		return c.authErr
	case refusal != nil:
		return fmt.Errorf("%w: %w", refusal, err)
	case noLeaderErrors[errorText(err)]:
		return fmt.Errorf("%w: %w", ErrNoLeader, err)
	case !c.sent.Load() || codeOf(err) == codes.Unavailable:
		return fmt.Errorf("%w: %w", ErrUnreachable, connectionError{err})
	case codeOf(err) == codes.DeadlineExceeded: // the member's timer has fired before ours
		return fmt.Errorf("%w: %w", context.DeadlineExceeded, err)
	}
	return err
}

// changeError wraps the error of a call that changes something. A change is ambiguous if it was sent and not clearly refused.
func changeError(err error, c *callState) error {
	refusal := refusedErrors[errorText(err)]
	switch {
	case err == nil:
		return nil
	case c.authErr != nil:
		return c.authErr
	case refusal != nil:
		return fmt.Errorf("%w: %w", refusal, err)
	case !c.sent.Load():
		return fmt.Errorf("%w: %w", ErrUnreachable, connectionError{err})
	}
	switch codeOf(err) {
	case codes.InvalidArgument, codes.FailedPrecondition, codes.NotFound, codes.PermissionDenied, codes.Unauthenticated, codes.Unimplemented:
		return err
	case codes.DeadlineExceeded:
		return fmt.Errorf("%w: %w", ErrAmbiguous, context.DeadlineExceeded)
	default:
		return fmt.Errorf("%w: %w", ErrAmbiguous, err)
	}
}

// connectionError prints the cause without the layers that gRPC puts around it: they would fill the status of a cluster in an outage.
type connectionError struct{ error }

var connectionLayers = regexp.MustCompile(`^connection error: desc = "(?:transport: )?(?:Error while dialing: )?(.*)"$`)

func (e connectionError) Error() string {
	return connectionLayers.ReplaceAllString(errorText(e.error), "$1")
}

func (e connectionError) Unwrap() error { return e.error }

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return rpctypes.ErrorDesc(err)
}

func codeOf(err error) codes.Code {
	if known, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		return known.Code()
	}
	return status.Code(err)
}

type callKey struct{}

// callState collects what happens during a call.
type callState struct {
	retryable     bool        // the call changes nothing
	sent          atomic.Bool // a request was sent to the member
	authenticated bool        // the client authenticated during this call
	authErr       error       // why authentication failed; if set, the call changed nothing
}

// trackCall returns a context that carries a new callState.
func trackCall(ctx context.Context) (context.Context, *callState) {
	c := new(callState)
	return context.WithValue(ctx, callKey{}, c), c
}

// callOf returns the callState that ctx carries. If ctx has none, it returns a new one, so that callers need not check for nil.
func callOf(ctx context.Context) *callState {
	if c, ok := ctx.Value(callKey{}).(*callState); ok {
		return c
	}
	return new(callState)
}

// sentMarker sets callState.sent when gRPC writes the headers of a request to a connection.
type sentMarker struct{}

func (sentMarker) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }

func (sentMarker) HandleRPC(ctx context.Context, event stats.RPCStats) {
	if _, out := event.(*stats.OutHeader); out {
		callOf(ctx).sent.Store(true)
	}
}

func (sentMarker) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }

func (sentMarker) HandleConn(context.Context, stats.ConnStats) {}
