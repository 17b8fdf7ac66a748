package agent

import (
	"crypto/rand"
	"fmt"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// enableAuth edits the database file db before a new cluster first starts from it, so that the operator can authenticate as root.
// The change depends on the data source, and on whether authentication is already enabled in the data:
//
//	Source               Auth is disabled                 Auth is enabled
//	snapshot             enable it, set root's password   no change
//	archive              enable it, set root's password   set root's password
//	member's directory   no change                        set root's password
func enableAuth(db string, t task.Task, password string) error {
	if t.InitialAuth == v1alpha2.RootWithCertificate {
		// Root authenticates with a client certificate. It gets an unused password anyway, because etcd cannot add a password later to
		// a user that was created without one.
		password = rand.Text()
	}
	if password == "" {
		return withReason(task.BadTask, fmt.Errorf("%w: the password of root is missing", errTask))
	}
	enabled, err := database.IsAuthEnabled(db)
	// Users cannot be expected to know which password root had at an arbitrary point of an archive.
	setsRoot := !enabled || t.IsFromArchive()
	if t.MemberData {
		// Root's old password was deleted with the old cluster, so it is replaced. But disabled authentication must stay disabled: the
		// WAL has writes without a user, which etcd would reject on replay.
		setsRoot = enabled
	}
	if err == nil && setsRoot {
		err = database.SetRoot(db, password)
	}
	if err != nil {
		return scratchError(err)
	}
	return nil
}
