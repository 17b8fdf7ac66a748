package archiver

import (
	"os"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

func spoolWith(t *testing.T, dir string, ends ...bool) *spool {
	t.Helper()
	s, err := openSpool(dir, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	w := archive.NewWriter(archive.Point{Timeline: "1", Revision: 1}, "w")
	for _, isEnd := range ends {
		if isEnd {
			w.MarkEnd()
		}
		segment, data, err := w.Seal(time.Now(), "")
		if err != nil {
			t.Fatal(err)
		}
		s.add(entry{Segment: segment}, data)
	}
	return s
}

func TestANewContainerDropsEndRecordsAndAllAfterACutFile(t *testing.T) {
	dir := t.TempDir()
	before := spoolWith(t, dir, false, true, false, false, false).entries
	if err := os.Truncate(before[3].file, before[3].Bytes); err != nil {
		t.Fatal(err)
	}
	added := spoolWith(t, dir, false).entries[2]
	got := spoolWith(t, dir).entries
	if len(got) != 3 || got[0].Name != before[0].Name || got[1].Name != before[2].Name || got[2].Name != added.Name {
		t.Errorf("the spool has %+v", got)
	}
}

func TestASegmentWaitsInMemoryIfTheDiskRefusesIt(t *testing.T) {
	s := spoolWith(t, t.TempDir())
	if err := os.Remove(s.dir); err != nil {
		t.Fatal(err)
	}
	s.add(entry{}, []byte("data"))
	s.close()
	e, _ := s.awaitOldest(t.Context())
	if data, err := e.read(); string(data) != "data" || !s.isFull() {
		t.Errorf("read %q, %v; full: %t", data, err, s.isFull())
	}
	s.dropOldest()
	if _, exists := s.awaitOldest(t.Context()); exists || s.isFull() {
		t.Error("the spool is not empty")
	}
}
