package etcd

import (
	"errors"
	"fmt"
)

// The errors that etcd's responses are translated to. Compare them with errors.Is.
var (
	// ErrMemberNotFound: the member is not listed, or was removed earlier.
	ErrMemberNotFound = errors.New("member not found")
	// ErrLearnerNotReady: the learner lags too far behind the leader to be promoted.
	ErrLearnerNotReady = errors.New("learner is not ready to be promoted")
	// ErrNotLearner: the member is a voter already.
	ErrNotLearner = errors.New("member is not a learner")
	// ErrTooManyLearners: there is a learner already.
	ErrTooManyLearners = errors.New("too many learners")
	// ErrPeerURLExists: a listed member has this peer URL.
	ErrPeerURLExists = errors.New("peer URL exists already")
	// ErrUnhealthyCluster: too few voters have been connected for 5 s (etcd's HealthInterval) to allow a change of the membership.
	ErrUnhealthyCluster = errors.New("unhealthy cluster")
	// ErrNotEnoughStarted: the change would leave too few started voters.
	ErrNotEnoughStarted = errors.New("not enough started members")
	// ErrNotLeader: only the leader can do this.
	ErrNotLeader = errors.New("not the leader")
	// ErrBadTransferee: the member that should become the leader is not a voter.
	ErrBadTransferee = errors.New("bad leader transferee")
	// ErrNoLeader: there is no quorum, or an election is going on.
	ErrNoLeader = errors.New("no leader")
	// ErrAuthRequired: the request was not authenticated. Either there are no credentials, or no token could be issued, because there
	// is no quorum or the member is a learner. Nothing was changed.
	ErrAuthRequired = errors.New("authentication is required")
	// ErrLoginUnanswered is an ErrAuthRequired: the member is busy or has no quorum, so the credentials may be right.
	ErrLoginUnanswered = fmt.Errorf("%w: the token request did not complete", ErrAuthRequired)
	// ErrAuthOff: authenticating is impossible and unnecessary, because authentication is off.
	ErrAuthOff = errors.New("authentication is off")
	// ErrAuthFailed: the name or the password is wrong.
	ErrAuthFailed = errors.New("authentication failed")
	// ErrNoPassword is an ErrAuthFailed: the user was created without a password, and never gets one.
	ErrNoPassword = fmt.Errorf("%w: the user has no password", ErrAuthFailed)
	// ErrPermission: the user does not have the permission for this.
	ErrPermission = errors.New("permission denied")
	// ErrAuthChanged: users or roles changed during the call. Nothing was changed by it; retry.
	ErrAuthChanged = errors.New("users or roles changed during the call")
	// ErrRootMissing: authentication cannot be enabled without the user root and its role root.
	ErrRootMissing = errors.New("user root or its role root is missing")
	// ErrRootProtected: while authentication is on, the user root can neither be deleted nor lose its role.
	ErrRootProtected = errors.New("root cannot be deleted or lose its role while authentication is on")
	// ErrBadPassword: etcd does not accept the password.
	ErrBadPassword = errors.New("invalid password")
	// ErrUserExists: there is a user of this name.
	ErrUserExists = errors.New("user exists already")
	// ErrUserNotFound: there is no user of this name. A client that uses the name of a deleted user gets this error too.
	ErrUserNotFound = errors.New("user not found")
	// ErrRoleExists: there is a role of this name.
	ErrRoleExists = errors.New("role exists already")
	// ErrRoleNotFound: there is no role of this name.
	ErrRoleNotFound = errors.New("role not found")
	// ErrNotGranted: the user does not have the role, or the role does not have the permission.
	ErrNotGranted = errors.New("not granted")
	// ErrBadRange: the keys of a permission are invalid: the first one is empty, or does not come before the end of the range.
	ErrBadRange = errors.New("invalid range of keys: the first key is empty, or does not come before the end")
	// ErrLearnerRefuses: a learner serves only serializable reads.
	ErrLearnerRefuses = errors.New("not supported by a learner")
	// ErrDowngradeTarget: the cluster cannot be downgraded to this version.
	ErrDowngradeTarget = errors.New("invalid target version of a downgrade")
	// ErrDowngrading: a downgrade is enabled.
	ErrDowngrading = errors.New("a downgrade is in progress")
	// ErrNotDowngrading: no downgrade is enabled.
	ErrNotDowngrading = errors.New("no downgrade is in progress")
	// ErrNoVersion: the response does not contain the version of a cluster.
	ErrNoVersion = errors.New("the response contains no cluster version")
	// ErrCompacted: the history up to the revision was compacted.
	ErrCompacted = errors.New("revision has been compacted")
	// ErrFutureRevision: the member has not reached the revision yet.
	ErrFutureRevision = errors.New("revision does not exist yet")
	// ErrBadResponse: the response is incomplete, or exceeds a limit.
	ErrBadResponse = errors.New("invalid response")
	// errOversized is an ErrBadResponse: a request for less may succeed.
	errOversized = fmt.Errorf("%w: it is too large", ErrBadResponse)
	// ErrUnreachable: there is no connection to the member. If the call was a change, it was not sent.
	ErrUnreachable = errors.New("member cannot be reached")
	// ErrAmbiguous: there was no response in time, so a change may or may not have been made. Check before you retry it.
	ErrAmbiguous = errors.New("no response")
)
