// Package archivetest writes archives for tests and benchmarks, from a model of etcd.
package archivetest

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
)

// Source is a cluster with its archiver. It fails the test on any error.
type Source struct {
	// Now is the time of the last change. Each change first adds Tick, which is a second unless it is changed.
	Now  time.Time
	Tick time.Duration
	// Key encrypts new objects, and Spec goes into the records of new snapshots.
	Key  encryption.PublicKey
	Spec *v1alpha2.EtcdClusterSpec
	// RawSpec goes into those records unchanged, if Spec is nil.
	RawSpec  json.RawMessage
	Revision int64
	Writer   *archive.Writer
	// Delayed marks new changes as found in a catch-up.
	Delayed bool

	t         testing.TB
	archive   archive.Archive
	stored    archive.Point
	keys      map[string]storedKey
	history   []database.Row // since the last compaction
	compacted int64
	buckets   map[string][]database.Entry
	snapshots int
}

type storedKey struct {
	archive.KeyValue
	row database.Row
}

// Op writes or deletes one key.
type Op struct {
	Key, Value string
	Lease      int64
	Delete     bool
}

// New records a timeline, and returns its cluster, which is empty and at revision 1. Without a start, it begins on 2026-12-27 at 09:00.
func New(t testing.TB, folder store.Folder, timeline archive.Timeline) *Source {
	t.Helper()
	if timeline.Start.IsZero() {
		timeline.Start = time.Date(2026, 12, 27, 9, 0, 0, 0, time.UTC)
	}
	s := &Source{
		Now: timeline.Start, Tick: time.Second, t: t, archive: archive.Archive{Folder: folder}, stored: archive.Point{Timeline: timeline.ID},
		keys: map[string]storedKey{}, buckets: map[string][]database.Entry{"meta": nil},
	}
	s.check(s.archive.PutTimeline(t.Context(), timeline))
	s.StartAt(1)
	return s
}

func (s *Source) check(err error) {
	if err != nil {
		s.t.Helper()
		s.t.Fatal(err)
	}
}

// StartAt sets the first revision, as a restore does. It must come before the first change.
func (s *Source) StartAt(revision int64) {
	s.Revision = revision
	s.stored.Revision = revision
	s.Writer = archive.NewWriter(s.stored, "a")
	if revision > 1 {
		s.Compact()
	}
}

// Txn makes one revision, and returns it. A full segment is stored.
func (s *Source) Txn(ops ...Op) archive.Change {
	s.Revision++
	s.Now = s.Now.Add(s.Tick)
	c := archive.Change{Revision: s.Revision, Time: s.Now, Delayed: s.Delayed}
	for i, op := range ops {
		old := s.keys[op.Key]
		row := archive.Delete([]byte(op.Key))
		if !op.Delete {
			row = archive.Put(archive.KeyValue{
				Key: []byte(op.Key), Value: []byte(op.Value), Lease: op.Lease,
				CreateRevision: cmp.Or(old.CreateRevision, s.Revision), ModRevision: s.Revision, Version: old.Version + 1,
			})
		}
		kv, err := row.Decode()
		s.check(err)
		key := storedKey{kv, database.Row{Revision: s.Revision, Index: int64(i), Deleted: row.Deleted, Data: row.Data}}
		c.Rows = append(c.Rows, row)
		s.history = append(s.history, key.row)
		s.keys[op.Key] = key
		if op.Delete {
			delete(s.keys, op.Key)
		}
	}
	s.check(s.Writer.Add(c))
	if s.Writer.IsFull() {
		s.Flush()
	}
	return c
}

// Put writes a key.
func (s *Source) Put(key, value string) archive.Change { return s.Txn(Op{Key: key, Value: value}) }

// Delete deletes the keys with a prefix in one revision. There must be one.
func (s *Source) Delete(prefix string) archive.Change {
	var ops []Op
	for _, kv := range s.Keys() {
		if strings.HasPrefix(string(kv.Key), prefix) {
			ops = append(ops, Op{Key: string(kv.Key), Delete: true})
		}
	}
	return s.Txn(ops...)
}

// Generate writes random keys out of a number of them, and stores a segment for each 200 events. Half of each value can be compressed.
func (s *Source) Generate(events, keys, valueBytes int) {
	random, value := rand.NewChaCha8([32]byte{}), make([]byte, valueBytes)
	for i := 1; i <= events; i++ {
		_, _ = random.Read(value[:valueBytes/2])
		s.Put(fmt.Sprintf("/generated/%08d", random.Uint64()%uint64(keys)), string(value))
		if i%200 == 0 || i == events {
			s.Flush()
		}
		if len(s.history) > 2*len(s.keys)+100_000 {
			s.Compact()
		}
	}
}

// Keys returns the current keys, sorted.
func (s *Source) Keys() (all []archive.KeyValue) {
	for _, name := range slices.Sorted(maps.Keys(s.keys)) {
		all = append(all, s.keys[name].KeyValue)
	}
	return all
}

// Compact compacts at the current revision. It affects later snapshots.
func (s *Source) Compact() {
	s.compacted = s.Revision
	s.history = nil
	for _, key := range s.keys {
		s.history = append(s.history, key.row)
	}
	slices.SortFunc(s.history, func(a, b database.Row) int {
		return cmp.Or(cmp.Compare(a.Revision, b.Revision), cmp.Compare(a.Index, b.Index))
	})
}

// Forget frees the memory of the current keys. They stay in the archive, but later snapshots would lack them.
func (s *Source) Forget() {
	s.keys = map[string]storedKey{}
	s.history = nil
}

// Grant creates a lease.
func (s *Source) Grant(l archive.Lease) {
	s.buckets["lease"] = append(s.buckets["lease"], l.Entry())
	s.check(s.Writer.AddLeases(s.Now, l))
}

// SetAuth replaces the users, at a revision of their own.
func (s *Source) SetAuth(revision uint64, enabled bool, users ...string) archive.Auth {
	flag := []byte{0}
	if enabled {
		flag[0] = 1
	}
	auth := archive.Auth{"authUsers": nil, "authRoles": nil, "auth": {
		{Key: []byte("authEnabled"), Value: flag}, {Key: []byte("authRevision"), Value: binary.BigEndian.AppendUint64(nil, revision)},
	}}
	for _, name := range users {
		auth["authUsers"] = append(auth["authUsers"], s.user(name))
	}
	maps.Copy(s.buckets, auth)
	s.Now = s.Now.Add(s.Tick)
	s.check(s.Writer.AddAuth(s.Now, auth))
	return auth
}

// SetVersion sets the version of etcd in later snapshots, and in their records.
func (s *Source) SetVersion(version string) {
	s.Spec = &v1alpha2.EtcdClusterSpec{Version: version}
	s.buckets["cluster"] = []database.Entry{{Key: []byte("clusterVersion"), Value: []byte(version)}}
}

// Flush stores a segment.
func (s *Source) Flush() archive.Segment {
	segment, data, err := s.Writer.Seal(s.Now, s.Key)
	s.check(err)
	s.check(s.archive.Folder.Put(s.t.Context(), segment.Name, data))
	s.stored = segment.Point()
	return segment
}

// Lose drops the changes since the last segment. The next segment records the gap.
func (s *Source) Lose() {
	s.Writer = archive.NewWriter(s.stored, "a")
	s.check(s.Writer.SkipTo(s.Revision))
}

// File writes a snapshot to a file, and stores nothing.
func (s *Source) File() string {
	file := filepath.Join(s.t.TempDir(), "snapshot.db")
	batches := func(yield func([]database.Row, error) bool) {
		for rows := range slices.Chunk(s.history, 1000) { // bbolt keeps a whole batch in memory
			if !yield(rows, nil) {
				return
			}
		}
	}
	_, err := database.WriteSnapshot(file, database.Content{OtherBuckets: s.buckets, Compacted: s.compacted, Rows: batches})
	s.check(err)
	return file
}

// Snapshot stores a snapshot as TIMELINE-N.db, with its record, and returns its plain file. N counts from 1.
func (s *Source) Snapshot() (file string) {
	s.snapshots++
	name := fmt.Sprintf("%s-%d.db", s.stored.Timeline, s.snapshots)
	if s.Key != "" {
		name += encryption.Suffix
	}
	file = s.File()
	record, data := s.Pack(file, name)
	s.check(s.archive.Folder.Put(s.t.Context(), name, data))
	s.check(s.archive.PutBase(s.t.Context(), record))
	return file
}

// Pack returns the record and the object for the current File.
func (s *Source) Pack(file, name string) (archive.BaseRecord, []byte) {
	plain, err := os.ReadFile(file)
	s.check(err)
	stored := s.encrypt(plain)
	record := archive.BaseRecord{Snapshot: name, Time: s.Now}
	record.Artifact = v1alpha2.SnapshotArtifact{
		URI: s.archive.Folder.URI() + "/" + record.Snapshot, SizeBytes: int64(len(plain)), StoredBytes: int64(len(stored)),
		Checksum: fmt.Sprintf("sha256:%x", sha256.Sum256(stored)), EncryptedFor: string(s.Key.Name()),
		Revision: s.Revision, ClusterID: s.stored.Timeline,
	}
	record.Spec = s.RawSpec
	if s.Spec != nil {
		record.Artifact.EtcdVersion = s.Spec.Version
		record.Spec, err = json.Marshal(s.Spec)
		s.check(err)
	}
	return record, stored
}

func (s *Source) encrypt(plain []byte) []byte {
	if s.Key == "" { // a benchmark has no memory for a copy
		return plain
	}
	var stored bytes.Buffer
	encrypted, err := s.Key.Encrypt(&stored)
	s.check(err)
	_, err = encrypted.Write(plain)
	s.check(errors.Join(err, encrypted.Close()))
	return stored.Bytes()
}

// KeysIn returns all written rows of a merged file, so a row that should be gone shows too.
func KeysIn(t testing.TB, file string) (all []archive.KeyValue) {
	t.Helper()
	err := database.Read(file, func(db *database.Reader) error {
		rows := db.After(0)
		for rows.Scan() {
			if rows.Row.Deleted {
				continue
			}
			kv, err := archive.Row{Data: bytes.Clone(rows.Row.Data)}.Decode()
			if err != nil {
				return err
			}
			all = append(all, kv)
		}
		return rows.Err
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.SortFunc(all, func(a, b archive.KeyValue) int { return bytes.Compare(a.Key, b.Key) })
	return all
}
