package archive

import (
	"context"
	"errors"
	"slices"

	"github.com/cozystack/etcd-operator/internal/cmd/plugin/ui"
	"github.com/cozystack/etcd-operator/internal/etcd"
)

// writeResult says what has become of the edits.
type writeResult struct {
	written int
	refused groups
}

func (w *writeResult) add(e etcd.Edit, refusal error) {
	f := tooLarge
	switch {
	case refusal == nil:
		w.written++
		return
	case errors.Is(refusal, etcd.ErrKeyChanged):
		f = changedSince
	case errors.Is(refusal, etcd.ErrLeaseNotFound):
		f = leaseGone
	}
	w.refused[f] = append(w.refused[f], e)
}

// writeEdits makes the pending edits. Deletions come last, so that an interruption leaves too many keys and not too few.
func (r *keyRestore) writeEdits(ctx context.Context, editor etcd.KeyEditor, d *difference) (result writeResult, err error) {
	progress := ui.NewProgress(r.ErrOut)
	defer progress.End()
	edits := d.pending()
	count := progress.Count("Changing keys", r.Clock.Now)
	w := etcd.KeyWriter{Editor: editor, MissingLeases: map[int64]int64{}, Report: func(e etcd.Edit, refusal error) {
		result.add(e, refusal)
		count(int64(result.written), int64(len(edits)))
	}}
	for _, e := range edits {
		if e.Lease != 0 && !d.liveLeases[e.Lease] {
			w.MissingLeases[e.Lease] = r.archived.ttls[e.Lease]
		}
	}
	puts := len(edits) - len(d.groups[deleted])
	for _, part := range [][]etcd.Edit{edits[:puts], edits[puts:]} {
		for _, e := range part {
			if w.Add(ctx, e) != nil {
				break
			}
		}
		if err = w.Flush(ctx); err != nil {
			break
		}
	}
	for _, refused := range result.refused {
		slices.SortFunc(refused, func(a, b etcd.Edit) int { return slices.Compare(a.Key, b.Key) })
	}
	return result, err
}
