// Package database reads the database file of etcd without etcd. A snapshot is such a file, followed by a checksum.
package database

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"syscall"
	"time"

	"go.etcd.io/bbolt"
	bbolterrors "go.etcd.io/bbolt/errors"

	"github.com/cozystack/etcd-operator/internal/revision"
)

// ErrDamaged: the file is not a database of etcd, or is incomplete.
var ErrDamaged = errors.New("the database is damaged")

// ErrLocked: a process, probably etcd, uses the database.
var ErrLocked = errors.New("the database is in use")

// Facts are the properties of a database.
type Facts struct {
	Revision        int64 // latest revision
	CompactRevision int64 // revision of the last compaction; 0 if there was none
	// HashKV is the hash at Revision, as etcd computes it. It is unknown while a compaction is in progress, because etcd hashes only the data
	// that will remain.
	HashKV      uint32
	HashKVKnown bool
	// ClusterVersion is the oldest minor version among the members. StorageVersion is the version of the format; it is empty on 3.5.
	ClusterVersion string
	StorageVersion string
	// AppliedIndex and AppliedTerm identify the last Raft entry applied to the database.
	AppliedIndex, AppliedTerm uint64
}

// The names of buckets and keys in etcd's database.
var (
	bucketKey       = []byte("key")
	bucketMeta      = []byte("meta")
	bucketCluster   = []byte("cluster")
	finished        = []byte("finishedCompactRev")
	scheduled       = []byte("scheduledCompactRev")
	storageVersion  = []byte("storageVersion")
	clusterVersion  = []byte("clusterVersion")
	consistentIndex = []byte("consistent_index")
	consistentTerm  = []byte("term")
)

// lockTimeout limits the wait for a file that another process has locked. A running etcd never releases its lock.
const lockTimeout = time.Second

// Inspect reads the whole database at path once.
func Inspect(path string) (Facts, error) {
	return InspectFile(func() (*os.File, error) { return os.Open(path) })
}

// InspectHeader is like Inspect, but fast and without HashKV. Use it only if the same bytes were inspected before.
func InspectHeader(path string) (Facts, error) {
	read := func(tx *bbolt.Tx, _ *os.File) (Facts, error) { return readHeader(tx) }
	return openAndRead(func() (*os.File, error) { return os.Open(path) }, read)
}

// InspectFile is like Inspect, but opens the file with open.
func InspectFile(open func() (*os.File, error)) (facts Facts, err error) {
	return openAndRead(open, readAll)
}

func openAndRead(open func() (*os.File, error), read func(*bbolt.Tx, *os.File) (Facts, error)) (facts Facts, err error) {
	err = recoverPanics(func() error {
		file, err := open() // bbolt closes it
		if err != nil {
			return fmt.Errorf("open: %w", err)
		}
		db, err := bbolt.Open("", 0, &bbolt.Options{
			ReadOnly: true, Timeout: lockTimeout, OpenFile: func(string, int, os.FileMode) (*os.File, error) { return file, nil },
		})
		if err != nil {
			return fmt.Errorf("open: %w", err)
		}
		defer db.Close()
		return db.View(func(tx *bbolt.Tx) error {
			facts, err = read(tx, file)
			return err
		})
	})
	switch {
	case err == nil:
		return facts, nil
	case errors.Is(err, bbolterrors.ErrTimeout):
		return Facts{}, fmt.Errorf("%w: %w", ErrLocked, err)
	case isSystemError(err):
		return Facts{}, fmt.Errorf("the database cannot be read: %w", err)
	}
	return Facts{}, fmt.Errorf("%w: %w", ErrDamaged, err)
}

// isSystemError reports whether the system prevents reading the file, so the error proves nothing about its content. For example, some
// network file systems do not support locks, and bbolt needs a lock even for reading.
func isSystemError(err error) bool {
	return slices.ContainsFunc([]error{
		syscall.ENOLCK, syscall.ENOSYS, syscall.EOPNOTSUPP, syscall.ENODEV, syscall.EIO, syscall.ESTALE, syscall.ETIMEDOUT, syscall.EACCES,
		syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM,
	}, func(known error) bool { return errors.Is(err, known) })
}

// recoverPanics returns an error if bbolt panics because of damaged or missing pages.
func recoverPanics(run func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		switch found := recover().(type) {
		case nil:
		case runtime.Error: // its text, such as "nil pointer dereference", would look like a bug
			err = errors.New("read the pages of the database file: the file is truncated, or a page is invalid")
		default:
			err = fmt.Errorf("read the pages of the database file: %v", found)
		}
	}()
	return run()
}

// readHeader reads the facts that need no scan of the database.
func readHeader(tx *bbolt.Tx) (Facts, error) {
	keys := tx.Bucket(bucketKey)
	if keys == nil {
		return Facts{}, errors.New("the file lacks the bbolt bucket in which etcd stores its keys")
	}
	var f Facts
	if at := tx.Bucket(bucketMeta); at != nil {
		f.StorageVersion = string(at.Get(storageVersion))
		if index := at.Get(consistentIndex); len(index) == 8 {
			f.AppliedIndex = binary.BigEndian.Uint64(index)
		}
		if term := at.Get(consistentTerm); len(term) == 8 {
			f.AppliedTerm = binary.BigEndian.Uint64(term)
		}
	}
	if at := tx.Bucket(bucketCluster); at != nil {
		f.ClusterVersion = string(at.Get(clusterVersion))
	}
	compacted, toCompact := compactions(tx)
	f.CompactRevision = compacted
	last, _ := keys.Cursor().Last()
	f.Revision = max(1, compacted, toCompact)
	if last != nil {
		newest, err := parseRevision(last)
		if err != nil {
			return Facts{}, err
		}
		f.Revision = max(f.Revision, newest)
	}
	if f.Revision > revision.Max {
		return Facts{}, fmt.Errorf("its revision %d is implausibly high", f.Revision)
	}
	return f, nil
}

// readAll reads the whole database.
func readAll(tx *bbolt.Tx, file *os.File) (Facts, error) {
	f, err := readHeader(tx)
	if err != nil {
		return Facts{}, err
	}
	p := newPages(tx, file)
	hash, known, err := hashKV(tx.Bucket(bucketKey), f.CompactRevision, p)
	if err != nil {
		return Facts{}, err
	}
	if _, toCompact := compactions(tx); known && toCompact <= f.CompactRevision {
		f.HashKV = hash
		f.HashKVKnown = true
	}
	return f, readOtherBuckets(tx, p)
}

// compactions returns the revisions of the last finished and the last scheduled compaction.
func compactions(tx *bbolt.Tx) (done, begun int64) {
	meta := tx.Bucket(bucketMeta)
	if meta == nil {
		return 0, 0
	}
	of := func(name []byte) int64 {
		found, err := parseRevision(meta.Get(name))
		if err != nil {
			return 0
		}
		return found
	}
	return of(finished), of(scheduled)
}

// parseRevision returns the main revision in a key of etcd's database.
func parseRevision(key []byte) (int64, error) {
	if len(key) < revisionBytes || key[8] != '_' {
		return 0, fmt.Errorf("an entry of the database has a key of %d bytes that is not a valid revision", len(key))
	}
	return int64(binary.BigEndian.Uint64(key)), nil
}

// readOtherBuckets reads all other buckets, so that unreadable pages are found now and not during a restore.
func readOtherBuckets(tx *bbolt.Tx, p *pages) error {
	return tx.ForEach(func(name []byte, bucket *bbolt.Bucket) error {
		if bytes.Equal(name, bucketKey) {
			return nil
		}
		ahead := p.readAheadIn(bucket)
		return bucket.ForEach(func(key, _ []byte) error {
			ahead.reach(key)
			return nil
		})
	})
}
