package store

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"hash"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"
)

// ownUID is the UID of the EtcdSnapshot for which the tests write.
const ownUID = "uid-1"

// dataWithSum implements Data for tests.
type dataWithSum struct {
	io.Reader
	hash hash.Hash
}

func (s dataWithSum) Sum() string { return hex.EncodeToString(s.hash.Sum(nil)) }

func newData(data string) dataWithSum {
	sum := sha256.New()
	return dataWithSum{io.TeeReader(strings.NewReader(data), sum), sum}
}

func newVolume(t *testing.T) Volume {
	t.Helper()
	return Volume{Root: t.TempDir(), PVC: "claim", Path: "a/b/nightly.db"}
}

func (v Volume) at(name string) string { return filepath.Join(v.Root, filepath.FromSlash(name)) }

func (v Volume) mustWrite(t *testing.T, name, data string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(v.at(name)), 0o755), os.WriteFile(v.at(name), []byte(data), 0o644)); err != nil {
		t.Fatal(err)
	}
}

func (v Volume) mustRead(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(v.at(name))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func (v Volume) mustLook(t *testing.T) *ObjectInfo {
	t.Helper()
	stored, err := v.Stat(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return stored
}

// names returns the names of all files on the volume.
func (v Volume) names(t *testing.T) (all []string) {
	t.Helper()
	err := filepath.WalkDir(v.Root, func(path string, entry os.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			all = append(all, filepath.Base(path))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// The record is the file NAME.json beside a snapshot file. It names the owner of that file: an EtcdSnapshot, by its UID.
func TestTheRecordNamesTheOwnerOfAFile(t *testing.T) {
	v := newVolume(t)
	if v.mustLook(t) != nil {
		t.Fatal("the volume is not empty")
	}
	if err := v.Write(t.Context(), OwnerMetadata{UID: ownUID, Member: "m"}, nil, newData("data")); err != nil {
		t.Fatal(err)
	}
	if got := v.mustLook(t); got == nil || got.UID != ownUID || got.Member != "m" || got.Bytes != 4 || v.mustRead(t, v.Path) != "data" {
		t.Errorf("found %+v", got)
	}
	if got := v.names(t); strings.Join(got, " ") != "nightly.db nightly.db.json" {
		t.Errorf("got the files %v", got)
	}
	if err := os.Remove(v.at(v.recordPath())); err != nil {
		t.Fatal(err)
	}
	if got := v.mustLook(t); got == nil || got.UID != "" {
		t.Errorf("without its record its owner is %+v", got)
	}
}

// TestTheChecksumOfAnUnfinishedRecordDecidesOnTheOwner: the writer of a record may have died before or after it gave the data its
// final name. So the checksum decides whether the file is that data, unless the record is finished (Stored).
func TestTheChecksumOfAnUnfinishedRecordDecidesOnTheOwner(t *testing.T) {
	owner := OwnerMetadata{UID: ownUID}
	sum := "3a6eb0790f39ac87c94f3856b2dd2c5d110e6811602261a9a923d3bb23adc8b7" // of "data"
	for _, tc := range []struct {
		name  string
		r     record
		owner string // empty if the owner is unknown
	}{
		{"data that matches the record belongs to its owner", record{OwnerMetadata: owner, Checksum: sum, Bytes: 4}, ownUID},
		{"data with another checksum has no known owner", record{OwnerMetadata: owner, Checksum: strings.Repeat("0", 64), Bytes: 4}, ""},
		{"data has no known owner if the record has no checksum", record{OwnerMetadata: owner}, ""},
		{"a finished record names the owner even of damaged data", record{OwnerMetadata: owner, Checksum: "x", Stored: true}, ownUID},
	} {
		t.Run(tc.name, func(t *testing.T) {
			v := newVolume(t)
			text, err := json.Marshal(tc.r)
			if err != nil {
				t.Fatal(err)
			}
			v.mustWrite(t, v.Path, "data")
			v.mustWrite(t, v.recordPath(), string(text))
			if got := v.mustLook(t); got == nil || got.UID != tc.owner {
				t.Errorf("got %+v, want the owner %q", got, tc.owner)
			}
		})
	}
}

func TestForeignFilesAreNotOverwritten(t *testing.T) {
	for _, tc := range []struct {
		name, path, data string
	}{
		{"a file", "a/b/nightly.db", "of another owner"},
		{"a record of another snapshot", "a/b/nightly.db.json", `{"uid":"uid-2"}`},
		{"a file with the name of a record", "a/b/nightly.db.json", "of another owner"},
		{"a file instead of the directory", "a/b", "of another owner"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			v := newVolume(t)
			v.mustWrite(t, tc.path, tc.data)
			if err := v.Write(t.Context(), OwnerMetadata{UID: ownUID}, nil, newData("data")); err == nil {
				t.Error("the data was written")
			}
			_ = v.Delete(t.Context(), &ObjectInfo{UID: ownUID}) // succeeds if there is only a record
			_ = v.Clean(t.Context(), ownUID)
			if got := v.mustRead(t, tc.path); got != tc.data {
				t.Errorf("the file was changed to %q", got)
			}
			if left := v.names(t); len(left) != 1 {
				t.Errorf("got the files %v", left)
			}
		})
	}
}

func TestNothingIsWrittenOutsideOfTheVolume(t *testing.T) {
	v, outside := newVolume(t), t.TempDir()
	if err := os.Symlink(outside, v.at("a")); err != nil {
		t.Fatal(err)
	}
	if err := v.Write(t.Context(), OwnerMetadata{UID: ownUID}, nil, newData("data")); err == nil {
		t.Error("the data was written")
	}
	if left, err := os.ReadDir(outside); err != nil || len(left) > 0 {
		t.Errorf("files outside of the volume: %v, %v", left, err)
	}
}

func TestNothingIsStoredIfReadingTheDataFails(t *testing.T) {
	v, broken := newVolume(t), errors.New("broken")
	data := dataWithSum{io.MultiReader(strings.NewReader("da"), iotest.ErrReader(broken)), sha256.New()}
	err := v.Write(t.Context(), OwnerMetadata{UID: ownUID}, nil, data)
	if !errors.Is(err, broken) {
		t.Errorf("got %v", err)
	}
	if got := v.names(t); len(got) > 0 {
		t.Errorf("files remain: %v", got)
	}
}

func TestWriteReplacesOnlyTheFileThatLookReturned(t *testing.T) {
	v := newVolume(t)
	for i, data := range []string{"first", "second"} {
		var over *ObjectInfo
		if i > 0 {
			over = v.mustLook(t)
		}
		if err := v.Write(t.Context(), OwnerMetadata{UID: ownUID}, over, newData(data)); err != nil {
			t.Fatal(err)
		}
		if got := v.mustRead(t, v.Path); got != data {
			t.Errorf("got %q", got)
		}
	}
	if err := v.Write(t.Context(), OwnerMetadata{UID: ownUID}, nil, newData("third")); !errors.Is(err, errSuperseded) {
		t.Errorf("a file was replaced that Look has not returned: %v", err)
	}
}

// TestAnAbandonedNameCanBeReused: a killed Pod cannot remove its record, and its EtcdSnapshot may be deleted.
// The files in each case belong to another EtcdSnapshot. Their name is free if no data is stored and nothing was written for an hour.
func TestAnAbandonedNameCanBeReused(t *testing.T) {
	const partial = "a/b/.nightly.db.uid-2.WRITER.tmp"
	for _, tc := range []struct {
		name  string
		files map[string]time.Duration // how long ago they were written
		free  bool
	}{
		{"an old partial file", map[string]time.Duration{"a/b/nightly.db.json": 3 * time.Hour, partial: 2 * time.Hour}, true},
		{"only an old record", map[string]time.Duration{"a/b/nightly.db.json": 3 * time.Hour}, true},
		{"a recent partial file", map[string]time.Duration{"a/b/nightly.db.json": 3 * time.Hour, partial: time.Minute}, false},
		{"a new record", map[string]time.Duration{"a/b/nightly.db.json": time.Second}, false},
		{"stored data", map[string]time.Duration{"a/b/nightly.db.json": 3 * time.Hour, "a/b/nightly.db": 3 * time.Hour}, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			v := newVolume(t)
			for name, ago := range tc.files {
				v.mustWrite(t, name, `{"uid":"uid-2"}`)
				if err := os.Chtimes(v.at(name), time.Time{}, time.Now().Add(-ago)); err != nil {
					t.Fatal(err)
				}
			}
			err := v.Write(t.Context(), OwnerMetadata{UID: ownUID}, nil, newData("data"))
			left := len(v.names(t))
			switch {
			case tc.free && (err != nil || v.mustRead(t, v.Path) != "data" || left != 2):
				t.Errorf("got %d files: %v", left, err)
			case !tc.free && (!errors.Is(err, ErrForeign) || left != len(tc.files)):
				t.Errorf("got %d files: %v", left, err)
			case !tc.free && (!strings.Contains(err.Error(), "uid-2") || !strings.Contains(err.Error(), "a/b/nightly.db.json")):
				t.Errorf("the error does not contain the owner: %v", err)
			}
		})
	}
}

// pausingReader is a reader that pauses before its second half.
type pausingReader struct {
	halves        [2]string
	given         int
	reached, goOn chan struct{}
}

func (g *pausingReader) Read(p []byte) (int, error) {
	if g.given == len(g.halves) {
		return 0, io.EOF
	}
	if g.given == 1 {
		close(g.reached)
		<-g.goOn
	}
	g.given++
	return copy(p, g.halves[g.given-1]), nil
}

// The node of the first attempt has lost its connection to Kubernetes, but continues to write.
func TestAnAbandonedAttemptDoesNoHarm(t *testing.T) {
	v, sum := newVolume(t), sha256.New()
	slow := &pausingReader{halves: [2]string{strings.Repeat("A", chunkBytes), "A"}, reached: make(chan struct{}), goOn: make(chan struct{})}
	first := make(chan error, 1)
	go func() {
		first <- v.Write(t.Context(), OwnerMetadata{UID: ownUID}, nil, dataWithSum{io.TeeReader(slow, sum), sum})
	}()
	<-slow.reached
	data := strings.Repeat("B", chunkBytes+500)
	if err := v.Write(t.Context(), OwnerMetadata{UID: ownUID}, nil, newData(data)); err != nil {
		t.Fatal("the second attempt:", err)
	}
	if err := v.Clean(t.Context(), ownUID); err != nil {
		t.Fatal(err)
	}
	close(slow.goOn)
	if err := <-first; err == nil {
		t.Error("the first attempt has replaced the data of the second")
	}
	late := v.Write(t.Context(), OwnerMetadata{UID: ownUID}, nil, newData("later still"))
	if got := v.mustLook(t); late == nil || v.mustRead(t, v.Path) != data || got == nil || got.UID != ownUID {
		t.Errorf("the data of the second attempt belongs to %+v; a late write returned %v", got, late)
	}
}

// Version 0.5 of the operator stored the UID beside the data, and no other record.
func TestFilesOfVersion05HaveAnOwner(t *testing.T) {
	v := newVolume(t)
	v.mustWrite(t, v.Path, "old")
	v.mustWrite(t, v.Path+".uid", ownUID)
	over := v.mustLook(t)
	if over.UID != ownUID {
		t.Fatalf("found %+v", over)
	}
	broken := dataWithSum{iotest.ErrReader(os.ErrDeadlineExceeded), sha256.New()}
	if err := v.Write(t.Context(), OwnerMetadata{UID: ownUID}, over, broken); err == nil {
		t.Fatal("the write succeeded without data")
	}
	if over = v.mustLook(t); over.UID != ownUID || v.mustRead(t, v.Path) != "old" {
		t.Fatalf("after a failed write, found %+v", over)
	}
	if err := v.Write(t.Context(), OwnerMetadata{UID: ownUID, Member: "m"}, over, newData("new")); err != nil {
		t.Fatal(err)
	}
	if over = v.mustLook(t); over.Member != "m" || v.mustRead(t, v.Path) != "new" {
		t.Fatalf("after a write, found %+v", over)
	}
	if err := v.Delete(t.Context(), over); err != nil {
		t.Fatal(err)
	}
	if left := v.names(t); len(left) > 0 {
		t.Errorf("files remain: %q", left)
	}
}
