package archive_test

import (
	"errors"
	"testing"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive/archivetest"
)

func TestTheProofFindsEachDifference(t *testing.T) {
	type ops = []archivetest.Op
	history := func(middle ops) (w *world, base string) {
		w = newWorld(t)
		w.Put("oldest", "")
		w.writeUpTo(8)
		base = w.Snapshot()
		w.Txn(middle...)
		w.writeUpTo(11)
		w.Delete("k1")
		w.Flush()
		return w, base
	}
	put, remove := archivetest.Op{Key: "a", Value: "1"}, archivetest.Op{Key: "oldest", Delete: true}
	w, base := history(ops{put, remove})
	p := must(w.a.PlanProof(t.Context(), "a1", w.Revision))
	check(t, w.a.Prove(t.Context(), p, base, w.File()))
	w.Compact()
	check(t, w.a.Prove(t.Context(), p, base, w.File()))
	for name, truth := range map[string]ops{
		"another value": {{Key: "a", Value: "2"}, remove}, "another lease": {{Key: "a", Value: "1", Lease: 1}, remove},
		"a lost write": {put, remove, {Key: "b"}}, "a lost deletion": {put, remove, {Key: "k3", Delete: true}}, "a false deletion": {put},
	} {
		cluster, _ := history(truth)
		if err := w.a.Prove(t.Context(), p, base, cluster.File()); !errors.Is(err, archive.ErrMismatch) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestAGapLeavesNothingToProveButAMissingSegmentFails(t *testing.T) {
	w := newWorld(t)
	expect := func(want error) {
		t.Helper()
		w.Snapshot()
		if _, err := w.a.PlanProof(t.Context(), "a1", w.Revision); !errors.Is(err, want) {
			t.Errorf("got %v, want: %v", err, want)
		}
	}
	w.storeUpTo(3)
	expect(archive.ErrNothingToProve)
	w.writeUpTo(5)
	expect(archive.ErrAfterEnd)
	w.Lose()
	w.Flush()
	expect(archive.ErrNothingToProve)
	w.remove(w.storeUpTo(7).Name)
	w.storeUpTo(9)
	expect(archive.ErrMissing)
}
