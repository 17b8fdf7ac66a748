package database

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"go.etcd.io/bbolt"
)

// Row is one entry of etcd's MVCC bucket "key": a put or a deletion of one key.
type Row struct {
	Revision int64
	Index    int64 // sub revision
	Deleted  bool
	Data     []byte // the key-value pair in etcd's encoding
}

// appendKey appends the key under which etcd stores the row.
func (r Row) appendKey(to []byte) []byte {
	to = append(binary.BigEndian.AppendUint64(to, uint64(r.Revision)), '_')
	to = binary.BigEndian.AppendUint64(to, uint64(r.Index))
	if r.Deleted {
		return append(to, tombstone)
	}
	return to
}

// Entry is a key and its value in a bucket without revisions, such as the lease bucket.
type Entry struct{ Key, Value []byte }

// Reader reads an open database.
type Reader struct {
	Revision int64
	// Compacted is the revision of the last compaction that has begun. Only later revisions have all their rows.
	Compacted int64

	tx    *bbolt.Tx
	pages *pages
}

// Read opens the database at path, calls use, and returns use's error. Row data is only valid until use returns.
func Read(path string, use func(*Reader) error) error {
	var failed error
	_, err := openAndRead(func() (*os.File, error) { return os.Open(path) }, func(tx *bbolt.Tx, file *os.File) (Facts, error) {
		facts, err := readHeader(tx)
		if err == nil {
			done, begun := compactions(tx)
			failed = use(&Reader{Revision: facts.Revision, Compacted: max(done, begun), tx: tx, pages: newPages(tx, file)})
		}
		return facts, err
	})
	return errors.Join(err, failed)
}

// Entries returns a copy of a bucket. A missing bucket is empty.
func (r *Reader) Entries(bucket string) (all []Entry) {
	found := r.tx.Bucket([]byte(bucket))
	if found == nil {
		return nil
	}
	ahead := r.pages.readAheadIn(found)
	cursor := found.Cursor()
	for key, value := cursor.First(); key != nil; key, value = cursor.Next() {
		ahead.reach(key)
		all = append(all, Entry{bytes.Clone(key), bytes.Clone(value)})
	}
	return all
}

// OtherBuckets returns a copy of all buckets except the MVCC bucket "key".
func (r *Reader) OtherBuckets() map[string][]Entry {
	all := map[string][]Entry{}
	cursor := r.tx.Cursor()
	for name, _ := cursor.First(); name != nil; name, _ = cursor.Next() {
		if !bytes.Equal(name, bucketKey) {
			all[string(name)] = r.Entries(string(name))
		}
	}
	return all
}

// Scanner returns one row after the other.
type Scanner struct {
	Row Row   // set by Scan
	Err error // why Scan has stopped early

	key, value []byte
	step       func() (key, value []byte)
	pages      *pages
}

// After scans the rows after a revision, oldest first.
func (r *Reader) After(revision int64) *Scanner {
	cursor := r.tx.Bucket(bucketKey).Cursor()
	key, value := cursor.Seek(Row{Revision: revision + 1}.appendKey(nil))
	return &Scanner{key: key, value: value, step: cursor.Next, pages: r.pages}
}

// NewestFirst scans all rows backwards.
func (r *Reader) NewestFirst() *Scanner {
	cursor := r.tx.Bucket(bucketKey).Cursor()
	key, value := cursor.Last()
	return &Scanner{key: key, value: value, step: cursor.Prev, pages: r.pages}
}

// Scan moves to the next row. It returns false at the end.
func (s *Scanner) Scan() bool {
	if s.key == nil {
		return false
	}
	s.pages.readRow(s.key, s.value)
	revision, err := parseRevision(s.key)
	if err != nil {
		s.Err = fmt.Errorf("%w: %w", ErrDamaged, err)
		return false
	}
	s.Row = Row{Revision: revision, Index: int64(binary.BigEndian.Uint64(s.key[9:])), Deleted: isTombstone(s.key), Data: s.value}
	s.key, s.value = s.step()
	return true
}
