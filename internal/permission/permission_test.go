package permission

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestARefusalNamesItsObstacleOnce(t *testing.T) {
	dir := t.TempDir()
	db := filepath.Join(dir, "db")
	if err := os.WriteFile(db, nil, 0o400); err != nil {
		t.Fatal(err)
	}
	for refusal, want := range map[error]string{
		&fs.PathError{Op: "open", Path: db, Err: syscall.EACCES}:            db + " has mode 0400",
		&fs.PathError{Op: "openat", Path: "db", Err: syscall.EACCES}:        db + " has mode 0400",
		&fs.PathError{Op: "mkdirat", Path: "a/b", Err: syscall.EACCES}:      dir + " has mode",
		&fs.PathError{Op: "removeat", Path: "db", Err: syscall.EPERM}:       dir + " has mode",
		&os.LinkError{Op: "rename", Old: "a", New: db, Err: syscall.EACCES}: dir + " has mode",
		&fs.PathError{Op: "open", Path: db, Err: syscall.EROFS}:             "needs a mount that is not read-only",
	} {
		got := Explain(ExplainIn(dir, refusal))
		if !errors.Is(got, refusal) || !strings.Contains(got.Error(), want) || strings.Count(got.Error(), "has mode") != 1 {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if full := (&fs.PathError{Op: "write", Path: db, Err: syscall.ENOSPC}); Explain(full).Error() != full.Error() {
		t.Errorf("a full disk is blamed on permissions: %v", Explain(full))
	}
}

func TestTheAdviceFitsOwnerAndMode(t *testing.T) {
	for f, want := range map[file]string{
		{mode: fs.ModeDir | 0o755}:           "needs mode 0700 with user 7, or mode 0770 with group 8",
		{mode: 0o466, user: 7}:               "needs mode 0600 with user 7, or mode 0660 with group 8",
		{mode: 0o600, user: 7}:               "SELinux",
		{mode: fs.ModeDir | 0o770, group: 9}: "SELinux",
	} {
		if got := f.needOf(7, []int{8, 9}); !strings.Contains(got, want) {
			t.Errorf("%+v: got %q, want %q", f, got, want)
		}
	}
}
