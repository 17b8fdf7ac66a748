package archive

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
	"slices"

	"github.com/cozystack/etcd-operator/internal/snapshot/database"
)

// batchBytes is how much of the rows is in memory at once.
const batchBytes = 2 << 20

// stack is a file-backed LIFO of rows. A merge produces rows newest first, but bbolt only fills its pages when keys arrive in order.
type stack struct {
	file    *os.File
	written int64
	batches []batch // in the file
	top     []byte  // the rows after them
}

type batch struct {
	bytes int
	sum   uint32
}

func newStack(path string) (*stack, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, fmt.Errorf("create a file for the merge: %w", err)
	}
	return &stack{file: file}, nil
}

func (s *stack) remove() {
	_ = s.file.Close()
	_ = os.Remove(s.file.Name())
}

func (s *stack) size() int64 { return s.written + int64(len(s.top)) }

func (s *stack) push(row database.Row) error {
	var deleted int64
	if row.Deleted {
		deleted = 1
	}
	for _, number := range [...]int64{row.Revision, row.Index, deleted, int64(len(row.Data))} {
		s.top = binary.AppendVarint(s.top, number)
	}
	s.top = append(s.top, row.Data...)
	if len(s.top) < batchBytes {
		return nil
	}
	if _, err := s.file.WriteAt(s.top, s.written); err != nil {
		return fmt.Errorf("write merged keys to a temporary file: %w", err)
	}
	s.batches = append(s.batches, batch{len(s.top), crc32.ChecksumIEEE(s.top)})
	s.written = s.size()
	s.top = s.top[:0]
	return nil
}

// pop removes a batch, and returns its rows, the last one first. They are valid until the next call.
func (s *stack) pop() (rows []database.Row, err error) {
	if len(s.top) == 0 {
		if err := s.readBatch(); err != nil {
			return nil, fmt.Errorf("read merged keys back: %w", err)
		}
	}
	rest := s.top
	number := func() int64 {
		value, n := binary.Varint(rest)
		rest = rest[n:]
		return value
	}
	for len(rest) > 0 {
		row := database.Row{Revision: number(), Index: number(), Deleted: number() == 1}
		size := number()
		row.Data = rest[:size]
		rest = rest[size:]
		rows = append(rows, row)
	}
	s.top = s.top[:0]
	slices.Reverse(rows)
	return rows, nil
}

// readBatch loads the last batch, and truncates the file to free space for the growing database.
func (s *stack) readBatch() error {
	last := s.batches[len(s.batches)-1]
	s.batches = s.batches[:len(s.batches)-1]
	s.written -= int64(last.bytes)
	s.top = s.top[:last.bytes]
	if _, err := s.file.ReadAt(s.top, s.written); err != nil {
		return err
	}
	if crc32.ChecksumIEEE(s.top) != last.sum {
		return fmt.Errorf("%s has changed on the disk", s.file.Name())
	}
	return s.file.Truncate(s.written)
}
