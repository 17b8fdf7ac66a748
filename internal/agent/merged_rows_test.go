package agent

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdtest"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
)

func orPanic[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (m *member) plainSnapshot(t *testing.T) string {
	stream := orPanic(m.client.SnapshotWithVersion(t.Context())).Snapshot
	defer stream.Close()
	file := filepath.Join(t.TempDir(), "snapshot.db")
	if err := os.WriteFile(file, orPanic(io.ReadAll(stream)), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// watchInto adds the events up to a revision to a segment.
func (m *member) watchInto(t *testing.T, w *archive.Writer, last int64) {
	watch := m.client.Watch(t.Context(), "", clientv3.WithPrefix(), clientv3.WithRev(w.Last()+1))
	for w.Last() < last {
		rows := map[int64][]archive.Row{}
		for _, e := range (<-watch).Events {
			row := archive.Put(archive.KeyValue{Key: e.Kv.Key, Value: e.Kv.Value, CreateRevision: e.Kv.CreateRevision,
				ModRevision: e.Kv.ModRevision, Version: e.Kv.Version, Lease: e.Kv.Lease})
			if e.Type == clientv3.EventTypeDelete {
				row = archive.Delete(e.Kv.Key)
			}
			rows[e.Kv.ModRevision] = append(rows[e.Kv.ModRevision], row)
		}
		for range max(len(rows), 1) {
			if err := w.Add(archive.Change{Revision: w.Last() + 1, Time: time.Now(), Rows: rows[w.Last()+1]}); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// The second round merges the data of a cluster that etcdutl has restored.
func TestEtcdServesAMergedFileAndEndsItsUnknownLeases(t *testing.T) {
	etcdtest.NeedReal(t)
	for _, version := range etcdtest.Versions(t) {
		t.Run(version, func(t *testing.T) {
			ctx, m := t.Context(), startEtcd(t, version)
			for range 2 {
				m.put(t, 20, 16)
				base := m.plainSnapshot(t)
				known, unknown := orPanic(m.client.Grant(ctx, 3000)).ID, orPanic(m.client.Grant(ctx, 3000)).ID
				orPanic(m.client.Txn(ctx).Then(clientv3.OpPut("\x00\xff", ""), clientv3.OpDelete("key-00000", clientv3.WithPrefix()),
					clientv3.OpPut("a", "1", clientv3.WithLease(known)), clientv3.OpPut("z", "1", clientv3.WithLease(unknown))).Commit())
				m.put(t, 3, 1<<20)
				last := orPanic(m.client.Delete(ctx, "key-00001", clientv3.WithPrefix())).Header.Revision

				a := archive.Archive{Folder: &storetest.Memory{}}
				w := archive.NewWriter(archive.Point{Timeline: "a1", Revision: orPanic(database.Inspect(base)).Revision}, "w")
				m.watchInto(t, w, last)
				errLease := w.AddLeases(time.Now(), archive.Lease{ID: int64(known), TTL: 3000})
				segment, data, err := w.Seal(time.Now(), "")
				p := archive.Plan{Point: segment.Point(), Segments: []archive.Segment{segment}}
				if err := errors.Join(errLease, err, a.Folder.Put(ctx, segment.Name, data), a.Prove(ctx, p, base, m.plainSnapshot(t))); err != nil {
					t.Fatal(err)
				}
				orPanic(a.Merge(ctx, p, base, base))

				want := orPanic(m.client.Get(ctx, "\x00", clientv3.WithRange("z")))
				m = startRestored(t, version, base)
				got := orPanic(m.client.Get(ctx, "\x00", clientv3.WithRange("z")))
				if fmt.Sprint(got.Kvs) != fmt.Sprint(want.Kvs) || got.Header.Revision < last+1_000_000_000 {
					t.Fatalf("%d keys at revision %d differ from %d at %d", got.Count, got.Header.Revision, want.Count, last)
				}
				if l := orPanic(m.client.TimeToLive(ctx, known, clientv3.WithAttachedKeys())); l.GrantedTTL != 3000 || len(l.Keys) != 1 {
					t.Errorf("the lease is %+v", l)
				}
				eventually(t, "see the key of the unknown lease expire", func() error {
					if orPanic(m.client.Get(ctx, "z")).Count > 0 {
						return errors.New("it exists")
					}
					return nil
				})
			}
		})
	}
}

// "kubectl etcd restore-keys" relies on these answers.
func TestEtcdRefusesEditsAsAWhole(t *testing.T) {
	etcdtest.NeedReal(t)
	for _, version := range etcdtest.Versions(t) {
		t.Run(version, func(t *testing.T) {
			ctx := t.Context()
			editor, _ := etcd.KeyEditorOf(orPanic(etcd.Adapter{}.Dial(etcd.Target{Endpoint: startEtcd(t, version).url})))
			defer editor.Close()
			if err := errors.Join(editor.EnsureLease(ctx, 7, 3000), editor.EnsureLease(ctx, 7, 3000)); err != nil {
				t.Fatal(err)
			}
			a, b, c := []byte("a"), []byte("b"), []byte("\xff")
			for i, step := range []struct {
				edits []etcd.Edit
				want  error
			}{
				{[]etcd.Edit{{Key: a}, {Key: c, Value: make([]byte, 3<<20), Lease: 7}}, nil},
				{[]etcd.Edit{{Key: b}, {Key: a}}, etcd.ErrKeyChanged},
				{[]etcd.Edit{{Key: a, Delete: true, ModRevision: 1}}, etcd.ErrKeyChanged},
				{[]etcd.Edit{{Key: b, Lease: 8}}, etcd.ErrLeaseNotFound},
				{slices.Repeat([]etcd.Edit{{Key: b, Delete: true}}, 128), etcd.ErrEditTooLarge},
				{[]etcd.Edit{{Key: b, Value: make([]byte, 10_000_001)}}, etcd.ErrEditTooLarge},
				{[]etcd.Edit{{Key: b, Value: make([]byte, 12<<20)}}, etcd.ErrEditTooLarge},
				{[]etcd.Edit{{Key: a, Delete: true, ModRevision: 2}}, nil},
			} {
				if err := editor.EditKeys(ctx, step.edits); !errors.Is(err, step.want) {
					t.Errorf("step %d: got %v, want: %v", i, err, step.want)
				}
			}
			for _, prefix := range []string{"", "\xff"} {
				var leases []int64
				revision := orPanic(editor.ReadKeys(ctx, etcd.KeyQuery{Prefix: prefix}, func(kv etcd.KeyValue) { leases = append(leases, kv.Lease) }))
				if got := fmt.Sprint(revision, leases, orPanic(editor.ActiveLeases(ctx))); got != "3 [7] map[7:true]" {
					t.Errorf("prefix %q: got %s", prefix, got)
				}
			}
		})
	}
}
