package agent

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"filippo.io/age"
	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestAnEncryptedSnapshotNeedsItsKey(t *testing.T) {
	etcdtest.NeedReal(t)
	t.Parallel()
	m := startEtcd(t, etcdtest.Versions(t)[0])
	m.put(t, 20, 10000)
	first, _ := age.GenerateHybridIdentity()
	second, _ := age.GenerateX25519Identity() //nolint:staticcheck // age-keygen before 1.4 makes these
	for compression, name := range map[v1alpha2.SnapshotCompression]string{"None": "nightly.db.age", "Zstd": "nightly.db.zst.age"} {
		g, w := NewWithT(t), newTestAgent(t)
		w.agent.Roots.Keys = t.TempDir()
		mount := func(keys string) {
			g.Expect(os.WriteFile(filepath.Join(w.agent.Roots.Keys, task.KeysFile), []byte(keys), 0o600)).To(Succeed())
		}
		at := v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "c"}, EncryptionSecretRef: &corev1.LocalObjectReference{Name: "k"}}
		save, file := saveTask(m, at), filepath.Join(w.agent.Roots.Volume, name)
		save.Compression = compression
		w.fails(t, task.Save, save, task.KeyMissing)
		g.Expect(file).NotTo(BeAnExistingFile())

		mount(first.String())
		artifact := w.succeeds(t, task.Save, save)
		g.Expect(artifact.EncryptedFor).To(Equal(first.Recipient().String()[:62]))
		stored, err := os.ReadFile(file)
		g.Expect(bytes.Contains(stored, []byte("key-0000")), err).To(BeFalse())
		g.Expect(age.Decrypt(bytes.NewReader(stored), first)).NotTo(BeNil())

		fetch := task.Task{Location: task.WithKey(at, name), File: filepath.Join(t.TempDir(), "db"), Expect: *artifact}
		mount(second.String())
		w.fails(t, task.Fetch, fetch, task.KeyMissing)
		w.fails(t, task.Save, save, task.KeyMissing) // a further attempt must not replace it as damaged
		mount(second.String() + "\n" + first.String())
		w.succeeds(t, task.Fetch, fetch)

		save.Snapshot = "rotated"
		g.Expect(w.succeeds(t, task.Save, save).EncryptedFor).To(Equal(second.Recipient().String()))

		g.Expect(os.WriteFile(file, stored[:len(stored)-1], 0o600)).To(Succeed())
		w.fails(t, task.Fetch, fetch, task.SnapshotDamaged)
	}
}
