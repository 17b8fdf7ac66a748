package etcd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// session gets an auth token lazily, when the member requires one. clientv3 authenticates before its first call instead. A learner
// rejects that, and without a quorum it hangs, even if the member could serve the call. Also, clientv3 does not renew an expired token
// for etcd's maintenance service.
type session struct {
	adapter Adapter
	target  Target

	mu      sync.Mutex
	current string // the latest token; empty until one was issued
}

func (s *session) connect(ctx context.Context, address string) (net.Conn, error) {
	return s.adapter.connect(ctx, s.target, address)
}

func (s *session) token() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.current
}

func (s *session) storeToken(token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.current = token
}

// intercept sends a request with the current token. If the member rejects the token, it authenticates and sends the request once more.
func (s *session) intercept(
	ctx context.Context, method string, request, response any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption,
) error {
	send := func(ctx context.Context) error {
		return normalizeError(invoke(ctx, method, request, response, conn, options...))
	}
	token, state := s.token(), callOf(ctx)
	err := send(withToken(ctx, token))
	if token != "" && s.target.HasCertificate() && errorText(err) == rpctypes.ErrorDesc(rpctypes.ErrGRPCInvalidAuthToken) {
		token = "" // any token makes etcd ignore the certificate, which works without a quorum
		s.storeToken(token)
		err = send(ctx)
	}
	if s.target.Username == "" || method == etcdserverpb.Auth_Authenticate_FullMethodName || state.authenticated || !needsLogin(err, token) {
		return err
	}
	token, failure := s.login(ctx, conn)
	switch {
	case errors.Is(failure, rpctypes.ErrAuthNotEnabled):
		return err
	case failure != nil:
		state.authErr = loginError(failure)
		return status.Error(codes.FailedPrecondition, "login failed")
	}
	s.storeToken(token)
	state.authenticated = true
	return send(withToken(ctx, token))
}

// outlastAuthChanges repeats a call while users or roles change. etcd fails each read or write of keys that overlaps such a change: a write
// before it is applied, and a stream after it has delivered its keys.
func outlastAuthChanges(ctx context.Context, call func() error) error {
	const pause = 20 * time.Millisecond
	for {
		err := call()
		if !errors.Is(err, ErrAuthChanged) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(pause):
		}
	}
}

// LogIn implements AuthClient.
func (c *client) LogIn(ctx context.Context) error {
	return c.read(ctx, func(ctx context.Context, _ *services) error {
		token, err := c.session.login(ctx, c.conn)
		if err == nil {
			c.session.storeToken(token)
		}
		return err
	})
}

func withToken(ctx context.Context, token string) context.Context {
	if token == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, token)
}

// needsLogin reports whether authenticating may help. Without a token, etcd uses the user that the client certificate names.
func needsLogin(err error, token string) bool {
	switch errorText(err) {
	case rpctypes.ErrorDesc(rpctypes.ErrGRPCUserEmpty), rpctypes.ErrorDesc(rpctypes.ErrGRPCInvalidAuthToken):
		return true
	case rpctypes.ErrorDesc(rpctypes.ErrGRPCAuthOldRevision): // a JWT from before a change of users or roles
		return token != ""
	case rpctypes.ErrorDesc(rpctypes.ErrGRPCPermissionDenied), rpctypes.ErrorDesc(rpctypes.ErrGRPCUserNotFound):
		return token == ""
	}
	return false
}

// login gets a token from the member. If the member is a learner, login tries the voters in turn. If the connection to the member uses TLS,
// the password is never sent to a voter without TLS.
func (s *session) login(ctx context.Context, conn grpc.ClientConnInterface) (token string, err error) {
	ctx = context.WithValue(ctx, callKey{}, new(callState)) // so that the token request does not mark the caller's request as sent
	token, err = s.requestToken(ctx, conn)
	if refusedErrors[errorText(err)] != ErrLearnerRefuses { //nolint:errorlint // this very value
		return token, err
	}
	for _, voter := range s.target.LoginAt {
		if s.target.TLS != nil && !strings.HasPrefix(voter.Endpoint, "https:") {
			continue
		}
		if token, err = s.loginAt(ctx, voter); err == nil || errors.Is(refusedErrors[errorText(err)], ErrAuthFailed) {
			break
		}
	}
	return token, err
}

func (s *session) loginAt(ctx context.Context, at Target) (token string, err error) {
	at.TLS = s.target.TLS
	at.MinPingInterval = s.target.MinPingInterval
	voter, err := s.adapter.dial(at)
	if err != nil {
		return "", err
	}
	defer voter.Close()
	return s.requestToken(ctx, voter.conn)
}

func (s *session) requestToken(ctx context.Context, conn grpc.ClientConnInterface) (token string, err error) {
	request := &etcdserverpb.AuthenticateRequest{Name: s.target.Username, Password: s.target.Password.Reveal()}
	response, err := etcdserverpb.NewAuthClient(conn).Authenticate(ctx, request)
	if err != nil {
		return "", clientv3.ContextError(ctx, err)
	}
	return response.Token, nil
}

// loginError wraps the reason why authenticating failed. The result is ErrAuthFailed if etcd rejected the credentials, else
// ErrAuthRequired.
func loginError(err error) error {
	switch refusal := refusedErrors[errorText(err)]; {
	case refusal == nil:
		return fmt.Errorf("%w: %w", ErrLoginUnanswered, err)
	case errors.Is(refusal, ErrAuthFailed):
		return fmt.Errorf("%w: authenticate: %w", refusal, err)
	}
	return fmt.Errorf("%w: authenticate: %w", ErrAuthRequired, err)
}
