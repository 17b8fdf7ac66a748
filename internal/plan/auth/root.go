package auth

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// ensureRoot creates user and role root before authentication is enabled, and gives root the password in its Secret.
//
// A password changes in three steps: the operator records the new password next to the old one, sets it in etcd, and then drops
// the old one. If the operator stops in between, one of the two recorded passwords works, whatever the Secret says by then.
func ensureRoot(a State) (Decision, bool) {
	_, ours := a.Record.Users[rootName]
	switch {
	case !a.Want.Enabled, a.desiredRootPassword() == "" && a.Record.Next == "":
		return Decision{}, false
	case !ours:
		return takeStep(RecordUser{rootName}, reasons.PreparingRoot, "recording that the operator manages user root")
	case a.Observed.RootHasNoPassword:
		return a.acceptPasswordlessRoot()
	case a.Observed.Enabled:
		return a.changeRootPassword()
	case a.Record.Enabled && a.WasOn:
		return takeStep(RenewRoot{cmp.Or(a.desiredRootPassword(), a.Record.Next)}, reasons.PreparingRoot,
			"authentication was disabled outside the operator, so user root may have changed: recording that its password is unknown")
	default:
		return a.prepareRootUser()
	}
}

// desiredRootPassword returns the password in root's Secret. If that Secret is gone and someone else has disabled authentication, it
// returns the recorded one, so that authentication can be enabled again without it.
func (a State) desiredRootPassword() string {
	if a.Want.Root == "" && a.Record.Enabled && !a.Observed.Enabled {
		return a.Record.Users[rootName]
	}
	return a.Want.Root
}

// recordRootPassword applies while the spec does not enable authentication. If someone else has enabled it, the password that etcd accepts
// for root is recorded, so that the operator keeps its access. While authentication is off, others can change that password, so it is
// dropped from the record.
func recordRootPassword(a State) (Decision, bool) {
	known := a.Record.Users[rootName]
	accepted := a.Observed.Password
	switch {
	case a.Want.Enabled:
		return Decision{}, false
	case a.Observed.Enabled && accepted != "" && accepted != known:
		return takeStep(RecordPassword{rootName, accepted}, reasons.KeepingAccess, "recording the password that etcd accepts for root")
	case !a.Observed.Enabled && known != "":
		return takeStep(RecordAuth{false}, reasons.KeepingAccess,
			"forgetting the recorded password of root: authentication is off, so others may change it")
	}
	return Decision{}, false
}

// changeRootPassword changes root's password while authentication is on. In that state, authenticating shows which password root has.
func (a State) changeRootPassword() (Decision, bool) {
	known := a.Record.Users[rootName]
	next := a.Record.Next
	accepted := a.Observed.Password
	switch {
	case next != "" && accepted == next:
		return takeStep(RecordPassword{rootName, next}, reasons.ChangingRootPassword, "recording that root has its new password")
	case next != "":
		return takeStep(SetPassword{rootName, next}, reasons.ChangingRootPassword, "changing the password of root")
	case accepted == a.Want.Root && known != accepted:
		return takeStep(RecordPassword{rootName, accepted}, reasons.ChangingRootPassword, "recording that root has the password in its Secret")
	case accepted != a.Want.Root:
		return a.recordNextPassword()
	}
	return a.keepOn()
}

// keepOn records that the operator manages authentication from now on, although someone else has enabled it.
func (a State) keepOn() (Decision, bool) {
	if a.Record.Enabled {
		return Decision{}, false
	}
	return takeStep(RecordAuth{true}, reasons.EnablingAuth, "authentication is on already: recording that the operator keeps it on")
}

// acceptPasswordlessRoot works with a root that someone else has created without a password. While authentication is on, etcd neither
// deletes that user nor gives it a password, and each attempt would revoke the clients' auth tokens.
func (a State) acceptPasswordlessRoot() (Decision, bool) {
	if a.Record.Users[rootName] != "" || a.Record.Next != "" {
		return takeStep(RenewRoot{}, reasons.KeepingAccess, "recording that root has no password")
	}
	return a.keepOn()
}

// reportPasswordlessRoot reports that root cannot get the password of the spec. The fix disables authentication for a moment, so only the
// user may decide on it.
func reportPasswordlessRoot(a State) (Decision, bool) {
	if !a.Want.Enabled || a.Want.RootByCertificate || !a.Observed.RootHasNoPassword {
		return Decision{}, false
	}
	patch := func(field string) string {
		return fmt.Sprintf(`kubectl patch etcdcluster %s -n %s --type=merge -p '{"spec":{"auth":{%s}}}'`, a.Name, a.Namespace, field)
	}
	d, ok := waitFor(progress.Stalled, reasons.RootWithoutPassword,
		"root was created without a password, and etcd adds none while authentication "+
			"is on; to keep root as it is, run "+patch(`"rootCredentialsSecretRef":null`)+"; to set the password, run "+patch(`"enabled":false`)+
			", wait for AuthReady, and set enabled to true again: meanwhile, every client that can connect has full access")
	d.RequeueAfter = progress.IdleDelay
	return d, ok
}

func (a State) recordNextPassword() (Decision, bool) {
	return takeStep(RecordNext{a.Want.Root}, reasons.ChangingRootPassword, "recording the new password of root next to the current one")
}

// prepareRootUser prepares root while authentication is off, when a password cannot be tested. If etcd has not acknowledged a
// password of root to the operator, root is deleted and created again: it may belong to others, or may have been created
// without a password, which cannot be added later.
func (a State) prepareRootUser() (Decision, bool) {
	known := a.Record.Users[rootName]
	next := a.Record.Next
	u, exists := a.Observed.user(rootName)
	switch {
	case exists && known == "":
		return takeStep(DeleteUser{rootName}, reasons.PreparingRoot, "deleting user root to create it again with the password in its Secret")
	case !exists && known != "":
		return takeStep(RecordUser{rootName}, reasons.PreparingRoot, "recording that user root is gone")
	case next == "" && known != a.desiredRootPassword():
		return a.recordNextPassword()
	case !exists:
		return takeStep(AddUser{rootName, next}, reasons.PreparingRoot, "creating user root")
	case next != "":
		return takeStep(SetPassword{rootName, next}, reasons.ChangingRootPassword, "changing the password of root")
	case !a.Observed.hasRole(rootName):
		return takeStep(AddRole{rootName}, reasons.PreparingRoot, "creating role root")
	case !slices.Contains(u.Roles, rootName):
		return takeStep(GrantRole{rootName, rootName}, reasons.PreparingRoot, "granting role root to user root")
	}
	return Decision{}, false
}

// isRootReady reports whether root could authenticate, with the desired password and full access.
func (a State) isRootReady() bool {
	u, exists := a.Observed.user(rootName)
	known := a.Record.Users[rootName]
	return exists && slices.Contains(u.Roles, rootName) && known != "" && known == a.desiredRootPassword() && a.Record.Next == ""
}

func (s Observed) user(name string) (User, bool) {
	i := slices.IndexFunc(s.Users, func(u User) bool { return u.Name == name })
	if i < 0 {
		return User{}, false
	}
	return s.Users[i], true
}

func (s Observed) role(name string) (Role, bool) {
	i := slices.IndexFunc(s.Roles, func(r Role) bool { return r.Name == name })
	if i < 0 {
		return Role{}, false
	}
	return s.Roles[i], true
}

func (s Observed) hasRole(name string) bool {
	_, has := s.role(name)
	return has
}
