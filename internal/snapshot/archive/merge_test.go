package archive_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

// randomChange writes, deletes and recreates few keys, also within one revision.
func randomChange(w *world, random *rand.Rand) archive.Change {
	var ops []archivetest.Op
	if keys := w.Keys(); len(keys) > 0 && random.IntN(2) == 0 {
		ops = append(ops, archivetest.Op{Key: string(keys[random.IntN(len(keys))].Key), Delete: true})
	}
	for len(ops) == 0 || random.IntN(3) == 0 {
		ops = append(ops, archivetest.Op{Key: fmt.Sprint("\x00\xff", random.IntN(8)), Value: strings.Repeat("v", random.IntN(3))})
	}
	return w.Txn(ops...)
}

func TestEachRevisionAndSecondIsExactWithOverlapsAndCompactions(t *testing.T) {
	w, random := newWorld(t), rand.New(rand.NewPCG(1, 2))
	w.Snapshot()
	states := map[int64][]archive.KeyValue{1: nil}
	var changes []archive.Change
	for range 150 {
		changes = append(changes, randomChange(w, random))
		states[w.Revision] = w.Keys()
		switch n := random.IntN(40); {
		case n == 0:
			w.Snapshot()
		case n == 1:
			w.Compact()
		case n < 8:
			w.storeAgain(changes[max(0, len(changes)-1-random.IntN(20)):])
		case n < 16:
			w.Flush()
		}
	}
	w.Flush()
	for revision, want := range states {
		file, m := w.restore(archive.Target{Revision: revision})
		equal(t, archivetest.KeysIn(t, file), want)
		facts := must(database.Inspect(file))
		equal(t, []int64{facts.Revision, facts.CompactRevision, m.Keys}, []int64{revision, revision, int64(len(want))})
		at := second(int(revision))
		equal(t, w.resolve(archive.Target{Revision: revision}).Time, at)
		equal(t, w.resolve(archive.Target{Time: at}).Revision, revision)
		if revision > 1 {
			equal(t, w.resolve(archive.Target{Time: at.Add(-1)}).Revision, revision-1)
		}
	}
}

func TestAMergedFileIsTheBaseOfTheNextMerge(t *testing.T) {
	w, random := newWorld(t), rand.New(rand.NewPCG(3, 4))
	file := w.Snapshot()
	w.Grant(archive.Lease{ID: 7, TTL: 60})
	auth := w.SetAuth(2, true, "root")
	at := w.resolve(archive.Target{}).Point
	for range 20 {
		for range random.IntN(5) {
			randomChange(w, random)
		}
		w.Flush()
		p := must(w.a.Continue(t.Context(), at))
		must(w.a.Merge(t.Context(), p, file, file))
		at = p.Point
		equal(t, archivetest.KeysIn(t, file), w.Keys())
		equal(t, len(must(w.a.Continue(t.Context(), at)).Segments), 0)
	}
	equal(t, must(archive.ReadLeases(file)), []archive.Lease{{ID: 7, TTL: 60}})
	equal(t, must(archive.ReadAuth(file)), auth)
	w.Put("lost", "")
	w.Lose()
	w.Flush()
	_, err := w.a.Continue(t.Context(), at)
	refused(t, err, archive.ErrGap, at.Revision)
}

func TestNoLimitOfEtcdAppliesToARevision(t *testing.T) {
	w := newWorld(t)
	w.Snapshot()
	var ops []archivetest.Op
	for i := range 11_000 {
		ops = append(ops, archivetest.Op{Key: fmt.Sprint("/many/", i), Value: strings.Repeat("v", 500)})
	}
	w.Txn(ops...)
	equal(t, len(w.names("archive/a1/log/")), 1) // more than a full segment, but not split
	w.Put("large", strings.Repeat("v", 11<<20))
	w.restores(archive.Target{}, w.Keys())
	w.Delete("/many/")
	w.Flush()
	w.restores(archive.Target{}, w.Keys())
}

func TestTheResultIsASnapshotAsSmallAsItsKeys(t *testing.T) {
	w := newWorld(t)
	w.Snapshot()
	w.Generate(5000, 10, 1024)
	complete := map[archive.Step]bool{}
	w.a.Progress = func(step archive.Step, done, total int64) { complete[step] = done == total }
	file, m := w.restore(archive.Target{})
	data := must(os.ReadFile(file))
	if sum := sha256.Sum256(data[:len(data)-32]); len(data) > 256<<10 || len(data)%512 != 32 || !bytes.HasSuffix(data, sum[:]) {
		t.Errorf("the file has %d bytes, or the wrong checksum", len(data))
	}
	equal(t, m, archive.Merged{Keys: 10, Events: 5000, Bytes: int64(len(data))})
	equal(t, complete, map[archive.Step]bool{archive.StepDownload: true, archive.StepSegments: true, archive.StepWrite: true})
}

// etcdutl raises the revision from that of the last row.
func TestADeletionAtTheTargetStaysTheLastRow(t *testing.T) {
	w := newWorld(t)
	w.Snapshot()
	w.writeUpTo(5)
	w.Delete("")
	w.Flush()
	file, _ := w.restore(archive.Target{})
	check(t, database.Read(file, func(db *database.Reader) error {
		rows := db.NewestFirst()
		rows.Scan()
		equal(t, rows.Row.Revision, int64(6))
		return nil
	}))
}

func TestTheRevisionOfABaseComesFromItsFile(t *testing.T) {
	w := newWorld(t)
	older := w.File()
	w.storeUpTo(5)
	w.Snapshot()
	w.writeUpTo(7)
	w.Put("new", "")
	newer := w.File()
	w.storeUpTo(10)
	out := filepath.Join(t.TempDir(), "out")
	equal(t, must(w.a.Merge(t.Context(), w.resolve(archive.Target{}), newer, out)).Events, int64(2))
	_, err := w.a.Merge(t.Context(), w.resolve(archive.Target{Revision: 7}), newer, out)
	refused(t, err, archive.ErrBeforeStart)
	_, err = w.a.Merge(t.Context(), w.resolve(archive.Target{}), older, out)
	refused(t, err, archive.ErrMissing, 1, 5)
	equal(t, archivetest.KeysIn(t, out), w.Keys()) // the failed merges have left it alone
}

func TestOverlapsThatDifferAreRefused(t *testing.T) {
	w := newWorld(t)
	w.Snapshot()
	changes := w.writeUpTo(10)
	w.Flush()
	changes[3].Rows, changes[5].Rows = []archive.Row{archive.Delete([]byte("x"))}, append(changes[5].Rows, archive.Delete([]byte("x")))
	w.storeAgain(changes[1:7])
	w.refuses(archive.Target{}, archive.ErrDiverged, 4)
}

func TestDamageIsRefusedUnlessAnotherArchiverHasTheRevisions(t *testing.T) {
	w := newWorld(t)
	w.Snapshot()
	w.storeUpTo(5)
	first := w.writeUpTo(10)
	w.replace(w.Flush().Name, []byte("garbage"))
	good := w.storeUpTo(15)
	last := w.writeUpTo(20)
	w.replace(w.Flush().Name, w.read(good.Name))
	w.storeUpTo(25)
	want := w.Keys()
	w.storeUpTo(30)
	w.Snapshot()
	w.refuses(archive.Target{Revision: 25}, archive.ErrDamaged, 5, 30)
	w.refuses(archive.Target{Time: second(7)}, archive.ErrDamaged, 5, 30)
	w.storeAgain(first)
	w.refuses(archive.Target{Revision: 25}, archive.ErrDamaged, 15, 30)
	w.storeAgain(last)
	file, m := w.restore(archive.Target{Revision: 25})
	equal(t, archivetest.KeysIn(t, file), want)
	equal(t, len(m.Skipped), 2)
}

// cutFolder cuts each connection until none are left to cut.
type cutFolder struct {
	store.Folder
	cuts atomic.Int64
}

func (f *cutFolder) Get(ctx context.Context, o store.Object) (io.ReadCloser, error) {
	if f.cuts.Add(-1) >= 0 {
		return io.NopCloser(iotest.ErrReader(store.ErrUnreachable)), nil
	}
	return f.Folder.Get(ctx, o)
}

func TestAnOutageOfTheStoreIsNoDamage(t *testing.T) {
	w := newWorld(t)
	w.Snapshot()
	w.storeUpTo(5)
	p, cut := w.resolve(archive.Target{}), &cutFolder{Folder: w.folder}
	w.a.Folder = cut
	cut.cuts.Store(2)
	check(t, w.a.Check(t.Context(), p))
	cut.cuts.Store(100)
	_, err := w.a.Resolve(t.Context(), archive.Target{})
	for _, err := range []error{err, w.a.Check(t.Context(), p), w.a.Download(t.Context(), p, io.Discard)} {
		if !errors.Is(err, store.ErrUnreachable) || errors.As(err, new(*archive.TargetError)) {
			t.Errorf("got %v", err)
		}
	}
}

func TestEachKeyKeepsItsLeaseAndEachSuchLeaseExists(t *testing.T) {
	const inBase, endedInBase, ended, listed, granted, expired, askedLate, tooNew = 1, 2, 3, 4, 5, 6, -7, 8
	w := newWorld(t)
	w.Grant(archive.Lease{ID: inBase, TTL: 10})
	w.Grant(archive.Lease{ID: endedInBase, TTL: 20})
	w.Txn(archivetest.Op{Key: "a", Lease: inBase})
	w.Flush()
	w.Snapshot()
	w.Grant(archive.Lease{ID: ended, TTL: 30})
	w.Txn(archivetest.Op{Key: "b", Lease: expired})
	w.Grant(archive.Lease{ID: expired, TTL: -1})
	// The list is ahead of the watch: it lacks a lease whose key is not deleted yet.
	check(t, w.Writer.AddLeaseList(w.Now, []archive.Lease{{ID: listed, TTL: 40}}))
	w.Txn(archivetest.Op{Key: "c", Lease: granted}, archivetest.Op{Key: "d", Lease: askedLate})
	w.Grant(archive.Lease{ID: granted, TTL: 50})
	target, want := archive.Target{Revision: w.Revision}, w.Keys()
	w.storeUpTo(10)
	w.Grant(archive.Lease{ID: askedLate, TTL: 70})
	w.Grant(archive.Lease{ID: tooNew, TTL: 80})
	w.Flush()

	file, m := w.restore(target)
	equal(t, archivetest.KeysIn(t, file), want)
	equal(t, must(archive.ReadLeases(file)), []archive.Lease{
		{ID: inBase, TTL: 10}, {ID: listed, TTL: 40}, {ID: granted, TTL: 50}, {ID: expired}, {ID: askedLate, TTL: 70},
	})
	equal(t, m.ExpiredLeases, 1)
}

func TestALeaseEndsWithoutAFullList(t *testing.T) {
	const stays, ofBase, later, grantedAgain, withKey = 1, 2, 3, 4, 5
	w := newWorld(t)
	for _, id := range []int64{stays, ofBase, grantedAgain} {
		w.Grant(archive.Lease{ID: id, TTL: 10})
	}
	w.storeUpTo(3)
	w.Snapshot()
	w.Txn(archivetest.Op{Key: "a", Lease: withKey})
	w.Grant(archive.Lease{ID: later, TTL: 20})
	w.Grant(archive.Lease{ID: withKey, TTL: 20})
	w.storeUpTo(6)
	check(t, w.Writer.AddLeases(w.Now, []archive.Lease{{ID: ofBase}, {ID: later}, {ID: grantedAgain}, {ID: withKey}}...))
	w.storeUpTo(8)
	w.Grant(archive.Lease{ID: grantedAgain, TTL: 30})
	w.storeUpTo(10)
	file, _ := w.restore(archive.Target{})
	equal(t, must(archive.ReadLeases(file)), []archive.Lease{{ID: stays, TTL: 10}, {ID: grantedAgain, TTL: 30}, {ID: withKey, TTL: 20}})
}

func TestUsersAreThoseOfTheTargetEvenWithoutANewRevision(t *testing.T) {
	w := newWorld(t)
	w.SetAuth(2, false, "old")
	states := map[int]archive.Auth{3: w.SetAuth(3, false, "app", "root")}
	w.Snapshot()
	states[4] = w.SetAuth(3, true, "app", "root")
	w.Flush()
	states[5] = w.SetAuth(4, true, "root")
	removal := w.Flush()
	w.storeUpTo(3)
	for at, want := range states {
		for _, revision := range []int64{0, 1} {
			file, _ := w.restore(archive.Target{Time: second(at), Revision: revision})
			equal(t, must(archive.ReadAuth(file)), want)
		}
	}
	w.replace(removal.Name, nil)
	w.refuses(archive.Target{}, archive.ErrDamaged, 1)
}

func TestRotatedKeysOpenTheArchiveTogether(t *testing.T) {
	w, first, next := newWorld(t), newKey(), newKey()
	w.Key = keysOf(next).Current()
	w.Snapshot()
	for i, key := range []encryption.PublicKey{"", keysOf(first).Current(), keysOf(next).Current()} {
		w.Key = key
		s := w.storeUpTo(int64(5 + i))
		equal(t, bytes.HasPrefix(w.read(s.Name), []byte("age-encryption.org/")), key != "")
	}
	equal(t, w.resolve(archive.Target{}).Revision, int64(7)) // needs no key
	w.refuses(archive.Target{}, encryption.ErrNoKey)
	w.a.Keys = keysOf(next)
	w.refuses(archive.Target{}, encryption.ErrNoKey)
	w.a.Keys = keysOf(next + first)
	w.restores(archive.Target{}, w.Keys())
}

// A compaction may have removed some events of its own revision.
func TestASnapshotGivesOnlyTheChangesAfterItsCompaction(t *testing.T) {
	w := newWorld(t)
	w.writeUpTo(5)
	w.Compact()
	want := append(w.writeUpTo(8), w.Delete(""))
	visit := func(c archive.Change) error {
		equal(t, c, archive.Change{Revision: want[0].Revision, Delayed: true, Rows: want[0].Rows})
		want = want[1:]
		return nil
	}
	if revision, err := archive.ReadChanges(w.File(), 4, visit); revision != 9 || !errors.Is(err, archive.ErrCompacted) {
		t.Errorf("got %d, %v", revision, err)
	}
	equal(t, must(archive.ReadChanges(w.File(), 5, visit)), int64(9))
	equal(t, len(want), 0)
}
