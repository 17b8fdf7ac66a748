package auth

import (
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// FirstStart is the auth state that the initial members of a new cluster start with.
type FirstStart struct {
	Enabled  bool // authentication is on
	Password bool // root has the password that the operator has recorded
	Standby  bool // no member starts before the promotion
}

// Prepare returns the next step before a new cluster has formed. It changes only the Record, from which members take root's password.
// The recorded password ignores later changes of its Secret, so that all members get the same one. Only a standby follows the Secret.
func Prepare(a State, first FirstStart) Decision {
	var d Decision
	switch known := a.hasFirstPassword(first); {
	case !first.Enabled && a.Record.Enabled:
		d, _ = takeStep(RecordAuth{false}, reasons.DisablingAuth, "recording that the cluster starts without authentication")
	case first.Password && !known && a.Want.Root == "":
		d, _ = waitFor(progress.Waiting, reasons.CredentialsMissing, "waiting for the Secret with the password of root")
	case first.Password && !known:
		d, _ = takeStep(RecordPassword{rootName, a.Want.Root}, reasons.PreparingRoot, "recording the password that root starts with")
	case first.Enabled && !a.Record.Enabled:
		d, _ = takeStep(RecordAuth{true}, reasons.EnablingAuth, "recording that the cluster starts with authentication")
	default:
		d, _ = waitFor(progress.Waiting, reasons.AwaitingWholeCluster, "users and roles are created once the cluster has formed")
	}
	return d
}

func (a State) hasFirstPassword(first FirstStart) bool {
	recorded := a.Record.Users[rootName]
	isOutdated := first.Standby && a.Want.Root != "" && a.Want.Root != recorded
	return recorded != "" && !isOutdated
}
