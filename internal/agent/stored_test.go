package agent

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// onEachStore runs a test with an S3 server and with a volume. file returns the path of a stored file.
func onEachStore(t *testing.T, test func(t *testing.T, w *testAgent, to v1alpha2.SnapshotLocation, file func(name string) string)) {
	etcdtest.NeedReal(t)
	t.Run("s3", func(t *testing.T) {
		server, w := startS3(t), newTestAgent(t)
		test(t, w, server.location(""), server.file)
		if left := server.uploads(t); len(left) > 0 {
			t.Errorf("incomplete uploads remain: %v", left)
		}
		w.wantEmptyScratch(t)
	})
	t.Run("pvc", func(t *testing.T) {
		w := newTestAgent(t)
		test(t, w, v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "claim"}}, func(name string) string {
			return filepath.Join(w.agent.Roots.Volume, name)
		})
		hidden, err := filepath.Glob(filepath.Join(w.agent.Roots.Volume, ".*"))
		if err != nil || len(hidden) > 0 {
			t.Errorf("incomplete files remain: %v, %v", hidden, err)
		}
		w.wantEmptyScratch(t)
	})
}

// exactTask returns a copy of the task whose location is the stored file with this name, instead of a prefix or directory.
func exactTask(what task.Task, name string) task.Task {
	if what.Location.S3 != nil {
		at := *what.Location.S3
		at.Key = name
		what.Location.S3 = &at
	} else {
		at := *what.Location.PVC
		at.SubPath = name
		what.Location.PVC = &at
	}
	return what
}

func read(t *testing.T, file string) []byte {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// flipBit changes one bit of a file. The S3 server does not notice that.
func flipBit(t *testing.T, file string, at int) {
	t.Helper()
	f, err := os.OpenFile(file, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	one := make([]byte, 1)
	if _, err := f.ReadAt(one, int64(at)); err != nil {
		t.Fatal(err)
	}
	one[0] ^= 1
	if _, err := f.WriteAt(one, int64(at)); err != nil {
		t.Fatal(err)
	}
}

// TestASecondAttemptFindsTheStoredSnapshot: a Pod may die after it has stored the snapshot and before it has reported that.
// The next attempt reports the stored snapshot, unless it is damaged: then it saves a new one.
func TestASecondAttemptFindsTheStoredSnapshot(t *testing.T) {
	onEachStore(t, func(t *testing.T, w *testAgent, to v1alpha2.SnapshotLocation, file func(string) string) {
		m := startEtcd(t, "3.6.16")
		m.put(t, 100, 1024)
		what := saveTask(m, to)
		first := w.succeeds(t, task.Save, what)
		m.put(t, 10, 1024)
		before := read(t, file("nightly.db"))
		second := w.succeeds(t, task.Save, what)
		first.Duration, second.Duration = nil, nil
		if *first.TotalKeys != *second.TotalKeys {
			t.Errorf("%d keys became %d", *first.TotalKeys, *second.TotalKeys)
		}
		first.TotalKeys, second.TotalKeys = nil, nil
		if *first != *second || !bytes.Equal(before, read(t, file("nightly.db"))) {
			t.Errorf("the second attempt reports %+v, the first one %+v", second, first)
		}
		flipBit(t, file("nightly.db"), len(before)/2)
		third := w.succeeds(t, task.Save, what)
		if third.Revision != 111 || third.Checksum == first.Checksum {
			t.Errorf("after the damage, the third attempt reports %+v", third)
		}
	})
}

// TestForeignObjectsAreLeftAlone checks that objects of other snapshots or programs are neither overwritten nor deleted.
func TestForeignObjectsAreLeftAlone(t *testing.T) {
	onEachStore(t, func(t *testing.T, w *testAgent, to v1alpha2.SnapshotLocation, file func(string) string) {
		m := startEtcd(t, "3.6.16")
		m.put(t, 10, 1024)
		what := saveTask(m, to)
		w.succeeds(t, task.Save, what)
		before := read(t, file("nightly.db"))
		other := what
		other.UID = "uid-2"
		message := w.fails(t, task.Save, other, task.ForeignObject)
		if !strings.Contains(message, "nightly.db") || !strings.Contains(message, "generateName") {
			t.Errorf("the message lacks the place or the way out: %s", message)
		}
		w.fails(t, task.Delete, exactTask(other, "nightly.db"), task.ForeignObject)
		if !bytes.Equal(before, read(t, file("nightly.db"))) {
			t.Error("the object was changed")
		}
		unmarked := what
		unmarked.Snapshot = "foreign"
		if err := os.WriteFile(file("foreign.db"), []byte("of another owner"), 0o644); err != nil {
			t.Fatal(err)
		}
		w.fails(t, task.Save, unmarked, task.ForeignObject)
		w.fails(t, task.Delete, exactTask(unmarked, "foreign.db"), task.ForeignObject)
		if got := read(t, file("foreign.db")); string(got) != "of another owner" {
			t.Errorf("the object was changed to %q", got)
		}
	})
}

// TestDeletingCanBeRepeated: a deletion succeeds if nothing is stored.
func TestDeletingCanBeRepeated(t *testing.T) {
	onEachStore(t, func(t *testing.T, w *testAgent, to v1alpha2.SnapshotLocation, file func(string) string) {
		m := startEtcd(t, "3.6.16")
		m.put(t, 10, 1024)
		what := saveTask(m, to)
		w.succeeds(t, task.Save, what)
		for range 2 {
			w.succeeds(t, task.Delete, exactTask(what, "nightly.db"))
		}
		for _, gone := range []string{"nightly.db", "nightly.db.json"} {
			if _, err := os.Stat(file(gone)); !os.IsNotExist(err) {
				t.Errorf("%s still exists: %v", gone, err)
			}
		}
	})
}

// TestOnlyTheSavedSnapshotIsFetched checks that no file remains if the stored data is not the saved snapshot.
func TestOnlyTheSavedSnapshotIsFetched(t *testing.T) {
	onEachStore(t, func(t *testing.T, w *testAgent, to v1alpha2.SnapshotLocation, file func(string) string) {
		m := startEtcd(t, "3.6.16")
		m.put(t, 100, 1024)
		for _, compression := range []v1alpha2.SnapshotCompression{v1alpha2.CompressionNone, v1alpha2.CompressionZstd} {
			what, name := saveTask(m, to), "nightly.db"
			if what.Compression = compression; compression == v1alpha2.CompressionZstd {
				name += ".zst"
			}
			saved := w.succeeds(t, task.Save, what)
			fetch := exactTask(task.Task{Location: to, Expect: *saved, EtcdVersion: "3.6.16"}, name)
			fetch.File, fetch.DataDir = filepath.Join(t.TempDir(), "snapshot.db"), t.TempDir()
			w.succeeds(t, task.Fetch, fetch)
			whole := read(t, fetch.File)
			if int64(len(whole)) != saved.SizeBytes || len(whole)%512 != 32 { // whole pages, followed by a sha256
				t.Errorf("got %d bytes, want %d", len(whole), saved.SizeBytes)
			}
			refuses := func(what task.Task, reason task.Reason) {
				t.Helper()
				what.File = filepath.Join(t.TempDir(), "snapshot.db")
				w.fails(t, task.Fetch, what, reason)
				if left, err := os.ReadDir(filepath.Dir(what.File)); err != nil || len(left) > 0 {
					t.Errorf("files remain: %v, %v", left, err)
				}
			}
			older := fetch
			older.EtcdVersion = "3.5.35"
			refuses(older, task.SnapshotTooNew)
			another := fetch
			another.Expect.Checksum = "sha256:0"
			refuses(another, task.SnapshotDamaged)
			another = fetch
			another.Expect.Revision++
			refuses(another, task.SnapshotDamaged)
			refuses(exactTask(fetch, "nothing.db"), task.SnapshotMissing)

			stored := read(t, file(name))
			noExpectations := fetch
			noExpectations.Expect = v1alpha2.SnapshotArtifact{}
			flipBit(t, file(name), len(stored)/2)
			refuses(noExpectations, task.SnapshotDamaged)
			flipBit(t, file(name), len(stored)/2)
			if err := os.Truncate(file(name), int64(len(stored)-40)); err != nil {
				t.Fatal(err)
			}
			refuses(noExpectations, task.SnapshotDamaged)
		}
	})
}

// TestNothingIsFetchedForAMemberWithData: the stored snapshot may be gone when the member restarts. A member has data once its
// WAL directory contains a file; the empty directory is not enough.
func TestNothingIsFetchedForAMemberWithData(t *testing.T) {
	w := newTestAgent(t)
	what := exactTask(task.Task{Location: v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "claim"}}}, "gone.db")
	what.DataDir, what.File = t.TempDir(), filepath.Join(t.TempDir(), "snapshot.db")
	w.fails(t, task.Fetch, what, task.SnapshotMissing)
	if err := os.MkdirAll(filepath.Join(what.DataDir, "member", "wal"), 0o755); err != nil {
		t.Fatal(err)
	}
	w.fails(t, task.Fetch, what, task.SnapshotMissing)
	if err := os.WriteFile(filepath.Join(what.DataDir, "member", "wal", "0.wal"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	w.succeeds(t, task.Fetch, what)
}

// TestSavingRemovesIncompleteUploads: a killed Pod cannot remove them itself.
func TestSavingRemovesIncompleteUploads(t *testing.T) {
	etcdtest.NeedReal(t)
	t.Parallel()
	server, w, m := startS3(t), newTestAgent(t), startEtcd(t, "3.6.16")
	core := minio.Core{Client: server.client}
	for _, key := range []string{"nightly.db", "nightly.db.zst", "other/nightly.db"} {
		if _, err := core.NewMultipartUpload(t.Context(), bucket, key, minio.PutObjectOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	w.succeeds(t, task.Save, saveTask(m, server.location("")))
	if left := server.uploads(t); len(left) != 2 || left[0] != "nightly.db.zst" {
		t.Errorf("incomplete uploads are %v, want those of the other names", left)
	}
}

// TestTheFirstOfTwoWritersWins: schedules of two clusters may use the same place. Both uploads have begun before one of them ends.
func TestTheFirstOfTwoWritersWins(t *testing.T) {
	etcdtest.NeedReal(t)
	server, m := startS3(t), startEtcd(t, "3.6.16")
	m.put(t, 60, 1<<20)
	first, second := newFaultyStore(t, server, m), newFaultyStore(t, server, m)
	second.what.UID = "uid-2"
	begin := func(f *faultyStore) (finish func() task.Report) {
		halfWay, release := f.proxy.holdAt(t, to, 30<<20)
		writer := f.child(t, task.Save, f.what, "")
		halfWay()
		return func() task.Report { release(); return writer.report(t) }
	}
	finishFirst, finishSecond := begin(first), begin(second)
	if report := finishFirst(); !report.Succeeded {
		t.Errorf("the first writer got %+v", report)
	}
	if report := finishSecond(); report.Succeeded {
		t.Error("the second writer succeeded too")
	}
	second.fails(t, task.Save, second.what, task.ForeignObject)
	if left := server.uploads(t); len(left) > 0 {
		t.Errorf("incomplete uploads remain: %v", left)
	}
}

// TestA404OfAProxyDoesNotMeanThatTheObjectIsMissing: the task must fail instead, and with another reason than SnapshotMissing.
func TestA404OfAProxyDoesNotMeanThatTheObjectIsMissing(t *testing.T) {
	etcdtest.NeedReal(t)
	t.Parallel()
	server, w, m := startS3(t), newTestAgent(t), startEtcd(t, "3.6.16")
	m.put(t, 10, 1024)
	what := saveTask(m, server.location(""))
	w.succeeds(t, task.Save, what)
	what = exactTask(what, "nightly.db")
	for name, notFound := range map[string]func(*http.Request) bool{
		"for the object": func(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, "nightly.db") },
		"for everything": func(*http.Request) bool { return true },
	} {
		t.Run(name, func(t *testing.T) {
			what.Location.S3.Endpoint = newHTTPProxy(t, server.url, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
				if notFound(r) {
					http.NotFound(w, r)
					return
				}
				next.ServeHTTP(w, r)
			})
			what.File = filepath.Join(t.TempDir(), "snapshot.db")
			for _, kind := range []task.Kind{task.Delete, task.Fetch} {
				if report := w.do(t, kind, what); report.Succeeded || report.Reason == task.SnapshotMissing {
					t.Errorf("%s: got %+v", kind, report)
				}
			}
		})
	}
}

func TestBucketsWorkAsPeopleTypeThem(t *testing.T) {
	etcdtest.NeedReal(t)
	m, server, w := startEtcd(t, "3.6.16"), startS3(t), newTestAgent(t)
	for typed, key := range map[string]string{
		"s3://" + bucket: "nightly.db", bucket + "/prod": "prod/nightly.db", "S3://" + bucket + "/a/": "a/nightly.db",
		"gs://" + bucket + "/b": "b/nightly.db", "arn:aws:s3:::" + bucket + "/c": "c/nightly.db",
	} {
		t.Run(typed, func(t *testing.T) {
			to := server.location("")
			to.S3.Bucket = typed
			w.succeeds(t, task.Save, saveTask(m, to))
			read(t, server.file(key))
		})
	}
}
