package etcdtest

import (
	"context"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// The passwords that the scenarios use.
var (
	rootPassword = etcd.NewSecret("root's own")
	appPassword  = etcd.NewSecret("app's own")
	newPassword  = etcd.NewSecret("another one")
)

// usersAndRoles is the scenario that adds, changes and deletes users, roles and permissions while authentication is off.
func usersAndRoles(t *testing.T, c *cluster) {
	c.formCluster(t, "a")
	a := c.dial(t, "a")

	step(t, "while authentication is off, any username is accepted", func(t *testing.T) {
		status, err := a.AuthStatus(within(t, timeout))
		if err != nil || status.Enabled {
			t.Errorf("got %+v, %v", status, err)
		}
		unknown := c.dialAs(t, "a", "unknown", appPassword)
		wantOK(t, "read", unknown.Read(within(t, timeout)))
		_, err = unknown.Status(within(t, timeout))
		wantOK(t, "read status", err)
	})
	step(t, "authentication cannot be enabled before root has the role root", func(t *testing.T) {
		wantErr(t, "enable without root", a.EnableAuth(within(t, timeout)), etcd.ErrRootMissing)
		wantOK(t, "add root", a.AddUser(within(t, timeout), etcd.Root, rootPassword))
		wantErr(t, "enable without the role", a.EnableAuth(within(t, timeout)), etcd.ErrRootMissing)
		wantOK(t, "disable while it is off", a.DisableAuth(within(t, timeout)))
	})
	step(t, "users are listed with their roles, and roles with their permissions", func(t *testing.T) { c.checkUsers(t, a) })
	step(t, "changes of missing users, roles and permissions are refused", func(t *testing.T) { checkMissing(t, a) })
	step(t, "duplicate names, invalid passwords and invalid ranges are refused", func(t *testing.T) {
		wantErr(t, "add a user twice", a.AddUser(within(t, timeout), "app", appPassword), etcd.ErrUserExists)
		wantErr(t, "add a role twice", a.AddRole(within(t, timeout), "reader"), etcd.ErrRoleExists)
		for _, password := range []string{"", strings.Repeat("x", 73)} {
			wantErr(t, "add", a.AddUser(within(t, timeout), "new", etcd.NewSecret(password)), etcd.ErrBadPassword)
			wantErr(t, "change", a.ChangePassword(within(t, timeout), "app", etcd.NewSecret(password)), etcd.ErrBadPassword)
		}
		longest := etcd.NewSecret(strings.Repeat("x", 72))
		wantOK(t, "change to the longest password", a.ChangePassword(within(t, timeout), "app", longest))
		for _, keys := range [][2]string{{"", ""}, {"", "b"}, {"b", "b"}, {"b", "a"}} {
			p := etcd.Permission{Key: keys[0], RangeEnd: keys[1], Access: etcd.Read}
			wantErr(t, "grant", a.GrantPermission(within(t, timeout), "reader", p), etcd.ErrBadRange)
		}
		if a.AddUser(within(t, timeout), "", appPassword) == nil || a.AddRole(within(t, timeout), "") == nil {
			t.Error("an empty name is accepted")
		}
	})
	step(t, "granting a range again replaces its access, unless another permission begins at the same key", func(t *testing.T) {
		checkPermissions(t, a)
	})
	step(t, "a deleted role is removed from its users, and users with roles can be deleted", func(t *testing.T) {
		wantOK(t, "delete role", a.DeleteRole(within(t, timeout), "reader"))
		wantUsers(t, a, etcd.User{Name: "app", Roles: []string{"writer"}}, etcd.User{Name: etcd.Root, Roles: []string{etcd.Root}})
		wantOK(t, "delete user", a.DeleteUser(within(t, timeout), "app"))
		wantOK(t, "delete root", a.DeleteUser(within(t, timeout), etcd.Root))
		wantUsers(t, a)
	})
}

func (c *cluster) checkUsers(t testing.TB, a etcd.Client) {
	t.Helper()
	for _, role := range []string{etcd.Root, "writer", "reader"} {
		wantOK(t, "add role", a.AddRole(within(t, timeout), role))
	}
	wantOK(t, "add user", a.AddUser(within(t, timeout), "app", appPassword))
	for _, role := range []string{"writer", "reader", "writer"} {
		wantOK(t, "grant role", a.GrantRole(within(t, timeout), "app", role))
	}
	wantOK(t, "grant root", a.GrantRole(within(t, timeout), etcd.Root, etcd.Root))
	wantUsers(t, a, etcd.User{Name: "app", Roles: []string{"reader", "writer"}}, etcd.User{Name: etcd.Root, Roles: []string{etcd.Root}})

	everything, mine := etcd.Prefix("", etcd.Read), etcd.Prefix("app/", etcd.Write)
	one := etcd.Permission{Key: "b", Access: etcd.ReadWrite}
	wantOK(t, "grant all keys", a.GrantPermission(within(t, timeout), "reader", everything))
	wantOK(t, "grant a key", a.GrantPermission(within(t, timeout), "writer", one))
	wantOK(t, "grant a prefix", a.GrantPermission(within(t, timeout), "writer", mine))
	wantRoles(t, a,
		etcd.Role{Name: "reader", Permissions: []etcd.Permission{everything}}, etcd.Role{Name: etcd.Root},
		etcd.Role{Name: "writer", Permissions: []etcd.Permission{mine, one}})
}

func checkMissing(t testing.TB, a etcd.Client) {
	t.Helper()
	p := etcd.Prefix("x/", etcd.Read)
	_, err := a.User(within(t, timeout), "missing")
	wantErr(t, "read a missing user", err, etcd.ErrUserNotFound)
	_, err = a.Role(within(t, timeout), "missing")
	wantErr(t, "read a missing role", err, etcd.ErrRoleNotFound)
	wantErr(t, "change the password of a missing user", a.ChangePassword(within(t, timeout), "missing", appPassword), etcd.ErrUserNotFound)
	wantErr(t, "delete a missing user", a.DeleteUser(within(t, timeout), "missing"), etcd.ErrUserNotFound)
	wantErr(t, "grant a role to a missing user", a.GrantRole(within(t, timeout), "missing", "reader"), etcd.ErrUserNotFound)
	wantErr(t, "revoke a role from a missing user", a.RevokeRole(within(t, timeout), "missing", "reader"), etcd.ErrUserNotFound)
	wantErr(t, "grant a missing role", a.GrantRole(within(t, timeout), "app", "missing"), etcd.ErrRoleNotFound)
	wantErr(t, "revoke a missing role", a.RevokeRole(within(t, timeout), "app", "missing"), etcd.ErrNotGranted)
	wantErr(t, "delete a missing role", a.DeleteRole(within(t, timeout), "missing"), etcd.ErrRoleNotFound)
	wantErr(t, "grant to a missing role", a.GrantPermission(within(t, timeout), "missing", p), etcd.ErrRoleNotFound)
	wantErr(t, "revoke from a missing role", a.RevokePermission(within(t, timeout), "missing", p), etcd.ErrRoleNotFound)
	wantErr(t, "revoke a missing permission", a.RevokePermission(within(t, timeout), "reader", p), etcd.ErrNotGranted)
}

func checkPermissions(t testing.TB, a etcd.Client) {
	t.Helper()
	one := etcd.Permission{Key: "k", Access: etcd.Read}
	all := etcd.Prefix("k", etcd.Read)
	allWritable := etcd.Prefix("k", etcd.ReadWrite)
	wantOK(t, "add role", a.AddRole(within(t, timeout), "keys"))
	grant := func(p etcd.Permission, want ...etcd.Permission) {
		t.Helper()
		wantOK(t, "grant", a.GrantPermission(within(t, timeout), "keys", p))
		wantPermissions(t, a, "keys", want...)
	}
	grant(all, all)
	grant(allWritable, allWritable)
	wantOK(t, "revoke, whatever the access", a.RevokePermission(within(t, timeout), "keys", all))
	grant(one, one)
	grant(all, one, all)
	grant(allWritable, one, all, allWritable) // etcd keeps the old access here
	wantOK(t, "revoke both", a.RevokePermission(within(t, timeout), "keys", all))
	grant(allWritable, one, allWritable)
	wantOK(t, "delete role", a.DeleteRole(within(t, timeout), "keys"))
}

func wantUsers(t testing.TB, a etcd.Client, want ...etcd.User) {
	t.Helper()
	wantEach(t, a.Users, a.User, want)
}

func wantRoles(t testing.TB, a etcd.Client, want ...etcd.Role) {
	t.Helper()
	wantEach(t, a.Roles, a.Role, want)
}

// wantEach lists the names of all users or roles, and reads each one.
func wantEach[T any](
	t testing.TB, list func(context.Context) ([]string, error), read func(context.Context, string) (T, error), want []T,
) {
	t.Helper()
	names, err := list(within(t, timeout))
	wantOK(t, "list", err)
	var got []T
	for _, name := range names {
		one, err := read(within(t, timeout), name)
		wantOK(t, "read "+name, err)
		got = append(got, one)
	}
	if !cmp.Equal(got, want, cmpopts.EquateEmpty()) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func wantPermissions(t testing.TB, a etcd.Client, role string, want ...etcd.Permission) {
	t.Helper()
	got, err := a.Role(within(t, timeout), role)
	wantOK(t, "read role "+role, err)
	if !cmp.Equal(got.Permissions, want, cmpopts.EquateEmpty(), cmpopts.SortSlices(lessPermission)) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func lessPermission(p, q etcd.Permission) bool {
	return p.Key+p.RangeEnd+string(p.Access) < q.Key+q.RangeEnd+string(q.Access)
}
