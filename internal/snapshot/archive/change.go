package archive

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cozystack/etcd-operator/internal/snapshot/database"
)

// KeyValue mirrors etcd's mvccpb.KeyValue.
type KeyValue struct {
	Key, Value                                  []byte
	CreateRevision, ModRevision, Version, Lease int64
}

// The numbers of the fields in etcd's encoding of a KeyValue.
const (
	fieldKey protowire.Number = iota + 1
	fieldCreateRevision
	fieldModRevision
	fieldVersion
	fieldValue
	fieldLease
)

// Row is one event, with the same bytes as in etcd's database.
type Row struct {
	Deleted bool
	Data    []byte
}

// Put returns the row of a written key.
func Put(kv KeyValue) Row {
	data := appendBytes(make([]byte, 0, len(kv.Key)+len(kv.Value)+48), fieldKey, kv.Key)
	data = appendNumber(data, fieldCreateRevision, kv.CreateRevision)
	data = appendNumber(data, fieldModRevision, kv.ModRevision)
	data = appendNumber(data, fieldVersion, kv.Version)
	data = appendBytes(data, fieldValue, kv.Value)
	return Row{Data: appendNumber(data, fieldLease, kv.Lease)}
}

// Delete returns the row of a deleted key.
func Delete(key []byte) Row { return Row{Deleted: true, Data: appendBytes(nil, fieldKey, key)} }

// Decode parses the row without copying its data. For a deletion, only Key is set.
func (r Row) Decode() (kv KeyValue, err error) {
	m := message{rest: r.Data}
	for m.scan() {
		switch m.field {
		case fieldKey:
			kv.Key = m.text
		case fieldCreateRevision:
			kv.CreateRevision = m.number
		case fieldModRevision:
			kv.ModRevision = m.number
		case fieldVersion:
			kv.Version = m.number
		case fieldValue:
			kv.Value = m.text
		case fieldLease:
			kv.Lease = m.number
		default: // a later etcd may add fields
		}
	}
	return kv, m.err
}

// Change is one whole revision.
type Change struct {
	Revision int64
	// Time is when the archiver saw the change. If Delayed is set, the archiver was catching up, so the change may be much older.
	Time    time.Time
	Delayed bool
	Rows    []Row
}

// check rejects a change that etcd could not have produced.
func (c Change) check() error {
	if len(c.Rows) == 0 {
		return fmt.Errorf("revision %d has no event", c.Revision)
	}
	for _, row := range c.Rows {
		kv, err := row.Decode()
		switch {
		case err != nil:
			return fmt.Errorf("decode an event of revision %d: %w", c.Revision, err)
		case len(kv.Key) == 0:
			return fmt.Errorf("revision %d has an event without a key", c.Revision)
		case !row.Deleted && kv.ModRevision != c.Revision:
			return fmt.Errorf("revision %d has an event of revision %d", c.Revision, kv.ModRevision)
		}
	}
	return nil
}

func (c Change) hasRowsOf(other Change) bool {
	return slices.EqualFunc(c.Rows, other.Rows, func(a, b Row) bool { return a.Deleted == b.Deleted && bytes.Equal(a.Data, b.Data) })
}

// maxEvents limits the events of one revision, to bound the archiver's memory.
const maxEvents = 2_000_000

// ErrCompacted: a snapshot no longer has all events of the requested revisions.
var ErrCompacted = errors.New("etcd has compacted the revisions")

// ReadChanges visits the changes after a revision in a snapshot file, oldest first. They are Delayed, have no Time, and are valid only
// during the visit. It returns the revision of the file, also with ErrCompacted.
func ReadChanges(file string, after int64, visit func(Change) error) (revision int64, err error) {
	err = database.Read(file, func(db *database.Reader) error {
		revision = db.Revision
		if after < db.Compacted {
			return fmt.Errorf("read the changes after revision %d: %w up to %d", after, ErrCompacted, db.Compacted)
		}
		rows := db.After(after)
		for more := rows.Scan(); more; {
			c := Change{Revision: rows.Row.Revision, Delayed: true}
			for ; more && rows.Row.Revision == c.Revision; more = rows.Scan() {
				if len(c.Rows) == maxEvents {
					return fmt.Errorf("%w: revision %d has more than %d events", ErrTooLarge, c.Revision, maxEvents)
				}
				c.Rows = append(c.Rows, Row{rows.Row.Deleted, rows.Row.Data})
			}
			if rows.Err != nil {
				break
			}
			if err := visit(c); err != nil {
				return err
			}
		}
		return rows.Err
	})
	return revision, err
}
