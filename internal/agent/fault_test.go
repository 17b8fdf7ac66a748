package agent

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// faultyStore is an S3 server behind a faulty connection, with a database that is large enough to be sent in parts.
type faultyStore struct {
	*testAgent
	server *s3
	proxy  *faultProxy
	member *member
	what   task.Task
}

func newFaultyStore(t *testing.T, server *s3, m *member) *faultyStore {
	t.Helper()
	f := &faultyStore{testAgent: newTestAgent(t), server: server, proxy: newFaultProxy(t, server.url), member: m}
	location := server.location(strings.ReplaceAll(t.Name(), " ", "-"))
	location.S3.Endpoint = f.proxy.url
	f.what = saveTask(m, location)
	return f
}

func (f *faultyStore) key() string {
	return task.StoredAt("nightly", f.what.Location, f.what.Compression).S3.Key
}

// wantNothingStored checks that there is no object and no incomplete upload.
func (f *faultyStore) wantNothingStored(t *testing.T) {
	t.Helper()
	if _, err := os.Stat(f.server.file(f.key())); !os.IsNotExist(err) {
		t.Errorf("something is stored: %v", err)
	}
	for _, key := range f.server.uploads(t) {
		if key == f.key() {
			t.Errorf("an upload of %s is left", key)
		}
	}
	f.wantEmptyScratch(t)
}

// TestFaultsAreReported covers faults of the store, the network and etcd. After the fault is gone, the next attempt succeeds.
func TestFaultsAreReported(t *testing.T) {
	etcdtest.NeedReal(t)
	server, m := startS3(t), startEtcd(t, "3.6.16")
	m.put(t, 40, 1<<20)
	// Each cut breaks a connection after middle bytes in one direction. The last argument of cutAt is the largest number of cuts.
	const middle = 24 << 20
	for _, fault := range []struct {
		name     string
		cause    func(f *faultyStore)
		repair   func(f *faultyStore)
		reason   task.Reason // empty: the save succeeds nevertheless
		says     string      // part of the message
		mayStore bool        // the failed attempt may leave an object in the store
	}{
		{name: "the store is down", reason: task.StoreUnreachable, says: "127.0.0.1",
			cause: func(f *faultyStore) { f.proxy.setDown(true) }, repair: func(f *faultyStore) { f.proxy.setDown(false) }},
		{name: "the store goes down for seconds during the upload",
			cause: func(f *faultyStore) { f.proxy.set(cutAt(to, middle, 20)) }},
		{name: "a connection breaks during the upload",
			cause: func(f *faultyStore) { f.proxy.set(cutAt(to, middle, 2)) }},
		{name: "a connection breaks while the snapshot is read back",
			cause: func(f *faultyStore) { f.proxy.set(cutAt(back, middle, 2)) }},
		{name: "connections break repeatedly while the snapshot is read back", reason: task.StoreUnreachable, mayStore: true,
			cause: func(f *faultyStore) { f.proxy.set(cutAt(back, middle, 1000)) }, repair: func(f *faultyStore) { f.proxy.set(nil) }},
		{name: "a bit is flipped on the way to the store", reason: task.StoreFailed,
			cause: func(f *faultyStore) { f.proxy.set(flipAt(to, middle)) }},
		{name: "a bit is flipped on the way back", reason: task.ReadBackDiffers, mayStore: true,
			cause: func(f *faultyStore) { f.proxy.set(flipAt(back, middle)) }},
		{name: "the store is slow", cause: func(f *faultyStore) {
			f.proxy.set(func(m *packet) { m.delay = time.Millisecond })
		}},
		{name: "the secret is wrong", reason: task.StoreAccessDenied, says: "denied",
			cause:  func(*faultyStore) { _ = os.Setenv("AWS_SECRET_ACCESS_KEY", "wrong") },
			repair: func(*faultyStore) { _ = os.Setenv("AWS_SECRET_ACCESS_KEY", secretKey) }},
		{name: "the bucket does not exist", reason: task.StoreMissing, says: "bucket",
			cause:  func(f *faultyStore) { f.what.Location.S3.Bucket = "nowhere" },
			repair: func(f *faultyStore) { f.what.Location.S3.Bucket = bucket }},
		{name: "the connection to the member breaks", reason: task.StreamBroken,
			cause: func(f *faultyStore) { f.cutMember(t, middle) }, repair: func(f *faultyStore) { f.what.Endpoints[0].URL = m.url }},
		{name: "no member answers", reason: task.NoHealthyMember, says: "m:",
			cause:  func(f *faultyStore) { f.what.Endpoints[0].URL = "http://" + etcdtest.FreeAddress(t) },
			repair: func(f *faultyStore) { f.what.Endpoints[0].URL = m.url }},
	} {
		t.Run(fault.name, func(t *testing.T) {
			t.Setenv("AWS_SECRET_ACCESS_KEY", secretKey) // restores the secret also if the test fails before its repair
			f := newFaultyStore(t, server, m)
			fault.cause(f)
			if fault.reason == "" {
				f.succeeds(t, task.Save, f.what)
				return
			}
			if message := f.fails(t, task.Save, f.what, fault.reason); !strings.Contains(message, fault.says) {
				t.Errorf("the message does not contain %q: %s", fault.says, message)
			}
			if fault.repair != nil {
				fault.repair(f)
			}
			if !fault.mayStore {
				f.wantNothingStored(t)
			}
			f.succeeds(t, task.Save, f.what)
			f.wantEmptyScratch(t)
			if left := server.uploads(t); len(left) > 0 {
				t.Errorf("incomplete uploads remain: %v", left)
			}
		})
	}
}

// cutMember puts a proxy in front of the member. It breaks the connection after the member has sent that many bytes.
func (f *faultyStore) cutMember(t *testing.T, at int64) {
	w := newFaultProxy(t, f.member.url)
	w.set(cutAt(back, at, 1000))
	f.what.Endpoints[0].URL = w.url
}

// onDial calls run when the agent connects to a member: after it has checked the store for an existing object, and before it writes.
func (w *testAgent) onDial(run func()) {
	dial := w.agent.Dial
	w.agent.Dial = func(t etcd.Target) (etcd.Saver, error) {
		run()
		return dial(t)
	}
}

// TestANewObjectIsNotOverwritten: another program may store an object under the same name after the agent has found the name free.
// "At the last moment" is just before the store gets the conditional request that creates the object.
func TestANewObjectIsNotOverwritten(t *testing.T) {
	etcdtest.NeedReal(t)
	t.Parallel()
	small, large := startEtcd(t, "3.6.16"), startEtcd(t, "3.6.16")
	small.put(t, 10, 1024)
	large.put(t, 40, 1<<20)
	for name, m := range map[string]*member{"sent in one request": small, "sent in parts": large} {
		t.Run(name, func(t *testing.T) {
			onEachStore(t, func(t *testing.T, w *testAgent, to v1alpha2.SnapshotLocation, file func(string) string) {
				w.onDial(func() {
					if err := os.WriteFile(file("nightly.db"), []byte("of another owner"), 0o644); err != nil {
						t.Error(err)
					}
				})
				w.fails(t, task.Save, saveTask(m, to), task.ForeignObject)
				if got := read(t, file("nightly.db")); string(got) != "of another owner" {
					t.Errorf("the foreign object was changed: %d bytes", len(got))
				}
			})
		})
	}
	for name, m := range map[string]*member{"at the last moment, sent in one request": small, "at the last moment, sent in parts": large} {
		t.Run(name, func(t *testing.T) {
			server, w := startS3(t), newTestAgent(t)
			location := server.location("")
			location.S3.Endpoint = newHTTPProxy(t, server.url, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
				if r.Header.Get("If-None-Match") != "" {
					server.put(t, "nightly.db", "of another owner")
				}
				next.ServeHTTP(w, r)
			})
			w.fails(t, task.Save, saveTask(m, location), task.ForeignObject)
			if got := read(t, server.file("nightly.db")); string(got) != "of another owner" {
				t.Errorf("the foreign object was changed: %d bytes", len(got))
			}
		})
	}
}

// TestAStoreWithoutConditionalWritesKeepsForeignObjects: some stores reject conditional writes. The agent must still save to them.
// It looks at the store again just before it writes, so that it overwrites no object that has appeared meanwhile.
func TestAStoreWithoutConditionalWritesKeepsForeignObjects(t *testing.T) {
	etcdtest.NeedReal(t)
	t.Parallel()
	server, m := startS3(t), startEtcd(t, "3.6.16")
	m.put(t, 40, 1<<20)
	w := newTestAgent(t)
	location := server.location("")
	location.S3.Endpoint = newHTTPProxy(t, server.url, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Header.Get("If-None-Match") != "" || r.Header.Get("If-Match") != "" && r.Method != http.MethodGet {
			respondWithError(w, http.StatusNotImplemented, "NotImplemented")
			return
		}
		next.ServeHTTP(w, r)
	})
	w.succeeds(t, task.Save, saveTask(m, location))
	w.succeeds(t, task.Delete, exactTask(saveTask(m, location), "nightly.db"))
	w.onDial(func() {
		if err := os.WriteFile(server.file("nightly.db"), []byte("of another owner"), 0o644); err != nil {
			t.Error(err)
		}
	})
	w.fails(t, task.Save, saveTask(m, location), task.ForeignObject)
	if got := read(t, server.file("nightly.db")); string(got) != "of another owner" {
		t.Errorf("the foreign object was changed: %d bytes", len(got))
	}
}

// TestALostAnswerOfTheStoreIsNotReportedAsAForeignObject: the object was stored, but the agent did not get the answer.
func TestALostAnswerOfTheStoreIsNotReportedAsAForeignObject(t *testing.T) {
	etcdtest.NeedReal(t)
	t.Parallel()
	server, small, large := startS3(t), startEtcd(t, "3.6.16"), startEtcd(t, "3.6.16")
	small.put(t, 10, 1024)
	large.put(t, 40, 1<<20)
	for name, m := range map[string]*member{"upload in one request": small, "upload in parts": large} {
		t.Run(name, func(t *testing.T) {
			w, lost := newTestAgent(t), false
			location := server.location(strings.ReplaceAll(name, " ", "-"))
			location.S3.Endpoint = newHTTPProxy(t, server.url, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
				writes := r.Method == http.MethodPost && r.URL.Query().Has("uploadId") || r.Method == http.MethodPut && r.URL.RawQuery == ""
				if !writes || lost {
					next.ServeHTTP(w, r)
					return
				}
				lost = true
				next.ServeHTTP(answerDropper{w}, r)
				panic(http.ErrAbortHandler)
			})
			report := w.do(t, task.Save, saveTask(m, location)) // some servers accept the completion of an upload twice
			if !lost || !report.Succeeded && report.Reason != task.StoreFailed {
				t.Fatalf("lost an answer: %t, got %+v", lost, report)
			}
			w.succeeds(t, task.Save, saveTask(m, location))
		})
	}
}

// answerDropper drops an answer.
type answerDropper struct{ http.ResponseWriter }

func (answerDropper) Write(p []byte) (int, error) { return len(p), nil }
func (answerDropper) WriteHeader(int)             {}

// TestASnapshotComesFromAFollower checks that a follower is preferred, and that a member without a quorum is not used.
func TestASnapshotComesFromAFollower(t *testing.T) {
	etcdtest.NeedReal(t)
	w, to := newTestAgent(t), v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "claim"}}
	members := startCluster(t, "3.6.16", 3)
	what := saveTask(members[0], to)
	what.Endpoints = nil
	for i, m := range members {
		what.Endpoints = append(what.Endpoints, task.Endpoint{Member: string(rune('a' + i)), URL: m.url})
	}
	var saved *v1alpha2.SnapshotArtifact
	for leader := (*member)(nil); leader == nil || leader != leaderOf(t, members); { // save again if there was an election
		leader = leaderOf(t, members)
		what.Snapshot += "-again"
		saved = w.succeeds(t, task.Save, what)
		if source := members[saved.Member[0]-'a']; source == leader && source == leaderOf(t, members) {
			t.Fatalf("the snapshot came from the leader %s", saved.Member)
		}
	}
	// Two members are dead, so the third has no quorum, and its data may be old.
	for i, m := range members {
		if string(rune('a'+i)) != saved.Member {
			_ = m.process.Process.Kill()
			_ = m.process.Wait()
		}
	}
	what.Snapshot = "later"
	eventually(t, "have no leader", func() error {
		ctx, end := context.WithTimeout(t.Context(), time.Second)
		defer end()
		m := members[saved.Member[0]-'a']
		status, err := m.client.Status(ctx, m.url)
		if err == nil && status.Leader != 0 {
			err = context.DeadlineExceeded
		}
		return err
	})
	if message := w.fails(t, task.Save, what, task.NoHealthyMember); !strings.Contains(message, "no leader") {
		t.Errorf("the message does not contain the reason: %s", message)
	}
}

// TestAFullDiskIsReported covers the volume and the node's disk.
func TestAFullDiskIsReported(t *testing.T) {
	etcdtest.NeedReal(t)
	m := startEtcd(t, "3.6.16")
	m.put(t, 40, 1<<20)
	what := saveTask(m, v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "claim"}})
	for _, full := range []struct {
		name   string
		mount  func(Roots) string
		reason task.Reason
	}{
		{"the volume for snapshots", func(r Roots) string { return r.Volume }, task.StoreFull},
		{"the scratch directory on the node", func(r Roots) string { return r.Scratch }, task.ScratchFull},
	} {
		t.Run(full.name, func(t *testing.T) {
			if what.Compression = v1alpha2.CompressionNone; full.reason == task.ScratchFull {
				what.Compression = v1alpha2.CompressionZstd // uncompressed snapshots are not copied to the node
			}
			w := newTestAgent(t)
			c := w.child(t, task.Save, what, full.mount(w.agent.Roots))
			report := c.report(t)
			if report.Succeeded || report.Reason != full.reason {
				t.Errorf("got %+v, want %s", report, full.reason)
			}
			w.succeeds(t, task.Save, what)
		})
	}
}

// TestTheNextAgentCleansUpAfterAKilledOne also checks that an agent that is asked to stop cleans up itself.
func TestTheNextAgentCleansUpAfterAKilledOne(t *testing.T) {
	etcdtest.NeedReal(t)
	server, m := startS3(t), startEtcd(t, "3.6.16")
	m.put(t, 60, 1<<20)
	for _, stopped := range []bool{true, false} {
		t.Run(map[bool]string{true: "stopped", false: "killed"}[stopped], func(t *testing.T) {
			f := newFaultyStore(t, server, m)
			halfWay, _ := f.proxy.holdAt(t, to, 30<<20)
			c := f.child(t, task.Save, f.what, "")
			halfWay()
			if stopped {
				c.stop(t)
				if report := c.report(t); report.Succeeded || report.Reason != task.Interrupted {
					t.Errorf("got %+v", report)
				}
				f.wantNothingStored(t)
			} else {
				c.kill(t)
				if len(server.uploads(t)) != 1 {
					t.Errorf("incomplete uploads are %v, want that of the killed agent", server.uploads(t))
				}
			}
			f.proxy.set(nil)
			f.succeeds(t, task.Save, f.what)
			if left := server.uploads(t); len(left) > 0 {
				t.Errorf("incomplete uploads remain: %v", left)
			}
		})
	}
	t.Run("killed while it writes to a volume", func(t *testing.T) {
		w := newTestAgent(t)
		halting := newFaultProxy(t, m.url)
		halting.holdAt(t, back, 30<<20)
		what := saveTask(m, v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "claim"}})
		what.Endpoints[0].URL = halting.url
		c := w.child(t, task.Save, what, "")
		half := filepath.Join(w.agent.Roots.Volume, ".nightly.db.uid-1.*.tmp")
		eventually(t, "write a part", func() error {
			if found, _ := filepath.Glob(half); len(found) == 1 {
				if info, err := os.Stat(found[0]); err != nil || info.Size() >= 20<<20 {
					return err
				}
			}
			return context.DeadlineExceeded
		})
		c.kill(t)
		what.Endpoints[0].URL = m.url
		other := what
		other.UID = "uid-2"
		w.fails(t, task.Save, other, task.ForeignObject) // the EtcdSnapshot of the killed agent still owns the name
		w.succeeds(t, task.Save, what)
		if left, err := filepath.Glob(half); len(left) > 0 || err != nil {
			t.Errorf("a partial file remains: %v, %v", left, err)
		}
	})
}

// TestDeletingRemovesIncompleteUploads also checks that errors of the store are reported.
func TestDeletingRemovesIncompleteUploads(t *testing.T) {
	etcdtest.NeedReal(t)
	server := startS3(t)
	w := newTestAgent(t)
	what := exactTask(task.Task{Snapshot: "nightly", UID: "uid-1", Location: server.location("")}, "nightly.db")
	core := minio.Core{Client: server.client}
	if _, err := core.NewMultipartUpload(t.Context(), bucket, "nightly.db", minio.PutObjectOptions{}); err != nil {
		t.Fatal(err)
	}
	t.Setenv("AWS_SECRET_ACCESS_KEY", "wrong")
	w.fails(t, task.Delete, what, task.StoreAccessDenied)
	w.fails(t, task.Fetch, task.Task{Location: what.Location, File: filepath.Join(t.TempDir(), "f")}, task.StoreAccessDenied)
	t.Setenv("AWS_SECRET_ACCESS_KEY", secretKey)
	w.succeeds(t, task.Delete, what)
	if left := server.uploads(t); len(left) > 0 {
		t.Errorf("incomplete uploads remain: %v", left)
	}
	what.Location.S3.Bucket = "nowhere"
	what.File = filepath.Join(t.TempDir(), "f")
	w.fails(t, task.Fetch, what, task.StoreMissing)
}
