package store

import (
	"os"

	"golang.org/x/sys/unix"
)

const (
	beginFlush  = unix.SYNC_FILE_RANGE_WRITE
	finishFlush = unix.SYNC_FILE_RANGE_WAIT_BEFORE | unix.SYNC_FILE_RANGE_WRITE | unix.SYNC_FILE_RANGE_WAIT_AFTER
)

func flushRange(file *os.File, from, bytes int64, how int) error {
	return unix.SyncFileRange(int(file.Fd()), from, bytes, how)
}

// dropCache removes a part of a file from the page cache. 0 bytes mean the rest of the file.
func dropCache(file *os.File, from, bytes int64) {
	_ = unix.Fadvise(int(file.Fd()), from, bytes, unix.FADV_DONTNEED)
}
