package etcd

import (
	"context"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Root is the name of the user that must exist before authentication can be enabled, and of the role that has all permissions. While
// authentication is on, neither can be deleted, and the user cannot lose the role.
const Root = "root"

// AuthStatus reports whether a cluster requires its clients to authenticate.
type AuthStatus struct {
	Enabled bool
	// Revision rises with each change of a user or a role, and when authentication is disabled.
	Revision uint64
}

// Access is the kind of access that a permission grants.
type Access string

// The kinds of access.
const (
	Read      Access = "read"
	Write     Access = "write"
	ReadWrite Access = "readwrite"
)

// openEnd is the RangeEnd of a range without an end.
const openEnd = "\x00"

// Permission allows access to keys.
type Permission struct {
	Key      string
	RangeEnd string // first key after the range; empty means Key alone
	Access   Access
}

// Prefix returns the permission for all keys that begin with prefix. An empty prefix means all keys.
func Prefix(prefix string, access Access) Permission {
	if prefix == "" {
		return Permission{Key: "\x00", RangeEnd: openEnd, Access: access}
	}
	return Permission{Key: prefix, RangeEnd: clientv3.GetPrefixRangeEnd(prefix), Access: access}
}

// User is a user and the names of its roles, sorted.
type User struct {
	Name  string
	Roles []string
}

// Role is a role and its permissions, ordered by key. Root has no listed permissions, because it has all of them.
type Role struct {
	Name        string
	Permissions []Permission
}

// AuthClient reads and changes users and roles. All calls, even reads, need a quorum and write an entry to the Raft log, so do not use
// them for polling. While authentication is on, all of them require root.
//
// While authentication is on, the other calls of a Client require these permissions. Package etcdtest checks this with real members.
//   - no credentials: AuthStatus on 3.7, and everything on the metrics port
//   - any user: Status (root up to 3.5.31 and 3.6.11), Members, Alarms
//   - a user with read access to ProbeKey: Read, ReadLocal
//   - root: HashKV, MoveLeader, Disarm, AddLearner, Promote, UpdatePeerURL, Remove; also snapshots and defragmentation
//
// Authenticating with a password needs a quorum and a voter (see Target.LoginAt). The client authenticates again when etcd
// rejects its token. A client certificate with the name root needs neither a quorum nor a voter.
type AuthClient interface {
	// LogIn checks the name and the password of the Target, even if a certificate would be enough. It returns ErrAuthFailed if they are
	// wrong, ErrNoPassword if the user has no password, and ErrAuthOff while etcd does not check them.
	LogIn(ctx context.Context) error
	// AuthStatus reads whether authentication is on. If it returns ErrAuthRequired or ErrPermission, the call requires root, which means
	// that authentication is on.
	AuthStatus(ctx context.Context) (AuthStatus, error)
	// EnableAuth requires the user root with the role root, and returns ErrRootMissing otherwise. It succeeds if authentication is on.
	EnableAuth(ctx context.Context) error
	// DisableAuth keeps users and roles. It succeeds if authentication is off.
	DisableAuth(ctx context.Context) error

	// Users lists the names of all users, sorted.
	Users(ctx context.Context) ([]string, error)
	// User reads one user. It returns ErrUserNotFound if there is none.
	User(ctx context.Context, name string) (User, error)
	// AddUser adds a user without roles. It returns ErrUserExists if there is one, and ErrBadPassword unless the password has 1 to 72 bytes.
	AddUser(ctx context.Context, name string, password Secret) error
	// ChangePassword invalidates all tokens of the user. If the user was created without a password, etcd reports success but changes nothing:
	// only LogIn shows that.
	ChangePassword(ctx context.Context, name string, password Secret) error
	// DeleteUser returns ErrRootProtected for Root while authentication is on.
	DeleteUser(ctx context.Context, name string) error
	// GrantRole gives a role to a user. It can be repeated. Every role except Root must exist.
	GrantRole(ctx context.Context, user, role string) error
	// RevokeRole takes a role from a user. It returns ErrNotGranted if the user does not have the role.
	RevokeRole(ctx context.Context, user, role string) error

	// Roles lists the names of all roles, sorted.
	Roles(ctx context.Context) ([]string, error)
	// Role reads one role. It returns ErrRoleNotFound if there is none.
	Role(ctx context.Context, name string) (Role, error)
	// AddRole adds a role without permissions. It returns ErrRoleExists if there is one.
	AddRole(ctx context.Context, name string) error
	// DeleteRole deletes a role and takes it from every user.
	DeleteRole(ctx context.Context, name string) error
	// GrantPermission replaces the access if the role already has a permission for the same keys. If the role has another permission with
	// the same Key, etcd may keep the old access beside the new one. RevokePermission removes both.
	GrantPermission(ctx context.Context, role string, permission Permission) error
	// RevokePermission removes the permission for these keys, whatever access it grants. It returns ErrNotGranted if there is none.
	RevokePermission(ctx context.Context, role string, permission Permission) error
}
