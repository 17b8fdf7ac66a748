package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/snapshot/database"
)

var (
	// ErrNothingToProve: the snapshot is the first of its timeline, or the first after a gap.
	ErrNothingToProve = errors.New("there is no earlier snapshot to replay from")
	// ErrMismatch: the archive would restore other data than the cluster had.
	ErrMismatch = errors.New("the archive differs from the snapshot")
)

// PlanProof returns the plan that replays the archive from the previous snapshot up to revision. It returns ErrAfterEnd until the
// archiver has stored that revision.
func (a Archive) PlanProof(ctx context.Context, timeline string, revision int64) (Plan, error) {
	bases, err := a.Bases(ctx, timeline)
	if err != nil {
		return Plan{}, err
	}
	last, _, err := a.LastSegment(ctx, timeline)
	if err != nil {
		return Plan{}, err
	}
	earlier := slices.DeleteFunc(bases, func(b Base) bool { return b.Revision >= revision })
	if len(earlier) == 0 {
		return Plan{}, ErrNothingToProve
	}
	if last.Last < revision {
		return Plan{}, targetErrorf(ErrAfterEnd, "the segments reach revision %d, and the snapshot has %d", last.Last, revision)
	}
	summary := TimelineSummary{ID: timeline, Bases: earlier, End: last.Point()}
	p, err := a.resolveIn(ctx, summary, Target{Revision: revision})
	if errors.Is(err, ErrGap) {
		return Plan{}, fmt.Errorf("%w: a gap lies between them", ErrNothingToProve)
	}
	return p, err
}

// Prove checks that replaying p on the snapshot file base reproduces the snapshot file next: the same keys, values, revisions, versions
// and lease IDs. Its errors name revisions but no keys, because they appear in a status.
func (a Archive) Prove(ctx context.Context, p Plan, base, next string) error {
	return database.Read(next, func(wanted *database.Reader) error {
		if wanted.Revision != p.Revision {
			return fmt.Errorf("%w: the snapshot has revision %d instead of %d", ErrMismatch, wanted.Revision, p.Revision)
		}
		keys := keyScanner{wanted.NewestFirst(), newCompactor(p.Revision)}
		err := database.Read(base, func(db *database.Reader) error {
			_, err := a.readState(ctx, p, db, func(row database.Row, kv KeyValue) error {
				if !isKey(row, kv) {
					return nil
				}
				return keys.expect(row)
			})
			return err
		})
		if err != nil {
			return err
		}
		return keys.expect(database.Row{}) // the snapshot must have no keys left
	})
}

// keyScanner yields the live keys of a snapshot, newest first. At the end, it yields the zero Row.
type keyScanner struct {
	rows      *database.Scanner
	compactor *compactor
}

func (k keyScanner) next() (database.Row, error) {
	for k.rows.Scan() {
		kv, keep, err := k.compactor.filter(k.rows.Row)
		isLive := keep && isKey(k.rows.Row, kv)
		if err != nil || isLive {
			return k.rows.Row, err
		}
	}
	return database.Row{}, k.rows.Err
}

func (k keyScanner) expect(fromArchive database.Row) error {
	switch fromSnapshot, err := k.next(); {
	case err != nil:
		return err
	case fromSnapshot.Revision > fromArchive.Revision:
		return fmt.Errorf("%w: only the snapshot has a key that was written at revision %d", ErrMismatch, fromSnapshot.Revision)
	case fromSnapshot.Revision < fromArchive.Revision:
		return fmt.Errorf("%w: only the archive has a key that was written at revision %d", ErrMismatch, fromArchive.Revision)
	case fromSnapshot.Index != fromArchive.Index || !bytes.Equal(fromSnapshot.Data, fromArchive.Data):
		return fmt.Errorf("%w in a key that was written at revision %d", ErrMismatch, fromSnapshot.Revision)
	}
	return nil
}
