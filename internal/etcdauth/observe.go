package etcdauth

import (
	"context"
	"errors"
	"fmt"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
)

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
		if err := d.readUsersAndRoles(ctx, client, a, &observed); err != nil {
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
	status, err := client.AuthStatus(ctx)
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
	_, err = client.Users(ctx)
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
	target := d.Target
	target.Username = etcd.Root
	target.Password = secret
	client, err := d.Dialer.Dial(target)
	if err != nil {
		return nil, err
	}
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

// readUsersAndRoles lists all users and roles. It reads the roles of a user, and the permissions of a role, only if the operator may change
// them: each takes a request of its own, and etcd may have hundreds that the operator does not manage.
func (d Connection) readUsersAndRoles(ctx context.Context, client etcd.Client, a auth.State, observed *auth.Observed) error {
	users, err := client.Users(ctx)
	if err != nil {
		return fmt.Errorf("list users: %w", err)
	}
	for _, name := range users {
		user := auth.User{Name: name}
		if a.NeedsUser(name) {
			read, err := client.User(ctx, name)
			if errors.Is(err, etcd.ErrUserNotFound) {
				continue // it was deleted a moment ago
			}
			if err != nil {
				return fmt.Errorf("read user %s: %w", name, err)
			}
			user.Roles = read.Roles
			if err := d.tryPassword(ctx, &user, a.NextPassword(name), observed.Enabled); err != nil {
				return err
			}
		}
		observed.Users = append(observed.Users, user)
	}
	return readRoles(ctx, client, a, observed)
}

// tryPassword finds out whether a user has the next password already, or was created without one: etcd then silently ignores a new
// password. Only authenticating reveals either. It is slow, so it is tried only if a password is about to be set; next is its fingerprint.
func (d Connection) tryPassword(ctx context.Context, user *auth.User, next string, authOn bool) error {
	secret, held := d.Passwords[next]
	if !held || !authOn || d.Target.TLS == nil {
		return nil
	}
	target := d.Target
	target.Username = user.Name
	target.Password = secret
	client, err := d.Dialer.Dial(target)
	if err != nil {
		return err
	}
	defer client.Close()
	switch err := client.LogIn(ctx); {
	case err == nil:
		user.Password = next
	case errors.Is(err, etcd.ErrAuthFailed):
		user.NoPassword = errors.Is(err, etcd.ErrNoPassword)
	default:
		return fmt.Errorf("authenticate as %s: %w", user.Name, err)
	}
	return nil
}

func readRoles(ctx context.Context, client etcd.Client, a auth.State, observed *auth.Observed) error {
	roles, err := client.Roles(ctx)
	if err != nil {
		return fmt.Errorf("list roles: %w", err)
	}
	for _, name := range roles {
		role := auth.Role{Name: name}
		if a.NeedsRole(name) {
			read, err := client.Role(ctx, name)
			if errors.Is(err, etcd.ErrRoleNotFound) {
				continue // it was deleted a moment ago
			}
			if err != nil {
				return fmt.Errorf("read role %s: %w", name, err)
			}
			for _, p := range read.Permissions {
				role.Permissions = append(role.Permissions, auth.Permission{Key: p.Key, RangeEnd: p.RangeEnd, Access: auth.Access(p.Access)})
			}
		}
		observed.Roles = append(observed.Roles, role)
	}
	return nil
}
