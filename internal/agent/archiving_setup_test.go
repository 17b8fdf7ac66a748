package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archiver"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// backedUp is a real cluster with an encrypted archive in a real bucket.
type backedUp struct {
	*testing.T
	version string
	members []*member
	client  *clientv3.Client // of the first member
	s3      *s3
	jobs    *testAgent // has the private key
	archive archive.Archive
	task    task.Task
	orders  task.Orders
	mounts  string // has the orders and the passwords
	saved   int
}

// onBackedUp runs a test on each selected version of etcd.
func onBackedUp(t *testing.T, size int, test func(b *backedUp)) {
	t.Helper()
	etcdtest.NeedReal(t)
	t.Parallel()
	for _, version := range etcdtest.Versions(t) {
		t.Run(version, func(t *testing.T) { test(newBackedUp(t, version, size)) })
	}
}

func newBackedUp(t *testing.T, version string, size int) *backedUp {
	b := &backedUp{T: t, version: version, s3: startS3(t), members: startCluster(t, version, size), jobs: newTestAgent(t), mounts: t.TempDir()}
	b.client = b.members[0].client
	b.task = task.Task{
		Location: b.s3.location("prod/demo"), ClusterID: fmt.Sprintf("%x", b.status(b.members[0]).Header.ClusterId),
		Archive: &task.ArchiveSettings{Namespace: "prod", Cluster: "demo", Period: 100 * time.Millisecond},
	}
	b.ok(json.Unmarshal([]byte(`{"encryptionSecretRef":{"name":"keys"}}`), &b.task.Location))
	key, err := age.GenerateHybridIdentity()
	b.ok(err)
	b.jobs.agent.Roots.Keys, b.jobs.agent.Roots.EtcdLogin = t.TempDir(), b.mounts
	b.jobs.agent.Roots.Programs = filepath.Dir(etcdtest.Program(t, "etcd-v"+version+"/etcd"))
	b.ok(os.WriteFile(filepath.Join(b.jobs.agent.Roots.Keys, task.KeysFile), []byte(key.String()), 0o600))
	b.archive, _, err = b.jobs.agent.archiveOfSnapshot(b.s3.location("prod/demo/any.db"))
	b.ok(err)
	b.order(func(o *task.Orders) {
		o.PublicKey = key.Recipient().String()
		for i, m := range b.members {
			o.Endpoints = append(o.Endpoints, task.Endpoint{Member: string(rune('a' + i)), URL: m.url})
		}
	})
	return b
}

func (b *backedUp) ok(err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// done checks a call whose answer does not matter.
func (b *backedUp) done(_ any, err error) {
	b.Helper()
	b.ok(err)
}

// mount replaces a file at once, as a kubelet does.
func (b *backedUp) mount(name, text string) {
	file := filepath.Join(b.mounts, name)
	b.ok(errors.Join(os.WriteFile(file+".new", []byte(text), 0o600), os.Rename(file+".new", file)))
}

func (b *backedUp) order(change func(*task.Orders)) {
	change(&b.orders)
	text, err := json.Marshal(b.orders)
	b.ok(err)
	b.mount("orders", string(text))
}

func (b *backedUp) status(m *member) (status *clientv3.StatusResponse) {
	eventually(b.T, "read the status", func() (err error) {
		status, err = m.client.Status(b.Context(), m.url)
		return err
	})
	return status
}

// write puts a key, and returns the revision.
func (b *backedUp) write(key, value string, options ...clientv3.OpOption) (revision int64) {
	b.Helper()
	eventually(b.T, "put "+key, func() error {
		answer, err := b.client.Put(b.Context(), key, value, options...)
		if err == nil {
			revision = answer.Header.Revision
		}
		return err
	})
	return revision
}

func (b *backedUp) grant(ttl int64) clientv3.LeaseID {
	answer, err := b.client.Grant(b.Context(), ttl)
	b.ok(err)
	return answer.ID
}

func (b *backedUp) compact(revision int64) {
	b.done(b.client.Compact(b.Context(), revision, clientv3.WithCompactPhysical()))
}

func (b *backedUp) end(m *member, signal syscall.Signal) {
	b.ok(m.process.Process.Signal(signal))
	_ = m.process.Wait()
}

// revive starts a member that has ended, at its old address. It does not wait for it.
func (b *backedUp) revive(m *member, version string, flags ...string) {
	m.process = run(b.T, nil, etcdtest.Program(b.T, "etcd-v"+version+"/etcd"), slices.Concat(m.process.Args[1:], flags)...)
}

func (m *member) dataDir() string {
	i := slices.IndexFunc(m.process.Args, func(arg string) bool { return strings.HasPrefix(arg, "--data-dir=") })
	return strings.TrimPrefix(m.process.Args[i], "--data-dir=")
}

// saveBase takes a snapshot as a schedule does, and returns the task that verifies it.
func (b *backedUp) saveBase() task.Task {
	b.Helper()
	b.saved++
	t := b.task
	t.Snapshot, t.UID, t.Endpoints = fmt.Sprint("base-", b.saved), fmt.Sprint("uid-", b.saved), b.orders.Endpoints
	t.Expect = *b.jobs.succeeds(b.T, task.Save, t)
	t.Location = task.StoredAt(t.Snapshot, t.Location, t.Compression)
	return t
}

// newPod returns an agent with the mounts of an archiver, so without the private key.
func (b *backedUp) newPod() *testAgent {
	pod := newTestAgent(b.T)
	pod.env[task.EnvEtcdUser] = "root"
	pod.agent.Roots.Orders, pod.agent.Roots.EtcdLogin = filepath.Join(b.mounts, "orders"), b.mounts
	return pod
}

// liveArchiver is an archiver in this process.
type liveArchiver struct {
	*archiver.Archiver
	b           *backedUp
	stop        func() error
	isStoreDown atomic.Bool
	snapshots   atomic.Int64
	samples     atomic.Int64
	seen        atomic.Int64 // the last revision that a watch has delivered
	swallowed   atomic.Int64 // a revision that watches lose
}

func (b *backedUp) startArchiver(changes ...func(*archiver.Archiver)) *liveArchiver {
	inner, err := b.newPod().agent.newArchiver(b.Context(), b.task)
	b.ok(err)
	a := &liveArchiver{Archiver: inner, b: b}
	a.Limits.Probe, a.Limits.Sample, a.Limits.SnapshotPause = 50*time.Millisecond, 100*time.Millisecond, 0
	a.Limits.Flush, a.Limits.ReadTimeout = 3*time.Minute, 10*time.Second
	open, connect := a.Open, a.Connect
	a.Open = func() (archive.Archive, error) {
		if a.isStoreDown.Load() {
			return archive.Archive{}, store.ErrUnreachable
		}
		return open()
	}
	a.Connect = func(ctx context.Context, at task.Endpoint) (archiver.Member, error) {
		m, err := connect(ctx, at)
		m.Feed = tappedFeed{m.Feed, a}
		return m, err
	}
	for _, change := range changes {
		change(inner)
	}
	ctx, end := context.WithCancel(b.Context())
	result := make(chan error, 1)
	go func() { result <- a.Run(ctx) }()
	a.stop = sync.OnceValue(func() error { end(); return <-result })
	b.Cleanup(func() {
		a.isStoreDown.Store(false)
		_ = a.stop()
	})
	return a
}

// protect starts the first archiver, and takes the snapshot that it asks for.
func (b *backedUp) protect(changes ...func(*archiver.Archiver)) *liveArchiver {
	a := b.startArchiver(changes...)
	a.await("ask for a snapshot", func(s task.ArchiverState) bool { return s.NeedsSnapshot != 0 })
	b.saveBase()
	a.await("find the snapshot", func(s task.ArchiverState) bool { return s.CaughtUp && s.NeedsSnapshot == 0 })
	return a
}

type tappedFeed struct {
	etcd.Feed
	a *liveArchiver
}

func (f tappedFeed) Snapshot(ctx context.Context) (*etcd.Snapshot, error) {
	f.a.snapshots.Add(1)
	return f.Feed.Snapshot(ctx)
}

func (f tappedFeed) Leases(ctx context.Context) ([]int64, error) {
	f.a.samples.Add(1)
	return f.Feed.Leases(ctx)
}

func (f tappedFeed) Watch(ctx context.Context, from int64, maxBytes int, visit func([]etcd.Event) error) error {
	return f.Feed.Watch(ctx, from, maxBytes, func(events []etcd.Event) error {
		if events[0].ModRevision == f.a.swallowed.Load() {
			return nil
		}
		defer f.a.seen.Store(events[0].ModRevision)
		return visit(events)
	})
}

func (a *liveArchiver) await(what string, holds func(task.ArchiverState) bool) (state task.ArchiverState) {
	a.b.Helper()
	eventually(a.b.T, "see the archiver "+what, func() error {
		if state = a.State(); !holds(state) {
			return fmt.Errorf("its state is %+v", state)
		}
		return nil
	})
	return state
}

func (a *liveArchiver) awaitReason(reason task.Reason) task.ArchiverState {
	a.b.Helper()
	return a.await("report "+string(reason), func(s task.ArchiverState) bool { return s.Reason == reason })
}

func (a *liveArchiver) awaitStored(revision int64) {
	a.b.Helper()
	a.await(fmt.Sprint("store revision ", revision), func(s task.ArchiverState) bool { return s.Stored >= revision })
}

func (a *liveArchiver) awaitSamples(more int64) {
	more += a.samples.Load()
	a.await("take samples", func(task.ArchiverState) bool { return a.samples.Load() > more })
}

func (a *liveArchiver) sync() {
	a.b.Helper()
	a.b.order(func(o *task.Orders) { o.Sync += "+" })
	a.await("sync", func(s task.ArchiverState) bool { return s.Synced == a.b.orders.Sync })
}

func (a *liveArchiver) wantSnapshots(want int64) {
	a.b.Helper()
	if got := a.snapshots.Load(); got != want {
		a.b.Errorf("the archiver took %d snapshots, want %d", got, want)
	}
}

func (b *backedUp) lastSegment() archive.Segment {
	last, _, err := b.archive.LastSegment(b.Context(), b.task.ClusterID)
	b.ok(err)
	return last
}

func (b *backedUp) awaitSegment(what string, holds func(archive.Segment) bool) {
	b.Helper()
	eventually(b.T, "find "+what, func() error {
		if last := b.lastSegment(); !holds(last) {
			return fmt.Errorf("the last segment is %q", last.Name)
		}
		return nil
	})
}

// keySpace is all keys at a revision.
type keySpace struct {
	revision int64
	keys     []archive.KeyValue
}

func (b *backedUp) readKeys(from *clientv3.Client) (found keySpace) {
	b.Helper()
	eventually(b.T, "read all keys", func() (err error) {
		found, err = readKeySpace(b.Context(), from)
		return err
	})
	return found
}

func readKeySpace(ctx context.Context, from *clientv3.Client) (keySpace, error) {
	answer, err := from.Get(ctx, "", clientv3.WithPrefix())
	if err != nil {
		return keySpace{}, err
	}
	found := keySpace{revision: answer.Header.Revision}
	for _, kv := range answer.Kvs {
		found.keys = append(found.keys, archive.KeyValue{
			Key: kv.Key, Value: kv.Value, CreateRevision: kv.CreateRevision, ModRevision: kv.ModRevision, Version: kv.Version, Lease: kv.Lease,
		})
	}
	return found, nil
}

func (b *backedUp) fetchBase(target archive.Target) (archive.Plan, string) {
	b.Helper()
	plan, err := b.archive.Resolve(b.Context(), target)
	b.ok(err)
	file := filepath.Join(b.TempDir(), "base.db")
	b.done(b.jobs.agent.download(b.Context(), task.Task{}, inFolder{b.archive.Folder, plan.Base.Snapshot}, file))
	return plan, file
}

// restore starts etcd with the data at a target.
func (b *backedUp) restore(target archive.Target) *member {
	b.Helper()
	plan, file := b.fetchBase(target)
	b.done(b.archive.Merge(b.Context(), plan, file, file))
	return startRestored(b.T, b.version, file)
}

// wantArchived compares the archive with the keys that the cluster had, and returns the archived leases.
func (b *backedUp) wantArchived(want keySpace) []archive.Lease {
	b.Helper()
	plan, file := b.fetchBase(archive.Target{Revision: want.revision})
	keys, leases, err := b.archive.ReadKeys(b.Context(), plan, file, func([]byte) bool { return true })
	b.ok(err)
	b.wantKeys(want, keys)
	return leases
}

func (b *backedUp) wantKeys(want keySpace, got []archive.KeyValue) {
	b.Helper()
	if diff := cmp.Diff(want.keys, got, cmpopts.AcyclicTransformer("text", func(data []byte) string { return string(data) })); diff != "" {
		b.Fatalf("the keys at revision %d differ (-source +archive):\n%.3000s", want.revision, diff)
	}
}

// wantPresent checks that the archiver stores the present keys.
func (a *liveArchiver) wantPresent() []archive.Lease {
	a.b.Helper()
	now := a.b.readKeys(a.b.client)
	a.awaitStored(now.revision)
	return a.b.wantArchived(now)
}
