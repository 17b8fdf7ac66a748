package archive

import (
	"bytes"
	"context"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/cozystack/etcd-operator/internal/snapshot/database"
)

// compactor receives rows newest first, and keeps those that would survive a compaction at target: the newest row of each live key.
type compactor struct {
	target int64
	seeds  [2]maphash.Seed
	seen   map[[2]uint64]struct{} // 128-bit key hashes, so collisions are negligible
}

func newCompactor(target int64) *compactor {
	return &compactor{target: target, seeds: [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}, seen: map[[2]uint64]struct{}{}}
}

func (s *compactor) filter(row database.Row) (kv KeyValue, keep bool, err error) {
	if kv, err = (Row{Data: row.Data}).Decode(); err != nil {
		return kv, false, fmt.Errorf("%w: decode an event of revision %d: %w", database.ErrDamaged, row.Revision, err)
	}
	hash := [2]uint64{maphash.Bytes(s.seeds[0], kv.Key), maphash.Bytes(s.seeds[1], kv.Key)}
	_, isReplaced := s.seen[hash]
	switch {
	case kv.Version == 1 && row.Revision != s.target:
		// This row creates the key, so the previous row can only be a deletion. Forgetting the key bounds seen to keys that coexisted.
		delete(s.seen, hash)
	case !isReplaced:
		s.seen[hash] = struct{}{}
	}
	// Deletions at the target stay, because etcdutl takes the revision from the last row.
	return kv, !isReplaced && (!row.Deleted || row.Revision == s.target), nil
}

// isKey reports whether clients see a kept row. etcdutl raises the revision with a row that has no key.
func isKey(row database.Row, kv KeyValue) bool { return !row.Deleted && len(kv.Key) > 0 }

// state holds the leases, users and counters at the restore target.
type state struct {
	leases       []Lease
	auth         Auth
	keys, events int64
	skipped      []string
}

// stateReader accumulates a state from the segments and the base.
type stateReader struct {
	state
	plan      Plan
	base      Point
	compactor *compactor
	tracker   *leaseTracker
	visit     func(database.Row, KeyValue) error
}

// limitRows wraps visit, and fails once the rows exceed the size limit. Small segments can decompress to a lot of data.
func (a Archive) limitRows(p Plan, visit func(database.Row, KeyValue) error) func(database.Row, KeyValue) error {
	var sum int64
	return func(row database.Row, kv KeyValue) error {
		sum += int64(len(row.Data))
		if sum > a.maxBytes() {
			return a.overLimit(p.String())
		}
		return visit(row, kv)
	}
}

// readState visits the rows at the point of a plan, newest first. It takes the revision of the base from the file, not from its name.
func (a Archive) readState(ctx context.Context, p Plan, db *database.Reader, visit func(database.Row, KeyValue) error) (state, error) {
	if db.Revision > p.Revision {
		return state{}, targetErrorf(ErrBeforeStart, "the snapshot has revision %d, which is after the target %d", db.Revision, p.Revision)
	}
	s := stateReader{
		auth: authOf(db), plan: p, base: Point{Timeline: p.Timeline, Revision: db.Revision, Time: p.Base.Time},
		compactor: newCompactor(p.Revision), tracker: newLeaseTracker(), visit: a.limitRows(p, visit),
	}
	r := reverseReplay{base: s.base, target: p.Revision, onChange: s.addChange, onSample: s.addSample}
	if err := r.run(ctx, a, p.Segments); err != nil {
		return state{}, err
	}
	for _, l := range r.unusable {
		s.skipped = append(s.skipped, l.Name)
	}
	if err := s.addBase(ctx, a, db); err != nil {
		return state{}, err
	}
	ofBase, err := leasesOf(db)
	s.leases = s.tracker.result(ofBase)
	return s.state, err
}

func (s *stateReader) addChange(c Change) error {
	s.events += int64(len(c.Rows))
	for i, row := range slices.Backward(c.Rows) {
		if err := s.addRow(database.Row{Revision: c.Revision, Index: int64(i), Deleted: row.Deleted, Data: row.Data}); err != nil {
			return err
		}
	}
	return nil
}

func (s *stateReader) addBase(ctx context.Context, a Archive, db *database.Reader) error {
	var done, nextReport int64
	rows := db.NewestFirst()
	for rows.Scan() {
		done += int64(len(rows.Row.Data))
		if done >= nextReport {
			nextReport = done + batchBytes
			a.report(StepBase, done, 0)
			if err := ctx.Err(); err != nil {
				return err
			}
		}
		if err := s.addRow(rows.Row); err != nil {
			return err
		}
	}
	return rows.Err
}

func (s *stateReader) addRow(row database.Row) error {
	kv, keep, err := s.compactor.filter(row)
	if !keep {
		return err
	}
	if isKey(row, kv) {
		s.keys++
	}
	if kv.Lease != 0 {
		s.tracker.used[kv.Lease] = true
	}
	return s.visit(row, kv)
}

func (s *stateReader) addSample(found sample) {
	until := s.plan.SampledUntil
	isAfterTime := !until.IsZero() && found.time.After(until)
	isTooNew := found.revision > s.plan.Revision || isAfterTime
	if !isTooNew && found.auth.isNewerThan(s.auth) {
		s.auth = found.auth
	}
	if isTooNew || comparePoints(Point{Revision: found.revision, Time: found.time}, s.base) < 0 {
		s.tracker.addOutside(found)
	} else {
		s.tracker.add(found)
	}
}

// ReadKeys returns the selected keys at the point of a plan, sorted, and all leases. base is the file of the plan's snapshot.
func (a Archive) ReadKeys(
	ctx context.Context, p Plan, base string, selects func(key []byte) bool,
) (keys []KeyValue, leases []Lease, err error) {
	err = database.Read(base, func(db *database.Reader) error {
		s, err := a.readState(ctx, p, db, func(row database.Row, kv KeyValue) error {
			if isKey(row, kv) && selects(kv.Key) {
				kv.Key = bytes.Clone(kv.Key)
				kv.Value = bytes.Clone(kv.Value)
				keys = append(keys, kv)
			}
			return nil
		})
		leases = s.leases
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	slices.SortFunc(keys, func(x, y KeyValue) int { return bytes.Compare(x.Key, y.Key) })
	return keys, leases, nil
}
