package etcdauth

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/sourcegraph/conc/pool"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/plan/auth"
)

// readsInFlight lets reads share their round trips and the member's writes to its WAL. Each read is a Raft entry.
const readsInFlight = 16

// readUsersAndRoles completes a.Observed. It reads the roles of a user, and the permissions of a role, only if the operator may change
// them: each takes a request of its own, and etcd may have hundreds that the operator does not manage.
func (d Connection) readUsersAndRoles(ctx context.Context, client etcd.Client, a auth.State) (auth.Observed, error) {
	status, err := request(ctx, client.AuthStatus)
	if err != nil {
		return auth.Observed{}, fmt.Errorf("read the auth revision: %w", err)
	}
	a.Observed.Revision = status.Revision
	readUser := func(ctx context.Context, name string) (auth.User, error) {
		if !a.NeedsUser(name) {
			return auth.User{Name: name}, nil
		}
		read, err := client.User(ctx, name)
		return auth.User{Name: name, Roles: read.Roles}, err
	}
	if a.Observed.Users, err = readEach(ctx, "user", client.Users, etcd.ErrUserNotFound, readUser); err != nil {
		return auth.Observed{}, err
	}
	for _, user := range a.Observed.Users {
		if err := d.TryNextPassword(ctx, &a, user.Name); err != nil {
			return auth.Observed{}, err
		}
	}
	readRole := func(ctx context.Context, name string) (auth.Role, error) {
		if !a.NeedsRole(name) {
			return auth.Role{Name: name}, nil
		}
		read, err := client.Role(ctx, name)
		return toRole(name, read.Permissions), err
	}
	a.Observed.Roles, err = readEach(ctx, "role", client.Roles, etcd.ErrRoleNotFound, readRole)
	return a.Observed, err
}

// readEach lists users or roles, and reads each. It leaves out those that were deleted a moment ago, for which read returns gone.
func readEach[T any](
	ctx context.Context, kind string, list func(context.Context) ([]string, error), gone error, read func(context.Context, string) (T, error),
) (all []T, _ error) {
	names, err := request(ctx, list)
	if err != nil {
		return nil, fmt.Errorf("list %ss: %w", kind, err)
	}
	found := make([]*T, len(names))
	reads := pool.New().WithMaxGoroutines(readsInFlight).WithContext(ctx).WithCancelOnError().WithFirstError()
	for i, name := range names {
		reads.Go(func(ctx context.Context) error {
			switch one, err := request(ctx, func(ctx context.Context) (T, error) { return read(ctx, name) }); {
			case err == nil:
				found[i] = &one
			case !errors.Is(err, gone):
				return fmt.Errorf("read %s %s: %w", kind, name, err)
			}
			return nil
		})
	}
	err = reads.Wait()
	for _, one := range found {
		if one != nil {
			all = append(all, *one)
		}
	}
	return all, err
}

func toRole(name string, permissions []etcd.Permission) auth.Role {
	role := auth.Role{Name: name}
	for _, p := range permissions {
		role.Permissions = append(role.Permissions, auth.Permission{Key: p.Key, RangeEnd: p.RangeEnd, Access: auth.Access(p.Access)})
	}
	return role
}

// TryNextPassword adds to a.Observed whether a user has the next password already, or was created without one: etcd then silently ignores
// a new password. Only authenticating reveals either. It is slow, so it is tried only if a password is about to be set.
func (d Connection) TryNextPassword(ctx context.Context, a *auth.State, name string) error {
	next := a.NextPassword(name)
	secret, held := d.Passwords[next]
	if !held || !a.Observed.Enabled || d.Target.TLS == nil {
		return nil
	}
	i := slices.IndexFunc(a.Observed.Users, func(u auth.User) bool { return u.Name == name })
	if i < 0 {
		return nil
	}
	client, err := d.Dialer.Dial(d.targetOf(name, secret))
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	switch err := client.LogIn(ctx); {
	case err == nil:
		a.Observed.Users[i].Password = next
	case errors.Is(err, etcd.ErrAuthFailed):
		a.Observed.Users[i].NoPassword = errors.Is(err, etcd.ErrNoPassword)
	default:
		return fmt.Errorf("authenticate as %s: %w", name, err)
	}
	return nil
}
