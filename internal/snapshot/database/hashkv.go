package database

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"hash/maphash"
	"slices"

	"go.etcd.io/bbolt"
	"google.golang.org/protobuf/encoding/protowire"
)

const (
	revisionBytes = 17 // a key of the bucket: 8 bytes of main revision, '_', 8 bytes of sub revision
	tombstone     = 't'
)

// hashKV computes the same hash as etcd's HashKV at the latest revision.
//
// Among the revisions up to the last compaction, it skips those of keys that have changed since, because a compaction now would remove
// them. It also skips a tombstone at the compacted revision, because some patch releases of etcd have deleted it and others have not.
//
// The hash is unknown if more keys have changed than fit into memory.
func hashKV(keys *bbolt.Bucket, compacted int64, p *pages) (hash uint32, known bool, err error) {
	isReplaced := func([]byte) (bool, error) { return false, nil }
	known = true
	if compacted > 0 {
		changed := &changedKeys{seed: maphash.MakeSeed()}
		if known, err = changed.collect(keys, compacted, p); err != nil {
			return 0, false, err
		}
		isReplaced = changed.has
	}
	sum := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	_, _ = sum.Write(bucketKey)
	err = keys.ForEach(func(key, value []byte) error {
		p.readRow(key, value)
		revision, err := parseRevision(key)
		if err != nil {
			return err
		}
		if revision == compacted && isTombstone(key) {
			return nil
		}
		if revision <= compacted {
			if replaced, err := isReplaced(value); err != nil || replaced {
				return err
			}
		}
		_, _ = sum.Write(key)
		_, _ = sum.Write(value)
		return nil
	})
	return sum.Sum32(), known, err
}

func isTombstone(key []byte) bool { return len(key) > revisionBytes && key[revisionBytes] == tombstone }

// maxChanged limits the memory: each changed key takes 8 bytes.
const maxChanged = 2 << 20

// changedKeys are the keys with a revision after the last compaction, as 64-bit hashes. Two keys with the same hash would be mixed up, but
// that is practically impossible.
type changedKeys struct {
	seed    maphash.Seed
	all     []uint64 // sorted after collect
	hasNone bool     // no key counts as changed, because all keys are deleted (see allDeleted)
}

// has reports whether a key has changed since the last compaction. value is the stored key-value pair that contains the key.
func (c *changedKeys) has(value []byte) (bool, error) {
	if c.hasNone {
		return false, nil
	}
	key, err := keyOf(value)
	if err != nil {
		return false, err
	}
	_, found := slices.BinarySearch(c.all, maphash.Bytes(c.seed, key))
	return found, nil
}

// collect collects the keys that were changed after the compacted revision. It returns false if there are too many.
func (c *changedKeys) collect(keys *bbolt.Bucket, compacted int64, p *pages) (known bool, err error) {
	first := make([]byte, revisionBytes)
	binary.BigEndian.PutUint64(first, uint64(compacted)+1)
	first[8] = '_'
	cursor := keys.Cursor()
	for at, value := cursor.Seek(first); at != nil; at, value = cursor.Next() {
		p.readRow(at, value)
		key, err := keyOf(value)
		if err != nil {
			return false, err
		}
		c.all = append(c.all, maphash.Bytes(c.seed, key))
		if len(c.all) == maxChanged {
			c.compact()
			if len(c.all) > maxChanged/2 {
				return false, nil
			}
		}
	}
	c.compact()
	c.hasNone, err = c.allDeleted(keys, p)
	return true, err
}

func (c *changedKeys) compact() {
	slices.Sort(c.all)
	c.all = slices.Compact(c.all)
}

// allDeleted reports whether all keys are deleted. In this case etcd skips no revisions.
func (c *changedKeys) allDeleted(keys *bbolt.Bucket, p *pages) (bool, error) {
	deleted := map[uint64]bool{}
	cursor := keys.Cursor()
	for at, value := cursor.Last(); at != nil; at, value = cursor.Prev() {
		p.readRow(at, value)
		key, err := keyOf(value)
		if err != nil {
			return false, err
		}
		hash := maphash.Bytes(c.seed, key)
		if deleted[hash] {
			continue
		}
		if !isTombstone(at) {
			return false, nil
		}
		deleted[hash] = true
	}
	return true, nil
}

// errNoPair: the value is not a key-value pair in etcd's encoding.
var errNoPair = errors.New("a revision contains no key-value pair")

// keyOf returns the key in the value that etcd stores for a revision. The key may be missing: to raise the latest revision, "etcdutl
// snapshot restore" adds a revision without a key, which etcd treats as an empty key.
func keyOf(value []byte) ([]byte, error) {
	const field = 1
	for len(value) > 0 {
		number, kind, n := protowire.ConsumeTag(value)
		if n < 0 {
			return nil, errNoPair
		}
		value = value[n:]
		if number == field && kind == protowire.BytesType {
			key, n := protowire.ConsumeBytes(value)
			if n < 0 {
				return nil, errNoPair
			}
			return key, nil
		}
		n = protowire.ConsumeFieldValue(number, kind, value)
		if n < 0 {
			return nil, errNoPair
		}
		value = value[n:]
	}
	return nil, nil
}
