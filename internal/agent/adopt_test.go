package agent

import (
	"bytes"
	"os"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestOnlyTheSnapshotOfTheOriginalIsAdopted(t *testing.T) {
	onEachStore(t, func(t *testing.T, w *testAgent, to v1alpha2.SnapshotLocation, file func(string) string) {
		m := startEtcd(t, "3.6.16")
		m.put(t, 10, 1024)
		original := saveTask(m, to)
		adoption := func(uid, checksum string) task.Task {
			what := original
			what.UID, what.Endpoints, what.Adopt, what.OriginalUID, what.Expect.Checksum = "uid-2", nil, true, uid, checksum
			return what
		}
		w.fails(t, task.Save, adoption("", ""), task.SnapshotMissing)
		saved := w.agent.Run(t.Context(), task.Save, original).Artifact
		before := read(t, file("nightly.db"))
		for _, what := range []task.Task{adoption("", ""), adoption(original.UID, ""), adoption("uid-3", saved.Checksum)} {
			got := w.agent.Run(t.Context(), task.Save, what)
			if !got.Succeeded || got.StoredAt.IsZero() || got.Artifact.Revision != saved.Revision || got.Artifact.ClusterID != saved.ClusterID {
				t.Errorf("got %+v, want %+v", got, saved)
			}
		}
		w.fails(t, task.Save, adoption("uid-3", ""), task.ForeignObject)
		w.fails(t, task.Save, adoption(original.UID, "sha256:other"), task.ForeignObject)
		if !bytes.Equal(before, read(t, file("nightly.db"))) {
			t.Error("the snapshot was changed")
		}
		if err := os.WriteFile(file("nightly.db"), before[:len(before)/2], 0o644); err != nil {
			t.Fatal(err)
		}
		w.fails(t, task.Save, adoption(original.UID, saved.Checksum), task.SnapshotDamaged)
	})
}
