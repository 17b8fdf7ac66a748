package etcd_test

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
)

// serverWithLogin returns a server that answers only requests with a token of root, and all others with refusal.
// Its password is "right".
func serverWithLogin(refusal error) *fakeServer {
	return serverWith(nil).withAnswer(func(ctx context.Context) error {
		sent, _ := metadata.FromIncomingContext(ctx)
		if !slices.Equal(sent.Get(rpctypes.TokenFieldNameGRPC), []string{"token of root"}) {
			return refusal
		}
		return nil
	})
}

func (m *fakeServer) withAnswer(response func(context.Context) error) *fakeServer {
	m.response = response
	return m
}

func asRoot(endpoint, password string) etcd.Target {
	return etcd.Target{Endpoint: endpoint, Username: "root", Password: etcd.NewSecret(password)}
}

// The refusals with codes.Unknown come from etcd's maintenance service, which words them differently from the other services.
func TestAdapterLogsInWhenTheMemberRequiresIt(t *testing.T) {
	for _, refusal := range []error{
		rpctypes.ErrGRPCUserEmpty, rpctypes.ErrGRPCInvalidAuthToken, rpctypes.ErrGRPCPermissionDenied, rpctypes.ErrGRPCUserNotFound,
		status.Error(codes.Unknown, "auth: user name is empty"), status.Error(codes.Unknown, "auth: invalid auth token"),
		status.Error(codes.Unknown, "auth: permission denied"), status.Error(codes.Unknown, "auth: user not found"),
	} {
		t.Run(rpctypes.ErrorDesc(refusal), func(t *testing.T) {
			t.Parallel()
			endpoint := "http://" + serverWithLogin(refusal).serve(t, "127.0.0.1:0")
			if err := addLearner(within(t, patience), connect(t, asRoot(endpoint, "right"))); err != nil {
				t.Errorf("with the right password: %v", err)
			}
			err := connect(t, asRoot(endpoint, "wrong")).Read(within(t, patience))
			if !errors.Is(err, etcd.ErrAuthFailed) || errors.Is(err, etcd.ErrAmbiguous) || strings.Contains(err.Error(), "wrong") {
				t.Errorf("with a wrong password: got %v, want %v", err, etcd.ErrAuthFailed)
			}
			err = addLearner(within(t, patience), connect(t, etcd.Target{Endpoint: endpoint}))
			if err == nil || errors.Is(err, etcd.ErrAmbiguous) || errors.Is(err, etcd.ErrAuthFailed) {
				t.Errorf("without a password: got %v, want a refusal", err)
			}
		})
	}
}

func TestAdapterLogsInOnceAndAgainAfterTheTokenExpires(t *testing.T) {
	m, expired := serverWithLogin(rpctypes.ErrGRPCUserEmpty), atomic.Bool{}
	response := m.response
	m.response = func(ctx context.Context) error {
		if expired.CompareAndSwap(true, false) {
			return status.Error(codes.Unknown, "auth: invalid auth token")
		}
		return response(ctx)
	}
	c := connect(t, asRoot("http://"+m.serve(t, "127.0.0.1:0"), "right"))
	for i, want := range []int32{1, 1, 2, 2} {
		expired.Store(i == 2) // the token expires before the third call
		if _, err := c.Status(within(t, patience)); err != nil || m.logins.Load() != want {
			t.Errorf("call %d: got %v after %d logins, want %d", i+1, err, m.logins.Load(), want)
		}
	}
}

func TestAdapterDoesNotLogInUnlessTheMemberRequiresIt(t *testing.T) {
	m := serverWith(nil)
	client := connect(t, asRoot("http://"+m.serve(t, "127.0.0.1:0"), "wrong"))
	if err := client.Read(within(t, patience)); err != nil || m.logins.Load() != 0 {
		t.Errorf("got %v after %d logins, want none", err, m.logins.Load())
	}
}

// A learner cannot handle logins, so the client gets its token from one of the voters in LoginAt.
func TestAdapterLogsInAtAVoterForALearner(t *testing.T) {
	learner, voter := serverWithLogin(rpctypes.ErrGRPCUserEmpty), serverWith(nil)
	learner.login = rpctypes.ErrGRPCNotSupportedForLearner
	target := asRoot("http://"+learner.serve(t, "127.0.0.1:0"), "right")
	if err := connect(t, target).ReadLocal(within(t, patience)); !errors.Is(err, etcd.ErrAuthRequired) {
		t.Errorf("without a voter: got %v, want %v", err, etcd.ErrAuthRequired)
	}
	target.LoginAt = []etcd.Target{{Endpoint: "http://" + etcdtest.FreeAddress(t)}, {Endpoint: "http://" + voter.serve(t, "127.0.0.1:0")}}
	if err := connect(t, target).ReadLocal(within(t, patience)); err != nil || voter.logins.Load() != 1 {
		t.Errorf("got %v after %d logins at the voter, want 1", err, voter.logins.Load())
	}
}

func TestAdapterTellsAMissingPasswordFromAWrongOne(t *testing.T) {
	m := serverWith(nil)
	client := connect(t, asRoot("http://"+m.serve(t, "127.0.0.1:0"), "wrong"))
	if err := client.LogIn(within(t, patience)); !errors.Is(err, etcd.ErrAuthFailed) || errors.Is(err, etcd.ErrNoPassword) {
		t.Errorf("with a wrong password: got %v", err)
	}
	m.login = status.Error(codes.Unknown, "auth: authentication failed, password was given for no password user")
	if err := client.LogIn(within(t, patience)); !errors.Is(err, etcd.ErrAuthFailed) || !errors.Is(err, etcd.ErrNoPassword) {
		t.Errorf("without a password in etcd: got %v", err)
	}
}

// While members change to TLS one by one, a new learner may have TLS already although the voters do not.
func TestAdapterSendsNoPasswordToAVoterWithoutTLS(t *testing.T) {
	secured, client := tlsSettings(t)
	learner, plain, voter := serverWithLogin(rpctypes.ErrGRPCUserEmpty), serverWith(nil), serverWith(nil)
	learner.login = rpctypes.ErrGRPCNotSupportedForLearner
	target := asRoot("https://"+learner.serve(t, "127.0.0.1:0", secured), "right")
	target.TLS, target.LoginAt = client, []etcd.Target{{Endpoint: "http://" + plain.serve(t, "127.0.0.1:0")}}
	if err := connect(t, target).ReadLocal(within(t, patience)); !errors.Is(err, etcd.ErrAuthRequired) || plain.logins.Load() > 0 {
		t.Errorf("got %v, and the password was sent without TLS %d times", err, plain.logins.Load())
	}
	target.LoginAt = append(target.LoginAt, etcd.Target{Endpoint: "https://" + voter.serve(t, "127.0.0.1:0", secured)})
	if err := connect(t, target).ReadLocal(within(t, patience)); err != nil || plain.logins.Load() > 0 {
		t.Errorf("with a voter that speaks TLS: got %v, and %d logins without TLS", err, plain.logins.Load())
	}
}

// Ambiguous means that a change may have taken effect. Here the member has refused the change, and only the login after that times out.
func TestAChangeWhoseLoginTimesOutIsNotAmbiguous(t *testing.T) {
	m := serverWithLogin(rpctypes.ErrGRPCUserEmpty)
	m.login = rpctypes.ErrGRPCTimeout
	err := addLearner(within(t, patience), connect(t, asRoot("http://"+m.serve(t, "127.0.0.1:0"), "right")))
	if !errors.Is(err, etcd.ErrLoginUnanswered) || errors.Is(err, etcd.ErrAmbiguous) {
		t.Errorf("got %v, want %v", err, etcd.ErrLoginUnanswered)
	}
}

func TestATargetPrintsNoPassword(t *testing.T) {
	const word = "correct horse"
	target := asRoot("https://a:2379", word)
	for _, shown := range []any{target, &target, target.Password, struct{ hidden etcd.Target }{target}, []etcd.Target{target}} {
		for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d", "%T"} {
			text := fmt.Sprintf(verb, shown)
			if strings.Contains(text, word) || strings.Contains(text, fmt.Sprintf("%x", word)) {
				t.Errorf("%s shows %s", verb, text)
			}
		}
		if encoded, err := json.Marshal(shown); err != nil || strings.Contains(string(encoded), word) {
			t.Errorf("JSON shows %s, %v", encoded, err)
		}
	}
}

// A check of root's password leaves a token in a shared connection. It expires while the member has no quorum for another login.
func TestAnExpiredTokenDoesNotHideTheCertificate(t *testing.T) {
	secured, config := tlsSettings(t)
	config.Certificates = []tls.Certificate{{}}
	m := serverWith(nil).withAnswer(func(ctx context.Context) error {
		if len(metadata.ValueFromIncomingContext(ctx, rpctypes.TokenFieldNameGRPC)) > 0 {
			return status.Error(codes.Unknown, "auth: invalid auth token")
		}
		return nil
	})
	target := asRoot("https://"+m.serve(t, "127.0.0.1:0", secured), "right")
	target.TLS = config
	c := connect(t, target)
	if err := c.LogIn(within(t, patience)); err != nil {
		t.Fatal(err)
	}
	m.login = rpctypes.ErrGRPCTimeout
	if _, err := c.Status(within(t, patience)); err != nil {
		t.Error(err)
	}
}
