package auth

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// rootName is the user that etcd requires before authentication can be enabled, and the role that allows everything.
const rootName = "root"

// State is everything that the next step towards the declared authentication depends on. It contains fingerprints of passwords,
// never the passwords. An empty fingerprint means that there is no password or that it is unknown.
type State struct {
	Name, Namespace, UID string // of the cluster, for commands in messages

	AllHealthy       bool   // every member exists and is healthy
	PlainClients     bool   // at least one member serves clients without TLS: no password is sent until that changes
	LacksPolicy      bool   // without authentication, only a NetworkPolicy would protect the data, and it does not exist yet
	LacksMutualTLS   bool   // without authentication, only client certificates would protect the data, and a member requires none yet
	Forming          bool   // the cluster has not formed yet
	Restored         bool   // the cluster was created from a snapshot
	WasOn            bool   // authentication was on when etcd was last observed
	Promoted         bool   // the cluster was a standby: the spec may declare its primary's users and roles at any time
	KeepsPrimaryAuth bool   // after a promotion, the users in etcd take precedence over the spec: see held.go
	Overwrites       bool   // the user has asked to apply the spec anyway
	KeyID            string // identifies the key with which the password fingerprints are computed
	Want             Want
	Record           Record
	History          History
	Observed         Observed
}

// Want is what the spec declares. A standby's Pod reads it as JSON, so the names of its fields must stay.
type Want struct {
	Enabled bool
	Root    string // password in root's Secret
	Roles   []Role
	Users   []User
	// RootByCertificate means that the spec names no password for root. The field Root is then a password that only the operator knows.
	RootByCertificate bool
}

// Record is what the operator remembers. Users and roles are recorded before they are created, and forgotten after they are
// deleted, so that the operator still recognizes its own after a crash. Root's passwords themselves are in a Secret of the
// operator, because the Secret that the spec names can change at any time.
type Record struct {
	Enabled bool              // the operator keeps authentication on
	Users   map[string]string // users that the operator manages, each with the password that etcd acknowledged last; empty if unknown
	Roles   []string          // roles that the operator manages
	Next    string            // root's new password while it changes: etcd may or may not have it already
	Adopted bool              // after a restore, the declared users and roles that came with the snapshot are on record
	Held    map[string]string // the declarations that are not applied: see held.go
}

// Observed is what etcd has.
type Observed struct {
	Enabled       bool
	Revision      uint64 // of users and roles, from before they were read
	Authenticated bool   // the operator can act as root: authentication is off, or etcd accepts a password or certificate of root
	Password      string // the password from State.Passwords that etcd accepts for root; known only while authentication is on
	Users         []User // all users in etcd; their roles are known only if NeedsUser is true
	Roles         []Role // all roles in etcd; their permissions are known only if NeedsRole is true
	// RootHasNoPassword means that root was created without a password. It is known only after an attempt to authenticate.
	RootHasNoPassword bool
}

// User is an etcd user. Password is the declared one. In Observed, it is NextPassword if etcd accepts that, and otherwise empty.
type User struct {
	Name       string
	Roles      []string
	Password   string
	NoPassword bool // created without a password, so etcd accepts none; known only if NextPassword is not empty and authentication is on
	// ByCertificate means that the spec names no password. Password is then one that no client knows, and etcd may ignore it.
	ByCertificate bool
}

// Role is an etcd role.
type Role struct {
	Name        string
	Permissions []Permission
}

// Access is what a permission allows, as in package etcd.
type Access string

// Kinds of access.
const (
	AccessRead      Access = "read"
	AccessWrite     Access = "write"
	AccessReadWrite Access = "readwrite"
)

// Permission allows access to one key, or to all keys from Key up to RangeEnd, as in package etcd.
type Permission struct {
	Key, RangeEnd string
	Access        Access
}

// Decision is the next step and the reason for it.
type Decision struct {
	Step         Step
	Rule         string // the rule that decided
	Status       progress.Status
	Reason       string        // one CamelCase word
	Message      string        // contains neither passwords nor fingerprints
	RequeueAfter time.Duration // time until the next reconcile if nothing changes
}

type authRule struct {
	name   string
	decide func(State) (Decision, bool)
}

// authRules are tried in order, and the first that returns a decision wins. Roles come before the users that get them, and both
// come before authentication is enabled, so that no declared user is locked out. Everything is granted before anything is revoked,
// so that users keep access that moves to another role.
var authRules = []authRule{
	{"let-in", awaitAccess},
	{"hold", holdDifferences},
	{"returned", deleteResurrected},
	{"disable", disableAuth},
	{"remember", recordRootPassword},
	{"root", ensureRoot},
	{"roles", ensureRoles},
	{"users", ensureUsers},
	{"revoke", revokeUndeclared},
	{"surplus", deleteUndeclared},
	{"adopted", finishAdoption},
	{"enable", enableAuth},
	{"unresolved", reportUnresolved},
	{"passwordless", reportPasswordlessRoot},
	{"held", reportHeld},
}

// Next returns the next step towards the authentication, users and roles that the spec declares.
func Next(a State) Decision {
	for _, r := range authRules {
		if d, ok := r.decide(a); ok {
			if a.PlainClients && sendsPassword(d.Step) {
				d, _ = awaitTLS()
			}
			d.Rule = r.name
			d.Message = cmp.Or(a.certificateMessage(d.Step), d.Message)
			return d
		}
	}
	state := "off"
	switch {
	case a.Observed.Enabled && !a.Want.Enabled:
		state = "on, but not enabled by this operator"
	case a.Observed.Enabled:
		state = "on"
	}
	return Decision{Step: Nothing{}, Rule: "steady", Status: progress.Ready, Reason: reasons.AsDesired, RequeueAfter: progress.IdleDelay,
		Message: fmt.Sprintf("authentication is %s; declared users: %d, declared roles: %d", state, len(a.Want.Users), len(a.Want.Roles))}
}

// Passwords returns the passwords that etcd may accept for root, the most likely first.
func (a State) Passwords() []string {
	var passwords []string
	for _, p := range []string{a.Record.Users[rootName], a.Record.Next, a.Want.Root} {
		if p != "" && !slices.Contains(passwords, p) {
			passwords = append(passwords, p)
		}
	}
	return passwords
}

// NeedsUser reports whether a decision may depend on the roles of a user. Of all other users it needs only the names.
func (a State) NeedsUser(name string) bool {
	_, recorded := a.Record.Users[name]
	return recorded || name == rootName || slices.ContainsFunc(a.Want.Users, func(u User) bool { return u.Name == name })
}

// NextPassword returns the password that the operator is about to set for a user: the declared one, if the operator manages the user and
// has no password on record for it. Otherwise, and for a user that needs no password, it returns an empty string.
func (a State) NextPassword(name string) string {
	recordedPassword, ours := a.Record.Users[name]
	i := slices.IndexFunc(a.Want.Users, func(u User) bool { return u.Name == name })
	if !ours || recordedPassword != "" || i < 0 || a.Want.Users[i].ByCertificate || a.isHeld(passwordItem(name)) {
		return ""
	}
	return a.Want.Users[i].Password
}

// NeedsRole reports whether a decision may depend on the permissions of a role. Of all other roles it needs only the names.
func (a State) NeedsRole(name string) bool {
	return slices.Contains(a.Record.Roles, name) || slices.ContainsFunc(a.Want.Roles, func(r Role) bool { return r.Name == name })
}

func takeStep(s Step, reason, format string, args ...any) (Decision, bool) {
	return Decision{Step: s, Status: progress.Progressing, Reason: reason, Message: fmt.Sprintf(format, args...),
		RequeueAfter: progress.Immediately}, true
}

func waitFor(o progress.Status, reason, message string) (Decision, bool) {
	return Decision{Step: Nothing{}, Status: o, Reason: reason, Message: message, RequeueAfter: progress.RepairDelay}, true
}

func awaitTLS() (Decision, bool) {
	return waitFor(progress.Waiting, reasons.AwaitingTLS,
		"waiting for all members to serve clients over TLS: no password is sent in plain text")
}

const plainTextMessage = "authentication is on, but members serve clients without TLS, and the operator sends no password in plain text: "

// awaitAccess stops all other rules while etcd rejects the operator.
func awaitAccess(a State) (Decision, bool) {
	switch n := len(a.Passwords()); {
	case !a.Observed.Enabled || a.Observed.Authenticated:
		return Decision{}, false
	case a.PlainClients:
		return waitFor(progress.Stalled, reasons.AwaitingTLS, plainTextMessage+"set spec.tls.client")
	case a.Observed.RootHasNoPassword, a.Want.RootByCertificate:
		return waitFor(progress.Stalled, reasons.RootRefused,
			"authentication is on, and root can authenticate only with a certificate: make spec.tls.client "+
				"require client certificates, with the common name root for the operator (auto: {clientAuthentication: Required} does both)")
	case n == 0:
		return waitFor(progress.Stalled, reasons.AuthRequiredNotConfigured,
			"authentication is on, but no credentials are configured: name a Secret with root's password in spec.auth.rootCredentialsSecretRef")
	default:
		return waitFor(progress.Stalled, reasons.RootRefused, fmt.Sprintf("authentication is on, but etcd rejects all known passwords of root "+
			"(%d tried): put root's current password into the Secret of spec.auth.rootCredentialsSecretRef; to change the password, edit that "+
			"Secret afterwards%s", n, adviseAccess(a)))
	}
}

// adviseAccess says how to regain access if root's password is lost. A restore in place needs a cluster that has formed.
func adviseAccess(a State) string {
	if a.Forming {
		return "; if the password is lost, make spec.tls.client require client certificates, so that the operator can authenticate with one"
	}
	return "; if the password is lost, kubectl etcd restore CLUSTER --in-place --from present sets it again"
}

// disableAuth disables authentication only if the operator keeps it on. If others enabled it, it stays on.
func disableAuth(a State) (Decision, bool) {
	switch {
	case a.Want.Enabled || !a.Record.Enabled:
		return Decision{}, false
	case a.Observed.Enabled && a.LacksPolicy:
		return waitFor(progress.Waiting, reasons.DisablingAuth,
			"authentication stays on until the NetworkPolicy exists: see the condition NetworkPolicyReady")
	case a.Observed.Enabled && a.LacksMutualTLS:
		return waitFor(progress.Waiting, reasons.DisablingAuth,
			"authentication stays on until all members require client certificates: see the conditions TLSReady and Ready")
	case a.Observed.Enabled:
		return takeStep(DisableAuth{}, reasons.DisablingAuth, "disabling authentication; declared users and roles stay")
	default:
		return takeStep(RecordAuth{false}, reasons.DisablingAuth, "recording that authentication is off")
	}
}

// enableAuth enables authentication once root is ready, every declared user can authenticate, and all members are healthy: a member that
// starts later could not be probed without credentials. If someone else has disabled authentication that the operator keeps on, it is
// enabled again without waiting for the declared users.
func enableAuth(a State) (Decision, bool) {
	awaitsUsers := !a.Record.Enabled && len(a.missing())+len(a.conflicts()) > 0
	switch {
	case !a.Want.Enabled || a.Observed.Enabled || !a.isRootReady() || awaitsUsers:
		return Decision{}, false
	case !a.AllHealthy:
		return waitFor(progress.Waiting, reasons.AwaitingWholeCluster, "waiting for all members to be healthy before authentication is enabled")
	case !a.Record.Enabled:
		return takeStep(RecordAuth{true}, reasons.EnablingAuth, "recording that authentication is about to be enabled")
	default:
		return takeStep(EnableAuth{}, reasons.EnablingAuth, "enabling authentication; declared users besides root: %d", len(a.Want.Users))
	}
}

// isJustRestored reports whether the cluster was restored from a snapshot, and the operator still has to record its users and roles. Until
// then, those that the spec declares count as the operator's own, not as a conflict: a restored cluster keeps its users.
func (a State) isJustRestored() bool { return a.Restored && !a.Record.Adopted }

// finishAdoption records that the restored users and roles are adopted. From then on, a user or role that is not in the Record is
// unmanaged.
func finishAdoption(a State) (Decision, bool) {
	if !a.isJustRestored() {
		return Decision{}, false
	}
	return takeStep(RecordAdopted{}, reasons.KeepingUsers,
		"recording that the operator now manages the restored users and roles that spec.auth declares")
}

// sendsPassword reports whether a step sends a password, or makes all clients send one.
func sendsPassword(s Step) bool {
	switch s.(type) {
	case AddUser, SetPassword, EnableAuth:
		return true
	default:
		return false
	}
}

// reportUnresolved reports name conflicts, users without a password, and missing Secrets and roles. It comes after all steps, so that these
// problems stop no other step.
func reportUnresolved(a State) (Decision, bool) {
	if conflicts := a.conflicts(); len(conflicts) > 0 {
		message := fmt.Sprintf("spec.auth declares names that are in use in etcd, but not managed by the operator (%d): %s; "+
			"they keep working unchanged; rename or remove them in the spec, or delete them in etcd, which locks their clients out until the "+
			"operator has recreated them", len(conflicts), progress.JoinNames(conflicts))
		if a.Want.Enabled && !a.Observed.Enabled && !a.Record.Enabled {
			message += "; authentication stays off until then"
		}
		return waitFor(progress.Stalled, reasons.AuthConflict, message)
	}
	for _, u := range a.Observed.Users {
		if u.NoPassword {
			return waitFor(progress.Stalled, reasons.AuthConflict, fmt.Sprintf("user %s was created without a password, and etcd never adds one: "+
				"delete the user in etcd, and the operator creates it again with the password in its Secret", u.Name))
		}
	}
	if missing := a.missing(); len(missing) > 0 {
		return waitFor(progress.Waiting, reasons.CredentialsMissing, fmt.Sprintf("waiting for %s", progress.JoinNames(missing)))
	}
	return Decision{}, false
}

// conflicts returns the declared users and roles whose names are taken by unmanaged ones, or reserved by etcd.
func (a State) conflicts() (names []string) {
	for _, r := range a.Want.Roles {
		if a.isForeignRole(r.Name) {
			names = append(names, "role "+r.Name)
		}
	}
	for _, u := range a.Want.Users {
		if a.isForeignUser(u.Name) {
			names = append(names, "user "+u.Name)
		}
	}
	return names
}

// missing names the Secrets and roles that root and the declared users still lack, for messages.
func (a State) missing() (what []string) {
	if a.Want.Enabled && a.Want.Root == "" {
		what = append(what, "the Secret with the password of root")
	}
	for _, u := range a.Want.Users {
		if a.isForeignUser(u.Name) || a.isHeld(userItem(u.Name)) {
			continue
		}
		if u.Password == "" {
			what = append(what, "the Secret with the password of user "+u.Name)
		}
		for _, r := range u.Roles {
			if !a.canGrant(r) {
				what = append(what, fmt.Sprintf("role %s of user %s, which spec.auth.roles does not declare", r, u.Name))
			}
		}
	}
	return what
}
