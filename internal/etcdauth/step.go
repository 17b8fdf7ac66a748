package etcdauth

import (
	"context"
	"errors"
	"fmt"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
)

// ErrNotForEtcd means that a step changes only the operator's record of users and roles, and nothing in etcd.
var ErrNotForEtcd = errors.New("step is not for etcd")

// TakeStep carries out a step that is one write to etcd. It succeeds if something to delete or revoke is already gone. Adding a
// user or a role that exists is an error, because it may be somebody else's.
func (d Connection) TakeStep(ctx context.Context, client etcd.AuthClient, step auth.Step) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	switch s := step.(type) {
	case auth.EnableAuth:
		return client.EnableAuth(ctx)
	case auth.DisableAuth:
		return client.DisableAuth(ctx)
	case auth.AddUser:
		return d.withPassword(ctx, s.User, s.Password, client.AddUser)
	case auth.SetPassword:
		return d.withPassword(ctx, s.User, s.Password, client.ChangePassword)
	case auth.DeleteUser:
		return ignoreDone(etcd.ErrUserNotFound, client.DeleteUser(ctx, s.User))
	case auth.GrantRole:
		return client.GrantRole(ctx, s.User, s.Role)
	case auth.RevokeRole:
		return ignoreDone(etcd.ErrNotGranted, client.RevokeRole(ctx, s.User, s.Role))
	default:
		return takeRoleStep(ctx, client, step)
	}
}

func takeRoleStep(ctx context.Context, client etcd.AuthClient, step auth.Step) error {
	switch s := step.(type) {
	case auth.AddRole:
		return client.AddRole(ctx, s.Role)
	case auth.DeleteRole:
		return ignoreDone(etcd.ErrRoleNotFound, client.DeleteRole(ctx, s.Role))
	case auth.GrantPermission:
		return client.GrantPermission(ctx, s.Role, toPermission(s.Permission))
	case auth.RevokePermission:
		return ignoreDone(etcd.ErrNotGranted, client.RevokePermission(ctx, s.Role, toPermission(s.Permission)))
	default:
		return fmt.Errorf("%w: %T", ErrNotForEtcd, step)
	}
}

func (d Connection) withPassword(ctx context.Context, user, fingerprint string, do func(context.Context, string, etcd.Secret) error) error {
	secret, held := d.Passwords[fingerprint]
	switch {
	case !held:
		return fmt.Errorf("set the password of user %s: the operator does not know the new password", user)
	case d.Target.TLS == nil:
		return fmt.Errorf("set the password of user %s: %s does not use TLS, and passwords are sent only over TLS", user, d.Target.Endpoint)
	}
	return do(ctx, user, secret)
}

func toPermission(p auth.Permission) etcd.Permission {
	return etcd.Permission{Key: p.Key, RangeEnd: p.RangeEnd, Access: etcd.Access(p.Access)}
}

// ignoreDone returns err, or nil if err matches done: the error with which etcd says that the change was already made.
func ignoreDone(done, err error) error {
	if errors.Is(err, done) {
		return nil
	}
	return err
}
