package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"go.etcd.io/etcd/api/v3/authpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// MaxPasswordLength is the length of the longest password in bytes: bcrypt rejects longer ones.
const MaxPasswordLength = 72

// permissionTypes maps each Access to etcd's type of permission.
var permissionTypes = map[Access]authpb.Permission_Type{
	Read: authpb.Permission_READ, Write: authpb.Permission_WRITE, ReadWrite: authpb.Permission_READWRITE,
}

// AuthStatus implements AuthClient.
func (c *client) AuthStatus(ctx context.Context) (AuthStatus, error) {
	var status AuthStatus
	err := c.read(ctx, func(ctx context.Context, etcd *services) error {
		response, err := etcd.AuthStatus(ctx)
		if err == nil {
			status = AuthStatus{Enabled: response.Enabled, Revision: response.AuthRevision}
		}
		return err
	})
	return status, err
}

// EnableAuth implements AuthClient.
func (c *client) EnableAuth(ctx context.Context) error {
	return c.change(ctx, func(ctx context.Context, etcd *services) error {
		_, err := etcd.AuthEnable(ctx)
		return err
	})
}

// DisableAuth implements AuthClient.
func (c *client) DisableAuth(ctx context.Context) error {
	return c.change(ctx, func(ctx context.Context, etcd *services) error {
		_, err := etcd.AuthDisable(ctx)
		return err
	})
}

// Users implements AuthClient.
func (c *client) Users(ctx context.Context) ([]string, error) {
	var names []string
	err := c.read(ctx, func(ctx context.Context, etcd *services) error {
		response, err := etcd.UserList(ctx)
		if err == nil {
			names = slices.Sorted(slices.Values(response.Users))
		}
		return err
	})
	return names, err
}

// User implements AuthClient.
func (c *client) User(ctx context.Context, name string) (User, error) {
	user := User{Name: name}
	err := c.read(ctx, func(ctx context.Context, etcd *services) error {
		response, err := etcd.UserGet(ctx, name)
		if err == nil {
			user.Roles = slices.Sorted(slices.Values(response.Roles))
		}
		return err
	})
	return user, err
}

// AddUser implements AuthClient.
func (c *client) AddUser(ctx context.Context, name string, password Secret) error {
	if err := CheckPassword(password); err != nil {
		return fmt.Errorf("add user: %w", err)
	}
	if name == "" { // etcd would respond that authentication is required
		return errors.New("add user: the name is empty")
	}
	return c.change(ctx, func(ctx context.Context, etcd *services) error {
		_, err := etcd.UserAdd(ctx, name, password.Reveal())
		return err
	})
}

// ChangePassword implements AuthClient.
func (c *client) ChangePassword(ctx context.Context, name string, password Secret) error {
	if err := CheckPassword(password); err != nil {
		return fmt.Errorf("change password: %w", err)
	}
	return c.change(ctx, func(ctx context.Context, etcd *services) error {
		_, err := etcd.UserChangePassword(ctx, name, password.Reveal())
		return err
	})
}

// DeleteUser implements AuthClient.
func (c *client) DeleteUser(ctx context.Context, name string) error {
	return c.change(ctx, func(ctx context.Context, etcd *services) error {
		_, err := etcd.UserDelete(ctx, name)
		return err
	})
}

// GrantRole implements AuthClient.
func (c *client) GrantRole(ctx context.Context, user, role string) error {
	return c.change(ctx, func(ctx context.Context, etcd *services) error {
		_, err := etcd.UserGrantRole(ctx, user, role)
		return err
	})
}

// RevokeRole implements AuthClient.
func (c *client) RevokeRole(ctx context.Context, user, role string) error {
	return c.change(ctx, func(ctx context.Context, etcd *services) error {
		_, err := etcd.UserRevokeRole(ctx, user, role)
		return err
	})
}

// Roles implements AuthClient.
func (c *client) Roles(ctx context.Context) ([]string, error) {
	var names []string
	err := c.read(ctx, func(ctx context.Context, etcd *services) error {
		response, err := etcd.RoleList(ctx)
		if err == nil {
			names = slices.Sorted(slices.Values(response.Roles))
		}
		return err
	})
	return names, err
}

// Role implements AuthClient.
func (c *client) Role(ctx context.Context, name string) (Role, error) {
	var role Role
	err := c.read(ctx, func(ctx context.Context, etcd *services) error {
		response, err := etcd.RoleGet(ctx, name)
		if err == nil {
			role = toRole(name, response.Perm)
		}
		return err
	})
	return role, err
}

// toRole converts a role. For Root it leaves out the permissions, because only 3.7 lists them.
func toRole(name string, permissions []*authpb.Permission) Role {
	role := Role{Name: name}
	for _, p := range permissions {
		for access, kind := range permissionTypes {
			if name != Root && kind == p.PermType {
				role.Permissions = append(role.Permissions, Permission{Key: string(p.Key), RangeEnd: string(p.RangeEnd), Access: access})
			}
		}
	}
	return role
}

// AddRole implements AuthClient.
func (c *client) AddRole(ctx context.Context, name string) error {
	return c.change(ctx, func(ctx context.Context, etcd *services) error {
		_, err := etcd.RoleAdd(ctx, name)
		return err
	})
}

// DeleteRole implements AuthClient.
func (c *client) DeleteRole(ctx context.Context, name string) error {
	return c.change(ctx, func(ctx context.Context, etcd *services) error {
		_, err := etcd.RoleDelete(ctx, name)
		return err
	})
}

// GrantPermission implements AuthClient.
func (c *client) GrantPermission(ctx context.Context, role string, p Permission) error {
	if err := p.Check(); err != nil {
		return fmt.Errorf("grant permission: %w", err)
	}
	return c.change(ctx, func(ctx context.Context, etcd *services) error {
		_, err := etcd.RoleGrantPermission(ctx, role, p.Key, p.RangeEnd, clientv3.PermissionType(permissionTypes[p.Access]))
		return err
	})
}

// RevokePermission implements AuthClient.
func (c *client) RevokePermission(ctx context.Context, role string, p Permission) error {
	return c.change(ctx, func(ctx context.Context, etcd *services) error {
		_, err := etcd.RoleRevokePermission(ctx, role, p.Key, p.RangeEnd)
		return err
	})
}

// Check returns an error if etcd cannot grant the permission.
func (p Permission) Check() error {
	if _, known := permissionTypes[p.Access]; !known {
		return fmt.Errorf("unknown access %q", p.Access)
	}
	emptyRange := p.RangeEnd != "" && p.RangeEnd != openEnd && p.Key >= p.RangeEnd
	if p.Key == "" || emptyRange {
		return fmt.Errorf("%w: from %q to %q", ErrBadRange, p.Key, p.RangeEnd)
	}
	return nil
}

// CheckPassword returns an error if etcd cannot accept the password.
func CheckPassword(password Secret) error {
	if n := len(password.Reveal()); n == 0 || n > MaxPasswordLength {
		return fmt.Errorf("%w: it has %d bytes instead of 1 to %d", ErrBadPassword, n, MaxPasswordLength)
	}
	if !utf8.ValidString(password.Reveal()) { // protobuf does not encode it
		return fmt.Errorf("%w: it is not valid UTF-8", ErrBadPassword)
	}
	return nil
}
