package agent

import (
	"crypto/rand"
	"fmt"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// enableAuth turns authentication on in the database of a new cluster. If it is on already, root keeps its password, except in data
// from an archive: users cannot be expected to know the password of any past second.
func enableAuth(db string, t task.Task, password string) error {
	if t.InitialAuth == v1alpha2.RootWithCertificate {
		password = rand.Text() // it stays unknown, but unlike none it can be changed later
	}
	if password == "" {
		return withReason(task.BadTask, fmt.Errorf("%w: the password of root is missing", errTask))
	}
	enabled, err := database.IsAuthEnabled(db)
	setsRoot := !enabled || t.Until != nil
	if t.MemberData { // root's password went with its cluster; database.ReplaceRoot says why authentication is not turned on here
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
