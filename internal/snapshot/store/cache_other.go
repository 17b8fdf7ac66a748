//go:build !linux

package store

import "os"

// The plugin reads buckets on other systems too. It leaves their page cache alone.
const beginFlush, finishFlush = 0, 0

func flushRange(*os.File, int64, int64, int) error { return nil }

func dropCache(*os.File, int64, int64) {}
