package database

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"go.etcd.io/bbolt"
	"google.golang.org/protobuf/encoding/protowire"
)

// entry is a revision of a key. A deletion is a tombstone. If the key is empty, the revision contains none.
type entry struct {
	revision int64
	key      string
	deleted  bool
}

func (e entry) encode() (key, value []byte) {
	key = make([]byte, revisionBytes, revisionBytes+1)
	binary.BigEndian.PutUint64(key, uint64(e.revision))
	key[8] = '_'
	if e.deleted {
		key = append(key, tombstone)
	}
	if e.key == "" {
		return key, nil
	}
	value = protowire.AppendTag(nil, 1, protowire.BytesType)
	return key, protowire.AppendString(value, e.key)
}

func revisionOf(revision int64) []byte {
	key, _ := entry{revision: revision}.encode()
	return key
}

// writeDatabase creates a database with these entries. scheduledAt and finishedAt are the revisions of the last compaction that has
// begun and of the last that has ended, or 0 for none.
func writeDatabase(t *testing.T, scheduledAt, finishedAt int64, entries ...entry) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "db")
	db, err := bbolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		keys, _ := tx.CreateBucket(bucketKey)
		for _, e := range entries {
			key, value := e.encode()
			if err := keys.Put(key, value); err != nil {
				return err
			}
		}
		meta, _ := tx.CreateBucket(bucketMeta)
		if scheduledAt > 0 {
			_ = meta.Put(scheduled, revisionOf(scheduledAt))
		}
		if finishedAt > 0 {
			_ = meta.Put(finished, revisionOf(finishedAt))
		}
		_ = meta.Put(storageVersion, []byte("3.6.0"))
		cluster, _ := tx.CreateBucket(bucketCluster)
		return cluster.Put(clusterVersion, []byte("3.6.0"))
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	return path
}

// hashOf returns etcd's hash of these revisions.
func hashOf(entries ...entry) uint32 {
	hash := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	_, _ = hash.Write(bucketKey)
	for _, e := range entries {
		key, value := e.encode()
		_, _ = hash.Write(append(key, value...))
	}
	return hash.Sum32()
}

// TestHashKV checks which entries the hash covers. As in etcd, these are all entries after the compacted revision, and the earlier ones
// whose key has not changed since. If all keys were deleted since, nothing is left out. Tests with the real etcd compare the two hashes.
//
// An entry is a revision, a key, and whether it deletes the key: a2 writes the key a at revision 2, delB6 deletes b at revision 6.
func TestHashKV(t *testing.T) {
	a2, b3, a5 := entry{2, "a", false}, entry{3, "b", false}, entry{5, "a", false}
	delB6, delC4 := entry{6, "b", true}, entry{4, "c", true}
	for _, tc := range []struct {
		claim               string
		scheduled, finished int64 // revisions of the last compaction that has begun, and of the last that has ended
		entries, hashed     []entry
		revision            int64 // expected revision of the database
		unknown             bool  // Inspect cannot compute the hash
	}{
		{claim: "nothing was compacted", entries: []entry{a2, b3, a5}, hashed: []entry{a2, b3, a5}, revision: 5},
		{claim: "a key has changed since the compaction", scheduled: 4, finished: 4,
			entries: []entry{a2, b3, a5}, hashed: []entry{b3, a5}, revision: 5},
		{claim: "a key was deleted since the compaction", scheduled: 4, finished: 4,
			entries: []entry{a2, b3, delB6}, hashed: []entry{a2, delB6}, revision: 6},
		{claim: "all keys were deleted since the compaction", scheduled: 4, finished: 4,
			entries: []entry{b3, delB6}, hashed: []entry{b3, delB6}, revision: 6},
		{claim: "the tombstone of the compacted revision still exists", scheduled: 4, finished: 4,
			entries: []entry{a2, delC4}, hashed: []entry{a2}, revision: 4},
		{claim: "a restore has raised the revision", scheduled: 9, finished: 9,
			entries: []entry{a2, b3, {revision: 9}, {11, "a", false}}, hashed: []entry{b3, {revision: 9}, {11, "a", false}}, revision: 11},
		{claim: "everything was compacted", scheduled: 9, finished: 9, revision: 9},
		{claim: "a compaction is in progress", scheduled: 5, finished: 2, entries: []entry{a2, b3, a5}, unknown: true, revision: 5},
		{claim: "the first compaction is in progress", scheduled: 5, entries: []entry{a2, b3, a5}, unknown: true, revision: 5},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			path := writeDatabase(t, tc.scheduled, tc.finished, tc.entries...)
			facts, err := Inspect(path)
			if err != nil {
				t.Fatal(err)
			}
			if facts.Revision != tc.revision || facts.CompactRevision != tc.finished || facts.HashKVKnown == tc.unknown {
				t.Errorf("got %+v", facts)
			}
			if !tc.unknown && facts.HashKV != hashOf(tc.hashed...) {
				t.Errorf("the hash covers other revisions")
			}
			if facts.ClusterVersion != "3.6.0" || facts.StorageVersion != "3.6.0" {
				t.Errorf("the versions are %+v", facts)
			}
			facts.HashKV, facts.HashKVKnown = 0, false
			if seen, err := InspectHeader(path); err != nil || seen != facts {
				t.Errorf("the header contains %+v, %v", seen, err)
			}
		})
	}
}

// TestDamagedDatabasesAreReported checks that Inspect returns ErrDamaged for a damaged file, and does not crash the process.
func TestDamagedDatabasesAreReported(t *testing.T) {
	var entries []entry
	for i := range int64(2000) {
		entries = append(entries, entry{i + 2, "some-key-that-takes-space", false})
	}
	whole, err := os.ReadFile(writeDatabase(t, 0, 0, entries...))
	if err != nil {
		t.Fatal(err)
	}
	page := os.Getpagesize()
	for claim, data := range map[string][]byte{
		"empty":          {},
		"text":           bytes.Repeat([]byte("no database"), 4096),
		"the first half": whole[:len(whole)/2/page*page],
		"empty pages":    append(append(bytes.Clone(whole[:2*page]), make([]byte, len(whole)-4*page)...), whole[len(whole)-2*page:]...),
		"pages of 0xff":  append(bytes.Clone(whole[:2*page]), bytes.Repeat([]byte{0xff}, len(whole)-2*page)...),
	} {
		t.Run(claim, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "db")
			if err := os.WriteFile(path, data, 0o600); err != nil {
				t.Fatal(err)
			}
			if facts, err := Inspect(path); !errors.Is(err, ErrDamaged) || strings.Contains(err.Error(), "runtime error") {
				t.Errorf("got %+v, %v", facts, err)
			}
		})
	}
}

// Errors that prevent reading the file prove nothing about its content.
func TestAnUnreadableFileIsNotReportedAsDamaged(t *testing.T) {
	for _, failure := range []error{syscall.EIO, syscall.ENOLCK, syscall.ESTALE} {
		_, err := InspectFile(func() (*os.File, error) { return nil, &fs.PathError{Op: "open", Path: "x", Err: failure} })
		if !errors.Is(err, failure) || errors.Is(err, ErrDamaged) {
			t.Errorf("got %v", err)
		}
	}
}
