package auth

import (
	"slices"
	"testing"
)

// authWorld is the model for converge_test.go: the state of etcd, the operator's record and the spec. User u and role r may belong to
// others; user f and role g always do. Users and roles of others must never change.
type authWorld struct {
	authOn, allHealthy, certificate bool // certificate: the operator can log in as root with a client certificate
	root, u                         account
	roleRoot, r                     bool   // the role of that name exists
	accessOne, accessMany           Access // access of role r to the key of permOne and the range of permMany
	foreignU, foreignR              bool   // user u, or role r, belongs to others
	enabledByOperator               bool   // the operator enabled authentication, not others
	restored                        bool   // u and r came with a snapshot, although they are not on record

	adopted bool // the operator has taken over the declared users and roles that came with the snapshot

	recordedEnabled         bool
	recordedRoot, recordedU string // recorded passwords; absent if the user is not on record
	recordedR               bool
	next                    string // root's new password while it changes
	want                    int    // index in authWants
}

type account struct {
	exists, r, root bool // r and root: the user has the role of that name
	password        string
}

const (
	absent       = "absent"
	passwordless = "none" // created without a password: etcd acknowledges a request to set one, but ignores it
)

var (
	permOne  = Permission{Key: "a", Access: AccessRead}
	permMany = Permission{Key: "b", RangeEnd: "c", Access: AccessWrite}
	roleR    = []Role{{Name: "r", Permissions: []Permission{permOne, permMany}}}
	roleR2   = []Role{{Name: "r", Permissions: []Permission{{Key: "a", Access: AccessReadWrite}}}}
)

func userU(password string, roles ...string) []User {
	return []User{{Name: "u", Roles: roles, Password: password}}
}

// authWants are the specs that the test switches between, in any order.
var authWants = []Want{
	{},
	{Enabled: true, Root: "A"},
	{Enabled: true, Root: "B", Roles: roleR, Users: userU("A", "r")},
	{Enabled: true, Root: "A", Roles: roleR2, Users: userU("B", "r")},
	{Enabled: true, Roles: roleR, Users: userU("A")}, // root's Secret is gone
	{Root: "A", Roles: roleR, Users: userU("A", "r")},
	{Enabled: true, Root: "B", Users: userU("", "r", "s")}, // u's Secret and its roles are gone
}

// auth returns the planner's input for w: the spec, the record, and as much of etcd as the operator reads.
func (w authWorld) auth() State {
	a := State{AllHealthy: w.allHealthy, Restored: w.restored, Want: authWants[w.want], Record: w.record()}
	a.Observed.Enabled, a.Observed.Authenticated = w.authOn, !w.authOn || w.certificate
	if w.authOn && slices.Contains(a.Passwords(), w.root.password) {
		a.Observed.Authenticated, a.Observed.Password = true, w.root.password
	}
	if a.Observed.Authenticated {
		a.Observed.Users, a.Observed.Roles = w.users(), w.roles()
	}
	for i, u := range a.Observed.Users {
		a.Observed.Users[i].NoPassword = w.authOn && u.Name == "u" && w.u.password == passwordless && a.NextPassword("u") != ""
		if !a.NeedsUser(u.Name) {
			a.Observed.Users[i].Roles = nil
		}
	}
	for i, r := range a.Observed.Roles {
		if !a.NeedsRole(r.Name) {
			a.Observed.Roles[i].Permissions = nil
		}
	}
	return a
}

func (w authWorld) record() Record {
	record := Record{Enabled: w.recordedEnabled, Next: w.next, Adopted: w.adopted, Users: map[string]string{}}
	if w.recordedRoot != absent {
		record.Users["root"] = w.recordedRoot
	}
	if w.recordedU != absent {
		record.Users["u"] = w.recordedU
	}
	if w.recordedR {
		record.Roles = []string{"r"}
	}
	return record
}

func (w authWorld) users() []User {
	users := []User{{Name: "f", Roles: []string{"g"}}}
	for name, acc := range map[string]account{"root": w.root, "u": w.u} {
		if !acc.exists {
			continue
		}
		user := User{Name: name}
		if acc.r {
			user.Roles = append(user.Roles, "r")
		}
		if acc.root {
			user.Roles = append(user.Roles, "root")
		}
		users = append(users, user)
	}
	return users
}

func (w authWorld) roles() []Role {
	roles := []Role{{Name: "g", Permissions: []Permission{permOne}}}
	if w.roleRoot {
		roles = append(roles, Role{Name: "root"})
	}
	if w.r {
		r := Role{Name: "r"}
		for p, access := range map[Permission]Access{permOne: w.accessOne, permMany: w.accessMany} {
			if access != "" {
				r.Permissions = append(r.Permissions, Permission{p.Key, p.RangeEnd, access})
			}
		}
		roles = append(roles, r)
	}
	return roles
}

func (w *authWorld) account(name string) *account {
	if name == "root" {
		return &w.root
	}
	return &w.u
}

func (w *authWorld) recordedPassword(name string) *string {
	if name == "root" {
		return &w.recordedRoot
	}
	return &w.recordedU
}

// afterStep returns the state after a step. If crashes is true, the operator stops after etcd has taken the step, so a new password is
// not recorded.
func (w authWorld) afterStep(t *testing.T, s Step, crashes bool) authWorld {
	t.Helper()
	if next, ours := w.afterRecord(s); ours {
		return next
	}
	switch s := s.(type) {
	case AddUser:
		acc := w.account(s.User)
		w.failIf(t, acc.exists, s)
		*acc = account{exists: true, password: s.Password}
		return w.acknowledge(s, crashes)
	case SetPassword:
		acc := w.account(s.User)
		w.failIf(t, !acc.exists, s)
		if acc.password != passwordless {
			acc.password = s.Password
		}
		return w.acknowledge(s, crashes)
	case EnableAuth:
		w.failIf(t, !w.root.exists || !w.root.root || !w.allHealthy, s)
		w.authOn, w.enabledByOperator = true, true
	case DisableAuth:
		w.authOn, w.enabledByOperator = false, false
	case Nothing:
	default:
		return w.changeUsersAndRoles(t, s)
	}
	return w
}

// afterRecord returns the state after a step that changes the record, and false if it is another step.
func (w authWorld) afterRecord(s Step) (authWorld, bool) {
	record, ours := w.record().With(s)
	if record.Adopted && !w.adopted { // users and roles that have not been taken over belong to others
		w.foreignU, w.foreignR = w.u.exists && w.recordedU == absent, w.r && !w.recordedR
	}
	w.recordedEnabled, w.next, w.adopted, w.recordedR = record.Enabled, record.Next, record.Adopted, len(record.Roles) > 0
	w.recordedRoot, w.recordedU = absent, absent
	for name, password := range record.Users {
		*w.recordedPassword(name) = password
	}
	return w, ours
}

// acknowledge records the password that etcd has accepted in step s, unless the operator crashes first.
func (w authWorld) acknowledge(s Step, crashes bool) authWorld {
	if password, ours := (Observed{Enabled: w.authOn}).Acknowledged(s); ours && !crashes {
		w, _ = w.afterRecord(password)
	}
	return w
}

func (w authWorld) changeUsersAndRoles(t *testing.T, s Step) authWorld {
	t.Helper()
	switch s := s.(type) {
	case AddRole:
		there := &w.r
		if s.Role == "root" {
			there = &w.roleRoot
		}
		w.failIf(t, *there, s)
		*there = true
	case DeleteRole:
		w.failIf(t, s.Role != "r" || !w.r, s)
		w.r, w.accessOne, w.accessMany, w.u.r = false, "", "", false
	case GrantPermission:
		w.failIf(t, s.Role != "r" || !w.r, s)
		*w.access(s.Permission) = s.Permission.Access
	case RevokePermission:
		w.failIf(t, s.Role != "r" || !w.r || *w.access(s.Permission) == "", s)
		*w.access(s.Permission) = ""
	case DeleteUser:
		acc := w.account(s.User)
		w.failIf(t, !acc.exists || s.User == "root" && w.authOn, s)
		*acc = account{}
	case GrantRole:
		acc := w.account(s.User)
		w.failIf(t, !acc.exists || s.Role == "r" && !w.r, s)
		acc.r, acc.root = acc.r || s.Role == "r", acc.root || s.Role == "root"
	case RevokeRole:
		acc := w.account(s.User)
		w.failIf(t, !acc.exists || s.User == "root" && s.Role == "root" && w.authOn, s)
		acc.r, acc.root = acc.r && s.Role != "r", acc.root && s.Role != "root"
	default:
		t.Fatalf("unknown step: %#v", s)
	}
	return w
}

func (w *authWorld) access(p Permission) *Access {
	if p.Key == permOne.Key {
		return &w.accessOne
	}
	return &w.accessMany
}

// failIf fails the test if etcd would refuse the step.
func (w authWorld) failIf(t *testing.T, refused bool, s Step) {
	t.Helper()
	if refused {
		t.Fatalf("etcd refuses %#v in %+v", s, w)
	}
}

// allAuthWorlds returns the states that the test begins in: nothing is on record, and etcd is empty, restored, or used by others.
func allAuthWorlds() (worlds []authWorld) {
	for bits := range 1 << 6 {
		next := bitsOf(bits)
		w := authWorld{
			authOn: next(), foreignU: next(), foreignR: next(), roleRoot: next(), certificate: next(), recordedRoot: absent, recordedU: absent,
		}
		if w.certificate && disturbOneIn > 1 {
			continue
		}
		for _, password := range []string{absent, "A", "X", passwordless} {
			w.root = account{exists: password != absent, password: password}
			w.root.root = w.root.exists && (w.authOn || bits&(1<<5) != 0)
			if w.authOn && (!w.root.root || w.certificate && password == passwordless) {
				continue // a root without a password cannot be repaired while authentication is on
			}
			w.u = account{exists: w.foreignU, password: "X", r: w.foreignU && w.foreignR}
			if !w.foreignU {
				w.u = account{}
			}
			w.r, w.accessOne = w.foreignR, ""
			if w.foreignR {
				w.accessOne = AccessWrite
			}
			worlds = append(worlds, w)
			if (w.foreignU || w.foreignR) && (disturbOneIn == 1 || w.authOn && password == "A") {
				restored := w
				restored.restored, restored.foreignU, restored.foreignR = true, false, false
				worlds = append(worlds, restored)
				if restored.u.exists {
					restored.u.password = passwordless
					worlds = append(worlds, restored)
				}
			}
		}
	}
	return worlds
}

// bitsOf returns a function that yields the bits of a number one by one, the lowest first.
func bitsOf(bits int) func() bool {
	return func() bool {
		bit := bits & 1
		bits >>= 1
		return bit == 1
	}
}
