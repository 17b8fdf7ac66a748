package etcdauth

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
)

// requestTimeout limits each request. Hundreds may follow each other, so they share no deadline.
const requestTimeout = 5 * time.Second

func request[T any](ctx context.Context, call func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return call(ctx)
}

// Connection reads and changes the users and roles of one etcd cluster, through one of its members.
type Connection struct {
	Dialer    etcd.Dialer
	Target    etcd.Target // a voter that reaches a quorum; without user name and password
	Passwords Passwords
}

// Observe reads the state of authentication from etcd. Each call adds several entries to the Raft log, so it is not for polling. The
// returned client can take the next step. The caller has to close it.
func (d Connection) Observe(ctx context.Context, a auth.State) (auth.Observed, etcd.Client, error) {
	observed, client, err := d.logIn(ctx, a)
	if err != nil {
		return auth.Observed{}, nil, err
	}
	if observed.Authenticated {
		a.Observed = observed
		if observed, err = d.readUsersAndRoles(ctx, client, a); err != nil {
			_ = client.Close()
			return auth.Observed{}, nil, err
		}
	}
	return observed, client, nil
}

// logIn reads whether authentication is on. If it is, logIn tries each password that root may have, and then the client certificate alone.
// If none is accepted, that is not an error: Authenticated is false.
func (d Connection) logIn(ctx context.Context, a auth.State) (auth.Observed, etcd.Client, error) {
	client, err := d.Dialer.Dial(d.Target)
	if err != nil {
		return auth.Observed{}, nil, err
	}
	status, err := request(ctx, client.AuthStatus)
	switch {
	case err != nil && !isRefused(err):
		_ = client.Close()
		return auth.Observed{}, nil, fmt.Errorf("read whether authentication is on: %w", err)
	case err == nil && !status.Enabled:
		return auth.Observed{Authenticated: true}, client, nil // without authentication, anyone may act as root
	}
	passwordless := false
	for _, password := range d.sendablePasswords(a.Passwords()) {
		root, err := d.logInAsRoot(ctx, password)
		if errors.Is(err, etcd.ErrAuthFailed) {
			passwordless = errors.Is(err, etcd.ErrNoPassword)
			continue
		}
		_ = client.Close()
		return auth.Observed{Enabled: true, Authenticated: true, Password: password}, root, err
	}
	_, err = request(ctx, client.Users)
	if err != nil && !isRefused(err) {
		_ = client.Close()
		return auth.Observed{}, nil, fmt.Errorf("check whether the client certificate is for root: %w", err)
	}
	return auth.Observed{Enabled: true, Authenticated: err == nil, RootHasNoPassword: passwordless}, client, nil
}

// sendablePasswords returns the passwords that may be sent over this connection: none without TLS.
func (d Connection) sendablePasswords(passwords []string) []string {
	if d.Target.TLS == nil {
		return nil
	}
	return passwords
}

// isRefused reports whether etcd rejected a request because of the user that sent it.
func isRefused(err error) bool {
	return errors.Is(err, etcd.ErrAuthRequired) || errors.Is(err, etcd.ErrPermission) || errors.Is(err, etcd.ErrUserNotFound)
}

// logInAsRoot authenticates with the password that has this fingerprint. Usually it only reads a key: this proves the password too, and
// costs less on a shared connection that is already authenticated. With a client certificate it requests a token, because the certificate
// alone could be enough for the read.
func (d Connection) logInAsRoot(ctx context.Context, fingerprint string) (etcd.Client, error) {
	secret, held := d.Passwords[fingerprint]
	if !held {
		return nil, fmt.Errorf("%w: the operator does not have the recorded password of root", etcd.ErrAuthFailed)
	}
	target := d.targetOf(etcd.Root, secret)
	client, err := d.Dialer.Dial(target)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if target.HasCertificate() {
		err = client.LogIn(ctx)
	} else {
		err = client.Read(ctx) // not Users: for that, etcd accepts a JWT from before a change of the password
	}
	if err != nil {
		_ = client.Close()
		return nil, fmt.Errorf("authenticate as root: %w", err)
	}
	return client, nil
}

// Recheck reports whether etcd still has what was observed. That takes one entry in the Raft log.
func (d Connection) Recheck(ctx context.Context, observed auth.Observed) bool {
	target := d.Target
	if observed.Password != "" {
		target = d.targetOf(etcd.Root, d.Passwords[observed.Password])
	}
	client, err := d.Dialer.Dial(target)
	if err != nil {
		return false
	}
	defer client.Close()
	status, err := request(ctx, client.AuthStatus)
	return err == nil && status == etcd.AuthStatus{Enabled: observed.Enabled, Revision: observed.Revision}
}

func (d Connection) targetOf(user string, password etcd.Secret) etcd.Target {
	target := d.Target
	target.Username = user
	target.Password = password
	return target
}
