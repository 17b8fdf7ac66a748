package launcher

import (
	"encoding/binary"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"go.etcd.io/bbolt"
)

var errBadDatabase = errors.New("the file is not an intact etcd database")

// lastRevision returns the revision of the last row in etcd's database, or 0 without rows. etcdutl adds its bump to that revision. This
// function reads a few pages, whereas "etcdutl snapshot status" reads gigabytes and keeps all keys in memory.
// bbolt never returns from a cycle of pages, so use it only on files that the agent has opened already.
func lastRevision(path string) (revision int64, err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true)) // bbolt maps the file, and a truncated one would cause SIGBUS
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%w: %v", errBadDatabase, cause)
		}
	}()
	db, err := bbolt.Open(path, 0, &bbolt.Options{ReadOnly: true, Timeout: time.Second})
	if err != nil {
		return 0, fmt.Errorf("open the database: %w", err)
	}
	defer func() { _ = db.Close() }()
	err = db.View(func(tx *bbolt.Tx) error {
		rows := tx.Bucket([]byte("key"))
		if rows == nil {
			return errBadDatabase
		}
		if key, _ := rows.Cursor().Last(); key != nil {
			revision = int64(binary.BigEndian.Uint64(key))
		}
		return nil
	})
	return revision, err
}
