package agent

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archiver"
	"github.com/cozystack/etcd-operator/internal/snapshot/memberdata"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestArchiverKeepsWatchingWhileTheStoreIsDown(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		a := b.protect(func(a *archiver.Archiver) { a.Limits.Flush = 0 })
		a.isStoreDown.Store(true)
		b.write("first", "1")
		written := time.Now()
		a.awaitReason(task.StoreUnreachable)
		last := b.write("second", "2")
		a.await("see the write", func(task.ArchiverState) bool { return a.seen.Load() == last })
		b.compact(last)
		if waited := time.Since(written); a.State().Lag < waited {
			b.Errorf("a write has waited for %v, but the state is %+v", waited, a.State())
		}
		if a.stop() == nil {
			b.Error("the archiver reports success, although segments are left")
		}
		b.startArchiver(func(next *archiver.Archiver) { next.Scratch = a.Scratch }).wantPresent()
	})
}

func TestArchiverPausesWhileItsSpoolIsFull(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		a := b.protect(func(a *archiver.Archiver) { a.Limits.SpoolBytes, a.Limits.Heartbeat = 2000, 100*time.Millisecond })
		a.isStoreDown.Store(true)
		full := a.await("leave the member", func(s task.ArchiverState) bool {
			b.write("k", "v")
			return s.Member == "" || s.SpooledBytes > 10_000
		})
		if full.Member != "" {
			b.Fatalf("the spool has grown to %d bytes", full.SpooledBytes)
		}
		a.isStoreDown.Store(false)
		a.wantPresent()
	})
}

func TestArchiverStoresItsLastChangesOnSIGTERM(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		b.task.Archive.Period = time.Hour
		process := b.startProcess()
		b.saveBase()
		b.members[0].put(b.T, 20, 100)
		process.stop(b.T)
		if report := process.report(b.T); !report.Succeeded {
			b.Errorf("the report is %+v", report)
		}
		b.wantArchived(b.readKeys(b.client))
	})
}

func TestArchiverKeepsLeases(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		revoked := b.grant(1000)
		b.ok(b.protect().stop())
		ended := b.grant(2000)
		orphaned := b.write("orphan", "", clientv3.WithLease(ended))
		b.done(b.client.Revoke(b.Context(), ended))
		a := b.startArchiver(func(a *archiver.Archiver) { a.Limits.Sample = time.Hour })
		a.sync()
		used := archive.Lease{ID: int64(b.grant(3000)), TTL: 3000}
		b.write("k", "", clientv3.WithLease(clientv3.LeaseID(used.ID)))
		if got := a.wantPresent(); !slices.Contains(got, used) {
			b.Fatalf("the leases %v lack %v", got, used)
		}

		unused := archive.Lease{ID: int64(b.grant(4000)), TTL: 4000}
		b.done(b.client.Revoke(b.Context(), revoked))
		a.sync()
		if got, want := a.wantPresent(), []archive.Lease{used, unused}; !slices.Equal(got, want) {
			b.Errorf("the leases are %v, want %v", got, want)
		}
		restored := b.restore(archive.Target{Revision: orphaned})
		a.await("leave no key that never expires", func(task.ArchiverState) bool { return len(b.readKeys(restored.client).keys) == 0 })
	})
}

func (b *backedUp) logIn(m *member, password string) *clientv3.Client {
	b.Helper()
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{m.url}, Username: "root", Password: password, Logger: zap.NewNop()})
	b.ok(err)
	b.Cleanup(func() { _ = c.Close() })
	return c
}

func TestArchiverKeepsUsersAndLetsAnIdleClusterRest(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		b.mount(task.PasswordFile, "secret")
		a := b.protect(func(a *archiver.Archiver) { a.Limits.SnapshotPause = time.Hour })
		a.awaitSamples(2)
		index := b.status(b.members[0]).RaftIndex
		a.awaitSamples(3)
		if now := b.status(b.members[0]).RaftIndex; now != index {
			b.Errorf("the log of an idle cluster has grown from %d to %d", index, now)
		}
		a.wantSnapshots(0)

		b.done(b.client.UserAdd(b.Context(), "root", "secret"))
		a.awaitSamples(1)
		b.done(b.client.UserGrantRole(b.Context(), "root", "root"))
		a.awaitSamples(1)
		a.wantSnapshots(1)
		a.sync()
		b.done(b.client.AuthEnable(b.Context())) // this leaves the revision of the users as it is
		a.sync()
		a.sync()
		a.wantSnapshots(3)
		restored := b.restore(archive.Target{})
		if _, err := restored.client.Get(b.Context(), "k"); !errors.Is(err, rpctypes.ErrUserEmpty) {
			b.Errorf("a read without a login gives %v", err)
		}
		b.done(b.logIn(restored, "secret").Put(b.Context(), "k", "v"))
	})
}

func TestArchiverFollowsANewPassword(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		b.mount(task.PasswordFile, "first")
		a, m := b.protect(), b.members[0]
		m.enableAuth(b.T, "first")
		b.client = b.logIn(m, "first")
		for _, file := range []string{task.PasswordFile, task.NextPasswordFile} {
			a.sync()
			password := "in " + file
			b.done(b.client.UserChangePassword(b.Context(), "root", password))
			b.client = b.logIn(m, password)
			a.await("be locked out", func(s task.ArchiverState) bool { return s.Reason == task.EtcdAccessDenied && s.Member == "" })
			b.write(file, "changed")
			b.mount(file, password)
			a.wantPresent()
		}
	})
}

// pause stops all members, and orders the end record at the revision that a majority of their volumes proves.
func (b *backedUp) pause() {
	var revisions []int64
	for _, m := range b.members {
		b.end(m, syscall.SIGTERM)
		data, err := memberdata.Inspect(m.dataDir())
		b.ok(err)
		revisions = append(revisions, data.Revision)
	}
	slices.Sort(revisions)
	b.order(func(o *task.Orders) { o.EndAt = revisions[len(revisions)/2] })
}

func (b *backedUp) resume() {
	for _, m := range b.members {
		b.revive(m, b.version)
	}
}

func (a *liveArchiver) wantEnded(want bool) {
	a.b.Helper()
	a.await("settle the end record", func(s task.ArchiverState) bool { return s.Ended == want && (!want || s.Reason == "") })
	if plan, _ := a.b.fetchBase(archive.Target{}); plan.Ended != want {
		a.b.Fatalf("the archive ends with %s", a.b.lastSegment().Name)
	}
}

func TestArchiverWithdrawsItsEndRecordForAResume(t *testing.T) {
	onBackedUp(t, 3, func(b *backedUp) {
		a := b.protect()
		b.write("before", "the pause")
		a.sync()
		b.pause()
		a.wantEnded(true)
		b.ok(a.stop())

		a = b.startArchiver()
		a.wantEnded(true)
		endAt := b.orders.EndAt
		b.order(func(o *task.Orders) { o.EndAt = 0 })
		a.wantEnded(false)
		b.order(func(o *task.Orders) { o.EndAt = endAt })
		a.wantEnded(true)

		b.resume() // the orders are late
		a.wantEnded(false)
		b.write("after", "the pause")
		a.wantPresent()
		for _, m := range b.members {
			b.end(m, syscall.SIGKILL)
		}
		a.await("try again", func(s task.ArchiverState) bool {
			return s.Ended || strings.Contains(s.Message, "no member is available")
		})
		if b.ok(a.stop()); b.lastSegment().End {
			b.Error("the order for an earlier pause has ended the archive")
		}
	})
}

func TestArchiverRenewsItsEndRecord(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		a := b.protect(func(a *archiver.Archiver) { a.Limits.Heartbeat = a.Limits.Probe })
		b.pause()
		a.wantEnded(true)
		first := b.lastSegment()
		b.awaitSegment("a later end record", func(s archive.Segment) bool { return s.End && s.Time.After(first.Time) })
		b.order(func(o *task.Orders) { o.EndAt = 0 })
		a.wantEnded(false)
	})
}

func TestArchiverWritesNoEndRecordIfAWriteCannotBeRestored(t *testing.T) {
	onBackedUp(t, 1, func(b *backedUp) {
		wantRefusal := func(a *liveArchiver, why string) {
			s := a.await("decide", func(s task.ArchiverState) bool { return s.Ended || s.Reason == task.EndNotReached })
			if b.ok(a.stop()); s.Ended || b.lastSegment().End || !strings.Contains(s.Message, why) {
				b.Fatalf("the state is %+v, want %q", s, why)
			}
		}
		b.ok(b.protect().stop())
		b.compact(b.write("unseen", "write"))
		b.pause()
		wantRefusal(b.startArchiver(), "it ends at revision 1, but the members may have reached 2")

		b.order(func(o *task.Orders) { o.EndAt = 0 })
		b.resume()
		a := b.startArchiver()
		a.sync()
		b.pause()
		wantRefusal(a, "revision 2 is not restorable")
	})
}

func TestArchiverRefusesBadInput(t *testing.T) {
	w, at := newTestAgent(t), (&s3{url: "http://127.0.0.1:1"}).location("demo")
	at.EncryptionSecretRef = &corev1.LocalObjectReference{Name: "keys"}
	settings := &task.ArchiveSettings{}
	w.fails(t, task.Archive, task.Task{Location: at, Archive: settings}, task.BadTask)
	w.fails(t, task.Archive, task.Task{Location: at, ClusterID: "1"}, task.BadTask)
	w.fails(t, task.Archive, task.Task{ClusterID: "1", Archive: settings}, task.BadTask)
	w.fails(t, task.Prune, task.Task{Location: at, Archive: &task.ArchiveSettings{Erase: true}}, task.BadTask)

	w.agent.Roots.Orders = filepath.Join(t.TempDir(), "orders")
	a, err := w.agent.newArchiver(t.Context(), task.Task{Location: at, ClusterID: "1", Archive: settings})
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]task.Reason{"": task.BadTask, "{}": task.KeyMissing, `{"publicKey":"age1"}`: task.KeyMissing} {
		if err := os.WriteFile(w.agent.Roots.Orders, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := a.ReadOrders(); obstacleReason(t.Context(), err) != want {
			t.Errorf("the orders %q give %v, want %s", text, err, want)
		}
	}
	for request, want := range map[[2]string]int{
		{http.MethodGet, task.StatePath}:  http.StatusOK,
		{http.MethodPost, task.StatePath}: http.StatusMethodNotAllowed,
		{http.MethodPut, task.UploadPath}: http.StatusNotFound,
	} {
		answer := httptest.NewRecorder()
		if a.Handler().ServeHTTP(answer, httptest.NewRequest(request[0], request[1], nil)); answer.Code != want {
			t.Errorf("%s gives %d, want %d", request, answer.Code, want)
		}
	}
}
