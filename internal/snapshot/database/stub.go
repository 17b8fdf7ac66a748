package database

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"go.etcd.io/bbolt"
)

// A restore changes very little in a database, but etcdutl copies the file and reads it about ten times. So etcdutl gets a stub: all
// small buckets, and the last row of the bucket "key". One transaction then applies its changes to the real file:
//
//	database       key: 2 3 … 900              members: a b c
//	stub           key:       900              members: a b c
//	restored stub  key:       900 1000000900   members: d
//	result         key: 2 3 … 900 1000000900   members: d

var errOtherRows = errors.New("the restored stub does not continue the rows of the database")

// WriteStub writes the stub of a database as a snapshot. The file is complete or does not exist.
func WriteStub(path, stub string) error {
	rows, buckets, err := readEnd(path, 1)
	if err != nil {
		return err
	}
	content := Content{OtherBuckets: buckets, Rows: func(yield func([]Row, error) bool) { yield(rows, nil) }}
	if _, err := WriteSnapshot(stub+".tmp", content); err != nil {
		return fmt.Errorf("write the stub: %w", err)
	}
	return os.Rename(stub+".tmp", stub)
}

// ApplyStub changes a database as etcdutl has changed its stub. Repeating that changes nothing. A snapshot loses its checksum.
func ApplyStub(path, restoredStub string) error {
	restored, buckets, errStub := readEnd(restoredStub, 3)
	end, current, errDatabase := readEnd(path, 2)
	if err := errors.Join(errStub, errDatabase); err != nil {
		return err
	}
	if !continues(restored, end) {
		return errOtherRows
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	const sector = 512 // each page size is a multiple of it, and the checksum is shorter
	if err := os.Truncate(path, info.Size()/sector*sector); err != nil {
		return err
	}
	// To write, bbolt checks the whole tree and stores its freelist. etcd's next start then skips that work.
	return update(path, func(tx *bbolt.Tx) error {
		return errors.Join(replaceOtherBuckets(tx, current, buckets), appendRows(tx.Bucket(bucketKey), restored))
	})
}

// continues reports whether a restored stub has the last row of the database, and at most the row that raises the revision. After an
// earlier attempt, the database has that row too. Both lists begin with the newest row.
func continues(restored, end []Row) bool {
	isSame := func(a, b Row) bool {
		return bytes.Equal(a.appendKey(nil), b.appendKey(nil)) && bytes.Equal(a.Data, b.Data)
	}
	last := end[:min(1, len(end))]
	hasBump := len(restored) > 0 && len(restored[0].Data) == 0
	return slices.EqualFunc(restored, last, isSame) ||
		slices.EqualFunc(restored, end, isSame) ||
		(hasBump && slices.EqualFunc(restored[1:], last, isSame))
}

// readEnd returns the last rows, newest first, and all other buckets.
func readEnd(path string, count int) (rows []Row, buckets map[string][]Entry, err error) {
	err = Read(path, func(r *Reader) error {
		buckets = r.OtherBuckets()
		scanner := r.NewestFirst()
		for len(rows) < count && scanner.Scan() {
			row := scanner.Row
			row.Data = bytes.Clone(row.Data)
			rows = append(rows, row)
		}
		return scanner.Err
	})
	return rows, buckets, err
}

// replaceOtherBuckets gives all buckets but "key" the desired content. It leaves equal ones alone, because the leases may be many.
func replaceOtherBuckets(tx *bbolt.Tx, current, desired map[string][]Entry) error {
	isSame := func(a, b Entry) bool { return bytes.Equal(a.Key, b.Key) && bytes.Equal(a.Value, b.Value) }
	missing := maps.Clone(desired)
	for name, entries := range current {
		if wanted, ok := desired[name]; ok && slices.EqualFunc(entries, wanted, isSame) {
			delete(missing, name)
		} else if err := tx.DeleteBucket([]byte(name)); err != nil {
			return err
		}
	}
	return Content{OtherBuckets: missing}.createBuckets(tx)
}
