package launcher

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A recovery lets etcd replay the write-ahead log in a copy of a member's data. With etcd's default quota of 2 GiB, a larger database
// would then raise the alarm NOSPACE. The recovered cluster would inherit the alarm, and refuse all writes.
func TestTheLogIsReplayedWithoutAQuota(t *testing.T) {
	dir := t.TempDir()
	program, flags := filepath.Join(dir, "etcd"), filepath.Join(dir, "flags")
	if err := os.WriteFile(program, []byte("#!/bin/sh\necho \"$@\" > "+flags+"\nexit 1\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := (Snapshot{File: dir}).replayWAL(t.Context(), program); err == nil {
		t.Error("no error, although etcd did not start")
	}
	if given, err := os.ReadFile(flags); err != nil || !strings.Contains(string(given), "--quota-backend-bytes=-1") {
		t.Errorf("etcd was started with %s, and error %v", given, err)
	}
}
