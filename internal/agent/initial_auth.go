package agent

import (
	"crypto/rand"
	"fmt"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// enableAuth turns authentication on in the database of a new cluster. If it is on already, root keeps its password, except in data
// from an archive: users cannot be expected to know the password at an arbitrary point in time.
func enableAuth(db string, t task.Task, password string) error {
	if t.InitialAuth == v1alpha2.RootWithCertificate {
		password = rand.Text() // never used, but etcd cannot add a password later to a user without one
	}
	if password == "" {
		return withReason(task.BadTask, fmt.Errorf("%w: the password of root is missing", errTask))
	}
	enabled, err := database.IsAuthEnabled(db)
	setsRoot := !enabled || t.Until != nil
	if t.MemberData { // the old password was deleted with its cluster; see database.ReplaceRoot for why auth is not enabled here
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
