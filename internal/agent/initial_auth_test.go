package agent

import (
	"errors"
	"path/filepath"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestSnapshotWithoutAuthenticationGetsItBeforeTheFirstStart(t *testing.T) {
	etcdtest.NeedReal(t)
	for _, version := range etcdtest.Versions(t) {
		t.Run(version, func(t *testing.T) {
			w := newTestAgent(t)
			saved := saveTask(startEtcd(t, version), v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "claim"}})
			w.succeeds(t, task.Save, saved)
			what := exactTask(saved, "nightly.db")
			what.File, what.InitialAuth = filepath.Join(w.agent.Roots.Volume, "closed.db"), v1alpha2.RootWithPassword
			w.fails(t, task.Fetch, what, task.BadTask)
			w.env[task.EnvEtcdPassword] = "first"
			w.succeeds(t, task.Fetch, what)

			what = exactTask(saved, "closed.db") // it has authentication on, so root keeps its password
			what.File, what.InitialAuth = filepath.Join(t.TempDir(), "snapshot.db"), v1alpha2.RootWithCertificate
			w.succeeds(t, task.Fetch, what)
			m := startRestored(t, version, what.File)
			if _, err := m.client.Put(t.Context(), "a", "b"); !errors.Is(err, rpctypes.ErrUserEmpty) {
				t.Fatalf("an anonymous write returns %v", err)
			}
			eventually(t, "log in", func() error { _, err := m.client.Authenticate(t.Context(), "root", "first"); return err })
		})
	}
}
