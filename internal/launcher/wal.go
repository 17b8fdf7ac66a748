package launcher

import (
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
)

// These constants describe etcd's WAL format (go.etcd.io/etcd/server/v3/storage/wal, encoder.go and walpb.Record). A WAL is a sequence
// of frames. A frame is a length of 8 bytes, whose highest byte holds the size of the padding, followed by a record: its type, a checksum
// and its data. A new WAL contains a checksum, metadata and an empty snapshot.
const (
	frameHead    = 8
	frameLength  = 1<<56 - 1
	framePadded  = 1 << 63
	framePadding = 7 << 56

	typeField     = 0x08
	checksumField = 0x10
	dataField     = 0x1a

	recordMetadata = 1
	recordEntry    = 2
	recordState    = 3
	recordChecksum = 4
	recordSnapshot = 5
)

// removeEmptyWAL removes a WAL that etcd has created but not written to, with the database, and marks the volume as never started. Such a
// member has not acknowledged anything yet. If it continued with this WAL, it would have no member list, so it could not elect a leader:
// a cluster of one member would never serve.
func (v Volume) removeEmptyWAL(m Marker, found *volumeContents) error {
	walFiles, err := filepath.Glob(filepath.Join(v.walDir(), "*.wal"))
	if err != nil || len(walFiles) != 1 {
		return err
	}
	unwritten, err := isUnwritten(walFiles[0])
	if err != nil {
		return refuseUnreadable(err)
	}
	if !unwritten {
		return nil
	}
	if err := writeDurably(v.neverStartedPath(), m); err != nil {
		return err
	}
	if err := errors.Join(os.RemoveAll(v.snapDir()), os.Remove(walFiles[0]), syncDir(v.walDir())); err != nil {
		return refuseUnreadable(err)
	}
	found.hasWAL = false
	found.neverStarted = true
	return nil
}

// isUnwritten reports whether a WAL contains only the records that etcd writes when it creates the WAL, followed by reserved space. Such a
// WAL contains no entry, no vote, and nothing unreadable.
func isUnwritten(path string) (bool, error) {
	wal, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer func() { _ = wal.Close() }()
	for at, head := int64(0), make([]byte, frameHead+2); ; {
		if _, err := wal.ReadAt(head, at); errors.Is(err, io.EOF) {
			return false, nil
		} else if err != nil {
			return false, err
		}
		frame := binary.LittleEndian.Uint64(head)
		if frame == 0 {
			return at > 0, nil
		}
		if !slices.Contains([]byte{recordMetadata, recordChecksum, recordSnapshot}, head[frameHead+1]) || head[frameHead] != typeField {
			return false, nil
		}
		at += frameHead + int64(frame&frameLength)
		if frame&framePadded != 0 {
			at += int64(frame & framePadding >> 56)
		}
	}
}
