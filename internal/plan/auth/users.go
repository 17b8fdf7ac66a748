package auth

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cozystack/etcd-operator/internal/reasons"
)

// isForeignRole reports whether the operator must leave a declared role unchanged: it is etcd's role root, or it exists in etcd and the
// operator did not create it. Just after a restore, and at any time in a promoted standby, existing roles count as the operator's own.
func (a State) isForeignRole(name string) bool {
	return name == rootName || (!a.managesExisting() && a.Observed.hasRole(name) && !slices.Contains(a.Record.Roles, name))
}

// isForeignUser is like isForeignRole, for a declared user.
func (a State) isForeignUser(name string) bool {
	_, exists := a.Observed.user(name)
	_, ours := a.Record.Users[name]
	return name == rootName || (!a.managesExisting() && exists && !ours)
}

func (a State) managesExisting() bool { return a.isJustRestored() || a.Promoted }

// canGrant reports whether a role exists and is the intended one, not a role that others created under a declared name. etcd
// grants role root even if it does not exist.
func (a State) canGrant(role string) bool {
	declared := slices.ContainsFunc(a.Want.Roles, func(r Role) bool { return r.Name == role })
	return role == rootName || (a.Observed.hasRole(role) && (!declared || !a.isForeignRole(role)))
}

// ensureRoles records and creates the declared roles, and grants the permissions that they lack. It revokes nothing.
func ensureRoles(a State) (Decision, bool) {
	for _, want := range a.Want.Roles { // all records come first, so that one write can store them
		if !slices.Contains(a.Record.Roles, want.Name) && !a.isForeignRole(want.Name) {
			return takeStep(RecordRole{want.Name}, reasons.KeepingRoles, "recording that the operator manages role %s", want.Name)
		}
	}
	for _, want := range a.Want.Roles {
		if a.isForeignRole(want.Name) {
			continue
		}
		have, exists := a.Observed.role(want.Name)
		switch {
		case a.isHeld(roleItem(want.Name)):
			continue
		case !exists:
			return takeStep(AddRole{want.Name}, reasons.KeepingRoles, "creating role %s", want.Name)
		}
		if d, ok := grantPermissions(want.Name, mergePermissions(want.Permissions), have.Permissions); ok {
			return d, ok
		}
	}
	return Decision{}, false
}

// mergePermissions merges permissions for the same keys into one that allows all of them.
func mergePermissions(permissions []Permission) (all []Permission) {
	for _, p := range permissions {
		i := slices.IndexFunc(all, p.sameKeys)
		switch {
		case i < 0:
			all = append(all, p)
		case all[i].Access != p.Access:
			all[i].Access = AccessReadWrite
		}
	}
	return all
}

func (p Permission) sameKeys(other Permission) bool {
	return p.Key == other.Key && p.RangeEnd == other.RangeEnd
}

// grantPermissions grants the permissions that a role lacks, and revokes nothing. For example, a role that changes from write to read
// access gets readwrite first, and revokePermissions limits it to read later.
func grantPermissions(role string, want, have []Permission) (Decision, bool) {
	for _, p := range want {
		if i := slices.IndexFunc(have, p.sameKeys); i >= 0 {
			if have[i].Access == p.Access || have[i].Access == AccessReadWrite || p.mustBeRevokedFirst(have) {
				continue
			}
			p.Access = AccessReadWrite
		}
		return takeStep(GrantPermission{role, p}, reasons.KeepingRoles, "granting role %s %s access to %s", role, p.Access, p.keys())
	}
	return Decision{}, false
}

// revokePermissions revokes what a role has beyond the declared permissions.
func revokePermissions(role string, want, have []Permission) (Decision, bool) {
	for _, p := range want {
		switch {
		case slices.Contains(have, p) && countPermissions(have, p.sameKeys) == 1:
		case p.mustBeRevokedFirst(have):
			return takeStep(RevokePermission{role, p}, reasons.KeepingRoles, "revoking the access of role %s to %s, to grant %s access next",
				role, p.keys(), p.Access)
		default:
			return takeStep(GrantPermission{role, p}, reasons.KeepingRoles, "limiting role %s to %s access to %s", role, p.Access, p.keys())
		}
	}
	for _, p := range have {
		if !slices.ContainsFunc(want, p.sameKeys) {
			return takeStep(RevokePermission{role, p}, reasons.KeepingRoles, "revoking the access of role %s to %s: spec.auth does not declare it",
				role, p.keys())
		}
	}
	return Decision{}, false
}

// mustBeRevokedFirst reports whether etcd may fail to replace the permission for the keys of p, because the role has several permissions
// that begin with the same key.
func (p Permission) mustBeRevokedFirst(have []Permission) bool {
	return countPermissions(have, func(other Permission) bool { return other.Key == p.Key }) > 1
}

func countPermissions(permissions []Permission, is func(Permission) bool) (n int) {
	for _, p := range permissions {
		if is(p) {
			n++
		}
	}
	return n
}

// keys describes the keys of p. Do not reword it: the text is also stored in status.auth.held, and compared later.
func (p Permission) keys() string {
	switch p.RangeEnd {
	case "":
		return fmt.Sprintf("key %q", p.Key)
	case "\x00":
		return fmt.Sprintf("keys from %q on", p.Key)
	}
	return fmt.Sprintf("keys from %q up to %q", p.Key, p.RangeEnd)
}

// ensureUsers records and creates the declared users, sets their passwords, and grants the roles that they lack. As for roles, all records
// come first.
func ensureUsers(a State) (first Decision, found bool) {
	for _, want := range a.Want.Users {
		d, ok := a.nextForUser(want)
		if _, isRecord := d.Step.(RecordUser); isRecord {
			return d, true
		}
		if ok && !found {
			first = d
			found = true
		}
	}
	return first, found
}

func (a State) nextForUser(want User) (Decision, bool) {
	have, exists := a.Observed.user(want.Name)
	isHeld := a.isHeld(userItem(want.Name)) // a promoted standby keeps the primary's version of the user
	if a.isForeignUser(want.Name) || (isHeld && !exists) {
		return Decision{}, false
	}
	if a.isHeld(passwordItem(want.Name)) {
		want.Password = ""
	}
	if d, ok := a.ensureUser(want, have, exists); ok || isHeld || !exists {
		return d, ok
	}
	return a.grantRoles(want, have.Roles)
}

// ensureUser creates a user and sets its password. Before a password changes, the operator records it as unknown. Otherwise, after a crash
// and a revert of the Secret, the record would match the Secret although etcd has another password.
//
// etcd never gives a password to a user that was created without one. While authentication is off, the operator cannot detect such a user,
// and no client needs to authenticate. So a user with an unknown password is then deleted and created again.
func (a State) ensureUser(want, have User, exists bool) (Decision, bool) {
	recordedPassword, ours := a.Record.Users[want.Name]
	switch {
	case !ours && exists: // it came with a snapshot, and is kept even before its Secret exists
		return takeStep(RecordUser{want.Name}, reasons.KeepingUsers, "recording that the operator manages user %s", want.Name)
	case want.Password == "" || (exists && recordedPassword == want.Password) || have.NoPassword:
		return Decision{}, false
	case !ours && a.PlainClients: // a name is recorded only when its user can be created
		return awaitTLS()
	case !ours:
		return takeStep(RecordUser{want.Name}, reasons.KeepingUsers, "recording that the operator manages user %s", want.Name)
	case recordedPassword != "": // RecordUser marks the password as unknown
		return takeStep(RecordUser{want.Name}, reasons.KeepingUsers, "recording that the password of user %s changes", want.Name)
	case !exists:
		return takeStep(AddUser{want.Name, want.Password}, reasons.KeepingUsers, "creating user %s", want.Name)
	case !a.Observed.Enabled:
		return takeStep(DeleteUser{want.Name}, reasons.KeepingUsers, "deleting user %s to create it again with its password", want.Name)
	default:
		return a.ensurePassword(want, have)
	}
}

// ensurePassword sets a password unless the user has it. Setting the same one would revoke the JWTs of all clients.
func (a State) ensurePassword(want, have User) (Decision, bool) {
	// After a standby is promoted, a user that the spec declares without a password may have one from the primary. That password is kept.
	// Declared passwords need no such check, because holdDifferences protects them.
	mightHaveNewer := want.ByCertificate && a.isComparingWithPrimary()
	if have.Password == want.Password || mightHaveNewer {
		return takeStep(RecordPassword{want.Name, want.Password}, reasons.KeepingUsers, "recording that user %s has its password", want.Name)
	}
	return takeStep(SetPassword{want.Name, want.Password}, reasons.KeepingUsers, "setting the password of user %s", want.Name)
}

func (a State) grantRoles(want User, have []string) (Decision, bool) {
	for _, role := range want.Roles {
		if !slices.Contains(have, role) && a.canGrant(role) {
			return takeStep(GrantRole{want.Name, role}, reasons.KeepingUsers, "granting role %s to user %s", role, want.Name)
		}
	}
	return Decision{}, false
}

// revokeUndeclared revokes what declared users and roles have beyond the spec.
func revokeUndeclared(a State) (Decision, bool) {
	for _, want := range a.Want.Roles {
		have, exists := a.Observed.role(want.Name)
		if !exists || a.isForeignRole(want.Name) || a.isHeld(roleItem(want.Name)) {
			continue
		}
		if d, ok := revokePermissions(want.Name, mergePermissions(want.Permissions), have.Permissions); ok {
			return d, ok
		}
	}
	for _, want := range a.Want.Users {
		have, exists := a.Observed.user(want.Name)
		if !exists || a.isForeignUser(want.Name) || a.isHeld(userItem(want.Name)) {
			continue
		}
		for _, role := range have.Roles {
			if !slices.Contains(want.Roles, role) {
				return takeStep(RevokeRole{want.Name, role}, reasons.KeepingUsers, "revoking role %s from user %s: spec.auth does not declare it",
					role, want.Name)
			}
		}
	}
	return Decision{}, false
}

// deleteUndeclared deletes users and roles that the operator created and that are no longer declared, except root.
func deleteUndeclared(a State) (Decision, bool) {
	for _, name := range slices.Sorted(maps.Keys(a.Record.Users)) {
		declared := slices.ContainsFunc(a.Want.Users, func(u User) bool { return u.Name == name })
		if name == rootName || declared {
			continue
		}
		if a.Observed.hasUser(name) {
			return takeStep(DeleteUser{name}, reasons.KeepingUsers, "deleting user %s: spec.auth no longer declares it", name)
		}
		return takeStep(ForgetUser{name}, reasons.KeepingUsers, "recording that user %s is gone", name)
	}
	for _, name := range a.Record.Roles {
		switch declared := slices.ContainsFunc(a.Want.Roles, func(r Role) bool { return r.Name == name }); {
		case declared:
		case a.Observed.hasRole(name):
			return takeStep(DeleteRole{name}, reasons.KeepingRoles, "deleting role %s: spec.auth no longer declares it", name)
		default:
			return takeStep(ForgetRole{name}, reasons.KeepingRoles, "recording that role %s is gone", name)
		}
	}
	return Decision{}, false
}
