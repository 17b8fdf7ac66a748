package guard

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
)

// killBeforeFirstEntry starts a cluster with one member, and kills it. It changes the data to what a crash leaves just after etcd has
// created its write-ahead log, and starts the member again.
func killBeforeFirstEntry(t *testing.T, etcd, launcher string) *cluster {
	t.Helper()
	c := newCluster(t, etcd, launcher, "a")
	a := c.members[0]
	if c.read(a, patience) == nil {
		t.Fatal("etcd did not start the first time")
	}
	a.kill()
	cutBeforeFirstEntry(t, filepath.Join(a.disk, "data", "member", "wal", "0000000000000000-0000000000000000.wal"))
	if err := os.RemoveAll(filepath.Join(a.disk, "data", "member", "snap")); err != nil {
		t.Fatal(err)
	}
	a.started = false
	c.start(a)
	return c
}

// cutBeforeFirstEntry keeps only what etcd writes into a new log: a checksum, metadata and an empty snapshot.
func cutBeforeFirstEntry(t *testing.T, path string) {
	t.Helper()
	log, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	end := 0
	// Each record begins with 8 bytes: its length is in the low 56 bits, and the length of its padding in the next 3.
	for range 3 {
		frame := binary.LittleEndian.Uint64(log[end:])
		end += 8 + int(frame&(1<<56-1)) + int(frame>>56&7)
	}
	clear(log[end:])
	if err := os.WriteFile(path, log, 0o600); err != nil {
		t.Fatal(err)
	}
}

// TestWithoutTheLauncherAnIncompleteFirstStartIsPermanent proves that the next test can fail.
func TestWithoutTheLauncherAnIncompleteFirstStartIsPermanent(t *testing.T) {
	for _, version := range etcdtest.Versions(t) {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			c := killBeforeFirstEntry(t, etcdProgram(t, version), "")
			if c.read(c.members[0], 3*time.Second) != nil {
				t.Error("etcd recovers without help, so the launcher is not needed")
			}
		})
	}
}

func TestWithTheLauncherAnIncompleteFirstStartIsRepeated(t *testing.T) {
	program := etcdtest.BuildLauncher(t)
	for _, version := range etcdtest.Versions(t) {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			c := killBeforeFirstEntry(t, etcdProgram(t, version), program)
			if c.read(c.members[0], patience) == nil {
				t.Error("the member does not answer")
			}
		})
	}
}
