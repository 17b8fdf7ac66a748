package database

import (
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"iter"
	"os"

	"go.etcd.io/bbolt"
)

// Content is what a new snapshot contains.
type Content struct {
	// Rows are batches of rows, oldest first. Only one batch is in memory at a time.
	Rows         iter.Seq2[[]Row, error]
	OtherBuckets map[string][]Entry
	// Compacted is recorded as the last compaction, unless it is 0.
	Compacted int64
}

// WriteSnapshot replaces the file at path by a database and its checksum, and returns the size of both.
func WriteSnapshot(path string, c Content) (int64, error) {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: lockTimeout, NoSync: true, NoGrowSync: true})
	if err != nil {
		return 0, err
	}
	size, err := c.fill(db)
	if err := errors.Join(err, db.Close()); err != nil {
		return 0, err
	}
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return 0, err
	}
	return size + sha256.Size, errors.Join(appendChecksum(file, size), file.Close())
}

// WriteEmpty replaces the file at path by a snapshot without keys, users and leases.
func WriteEmpty(path string) error {
	buckets := map[string][]Entry{}
	for _, name := range []string{"meta", "cluster", "members", "members_removed", "lease", "alarm", "auth", "authUsers", "authRoles"} {
		buckets[name] = nil
	}
	_, err := WriteSnapshot(path, Content{OtherBuckets: buckets, Rows: func(func([]Row, error) bool) {}})
	return err
}

func (c Content) fill(db *bbolt.DB) (size int64, err error) {
	if err := db.Update(c.createBuckets); err != nil {
		return 0, err
	}
	for rows, err := range c.Rows {
		if err != nil {
			return 0, err
		}
		if err := db.Update(func(tx *bbolt.Tx) error { return appendRows(tx.Bucket(bucketKey), rows) }); err != nil {
			return 0, err
		}
	}
	err = db.View(func(tx *bbolt.Tx) error {
		size = tx.Size()
		return nil
	})
	return size, err
}

func (c Content) createBuckets(tx *bbolt.Tx) error {
	for name, entries := range c.OtherBuckets {
		if err := putEntries(tx, []byte(name), entries...); err != nil {
			return err
		}
	}
	if err := putEntries(tx, bucketKey); err != nil || c.Compacted == 0 {
		return err
	}
	at := Row{Revision: c.Compacted}.appendKey(nil)
	return putEntries(tx, bucketMeta, Entry{scheduled, at}, Entry{finished, at})
}

func putEntries(tx *bbolt.Tx, name []byte, entries ...Entry) error {
	bucket, err := tx.CreateBucketIfNotExists(name)
	for i := 0; i < len(entries) && err == nil; i++ {
		err = bucket.Put(entries[i].Key, entries[i].Value)
	}
	return err
}

func appendRows(bucket *bbolt.Bucket, rows []Row) error {
	bucket.FillPercent = 1 // etcd never inserts a row between two others
	for _, row := range rows {
		if err := bucket.Put(row.appendKey(make([]byte, 0, revisionBytes+1)), row.Data); err != nil {
			return err
		}
	}
	return nil
}

// appendChecksum replaces the space that bbolt has reserved after the database by the checksum.
func appendChecksum(file *os.File, size int64) error {
	if err := file.Truncate(size); err != nil {
		return err
	}
	sum := sha256.New()
	if _, err := io.Copy(sum, file); err != nil {
		return err
	}
	if _, err := file.Write(sum.Sum(nil)); err != nil {
		return err
	}
	return file.Sync()
}
