package archive

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"os"

	"github.com/cozystack/etcd-operator/internal/snapshot/database"
)

// Merged describes the result of a merge.
type Merged struct {
	Keys   int64
	Events int64 // taken from segments
	Bytes  int64 // of the file
	Leases int
	// ExpiredLeases expired before the archiver could query their TTL. etcd gives them its minimum TTL.
	ExpiredLeases int
	// Skipped names unreadable segments that no key depended on.
	Skipped []string
}

// Merge replays a plan, and writes a snapshot compacted at the plan's revision to out. base is the downloaded base snapshot, or the result
// of an earlier merge, and may be the same file as out. out is replaced atomically.
//
// Memory grows with the number of keys, not events. The directory of out needs little more free space than the result.
func (a Archive) Merge(ctx context.Context, p Plan, base, out string) (Merged, error) {
	rows, err := newStack(out + ".rows")
	if err != nil {
		return Merged{}, err
	}
	defer rows.remove()
	var s state
	content := database.Content{Compacted: p.Revision, Rows: a.drain(ctx, rows)}
	err = database.Read(base, func(db *database.Reader) (err error) {
		content.OtherBuckets = db.OtherBuckets()
		s, err = a.readState(ctx, p, db, func(row database.Row, _ KeyValue) error { return rows.push(row) })
		return err
	})
	if err != nil {
		return Merged{}, err
	}
	s.replaceIn(content.OtherBuckets)
	m, temporary := s.summary(), out+".merging"
	defer func() { _ = os.Remove(temporary) }()
	if m.Bytes, err = database.WriteSnapshot(temporary, content); err != nil {
		return Merged{}, fmt.Errorf("write the merged database: %w", err)
	}
	return m, os.Rename(temporary, out)
}

func (s state) replaceIn(buckets map[string][]database.Entry) {
	for _, name := range authBuckets {
		buckets[name] = s.auth[name]
	}
	leases := make([]database.Entry, len(s.leases))
	for i, l := range s.leases {
		leases[i] = l.Entry()
	}
	buckets[leaseBucket] = leases
}

func (s state) summary() Merged {
	m := Merged{Keys: s.keys, Events: s.events, Leases: len(s.leases), Skipped: s.skipped}
	for _, l := range s.leases {
		if l.TTL <= 0 {
			m.ExpiredLeases++
		}
	}
	return m
}

func (a Archive) drain(ctx context.Context, rows *stack) iter.Seq2[[]database.Row, error] {
	return func(yield func([]database.Row, error) bool) {
		for total := rows.size(); rows.size() > 0; {
			batch, err := rows.pop()
			if !yield(batch, cmp.Or(err, ctx.Err())) {
				return
			}
			a.report(StepWrite, total-rows.size(), total)
		}
	}
}
