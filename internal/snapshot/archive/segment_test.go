package archive

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"

	"github.com/cozystack/etcd-operator/internal/snapshot/database"
	"github.com/cozystack/etcd-operator/internal/snapshot/encryption"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
)

var noon = time.Date(2026, 12, 27, 12, 0, 0, 0, time.UTC)

func putAt(revision int64, at time.Time) Change {
	return Change{Revision: revision, Time: at, Rows: []Row{Put(KeyValue{Key: []byte("k"), ModRevision: revision, Version: 1})}}
}

// exampleSegment has each kind of record.
func exampleSegment(t testing.TB, key encryption.PublicKey) (s Segment, records, stored []byte) {
	w := NewWriter(Point{Timeline: "a1", Revision: 1}, "w")
	err := errors.Join(w.SkipTo(4), w.Add(putAt(5, noon)), w.AddLeases(noon, Lease{7, 60}), w.AddLeaseList(noon, nil),
		w.Add(Change{Revision: 6, Time: noon, Delayed: true, Rows: []Row{Delete([]byte("k"))}}),
		w.AddAuth(noon, Auth{"auth": {{Key: []byte("k"), Value: []byte("v")}}}))
	w.MarkEnd()
	records = w.records
	s, stored, errSeal := w.Seal(noon, key)
	if err != nil || errSeal != nil {
		t.Fatal(err, errSeal)
	}
	return s, records, stored
}

// Archives outlive the program that wrote them. Other bytes need a new Format, and a reader for both.
func TestTheFormatStaysTheSame(t *testing.T) {
	const at = "\x08\x80\x80\xe6\xed\x88\xd1\xc6\xfa\x18"
	const want = "etcd-archive 1\narchive/a1/log/2026-12-27T12/20261227T120000.000Z-4-6-w-gap-auth-end.seg.zst\n" +
		"\x0a\x13" + at + "\x12\x07\x0a\x01k\x18\x05\x20\x01" +
		"\x1a\x10" + at + "\x22\x04\x08\x07\x10\x3c" +
		"\x22\x0a" + at +
		"\x12\x0f" + at + "\x1a\x03\x0a\x01k" +
		"\x2a\x18" + at + "\x2a\x0c\x0a\x04auth\x12\x01k\x1a\x01v"
	s, _, stored := exampleSegment(t, "")
	sum := sha256.Sum256([]byte(want))
	if got, err := zstd.DecodeTo(nil, stored); string(got) != want+string(sum[:]) {
		t.Errorf("got %q, %v", got, err)
	}
	if parsed, valid := ParseSegment(s.Object); !valid || parsed != s {
		t.Errorf("the name means %+v", parsed)
	}
}

func TestNoCutOrChangedSegmentGivesOtherData(t *testing.T) {
	private, _ := age.GenerateHybridIdentity()
	keys, _ := encryption.ParseKeys([]byte(private.String()))
	for _, key := range []encryption.PublicKey{"", keys.Current()} {
		s, _, stored := exampleSegment(t, key)
		read := func(data []byte) (string, error) {
			a := Archive{Folder: &storetest.Memory{}, Keys: keys}
			_ = a.Folder.Put(t.Context(), s.Name, data)
			compressed, err := a.fetch(t.Context(), s)
			if err != nil {
				return "", err
			}
			c, err := decodeSegment(s, compressed)
			return fmt.Sprint(c), err
		}
		want, err := read(stored)
		if err != nil {
			t.Fatal(err)
		}
		for i := range stored {
			changed := bytes.Clone(stored)
			changed[i] ^= 1 << (i % 8)
			for _, data := range [][]byte{stored[:i], changed} {
				if got, err := read(data); !errors.Is(err, ErrDamaged) && got != want {
					t.Fatalf("byte %d: got %s, %v", i, got, err)
				}
			}
		}
	}
}

func TestTheReaderSaysWhatItRefuses(t *testing.T) {
	s, records, _ := exampleSegment(t, "")
	pack := func(header string, records []byte) []byte {
		sum := sha256.Sum256(append([]byte(header), records...))
		return zstd.EncodeTo(nil, slices.Concat([]byte(header), records, sum[:]))
	}
	for says, data := range map[string][]byte{
		"has format 2":       zstd.EncodeTo(nil, []byte("etcd-archive 2\n")),
		"checksum":           zstd.EncodeTo(nil, slices.Concat([]byte(headerOf(s)), records, make([]byte, sha256.Size))),
		"another name":       pack(strings.Replace(headerOf(s), "/a1/", "/b2/", 1), records),
		"ends at revision 4": pack(headerOf(s), nil),
		"event of revision":  pack(headerOf(s), slices.Concat(records, records)),
		"unknown kind":       pack(headerOf(s), appendBytes(nil, 99, newRecord(noon))),
		"more than 4000000":  pack(headerOf(s), appendBytes(nil, recordLease, bytes.Repeat([]byte{8, 1}, maxItems+1))),
		"exceeds":            []byte("\x28\xb5\x2f\xfd\x80\x00\x01\x00\x00\x08\x01\x00\x00"), // announces one byte more than the limit
	} {
		if _, err := decodeSegment(s, data); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("got %v, want: %s", err, says)
		}
	}
}

func TestTheWriterRefusesWhatAFaultyWatchDelivers(t *testing.T) {
	w := NewWriter(Point{Timeline: "a1", Revision: 4, Time: noon}, "w")
	for name, c := range map[string]Change{
		"a repeated revision": putAt(4, noon), "a skipped revision": putAt(6, noon), "no time": putAt(5, time.Time{}),
		"no event": {Revision: 5, Time: noon}, "an event of another revision": {Revision: 5, Time: noon, Rows: putAt(6, noon).Rows},
	} {
		if w.Add(c) == nil || !w.IsEmpty() || w.Last() != 4 {
			t.Fatalf("it accepts %s", name)
		}
	}
	for size, parts := range map[int]int{maxPlainBytes: 1, 1: maxItems} {
		if err := w.addRecord(recordChange, make([]byte, size), parts); !errors.Is(err, ErrTooLarge) || !w.IsEmpty() {
			t.Errorf("got %v", err)
		}
	}
}

func TestTimesDoNotGoBackWithTheClock(t *testing.T) {
	w := NewWriter(Point{Timeline: "a1", Revision: 4, Time: noon}, "w")
	errAdd := w.Add(putAt(5, noon.Add(-time.Hour)))
	s, stored, errSeal := w.Seal(noon.Add(-time.Hour), "")
	c, err := decodeSegment(s, stored)
	if err = errors.Join(errAdd, errSeal, err); err != nil || !c.changes[0].Time.Equal(noon) || !s.Time.After(noon) {
		t.Errorf("got %s with %v, %v", s.Name, c, err)
	}
}

func TestKeysThatComeAndGoTakeNoMemory(t *testing.T) {
	s := newCompactor(10_000)
	for revision := int64(9000); revision > 0; revision -= 2 {
		key := fmt.Append(nil, revision)
		for i, row := range []Row{Delete(key), Put(KeyValue{Key: key, Version: 1})} {
			if _, keep, err := s.filter(database.Row{Revision: revision - int64(i), Deleted: row.Deleted, Data: row.Data}); keep || len(s.seen) > 1 {
				t.Fatalf("kept %t with %d keys in memory: %v", keep, len(s.seen), err)
			}
		}
	}
}

// FuzzSegment takes its data also as records, because the fuzzer would never get past the checksum.
func FuzzSegment(f *testing.F) {
	s, records, stored := exampleSegment(f, "")
	f.Add(s.Name, records)
	f.Add(s.Name, stored)
	f.Fuzz(func(t *testing.T, name string, data []byte) {
		segment, valid := ParseSegment(store.Object{Name: name})
		if !valid {
			segment = s
		}
		if _, err := decodeSegment(segment, data); err != nil && !errors.As(err, new(*TargetError)) {
			t.Fatalf("the error looks like one of the store: %v", err)
		}
		c, err := decodeRecords(segment, data)
		if err != nil {
			return
		}
		w := NewWriter(Point{Revision: segment.After}, "w")
		for _, change := range c.changes {
			if err := w.Add(change); err != nil {
				t.Fatalf("the reader accepts what the writer refuses: %v", err)
			}
		}
		if again, err := decodeRecords(segment, w.records); err != nil || !slices.EqualFunc(again.changes, c.changes, Change.hasRowsOf) {
			t.Fatalf("the changes differ after they were written again: %v", err)
		}
	})
}
