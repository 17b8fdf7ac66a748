package launcher

import (
	"encoding/binary"
	"hash/fnv"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// newDatabase returns a bbolt file with the given number of pages. Its two meta pages are its headers. The first is the
// newer one and counts all pages. The second counts one page less.
func newDatabase(pages int) string {
	size := os.Getpagesize()
	file := make([]byte, pages*size)
	copy(file[pageHeader:], metaPage(pages, 8))
	copy(file[size+pageHeader:], metaPage(pages-1, 7))
	return string(file)
}

func metaPage(pages int, transaction uint64) []byte {
	m := make([]byte, metaLength)
	binary.NativeEndian.PutUint32(m, boltMagic)
	binary.NativeEndian.PutUint32(m[metaPageSize:], uint32(os.Getpagesize()))
	binary.NativeEndian.PutUint64(m[metaPages:], uint64(pages))
	binary.NativeEndian.PutUint64(m[metaTransaction:], transaction)
	sum := fnv.New64a()
	sum.Write(m[:metaChecksum])
	binary.NativeEndian.PutUint64(m[metaChecksum:], sum.Sum64())
	return m
}

func TestLengthInUseComesFromTheNewestValidHeader(t *testing.T) {
	size := int64(os.Getpagesize())
	whole := newDatabase(9)
	broken := "x" + whole[1:pageHeader] + "x" + whole[pageHeader+1:]
	for name, tt := range map[string]struct {
		file string
		want int64
	}{
		"two valid headers":                    {whole, 9 * size},
		"the newer header is damaged":          {broken, 8 * size},
		"the file ends after the newer header": {whole[:size], 9 * size},
		"an empty file":                        {"", 0},
	} {
		got, err := lengthInUse(strings.NewReader(tt.file))
		if err != nil || got != tt.want {
			t.Errorf("%s: %d bytes, %v, want %d", name, got, err, tt.want)
		}
	}
}

// Each file db.tmp.* is left over from a defragmentation that a failure of the node has interrupted.
func TestInterruptedDefragmentationsDoNotFillTheVolume(t *testing.T) {
	d := newDisk(t)
	d.startFirst(GrantEmpty) // the member starts on an empty volume
	for _, name := range []string{"db.tmp.1", "db.tmp.2"} {
		d.write(filepath.Join(d.Volume.snapDir(), name), "half of the database")
	}
	d.newPod()
	d.must(d.admit(GrantNone)) // the launcher checks the volume before an ordinary restart
	left, err := os.ReadDir(d.Volume.snapDir())
	if err != nil || len(left) != 1 || left[0].Name() != "db" {
		t.Errorf("left on the volume: %v, %v", left, err)
	}
}
