package archive_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"filippo.io/age"
	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
)

var start = time.Date(2026, 12, 27, 9, 0, 0, 0, time.UTC)

func second(n int) time.Time { return start.Add(time.Duration(n) * time.Second) }

// world is an archive with the timeline a1. Unless a test moves the clock, revision N is written at second N.
type world struct {
	*archivetest.Source
	t      *testing.T
	folder *storetest.Memory
	a      archive.Archive
}

func newWorld(t *testing.T) *world {
	folder := &storetest.Memory{}
	return &world{archivetest.New(t, folder, archive.Timeline{ID: "a1", Start: second(1)}), t, folder, archive.Archive{Folder: folder}}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func equal(t testing.TB, got, want any) {
	t.Helper()
	if reflect.DeepEqual(got, want) { // much faster for large values
		return
	}
	if diff := gocmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		t.Fatalf("(-want +got):\n%.3000s", diff)
	}
}

// refused checks the cause of an error, and the revisions that it offers.
func refused(t *testing.T, err, cause error, nearest ...int64) {
	t.Helper()
	var e *archive.TargetError
	if !errors.As(err, &e) || !errors.Is(err, cause) {
		t.Fatalf("got %v, want: %v", err, cause)
	}
	t.Log(err)
	var got []int64
	for _, p := range e.Nearest {
		got = append(got, p.Revision)
	}
	equal(t, got, nearest)
}

// writeUpTo writes keys up to a revision.
func (w *world) writeUpTo(revision int64) (all []archive.Change) {
	for w.Revision < revision {
		all = append(all, w.Put(fmt.Sprint("k", w.Revision%4), fmt.Sprint(w.Revision)))
	}
	return all
}

func (w *world) storeUpTo(revision int64) archive.Segment {
	w.writeUpTo(revision)
	return w.Flush()
}

// storeAgain stores changes as another archiver.
func (w *world) storeAgain(changes []archive.Change) {
	other := archive.NewWriter(archive.Point{Timeline: "a1", Revision: changes[0].Revision - 1}, "b")
	for _, c := range changes {
		check(w.t, other.Add(c))
	}
	s, data, err := other.Seal(changes[0].Time, w.Key)
	check(w.t, err)
	w.replace(s.Name, data)
}

func (w *world) remove(name string) { check(w.t, w.folder.Delete(w.t.Context(), name)) }

func (w *world) replace(name string, data []byte) {
	w.remove(name)
	check(w.t, w.folder.Put(w.t.Context(), name, data))
}

func (w *world) read(name string) []byte {
	return must(io.ReadAll(must(w.folder.Get(w.t.Context(), store.Object{Name: name}))))
}

func (w *world) names(prefix string) (all []string) {
	for o := range w.folder.List(w.t.Context(), store.Listing{Prefix: prefix}) { //nolint:errcheck // in memory
		all = append(all, o.Name)
	}
	return all
}

func (w *world) resolve(target archive.Target) archive.Plan {
	w.t.Helper()
	p, err := w.a.Resolve(w.t.Context(), target)
	check(w.t, err)
	return p
}

// tryRestore does all that a restore does.
func (w *world) tryRestore(target archive.Target) (file string, m archive.Merged, err error) {
	p, err := w.a.Resolve(w.t.Context(), target)
	if err != nil {
		return "", m, err
	}
	var base bytes.Buffer
	if err := w.a.Download(w.t.Context(), p, &base); err != nil {
		return "", m, err
	}
	file = filepath.Join(w.t.TempDir(), "merged.db")
	check(w.t, os.WriteFile(file, base.Bytes(), 0o600))
	m, err = w.a.Merge(w.t.Context(), p, file, file)
	equal(w.t, fmt.Sprint(w.a.Check(w.t.Context(), p)), fmt.Sprint(err))
	equal(w.t, must(filepath.Glob(file+"*")), []string{file})
	return file, m, err
}

func (w *world) restore(target archive.Target) (string, archive.Merged) {
	w.t.Helper()
	file, m, err := w.tryRestore(target)
	check(w.t, err)
	return file, m
}

func (w *world) restores(target archive.Target, want []archive.KeyValue) {
	w.t.Helper()
	file, _ := w.restore(target)
	equal(w.t, archivetest.KeysIn(w.t, file), want)
}

// refuses also restores each point that the error offers.
func (w *world) refuses(target archive.Target, cause error, nearest ...int64) {
	w.t.Helper()
	_, _, err := w.tryRestore(target)
	refused(w.t, err, cause, nearest...)
	e, _ := errors.AsType[*archive.TargetError](err)
	for _, p := range e.Nearest {
		w.restore(archive.Target{Timeline: p.Timeline, Revision: p.Revision})
		w.restore(archive.Target{Timeline: p.Timeline, Time: p.Time})
	}
}

func newKey() string { return must(age.GenerateHybridIdentity()).String() + "\n" }

func keysOf(text string) encryption.Keys { return must(encryption.ParseKeys([]byte(text))) }
