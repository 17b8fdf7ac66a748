package auth

import (
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
)

// settledAuth returns a cluster with authentication on and everything as declared: root and user u have the password A, and u has role r.
// Want is the spec (an empty password means a missing Secret), Observed is etcd, and Record is the operator's memory of the users and
// roles that it manages. Users and roles that are not in Record belong to others. Record.Next is root's new password during a change.
func settledAuth() State {
	return State{
		AllHealthy: true,
		Want:       Want{Enabled: true, Root: "A", Roles: roleR, Users: userU("A", "r")},
		Record: Record{
			Enabled: true, Users: map[string]string{"root": "A", "u": "A"}, Roles: []string{"r"},
		},
		Observed: Observed{
			Enabled: true, Authenticated: true, Password: "A",
			Users: []User{{Name: "root", Roles: []string{"root"}}, {Name: "u", Roles: []string{"r"}}},
			Roles: []Role{{Name: "r", Permissions: []Permission{permOne, permMany}}, {Name: "root"}},
		},
	}
}

// withPermissions sets the permissions that role r has, and those that are declared for it if they differ.
func withPermissions(have []Permission, want ...Permission) func(*State) {
	return func(a *State) {
		a.Observed.Roles[0].Permissions = have
		if len(want) > 0 {
			a.Want.Roles = []Role{{Name: "r", Permissions: want}}
		}
	}
}

func TestNextAuth(t *testing.T) {
	key := func(access Access) Permission { return Permission{Key: "a", Access: access} }
	prefix := func(access Access) Permission { return Permission{Key: "a", RangeEnd: "b", Access: access} }
	for _, tc := range []struct {
		name    string
		change  func(*State)
		step    Step
		status  progress.Status
		reason  string
		message string
	}{
		{"nothing to do", func(*State) {}, Nothing{}, progress.Ready, "AsDesired", "authentication is on; declared users: 1, declared roles: 1"},
		{"authentication enabled by others stays on", func(a *State) { a.Want.Enabled, a.Record.Enabled = false, false }, Nothing{},
			progress.Ready,
			"AsDesired", "on, but not enabled by this operator"},
		{"authentication waits for the certificates that replace it", func(a *State) { a.Want.Enabled, a.LacksMutualTLS = false, true },
			Nothing{}, progress.Waiting, "DisablingAuth", "until all members require client certificates"},
		{"missing credentials are reported", func(a *State) {
			a.Observed.Authenticated, a.Observed.Password, a.Want, a.Record = false, "", Want{}, Record{}
		}, Nothing{}, progress.Stalled, "AuthRequiredNotConfigured", "no credentials are configured"},
		{"the message counts the rejected passwords of root", func(a *State) {
			a.Observed.Authenticated, a.Observed.Password, a.Want.Root, a.Record.Next = false, "", "B", "C"
		}, Nothing{}, progress.Stalled, "RootRefused", "(3 tried)"},
		{"authentication waits for a healthy cluster", func(a *State) {
			a.Observed.Enabled, a.Observed.Password, a.AllHealthy = false, "", false
		}, Nothing{}, progress.Waiting, "AwaitingWholeCluster", "waiting for all members"},
		{"enabling is recorded first", func(a *State) {
			a.Observed.Enabled, a.Observed.Password, a.Record.Enabled = false, "", false
		}, RecordAuth{true}, progress.Progressing, "EnablingAuth", "about to be enabled"},
		{"users are created before authentication is enabled", func(a *State) {
			a.Observed.Enabled, a.Observed.Password, a.Observed.Users = false, "", a.Observed.Users[:1]
			a.Record.Users["u"] = ""
		}, AddUser{"u", "A"}, progress.Progressing, "KeepingUsers", "creating user u"},
		{"without root's Secret everything else is still managed", func(a *State) { a.Want.Root, a.Observed.Users[1].Roles = "", nil },
			GrantRole{"u", "r"}, progress.Progressing, "KeepingUsers", "granting role r to user u"},
		{"a missing Secret of root is reported", func(a *State) { a.Want.Root = "" }, Nothing{}, progress.Waiting, "CredentialsMissing",
			"the password of root"},
		{"a new password of root is recorded next to the old one", func(a *State) { a.Want.Root = "B" }, RecordNext{"B"}, progress.Progressing,
			"ChangingRootPassword", "next to the current one"},
		{"a change of root's password ends before the next one begins", func(a *State) { a.Want.Root, a.Record.Next = "C", "B" },
			SetPassword{"root", "B"}, progress.Progressing, "ChangingRootPassword", "changing the password of root"},
		{"root's new password is recorded as current once a login with it works", func(a *State) {
			a.Want.Root, a.Record.Next, a.Observed.Password = "C", "B", "B"
		}, RecordPassword{"root", "B"}, progress.Progressing, "ChangingRootPassword", "has its new password"},
		// The operator is logged in, but with none of the passwords. etcd ignores a new password for a user that was created without one.
		{"a password that has no effect is given up", func(a *State) {
			a.Record.Next, a.Observed.Password, a.Observed.RootHasNoPassword = "B", "", true
		}, RenewRoot{}, progress.Progressing, "KeepingAccess", "root has no password"},
		{"a root without a password needs client certificates", func(a *State) {
			a.Observed = Observed{Enabled: true, RootHasNoPassword: true}
		}, Nothing{}, progress.Stalled, "RootRefused", "only with a certificate"},
		{"a missing permission is granted", withPermissions([]Permission{permOne}), GrantPermission{"r", permMany}, progress.Progressing,
			"KeepingRoles", `granting role r write access to keys from "b" up to "c"`},
		{"an undeclared permission is revoked", withPermissions([]Permission{permOne, permMany,
			{Key: "z", RangeEnd: "\x00", Access: AccessRead}}),
			RevokePermission{"r",
				Permission{"z", "\x00", AccessRead}}, progress.Progressing, "KeepingRoles", `keys from "z" on: spec.auth does not`},
		// A role that changes from write to read access gets readwrite first, and is then limited to read.
		{"another kind of access is granted beside the old one", withPermissions([]Permission{key(AccessWrite)}, key(AccessRead)),
			GrantPermission{"r", key(AccessReadWrite)}, progress.Progressing, "KeepingRoles", `granting role r readwrite access to key "a"`},
		{"readwrite is then limited to the declared kind of access", withPermissions([]Permission{key(AccessReadWrite)}, key(AccessRead)),
			GrantPermission{"r", key(AccessRead)}, progress.Progressing, "KeepingRoles", `limiting role r to read access to key "a"`},
		// etcd may fail to replace a permission if the role has several that begin with the same key.
		{"next to a permission with the same first key, the old one is revoked first",
			withPermissions([]Permission{key(AccessRead), prefix(AccessWrite)}, key(AccessRead), prefix(AccessRead)),
			RevokePermission{"r", prefix(AccessRead)}, progress.Progressing, "KeepingRoles", "to grant read"},
		{"a duplicate permission is revoked first", withPermissions([]Permission{key(AccessRead), key(AccessWrite)}, key(AccessRead)),
			RevokePermission{"r", key(AccessRead)}, progress.Progressing, "KeepingRoles", "to grant read"},
		{"two declared permissions for the same keys are merged",
			withPermissions([]Permission{key(AccessReadWrite)}, key(AccessRead), key(AccessWrite)), Nothing{}, progress.Ready, "AsDesired", ""},
		{"an undeclared role of a user is revoked", func(a *State) { a.Observed.Users[1].Roles = []string{"r", "root"} },
			RevokeRole{"u", "root"}, progress.Progressing, "KeepingUsers", "revoking role root from user u"},
		{"a missing role is waited for", func(a *State) { a.Want.Users = userU("A", "r", "s") }, Nothing{}, progress.Waiting,
			"CredentialsMissing", "role s of user u"},
		{"a user without its Secret is kept", func(a *State) { a.Want.Users = userU("", "r") }, Nothing{}, progress.Waiting, "CredentialsMissing",
			"the password of user u"},
		{"a user's password change is recorded first", func(a *State) { a.Want.Users = userU("B", "r") }, RecordUser{"u"}, progress.Progressing,
			"KeepingUsers", "the password of user u changes"},
		{"a password is set after its change is recorded", func(a *State) { a.Want.Users, a.Record.Users["u"] = userU("B", "r"), "" },
			SetPassword{"u", "B"}, progress.Progressing, "KeepingUsers", "setting the password of user u"},
		{"no password is mentioned for a user with a certificate", func(a *State) {
			a.Want.Users[0].ByCertificate, a.Record.Users["u"] = true, ""
		}, SetPassword{"u", "A"}, progress.Progressing, "KeepingUsers", "setting up user u for authentication with a certificate"},
		{"no password is mentioned for a root with a certificate", func(a *State) { a.Want.Root, a.Want.RootByCertificate = "B", true },
			RecordNext{"B"}, progress.Progressing, "ChangingRootPassword", "user root will authenticate with a certificate"},
		{"users and roles of others stay unchanged", func(a *State) {
			a.Record.Roles = nil
			delete(a.Record.Users, "u")
			a.Observed.Users[1].Roles, a.Observed.Roles[0].Permissions = nil, nil
		}, Nothing{}, progress.Stalled, "AuthConflict", "not managed by the operator (2): role r, user u"},
		{"authentication is not enabled while a declared user belongs to others", func(a *State) {
			a.Observed.Enabled, a.Observed.Password, a.Record.Enabled = false, "", false
			delete(a.Record.Users, "u")
		}, Nothing{}, progress.Stalled, "AuthConflict", "has recreated them; authentication stays off until then"},
		{"authentication that others disabled is enabled again despite a conflict", func(a *State) {
			a.Observed.Enabled, a.Observed.Password = false, ""
			delete(a.Record.Users, "u")
		}, EnableAuth{}, progress.Progressing, "EnablingAuth", "enabling authentication"},
		{"declared roles that came with a snapshot are taken over", func(a *State) { a.Restored, a.Record.Roles = true, nil },
			RecordRole{"r"}, progress.Progressing, "KeepingRoles", "the operator manages role r"},
		{"the takeover after a restore is recorded as complete", func(a *State) { a.Restored = true }, RecordAdopted{},
			progress.Progressing, "KeepingUsers", "now manages the restored users and roles"},
		{"root cannot be declared as a user", func(a *State) {
			a.Want.Users = []User{{Name: "root", Password: "B"}}
			delete(a.Record.Users, "u")
		}, Nothing{}, progress.Stalled, "AuthConflict", "(1): user root"},
		{"users are deleted before their roles", func(a *State) { a.Want.Users, a.Want.Roles = nil, nil }, DeleteUser{"u"},
			progress.Progressing, "KeepingUsers", "no longer declares it"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			a := settledAuth()
			tc.change(&a)
			d := Next(a)
			if d.Step != tc.step || d.Status != tc.status || d.Reason != tc.reason || !strings.Contains(d.Message, tc.message) {
				t.Errorf("got %+v, want %+v, %s, %s and %q in it", d, tc.step, tc.status, tc.reason, tc.message)
			}
		})
	}
}

func TestRecordedRootPasswordIsTriedFirst(t *testing.T) {
	a := settledAuth()
	a.Want.Root, a.Record.Next = "C", "B"
	if got := a.Passwords(); !slices.Equal(got, []string{"A", "B", "C"}) {
		t.Errorf("got %v", got)
	}
	a.Want.Root, a.Record.Next = "A", ""
	if got := a.Passwords(); !slices.Equal(got, []string{"A"}) {
		t.Errorf("got %v", got)
	}
}
