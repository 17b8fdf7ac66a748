package agent

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/launcher"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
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
			task.Interrupted, "etcdutl restored incomplete data"},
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

// A verification takes the same way as a restore: a stub for a large database, and the whole database otherwise or if the stub fails.
// Authentication and an alarm in the snapshot do not keep the temporary member from serving.
func TestAVerificationRestoresAsANewMemberDoes(t *testing.T) {
	etcdtest.NeedReal(t)
	for _, version := range etcdtest.Versions(t) {
		g, w, m := gomega.NewWithT(t), newTestAgent(t), startEtcd(t, version)
		genuine := filepath.Dir(etcdtest.Program(t, "etcd-v"+version+"/etcd"))
		w.agent.Roots.Programs = t.TempDir()
		etcdutl := filepath.Join(w.agent.Roots.Programs, "etcdutl")
		g.Expect(os.Symlink(filepath.Join(genuine, "etcd"), filepath.Join(w.agent.Roots.Programs, "etcd"))).To(gomega.Succeed())
		save := func(name string) task.Task {
			what := exactTask(saveTask(m, v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "claim"}}), name)
			what.Exact = true
			return task.Task{Location: what.Location, Expect: *w.succeeds(t, task.Save, what), EtcdVersion: version}
		}
		restoredFiles := func(verify task.Task, before string) []string {
			script := "#!/bin/sh\necho ${3##*/} >> $0.files\n" + before + "\nexec " + genuine + `/etcdutl "$@"`
			g.Expect(errors.Join(os.WriteFile(etcdutl, []byte(script), 0o755), os.RemoveAll(etcdutl+".files"))).To(gomega.Succeed())
			w.succeeds(t, task.Verify, verify)
			w.wantEmptyScratch(t)
			return strings.Fields(string(read(t, etcdutl+".files")))
		}
		m.put(t, 10, 1024)
		g.Expect(restoredFiles(save("small.db"), "")).To(gomega.HaveExactElements("snapshot.db"), version)

		m.put(t, minStubBytes>>20+1, 1<<20)
		alarm := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, Alarm: pb.AlarmType_NOSPACE, MemberID: 1}
		orPanic(pb.NewMaintenanceClient(m.client.ActiveConnection()).Alarm(t.Context(), alarm))
		m.enableAuth(t, "let-me-in")
		w.env[task.EnvEtcdUser], w.env[task.EnvEtcdPassword] = "root", "let-me-in"
		large := save("large.db")
		g.Expect(restoredFiles(large, "")).To(gomega.HaveExactElements("snapshot.db.stub"), version)
		const refuseStub = "case $3 in *.stub) echo invalid database; exit 1;; esac"
		g.Expect(restoredFiles(large, refuseStub)).To(gomega.HaveExactElements("snapshot.db.stub", "snapshot.db"), version)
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

func (m restoredMember) Close() error { return nil }

func (m restoredMember) Status(context.Context) (etcd.Status, error) {
	return etcd.Status{Revision: m.revision}, m.answer("status")
}

func (m restoredMember) CountKeys(context.Context, int64) (int64, error) {
	return m.keys, m.answer("count")
}

func (m restoredMember) HashKV(context.Context, int64) (etcd.HashKV, error) {
	return etcd.HashKV{Hash: m.hash}, m.answer("hash")
}

// TestOnlyDifferingDataFailsAVerification: if the node is slow, or the member times out, that proves nothing about the snapshot.
func TestOnlyDifferingDataFailsAVerification(t *testing.T) {
	keys := int64(7)
	expect := v1alpha2.SnapshotArtifact{Revision: 9, TotalKeys: &keys, HashKV: "0000000b"}
	whole := restoredMember{revision: 9, keys: 7, hash: 11}
	for name, tc := range map[string]struct {
		change func(*restoredMember)
		want   task.Reason // empty: the verification succeeds
	}{
		"the saved data": {func(*restoredMember) {}, ""},
		// Leases that expire after the restore delete keys, which raises the revision.
		"expired leases":     {func(m *restoredMember) { m.revision = 10 }, ""},
		"a lower revision":   {func(m *restoredMember) { m.revision = 8 }, task.VerificationFailed},
		"a missing key":      {func(m *restoredMember) { m.keys = 6 }, task.VerificationFailed},
		"another hash":       {func(m *restoredMember) { m.hash = 12 }, task.VerificationFailed},
		"status times out":   {func(m *restoredMember) { m.silent = "status" }, task.Interrupted},
		"counting times out": {func(m *restoredMember) { m.silent = "count" }, task.Interrupted},
		"hashing times out":  {func(m *restoredMember) { m.silent = "hash" }, task.Interrupted},
	} {
		t.Run(name, func(t *testing.T) {
			m, w := whole, newTestAgent(t)
			tc.change(&m)
			w.agent.Dial = func(etcd.Target) (etcd.Saver, error) { return m, nil }
			err := w.agent.compareData(t.Context(), task.Task{Expect: expect}, "")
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
	if got := verificationTimeout(5e9); got < 30*time.Minute {
		t.Errorf("got %s, but the start and the comparison of 5 GB take up to 14 minutes each", got)
	}
}

// workingEtcdutl is a script that creates a data directory with the database.
const workingEtcdutl = `for a; do case $a in --data-dir=*) dir=${a#*=}/member;; esac; done
/bin/mkdir -p $dir/wal $dir/snap && /bin/cp $3 $dir/snap/db && : > $dir/wal/0.wal`

// Problems of the node must not mark a snapshot as damaged. Scripts replace etcdutl and etcd.
func TestTheOutputOfEtcdutlAndEtcdDecidesWhyARestoreFailed(t *testing.T) {
	const stackTrace = `i=0; while [ $((i+=1)) -lt 100 ]; do echo "go.etcd.io/etcd/server/storage/backend/backend.go:$i"; done`
	for script, want := range map[string]task.Reason{
		"echo 'snapshot file integrity check failed' >&2; exit 1":                                  task.SnapshotDamaged,
		"echo 'invalid database'; " + stackTrace + "; echo 'panic: no'; exit 2":                    task.SnapshotDamaged,
		"echo 'panic: assertion failed: Page expected to be: 9, but self identifies as 0'; exit 2": task.SnapshotDamaged,
		"echo 'panic: assertion failed: page 9: has unexpected type/flags: 0'; exit 2":             task.SnapshotDamaged,
		"echo 'failed to unmarshal mvccpb.KeyValue'; exit 1":                                       task.SnapshotDamaged,

		"kill -KILL $$": task.Interrupted,
		"echo 'runtime: out of memory' >&2; exit 2":           task.Interrupted,
		"echo 'invalid database: input/output error'; exit 1": task.Interrupted,
		"echo 'too many open files'; exit 1":                  task.Interrupted,
		"echo 'read-only file system'; exit 1":                task.Interrupted,
		"echo 'write: no space left on device'; exit 1":       task.ScratchFull,
		"echo 'write: disk quota exceeded'; exit 1":           task.ScratchFull,
	} {
		for _, scripts := range []map[string]string{{"etcdutl": script, "etcd": "exit 1"}, {"etcdutl": workingEtcdutl, "etcd": script}} {
			if err := verifyWithScripts(t, scripts); err == nil || reasonOf(t.Context(), err) != want {
				t.Errorf("%q: got reason %s: %v", scripts, reasonOf(t.Context(), err), err)
			}
		}
	}
}

func TestAnEtcdThatDoesNotServeInTimeProvesNothing(t *testing.T) {
	err := explainRefusal(&launcher.Refusal{Reason: launcher.StartupCheckTimedOut, Output: "version mismatch"})
	if got := reasonOf(t.Context(), err); got != task.Interrupted {
		t.Errorf("got reason %s", got)
	}
}

func TestTheTemporaryEtcdGetsNoSecrets(t *testing.T) {
	t.Setenv(task.EnvEtcdPassword, "let-me-in")
	err := verifyWithScripts(t, map[string]string{"etcdutl": workingEtcdutl, "etcd": `echo "knows '$ETCD_PASSWORD'"; exit 1`})
	gomega.NewWithT(t).Expect(err).To(gomega.MatchError("etcd does not start (exit status 1): knows ''"))
}

func TestAVerificationIsNotRepeatedInAnImageWithoutEtcdutl(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	err := verifyWithScripts(t, map[string]string{"etcd": "exit 1"})
	if err == nil || reasonOf(t.Context(), err) != task.BadTask || !strings.Contains(err.Error(), "find etcdutl") {
		t.Errorf("got %v", err)
	}
}

// verifyWithScripts verifies an empty database with scripts as the programs of the image.
func verifyWithScripts(t *testing.T, scripts map[string]string) error {
	g, w, dir := gomega.NewWithT(t), newTestAgent(t), t.TempDir()
	w.agent.Roots.Programs = t.TempDir()
	for name, script := range scripts {
		g.Expect(os.WriteFile(filepath.Join(w.agent.Roots.Programs, name), []byte("#!/bin/sh\n"+script+"\n"), 0o755)).To(gomega.Succeed())
	}
	file := filepath.Join(dir, "snapshot.db")
	g.Expect(database.WriteEmpty(file)).To(gomega.Succeed())
	return w.agent.restoreAndCompare(t.Context(), task.Task{}, dir, file)
}
