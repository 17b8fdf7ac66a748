package agent

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// TestAStoredSnapshotIsVerified uses etcd of the same version with authentication, and checks that differing data is detected.
func TestAStoredSnapshotIsVerified(t *testing.T) {
	etcdtest.NeedReal(t)
	t.Parallel()
	for _, version := range etcdtest.Versions(t) {
		t.Run(version, func(t *testing.T) {
			w, m := newTestAgent(t), startEtcd(t, version)
			w.agent.Roots.Programs = filepath.Dir(etcdtest.Program(t, "etcd-v"+version+"/etcd"))
			m.put(t, 200, 1024)
			m.enableAuth(t, "let-me-in")
			what := saveTask(m, v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "claim"}})
			w.fails(t, task.Save, what, task.EtcdAccessDenied)
			w.env[task.EnvEtcdUser], w.env[task.EnvEtcdPassword] = "root", "wrong"
			w.fails(t, task.Save, what, task.EtcdAccessDenied)
			w.env[task.EnvEtcdPassword] = "let-me-in"
			saved := w.succeeds(t, task.Save, what)
			if saved.TotalKeys == nil || *saved.TotalKeys != 200 || saved.HashKV == "" {
				t.Fatalf("saved %+v", saved)
			}

			verify := exactTask(task.Task{Location: what.Location, Expect: *saved, EtcdVersion: version}, "nightly.db")
			w.succeeds(t, task.Verify, verify)
			w.wantEmptyScratch(t)

			other := verify
			more := int64(201)
			other.Expect.TotalKeys = &more
			if message := w.fails(t, task.Verify, other, task.VerificationFailed); !strings.Contains(message, "200 keys") {
				t.Errorf("the message does not contain the difference: %s", message)
			}
			other = verify
			other.Expect.Revision = 0
			w.fails(t, task.Verify, other, task.BadTask)
			flipBit(t, filepath.Join(w.agent.Roots.Volume, "nightly.db"), int(saved.SizeBytes/2))
			w.fails(t, task.Verify, verify, task.SnapshotDamaged)
			w.wantEmptyScratch(t)
		})
	}
}

// TestTheRestoredMemberIsCompared checks that the verification looks at the data of the restored member, not only at
// the downloaded file. Each case replaces etcdutl with a script.
func TestTheRestoredMemberIsCompared(t *testing.T) {
	etcdtest.NeedReal(t)
	w, m := newTestAgent(t), startEtcd(t, "3.6.16")
	m.put(t, 20, 1024)
	what := saveTask(m, v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "claim"}})
	saved := w.succeeds(t, task.Save, what)
	verify := exactTask(task.Task{Location: what.Location, Expect: *saved, EtcdVersion: "3.6.16"}, "nightly.db")
	t.Setenv(task.EnvEtcdPassword, "let-me-in")
	genuine := filepath.Dir(etcdtest.Program(t, "etcd-v3.6.16/etcd"))
	for _, bad := range []struct {
		name, etcdutl string
		reason        task.Reason
		says          string
	}{
		{"etcdutl rejects the snapshot", "echo invalid database >&2; exit 1", task.SnapshotDamaged, "invalid database"},
		{"etcdutl gets no secrets, because it might log them", `echo "invalid database, knows '$ETCD_PASSWORD'" >&2; exit 1`,
			task.SnapshotDamaged, "knows ''"},
		{"the node is full", "echo 'write: no space left on device' >&2; exit 1", task.ScratchFull, "no space"},
		{"the restored data differs", genuine + `/etcdutl "$@" && shift 3 && for a; do case $a in --data-dir=*) dir=${a#*=};; esac; done &&
			LC_ALL=C sed -i 's/00000007/00000008/' $dir/member/snap/db`, task.VerificationFailed, "HashKV"},
		{"nothing is restored", "for a; do case $a in --data-dir=*) mkdir -p ${a#*=}/member/snap;; esac; done",
			task.VerificationFailed, "revision is 1 "},
	} {
		t.Run(bad.name, func(t *testing.T) {
			w.agent.Roots.Programs = t.TempDir()
			script := "#!/bin/bash\nexport PATH=/usr/bin:/bin\n" + bad.etcdutl + "\n"
			if err := os.WriteFile(filepath.Join(w.agent.Roots.Programs, "etcdutl"), []byte(script), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.Symlink(filepath.Join(genuine, "etcd"), filepath.Join(w.agent.Roots.Programs, "etcd")); err != nil {
				t.Fatal(err)
			}
			if message := w.fails(t, task.Verify, verify, bad.reason); !strings.Contains(message, bad.says) {
				t.Errorf("the message does not contain %q: %s", bad.says, message)
			}
			w.wantEmptyScratch(t)
		})
	}
}

// restoredMember is a fake of the temporary member that a verification restores a snapshot into. One of its requests can time out.
type restoredMember struct {
	etcd.Saver
	revision, keys int64
	hash           uint32
	silent         string // the request that times out, if any
}

func (m restoredMember) answer(request string) error {
	if request == m.silent {
		return context.DeadlineExceeded
	}
	return nil
}

func (m restoredMember) Close() error               { return nil }
func (m restoredMember) Read(context.Context) error { return m.answer("read") }

func (m restoredMember) Status(context.Context) (etcd.Status, error) {
	return etcd.Status{Revision: m.revision}, m.answer("status")
}

func (m restoredMember) CountKeys(context.Context, int64) (int64, error) {
	return m.keys, m.answer("count")
}

func (m restoredMember) HashKV(context.Context, int64) (etcd.HashKV, error) {
	return etcd.HashKV{Hash: m.hash}, m.answer("hash")
}

// TestOnlyDifferingDataFailsAVerification: if the node is slow, or the member times out or is killed, that proves nothing about the stored
// snapshot.
func TestOnlyDifferingDataFailsAVerification(t *testing.T) {
	keys := int64(7)
	expect := v1alpha2.SnapshotArtifact{Revision: 9, TotalKeys: &keys, HashKV: "0000000b"}
	whole := restoredMember{revision: 9, keys: 7, hash: 11}
	for name, tc := range map[string]struct {
		change func(*restoredMember)
		ended  bool        // the etcd process has exited
		want   task.Reason // empty: the verification succeeds
	}{
		"the saved data": {func(*restoredMember) {}, false, ""},
		// Leases that expire after the restore delete keys, which raises the revision.
		"expired leases":     {func(m *restoredMember) { m.revision = 10 }, false, ""},
		"a lower revision":   {func(m *restoredMember) { m.revision = 8 }, false, task.VerificationFailed},
		"a missing key":      {func(m *restoredMember) { m.keys = 6 }, false, task.VerificationFailed},
		"another hash":       {func(m *restoredMember) { m.hash = 12 }, false, task.VerificationFailed},
		"status times out":   {func(m *restoredMember) { m.silent = "status" }, false, task.Interrupted},
		"counting times out": {func(m *restoredMember) { m.silent = "count" }, false, task.Interrupted},
		"hashing times out":  {func(m *restoredMember) { m.silent = "hash" }, false, task.Interrupted},
		"never serves":       {func(m *restoredMember) { m.silent = "read" }, false, task.Interrupted},
		"killed":             {func(m *restoredMember) { m.silent = "read" }, true, task.Interrupted},
	} {
		t.Run(name, func(t *testing.T) {
			m, w := whole, newTestAgent(t)
			tc.change(&m)
			w.agent.Dial = func(etcd.Target) (etcd.Saver, error) { return m, nil }
			d := &temporaryMember{ended: make(chan struct{})}
			limit := time.Hour
			switch {
			case tc.ended:
				close(d.ended)
			case m.silent == "read": // the agent repeats the read until the time is up
				limit = 10 * time.Millisecond
			}
			ctx, end := context.WithTimeout(t.Context(), limit)
			defer end()
			err := w.agent.compareData(ctx, task.Task{Expect: expect}, d)
			if err == nil && tc.want == "" {
				return
			}
			if got := reasonOf(t.Context(), err); err == nil || got != tc.want {
				t.Errorf("got reason %s: %v", got, err)
			}
		})
	}
}

func TestEtcdGetsTimeToReadALargeDatabasePageByPage(t *testing.T) {
	d := &temporaryMember{data: t.TempDir()}
	err := errors.Join(os.MkdirAll(filepath.Dir(d.database()), 0o700), os.WriteFile(d.database(), nil, 0o600), os.Truncate(d.database(), 5e9))
	if got := d.timeout(); err != nil || got < 15*time.Minute {
		t.Errorf("got %s and %v, but two readings of 5 GB take up to 14 minutes", got, err)
	}
}

func TestTheOutputOfEtcdutlDecidesWhyARestoreFailed(t *testing.T) {
	for script, want := range map[string]task.Reason{
		"echo 'snapshot file integrity check failed' >&2; exit 1": task.SnapshotDamaged,
		"kill -KILL $$": task.Interrupted,
		"echo 'runtime: out of memory' >&2; exit 2":     task.Interrupted,
		"echo 'write: no space left on device'; exit 1": task.ScratchFull,
	} {
		t.Run(script, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, "etcdutl"), []byte("#!/bin/sh\n"+script+"\n"), 0o755); err != nil {
				t.Fatal(err)
			}
			d := &temporaryMember{programs: dir, data: filepath.Join(dir, "data"), log: filepath.Join(dir, "log")}
			err := d.restore(t.Context(), filepath.Join(dir, "snapshot.db"))
			if got := reasonOf(t.Context(), err); err == nil || got != want {
				t.Errorf("got reason %s: %v", got, err)
			}
		})
	}
}

// Problems of the node must not mark a snapshot as damaged.
func TestOnlyErrorsAboutTheSnapshotMarkItAsDamaged(t *testing.T) {
	for text, damaged := range map[string]bool{
		"no space left on device": false, "disk quota exceeded": false, "input/output error": false, "too many open files": false,
		"read-only file system": false, "Killed": false, "invalid database": true,
	} {
		d := &temporaryMember{log: filepath.Join(t.TempDir(), "log")}
		if err := os.WriteFile(d.log, []byte("Error: "+text), 0o600); err != nil {
			t.Fatal(err)
		}
		if reason := d.endReason(); reason.IsStoredDataBad() != damaged {
			t.Errorf("%s: %s", text, reason)
		}
	}
}
