package archive_test

import (
	"context"
	"errors"
	"io"
	"iter"
	"strings"
	"testing"

	. "github.com/onsi/gomega"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// coldFolder gives the objects with an ending a cold storage class.
type coldFolder struct {
	store.Folder
	ending     string
	isReadable bool
}

func (c coldFolder) List(ctx context.Context, l store.Listing) iter.Seq2[store.Object, error] {
	return func(yield func(store.Object, error) bool) {
		c.Folder.List(ctx, l)(func(o store.Object, err error) bool {
			o.MayBeCold = strings.HasSuffix(o.Name, c.ending)
			return yield(o, err)
		})
	}
}

func (c coldFolder) Get(ctx context.Context, o store.Object) (io.ReadCloser, error) {
	if strings.HasSuffix(o.Name, c.ending) && !c.isReadable {
		return nil, store.ErrCold
	}
	return c.Folder.Get(ctx, o)
}

func TestPointsThatNeedAColdObjectAreNotOffered(t *testing.T) {
	w := newWorld(t)
	w.Snapshot()
	w.storeUpTo(30)
	reachesTheEnd := ContainElement(HaveField("To.Revision", BeEquivalentTo(30)))
	for _, ending := range []string{".db", ".seg.zst"} {
		g, a := NewWithT(t), archive.Archive{Folder: coldFolder{w.a.Folder, ending, false}}
		history := must(a.History(t.Context(), "a1"))
		g.Expect(history.Windows).NotTo(reachesTheEnd)
		g.Expect(history.Obstacles).To(ConsistOf(ContainSubstring("cold storage class")))
		_, err := a.Resolve(t.Context(), archive.Target{})
		g.Expect(err).To(MatchError(store.ErrCold))

		a.Folder = coldFolder{w.a.Folder, ending, true}
		g.Expect(must(a.History(t.Context(), "a1")).Windows).To(reachesTheEnd)
		must(a.Resolve(t.Context(), archive.Target{}))
	}
}

func TestPruningReportsAColdRecord(t *testing.T) {
	w := newEmptyWorld(t)
	w.live(archive.Timeline{ID: "a", Name: "demo", UID: "production", Start: second(0)}, 10, 6000)
	cold := archive.Archive{Folder: coldFolder{w.a.Folder, "timeline.json", false}}
	_, err := cold.PruneFor(t.Context(), task.ArchiveSettings{Cluster: "demo", ClusterUID: "production", Timelines: []string{"a"}})
	equal(t, errors.Is(err, store.ErrCold), true)
}
