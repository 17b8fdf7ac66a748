package launcher

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// restoreTest is a volume with a snapshot, and a script that replaces etcdutl. In these tests, "log" is etcd's write-ahead log.
type restoreTest struct {
	*disk
	snapshot Snapshot
	command  []string
	calls    string // file with a line for each call of etcdutl
}

// fakeRestore does what etcdutl does: it refuses an existing directory, and creates a log, a database and etcd's own snapshot.
const fakeRestore = `
for arg; do case $arg in --data-dir=*) dir=${arg#--data-dir=};; esac; done
test ! -e $dir || { echo "Error: data-dir not empty" >&2; exit 1; }
mkdir -p $dir/member/wal $dir/member/snap
cat $3 > $dir/member/snap/db
echo meta > $dir/member/snap/1-1.snap
echo log > $dir/member/wal/0-0.wal
`

func newRestoreTest(t *testing.T, script string) *restoreTest {
	t.Helper()
	b := &restoreTest{disk: newDisk(t)}
	tools := t.TempDir()
	b.calls = filepath.Join(tools, "calls")
	program := "#!/bin/sh\nset -e\necho \"$@\" >> " + b.calls + "\n" + script
	b.must(os.WriteFile(filepath.Join(tools, "etcdutl"), []byte(program), 0o755))
	b.snapshot = Snapshot{File: filepath.Join(tools, "snapshot.db"), Bump: 1000}
	b.write(b.snapshot.File, "the data")
	b.command = []string{
		filepath.Join(tools, "etcd"), "--name=db-a", "--data-dir=" + b.Volume.DataDir, "--initial-advertise-peer-urls=http://db-a:2380",
		"--initial-cluster=db-a=http://db-a:2380", "--initial-cluster-token=prod-db-uid",
	}
	return b
}

// restore calls Restore without admission, that is, without letting Admit check and prepare the volume first.
func (b *restoreTest) restore() error { return b.Restore(context.Background(), b.snapshot, b.command) }

// startPod is one start of the Pod's container, up to the start of etcd. GrantEmpty lets it start on an empty volume, GrantNone does not.
func (b *restoreTest) startPod(g Grant) error {
	if err := b.admit(g); err != nil {
		return err
	}
	return b.restore()
}

// etcdutlCalls returns the arguments of each call of etcdutl.
func (b *restoreTest) etcdutlCalls() []string {
	text, err := os.ReadFile(b.calls)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	b.must(err)
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}

func (b *restoreTest) read(path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		return ""
	}
	return string(text)
}

// wantRestored checks that the data for etcd exists, and that no files are left that would mislead a later start.
func (b *restoreTest) wantRestored() {
	b.t.Helper()
	if got := b.read(b.Volume.db()); got != "the data" {
		b.t.Errorf("the database holds %q", got)
	}
	if got := b.read(filepath.Join(b.Volume.walDir(), "0-0.wal")); got != "log\n" {
		b.t.Errorf("the log holds %q", got)
	}
	if b.Volume.NeverStarted() {
		b.t.Error("the volume is still marked as never started")
	}
	for _, path := range []string{b.Volume.restorePath(), b.snapshot.File} {
		if _, err := os.Stat(path); err == nil {
			b.t.Errorf("%s is left over", path)
		}
	}
}

func TestARestoreCreatesTheDataForEtcd(t *testing.T) {
	b := newRestoreTest(t, fakeRestore)
	b.must(b.startPod(GrantEmpty))
	b.wantRestored()
	want := "snapshot restore " + b.snapshot.File + " --name=db-a --initial-cluster=db-a=http://db-a:2380 " +
		"--initial-cluster-token=prod-db-uid --initial-advertise-peer-urls=http://db-a:2380 --bump-revision=1000 --mark-compacted " +
		"--data-dir=" + b.Volume.restorePath()
	if got := b.etcdutlCalls(); !slices.Equal(got, []string{want}) {
		t.Errorf("etcdutl was called with\n%q, want\n%q", got, want)
	}
}

// Bump is the amount by which a restore raises the revision of the snapshot.
func TestWithoutABumpARestoreNeitherRaisesNorCompactsRevisions(t *testing.T) {
	b := newRestoreTest(t, fakeRestore)
	b.snapshot.Bump = 0
	b.must(b.startPod(GrantEmpty))
	if got := b.etcdutlCalls(); len(got) != 1 || strings.Contains(got[0], "bump") || strings.Contains(got[0], "compacted") {
		t.Errorf("etcdutl was called with %q", got)
	}
}

// TestNothingIsRestoredOverExistingData covers every case in which a restore would lose acknowledged writes.
func TestNothingIsRestoredOverExistingData(t *testing.T) {
	for claim, given := range map[string]func(*restoreTest){
		"after a restore":                    func(b *restoreTest) { b.must(b.startPod(GrantEmpty)) },
		"after a restore, in another Pod":    func(b *restoreTest) { b.must(b.startPod(GrantEmpty)); b.newPod() },
		"after etcd has run":                 func(b *restoreTest) { b.startFirst(GrantEmpty) },
		"after etcd has run, in another Pod": func(b *restoreTest) { b.startFirst(GrantEmpty); b.newPod() },
		"after the log was lost":             func(b *restoreTest) { b.startFirst(GrantEmpty); b.must(os.RemoveAll(b.Volume.walDir())) },
		"after a restore and the loss of the log": func(b *restoreTest) {
			b.must(b.startPod(GrantEmpty))
			b.must(os.Remove(filepath.Join(b.Volume.walDir(), "0-0.wal")))
		},
		"after a restore and the loss of all data": func(b *restoreTest) { b.must(b.startPod(GrantEmpty)); b.emptyVolume() },
		"after a restore and the loss of the data directory": func(b *restoreTest) {
			b.must(b.startPod(GrantEmpty))
			b.must(os.RemoveAll(b.Volume.DataDir))
			b.newPod()
		},
		"with the data of another member":                  func(b *restoreTest) { b.startFirst(GrantEmpty); b.Marker.Member = "db-b" },
		"on a volume that was admitted for another member": func(b *restoreTest) { b.must(b.admit(GrantEmpty)); b.Marker.Member = "db-b" },
	} {
		t.Run(claim, func(t *testing.T) {
			for _, way := range []string{"with admission", "without admission"} {
				b := newRestoreTest(t, fakeRestore)
				given(b)
				b.write(b.snapshot.File, "the data of the past")
				before, calls := b.files(), len(b.etcdutlCalls())
				if way == "with admission" {
					_ = b.startPod(GrantEmpty)
				} else {
					_ = b.restore()
				}
				if after := b.files(); !slices.Equal(before, after) || len(b.etcdutlCalls()) != calls {
					t.Errorf("%s: etcdutl was called %d times, and\n%q became\n%q", way, len(b.etcdutlCalls())-calls, before, after)
				}
			}
		})
	}
}

// files returns the names and contents of all files on the volume.
func (b *restoreTest) files() (all []string) {
	b.must(filepath.WalkDir(filepath.Dir(b.Volume.DataDir), func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			all = append(all, path+": "+b.read(path))
		}
		return err
	}))
	return all
}

func TestNothingIsRestoredWithoutAdmission(t *testing.T) {
	b := newRestoreTest(t, fakeRestore)
	var refusal *Refusal
	if err := b.restore(); !errors.As(err, &refusal) || refusal.Reason != DataLost || len(b.etcdutlCalls()) > 0 {
		t.Errorf("got %v, etcdutl was called with %q", err, b.etcdutlCalls())
	}
}

// TestARestoreSurvivesACrashAfterEachStep simulates a crash between any two steps. The next start happens in the same Pod, or in another
// one without a grant.
func TestARestoreSurvivesACrashAfterEachStep(t *testing.T) {
	restored := func(b *restoreTest) Volume { return Volume{DataDir: b.Volume.restorePath()} }
	steps := []struct {
		name string
		do   func(*restoreTest)
	}{
		{"the volume is admitted", func(b *restoreTest) { b.must(b.admit(GrantEmpty)) }},
		{"etcdutl has begun", func(b *restoreTest) { b.write(restored(b).db(), "the da") }},
		{"etcdutl has ended", func(b *restoreTest) {
			b.write(restored(b).db(), "the data")
			b.write(filepath.Join(restored(b).walDir(), "0-0.wal"), "log\n")
		}},
		{"the database is in its place", func(b *restoreTest) { b.must(os.Rename(restored(b).snapDir(), b.Volume.snapDir())) }},
		{"the log is in its place", func(b *restoreTest) {
			b.must(os.Rename(filepath.Join(restored(b).walDir(), "0-0.wal"), filepath.Join(b.Volume.walDir(), "0-0.wal")))
		}},
		{"neverStartedFile is removed", func(b *restoreTest) { b.must(os.Remove(b.Volume.neverStartedPath())) }},
		{"the temporary directory is removed", func(b *restoreTest) { b.must(os.RemoveAll(b.Volume.restorePath())) }},
	}
	for done := range steps {
		for _, pod := range []string{"the same Pod", "another Pod"} {
			t.Run(steps[done].name+", "+pod, func(t *testing.T) {
				b := newRestoreTest(t, fakeRestore)
				for _, step := range steps[:done+1] {
					step.do(b)
				}
				grant := GrantEmpty
				if pod == "another Pod" {
					b.newPod()
					grant = GrantNone
				}
				b.must(b.startPod(grant))
				b.wantRestored()
				logInPlace := done >= 4
				if logInPlace && len(b.etcdutlCalls()) > 0 {
					t.Error("the snapshot was restored again, although the log was in its place")
				}
				b.emptyVolume()
				b.write(b.snapshot.File, "the data of the past")
				if err := b.startPod(GrantEmpty); err == nil {
					t.Error("after the volume was emptied, the snapshot was restored again")
				}
			})
		}
	}
}

// TestAdmitRemovesTheNeverStartedFileBesideALog: if the file stayed, a later loss of the log would look as if etcd had never run.
func TestAdmitRemovesTheNeverStartedFileBesideALog(t *testing.T) {
	b := newRestoreTest(t, fakeRestore)
	b.must(b.admit(GrantEmpty))
	b.write(filepath.Join(b.Volume.walDir(), "0-0.wal"), "log\n")
	b.newPod()
	b.must(b.admit(GrantNone)) // without a restore
	if b.Volume.NeverStarted() {
		t.Error("neverStartedFile still exists when etcd starts")
	}
}

// A log in the data directory marks the restore as complete. Here etcdutl has left no database, so the move must fail before the log moves.
func TestTheLogIsMovedLast(t *testing.T) {
	b := newRestoreTest(t, fakeRestore)
	b.must(b.admit(GrantEmpty))
	b.write(filepath.Join(Volume{DataDir: b.Volume.restorePath()}.walDir(), "0-0.wal"), "log\n")
	if err := b.Volume.moveIntoPlace(); err == nil {
		t.Fatal("the data was moved without a database")
	}
	if found, err := b.Volume.inspect(); err != nil || found.hasWAL || !found.neverStarted {
		t.Errorf("the log was moved without the database: %+v, %v", found, err)
	}
}

// Each script is an etcdutl that fails, or that leaves unusable data. The next start, with a working etcdutl, must succeed.
func TestAFailedRestoreReportsTheReasonAndIsRepeated(t *testing.T) {
	for claim, tc := range map[string]struct{ script, want string }{
		"with an error message": {"echo x >&2; echo 'Error: expected sha256 [1], got [2]' >&2; exit 1", "expected sha256 [1], got [2]"},
		"without a message":     {"exit 3", "exit status 3"},
		"killed":                {"kill -9 $$", "killed"},
		"no data":               {"true", "0 WAL files"},
		"two logs":              {fakeRestore + "\necho log > $dir/member/wal/1-1.wal", "2 WAL files"},
		"no database":           {fakeRestore + "\nrm $dir/member/snap/db", "missing"},
		"an empty database":     {fakeRestore + "\n: > $dir/member/snap/db", "empty"},
	} {
		t.Run(claim, func(t *testing.T) {
			b := newRestoreTest(t, tc.script)
			err := b.startPod(GrantEmpty)
			var refusal *Refusal
			if !errors.As(err, &refusal) || refusal.Reason != RestoreFailed || !strings.Contains(refusal.Message, tc.want) ||
				refusal.Volume != ownMarker.VolumeUID {
				t.Fatalf("got %v", err)
			}
			if !b.Volume.NeverStarted() {
				t.Error("the volume is not marked as never started any more")
			}
			healthy := newRestoreTest(t, fakeRestore)
			b.command[0], b.calls = healthy.command[0], healthy.calls
			b.must(b.startPod(GrantNone))
			b.wantRestored()
		})
	}
}

func TestAnInterruptedRestoreLeavesTheVolumeAsNeverStarted(t *testing.T) {
	b := newRestoreTest(t, "exec sleep 60")
	b.must(b.admit(GrantEmpty))
	ctx, stop := context.WithCancel(t.Context())
	go func() {
		for len(b.etcdutlCalls()) == 0 {
			time.Sleep(time.Millisecond)
		}
		stop()
	}()
	if err := b.Restore(ctx, b.snapshot, b.command); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	if !b.Volume.NeverStarted() {
		t.Error("the volume is not marked as never started any more")
	}
}

func TestARestoreNeedsEtcdsFlags(t *testing.T) {
	b := newRestoreTest(t, fakeRestore)
	b.command = b.command[:2] // only the program and --name
	var refusal *Refusal
	if err := b.startPod(GrantEmpty); !errors.As(err, &refusal) || refusal.Reason != RestoreFailed {
		t.Errorf("got %v", err)
	}
}

func TestOnlyAnUnfinishedRestoreIsDiscarded(t *testing.T) {
	b := newRestoreTest(t, fakeRestore)
	b.must(b.admit(GrantEmpty))
	files := []string{b.Volume.db(), filepath.Join(b.Volume.fetchedPath(), "db"), filepath.Join(b.Volume.restorePath(), "db")}
	for _, file := range files {
		b.write(file, "an earlier attempt")
	}
	b.must(b.Volume.DiscardUnfinishedRestore())
	if slices.ContainsFunc(files, exists) {
		t.Errorf("the volume has %q", b.files())
	}

	b.must(b.restore())
	b.write(b.Volume.neverStartedPath(), "the restore ended just after it had moved the WAL")
	b.must(b.Volume.DiscardUnfinishedRestore())
	b.must(os.RemoveAll(b.Volume.walDir())) // the database is all that is left
	b.must(b.Volume.DiscardUnfinishedRestore())
	if got := b.read(b.Volume.db()); got != "the data" {
		t.Errorf("the database holds %q", got)
	}
}

// After a restart of the node, the restored data may leave no space for another WAL.
func TestSettingsAreNotCheckedOnTheVolume(t *testing.T) {
	b := newRestoreTest(t, "exit 1")
	b.must(b.admit(GrantEmpty))
	scratch := t.TempDir()
	from := Snapshot{File: filepath.Join(b.Volume.fetchedPath(), "snapshot.db"), Agent: filepath.Join(scratch, "agent")}
	_ = Successor{}.CheckSettings(t.Context(), b.Volume, from, []string{restoreTool(b.command[0])}) // it records its arguments
	if got := b.read(b.calls); !strings.Contains(got, "--data-dir="+scratch) {
		t.Errorf("etcd was started with %s", got)
	}
}

func TestAFullRestoreKeepsOneCopyOnTheVolume(t *testing.T) {
	b := newRestoreTest(t, "test -L $3\nif mkdir $0.failed; then exit 1; fi"+fakeRestore)
	b.snapshot = Snapshot{File: filepath.Join(b.Volume.fetchedPath(), "snapshot.db"), Agent: filepath.Join(t.TempDir(), "missing")}
	b.write(b.snapshot.File, "the data")
	if b.startPod(GrantEmpty) == nil {
		t.Fatal("the first attempt has not failed")
	}
	b.must(b.restore())
	b.wantRestored()
	if exists(b.snapshot.movedPath()) {
		t.Error("the copy on the node is left over")
	}
}
