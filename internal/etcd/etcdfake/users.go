package etcdfake

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// readAuth reads users or roles through the Raft log. While authentication is on, that requires root (etcd: apply/auth.go,
// needAdminPermission).
func (c *client) readAuth(ctx context.Context, method string, read func(a authStore) error) error {
	return c.call(ctx, method, false, refusedByLearner(func(p *Process) error {
		if err := c.world.checkRead(p); err != nil {
			return err
		}
		return c.asRoot(func(p *Process) error {
			if err := read(p.state().auth); err != nil {
				return err
			}
			return c.world.commit(p, p.state(), "")
		})(p)
	}))
}

// changeAuth changes users and roles. The change is checked when it is applied. It succeeds if there is nothing to change.
func (c *client) changeAuth(ctx context.Context, method string, change func(a *authStore) error) error {
	return c.call(ctx, method, true, refusedByLearner(func(p *Process) error {
		l := c.world.leaderOf(p)
		if l == nil || !c.world.canCommit(l) {
			return errNoAnswer
		}
		return c.asRoot(func(p *Process) error {
			next := *l.state()
			next.auth = next.auth.clone()
			if err := change(&next.auth); errors.Is(err, errUnchanged) {
				return nil
			} else if err != nil {
				return err
			}
			return c.world.commit(p, &next, "")
		})(p)
	}))
}

// errUnchanged means that there is nothing to change.
var errUnchanged = errors.New("unchanged")

// AuthStatus implements etcd.AuthClient. 3.7 answers without credentials.
func (c *client) AuthStatus(ctx context.Context) (etcd.AuthStatus, error) {
	var status etcd.AuthStatus
	read := func(p *Process) {
		a := p.state().auth
		status = etcd.AuthStatus{Enabled: a.on, Revision: a.changes}
	}
	withoutLogin := func(p *Process) error {
		read(p)
		return c.world.commit(p, p.state(), "")
	}
	asRoot := c.asRoot(withoutLogin)
	err := c.call(ctx, "AuthStatus", false, refusedByLearner(func(p *Process) error {
		if err := c.world.checkRead(p); err != nil {
			return err
		}
		if before37(p.args.Version) {
			return asRoot(p)
		}
		return withoutLogin(p)
	}))
	return status, err
}

// EnableAuth implements etcd.AuthClient.
func (c *client) EnableAuth(ctx context.Context) error {
	return c.changeAuth(ctx, "EnableAuth", func(a *authStore) error {
		if a.on {
			return errUnchanged
		}
		if !slices.Contains(a.users[etcd.Root].roles, etcd.Root) {
			return etcd.ErrRootMissing
		}
		a.on = true
		return nil
	})
}

// DisableAuth implements etcd.AuthClient.
func (c *client) DisableAuth(ctx context.Context) error {
	return c.changeAuth(ctx, "DisableAuth", func(a *authStore) error {
		if !a.on {
			return errUnchanged
		}
		a.on = false
		a.disabled++
		return nil
	})
}

// Users implements etcd.AuthClient.
func (c *client) Users(ctx context.Context) (names []string, err error) {
	err = c.readAuth(ctx, "Users", func(a authStore) error {
		names = slices.Sorted(maps.Keys(a.users))
		return nil
	})
	return names, err
}

// User implements etcd.AuthClient.
func (c *client) User(ctx context.Context, name string) (found etcd.User, err error) {
	err = c.readAuth(ctx, "User", func(a authStore) error {
		u, known := a.users[name]
		if !known {
			return etcd.ErrUserNotFound
		}
		found = etcd.User{Name: name, Roles: slices.Clone(u.roles)}
		return nil
	})
	return found, err
}

// AddUser implements etcd.AuthClient.
func (c *client) AddUser(ctx context.Context, name string, password etcd.Secret) error {
	if err := etcd.CheckPassword(password); err != nil {
		return fmt.Errorf("add user: %w", err)
	}
	if name == "" {
		return errors.New("add user: the name is empty")
	}
	return c.changeAuth(ctx, "AddUser", func(a *authStore) error {
		if _, known := a.users[name]; known {
			return etcd.ErrUserExists
		}
		a.users[name] = user{password: password.Reveal(), passwordChange: a.changes}
		return nil
	})
}

// ChangePassword implements etcd.AuthClient.
func (c *client) ChangePassword(ctx context.Context, name string, password etcd.Secret) error {
	if err := etcd.CheckPassword(password); err != nil {
		return fmt.Errorf("change password: %w", err)
	}
	return c.changeUser(ctx, "ChangePassword", name, func(a *authStore, u user) error {
		u.passwordChange = a.changes
		if u.password != "" {
			u.password = password.Reveal()
		}
		a.users[name] = u
		return nil
	})
}

// AddUserWithoutPassword adds a user that can authenticate only with a certificate, as "etcdctl user add --no-password" does.
func (p *Process) AddUserWithoutPassword(name string) error {
	p.world.mu.Lock()
	defer p.world.mu.Unlock()
	defer p.world.settle()
	next := *p.state()
	next.auth = next.auth.clone()
	next.auth.users[name] = user{}
	return p.world.commit(p, &next, "")
}

// DeleteUser implements etcd.AuthClient.
func (c *client) DeleteUser(ctx context.Context, name string) error {
	return c.changeAuth(ctx, "DeleteUser", func(a *authStore) error {
		if _, known := a.users[name]; a.on && name == etcd.Root {
			return etcd.ErrRootProtected
		} else if !known {
			return etcd.ErrUserNotFound
		}
		delete(a.users, name)
		return nil
	})
}

func (c *client) changeUser(ctx context.Context, method, name string, change func(a *authStore, u user) error) error {
	return c.changeAuth(ctx, method, func(a *authStore) error {
		u, known := a.users[name]
		if !known {
			return etcd.ErrUserNotFound
		}
		return change(a, u)
	})
}

// GrantRole implements etcd.AuthClient.
func (c *client) GrantRole(ctx context.Context, name, role string) error {
	return c.changeUser(ctx, "GrantRole", name, func(a *authStore, u user) error {
		if _, known := a.roles[role]; !known && role != etcd.Root {
			return etcd.ErrRoleNotFound
		}
		if slices.Contains(u.roles, role) {
			return errUnchanged
		}
		u.roles = sorted(append(slices.Clone(u.roles), role))
		a.users[name] = u
		return nil
	})
}

// RevokeRole implements etcd.AuthClient.
func (c *client) RevokeRole(ctx context.Context, name, role string) error {
	return c.changeAuth(ctx, "RevokeRole", func(a *authStore) error {
		u, known := a.users[name]
		switch {
		case a.on && name == etcd.Root && role == etcd.Root:
			return etcd.ErrRootProtected
		case !known:
			return etcd.ErrUserNotFound
		case !slices.Contains(u.roles, role):
			return etcd.ErrNotGranted
		}
		u.roles = without(u.roles, role)
		a.users[name] = u
		return nil
	})
}

func without(roles []string, role string) []string {
	return slices.DeleteFunc(slices.Clone(roles), func(r string) bool { return r == role })
}

// Roles implements etcd.AuthClient.
func (c *client) Roles(ctx context.Context) (names []string, err error) {
	err = c.readAuth(ctx, "Roles", func(a authStore) error {
		names = slices.Sorted(maps.Keys(a.roles))
		return nil
	})
	return names, err
}

// Role implements etcd.AuthClient.
func (c *client) Role(ctx context.Context, name string) (found etcd.Role, err error) {
	err = c.readAuth(ctx, "Role", func(a authStore) error {
		permissions, known := a.roles[name]
		if !known {
			return etcd.ErrRoleNotFound
		}
		found = etcd.Role{Name: name, Permissions: slices.Clone(permissions)}
		return nil
	})
	return found, err
}

// AddRole implements etcd.AuthClient.
func (c *client) AddRole(ctx context.Context, name string) error {
	return c.changeAuth(ctx, "AddRole", func(a *authStore) error {
		if name == "" {
			return errors.New("etcdserver: role name is empty")
		}
		if _, known := a.roles[name]; known {
			return etcd.ErrRoleExists
		}
		a.roles[name] = nil
		return nil
	})
}

// DeleteRole implements etcd.AuthClient.
func (c *client) DeleteRole(ctx context.Context, name string) error {
	return c.changeAuth(ctx, "DeleteRole", func(a *authStore) error {
		if _, known := a.roles[name]; a.on && name == etcd.Root {
			return etcd.ErrRootProtected
		} else if !known {
			return etcd.ErrRoleNotFound
		}
		delete(a.roles, name)
		for _, user := range slices.Collect(maps.Keys(a.users)) {
			u := a.users[user]
			u.roles = without(u.roles, name)
			a.users[user] = u
		}
		return nil
	})
}

// GrantPermission implements etcd.AuthClient. Like auth/store.go, it replaces a permission only if it is the first of the role's
// permissions with the same key.
func (c *client) GrantPermission(ctx context.Context, role string, p etcd.Permission) error {
	if err := p.Check(); err != nil {
		return fmt.Errorf("grant permission: %w", err)
	}
	return c.changeAuth(ctx, "GrantPermission", func(a *authStore) error {
		permissions, known := a.roles[role]
		if !known {
			return etcd.ErrRoleNotFound
		}
		permissions = slices.Clone(permissions)
		i := slices.IndexFunc(permissions, func(other etcd.Permission) bool { return other.Key >= p.Key })
		if i >= 0 && permissions[i].Key == p.Key && permissions[i].RangeEnd == p.RangeEnd {
			permissions[i] = p
		} else {
			permissions = append(permissions, p)
			slices.SortStableFunc(permissions, func(a, b etcd.Permission) int { return strings.Compare(a.Key, b.Key) })
		}
		a.roles[role] = permissions
		return nil
	})
}

// RevokePermission implements etcd.AuthClient.
func (c *client) RevokePermission(ctx context.Context, role string, p etcd.Permission) error {
	return c.changeAuth(ctx, "RevokePermission", func(a *authStore) error {
		permissions, known := a.roles[role]
		if !known {
			return etcd.ErrRoleNotFound
		}
		rest := slices.DeleteFunc(slices.Clone(permissions), func(other etcd.Permission) bool {
			return other.Key == p.Key && other.RangeEnd == p.RangeEnd
		})
		if len(rest) == len(permissions) {
			return etcd.ErrNotGranted
		}
		a.roles[role] = rest
		return nil
	})
}
