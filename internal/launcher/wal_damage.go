package launcher

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"math"
	"os"
	"path/filepath"
)

// CheckWAL refuses a WAL that is damaged in a part that etcd had flushed to the disk.
//
// A crash can leave the last write incomplete, so etcd truncates its newest WAL file at a record that has a wrong length or a sector of
// zeros. But etcd does not look at what follows. If a disk damages a record in the middle, etcd drops all later entries and votes without
// them.
//
// The records after the damage tell the two cases apart. etcd writes entries, then its state, and flushes before it writes anything else:
//
//	entry state ????? entry state          the last write may be incomplete: etcd may start
//	entry state ????? entry state entry    the damaged record had been flushed: etcd must not start
func (v Volume) CheckWAL() error {
	walFiles, err := filepath.Glob(filepath.Join(v.walDir(), "*.wal"))
	if err != nil || len(walFiles) == 0 {
		return err
	}
	newest := walFiles[len(walFiles)-1]
	at, err := findDamage(newest)
	if err != nil || at == undamaged {
		return err
	}
	// If etcd is still running, it may have appended records where the first scan saw the end. Real damage stays at the same offset.
	if again, err := findDamage(newest); err != nil || again != at {
		return err
	}
	return refuseStart(CorruptLog, "the WAL file %s is damaged at byte %d, and etcd would drop the entries that follow",
		filepath.Base(newest), at)
}

const undamaged = -1

// findDamage returns the offset of the first unreadable record in a WAL file if etcd had flushed it, and otherwise undamaged.
func findDamage(path string) (int64, error) {
	file, err := os.Open(path)
	if err != nil {
		return 0, refuseUnreadable(err)
	}
	defer func() { _ = file.Close() }()
	wal := walReader{file: bufio.NewReaderSize(file, 1<<16)}
	damage := int64(undamaged)
	var sawEntry, sawFlush bool // after the damage
	for {
		at := wal.offset
		kind, err := wal.next()
		switch {
		case errors.Is(err, io.EOF):
			return undamaged, nil
		case err != nil:
			return 0, refuseUnreadable(err)
		case damage == undamaged:
			if kind == recordUnreadable {
				damage = at
			}
		case kind == recordUnreadable:
		case sawFlush:
			return damage, nil
		case kind == recordEntry:
			sawEntry = true
		case kind == recordState:
			sawFlush = sawEntry
		case kind == recordSnapshot: // etcd flushes after each snapshot record
			sawFlush = true
		}
	}
}

// walReader reads the records of a WAL file. Unlike etcd's decoder, it continues after damage.
type walReader struct {
	file     *bufio.Reader
	offset   int64
	checksum uint32 // of the last record; each checksum continues the one before
}

const (
	recordUnreadable = 0
	sectorSize       = 512
)

var (
	emptySector   [sectorSize]byte
	checksumTable = crc32.MakeTable(crc32.Castagnoli)
)

// next reads a record and returns its type. If no record begins here, it moves on to the next offset where one could.
func (r *walReader) next() (kind byte, err error) {
	ahead, err := r.file.Peek(sectorSize)
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	if bytes.Equal(ahead, emptySector[:]) {
		return recordUnreadable, r.skip(sectorSize)
	}
	head, ok := parseRecordHead(ahead)
	if !ok {
		return recordUnreadable, r.skip(frameHead)
	}
	if err := r.skip(head.size); err != nil {
		return 0, err
	}
	sum := r.checksum
	for left := head.dataSize; left > 0; {
		data, err := r.file.Peek(min(left, r.file.Size()))
		if err != nil {
			return 0, err
		}
		sum = crc32.Update(sum, checksumTable, data)
		left -= len(data)
		_ = r.skip(len(data)) // cannot fail: the data is in the buffer
	}
	r.checksum = head.checksum
	if sum != head.checksum && head.kind != recordChecksum { // that record begins a file, and has the last checksum of the file before
		head.kind = recordUnreadable
	}
	return head.kind, r.skip(head.padding)
}

func (r *walReader) skip(n int) error {
	n, err := r.file.Discard(n)
	r.offset += int64(n)
	return err
}

// recordHead is what precedes the data of a record.
type recordHead struct {
	kind                    byte
	checksum                uint32
	size, dataSize, padding int
}

// parseRecordHead reports whether a record begins at the start of text. The frame and the record both state a length. They agree only if
// both are intact.
func parseRecordHead(text []byte) (recordHead, bool) {
	if len(text) < frameHead+2 || text[frameHead] != typeField {
		return recordHead{}, false
	}
	kind, rest := text[frameHead+1], text[frameHead+2:]
	checksum, rest := cutVarint(rest, checksumField)
	dataSize, rest := cutVarint(rest, dataField)
	head := recordHead{kind: kind, checksum: checksum, size: len(text) - len(rest), dataSize: int(dataSize)}

	frame := binary.LittleEndian.Uint64(text)
	if frame&framePadded != 0 {
		head.padding = int(frame & framePadding >> 56)
	}
	length := head.size - frameHead + head.dataSize
	return head, int(frame&frameLength) == length && (length+head.padding)%frameHead == 0
}

// cutVarint returns the value of a protobuf varint field, and the text after it. If text does not begin with that field, it returns
// 0 and the whole text.
func cutVarint(text []byte, field byte) (uint32, []byte) {
	if len(text) == 0 || text[0] != field {
		return 0, text
	}
	number, n := binary.Uvarint(text[1:])
	if n <= 0 || number > math.MaxUint32 {
		return 0, text
	}
	return uint32(number), text[1+n:]
}
