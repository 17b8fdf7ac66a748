package auth

// Step is one write for authentication, either to etcd or to the record (Record), in which the operator remembers users, roles
// and passwords. Steps are comparable.
//
// etcd never shows passwords. A password that AddUser or SetPassword has set is therefore recorded in the same reconcile, as by
// RecordPassword. The exception is root's password while authentication is on: it is recorded after authenticating with it.
//
//sumtype:decl
type Step interface{ authStep() }

type (
	// Nothing changes nothing.
	Nothing struct{}
	// RecordAuth records whether the operator keeps authentication on. If not, it also forgets root's password, which others can
	// change from then on.
	RecordAuth struct{ Enabled bool }
	// RecordAdopted records that the operator has adopted the declared users and roles that came with a snapshot. From then on, a user or
	// role that is not in the Record is unmanaged.
	RecordAdopted struct{}
	// Hold records that a declaration is not applied until it changes: see held.go.
	Hold struct{ Item, Declared string }
	// Release removes a Hold.
	Release struct{ Item string }
	// RecordRole records that the operator manages a role, before the role is created.
	RecordRole struct{ Role string }
	// ForgetRole records that a role of the operator is gone.
	ForgetRole struct{ Role string }
	// RecordUser records that the operator manages a user whose password is unknown. This step comes before the user is created, and before
	// its password changes.
	RecordUser struct{ User string }
	// ForgetUser records that a user of the operator is gone.
	ForgetUser struct{ User string }
	// RecordNext records root's next password, and keeps the current one.
	RecordNext struct{ Password string }
	// RenewRoot records that root's current password is unknown, and that user root has to be created again with Password, if any.
	RenewRoot struct{ Password string }
	// RecordPassword records the password that a user has. For root, it drops the next password.
	RecordPassword struct{ User, Password string }

	// AddRole creates a role without permissions.
	AddRole struct{ Role string }
	// DeleteRole deletes a role and revokes it from all users.
	DeleteRole struct{ Role string }
	// GrantPermission grants a permission to a role. It replaces one for the same keys.
	GrantPermission struct {
		Role       string
		Permission Permission
	}
	// RevokePermission revokes all permissions of a role for the same keys.
	RevokePermission struct {
		Role       string
		Permission Permission
	}
	// AddUser creates a user without roles.
	AddUser struct{ User, Password string }
	// SetPassword changes a user's password.
	SetPassword struct{ User, Password string }
	// DeleteUser deletes a user.
	DeleteUser struct{ User string }
	// GrantRole grants a role to a user.
	GrantRole struct{ User, Role string }
	// RevokeRole revokes a role from a user.
	RevokeRole struct{ User, Role string }
	// EnableAuth makes etcd require authentication.
	EnableAuth struct{}
	// DisableAuth makes etcd serve clients without authentication.
	DisableAuth struct{}
)

func (Nothing) authStep()          {}
func (RecordAuth) authStep()       {}
func (RecordAdopted) authStep()    {}
func (Hold) authStep()             {}
func (Release) authStep()          {}
func (RecordRole) authStep()       {}
func (ForgetRole) authStep()       {}
func (RecordUser) authStep()       {}
func (ForgetUser) authStep()       {}
func (RecordNext) authStep()       {}
func (RenewRoot) authStep()        {}
func (RecordPassword) authStep()   {}
func (AddRole) authStep()          {}
func (DeleteRole) authStep()       {}
func (GrantPermission) authStep()  {}
func (RevokePermission) authStep() {}
func (AddUser) authStep()          {}
func (SetPassword) authStep()      {}
func (DeleteUser) authStep()       {}
func (GrantRole) authStep()        {}
func (RevokeRole) authStep()       {}
func (EnableAuth) authStep()       {}
func (DisableAuth) authStep()      {}
