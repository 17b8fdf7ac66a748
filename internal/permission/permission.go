// Package permission explains file permission errors. Users have to fix them outside Kubernetes, and the images have no shell in which
// to inspect the files.
package permission

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// LogPrefix begins the line in which the launcher names a file that etcd cannot access, after etcd has failed.
const LogPrefix = "etcd-launcher: no access: "

// explainedError is an error that has its explanation already.
type explainedError struct{ error }

func (e explainedError) Unwrap() error { return e.error }

// Explain adds to a permission error the file's actual owner and mode, and the ones that this process needs. Other errors are unchanged.
func Explain(err error) error { return ExplainIn("", err) }

// ExplainIn is like Explain for an error of an os.Root, whose paths are relative to the directory root.
func ExplainIn(root string, err error) error {
	path := refusedPath(err)
	readOnly := errors.Is(err, syscall.EROFS)
	denied := readOnly || errors.Is(err, fs.ErrPermission)
	if path == "" || !denied || errors.As(err, new(explainedError)) {
		return err
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(root, path)
	}
	f, found := nearestFile(path)
	if !found {
		return err
	}
	need := "but needs a mount that is not read-only"
	if !readOnly {
		supplementary, _ := os.Getgroups() // without them, the advice still works
		need = f.needOf(os.Geteuid(), append([]int{os.Getegid()}, supplementary...))
	}
	return explainedError{fmt.Errorf("%w: %s has mode %04o and owner %d:%d, %s", err, f.path, f.mode.Perm(), f.user, f.group, need)}
}

// refusedPath returns the path whose permissions made an operation fail, or "". For a removal or rename, that is the parent directory.
func refusedPath(err error) string {
	if failed, ok := errors.AsType[*os.LinkError](err); ok {
		return filepath.Dir(failed.New)
	}
	failed, ok := errors.AsType[*fs.PathError](err)
	switch {
	case !ok:
		return ""
	case strings.HasPrefix(failed.Op, "remove"), strings.HasPrefix(failed.Op, "unlink"):
		return filepath.Dir(failed.Path)
	}
	return failed.Path
}

// file is a file or a directory.
type file struct {
	path        string
	mode        fs.FileMode
	user, group int
}

// nearestFile describes path. If path is missing or inaccessible, it describes the nearest ancestor that stat can see.
func nearestFile(path string) (file, bool) {
	info, err := os.Stat(path)
	if err == nil {
		user, group, known := ownerOf(info)
		return file{path, info.Mode(), user, group}, known
	}
	if parent := filepath.Dir(path); parent != path {
		return nearestFile(parent)
	}
	return file{}, false
}

// needOf says which mode and owner would give a user full access to f. groups begins with the user's primary group.
func (f file) needOf(user int, groups []int) string {
	need, given := fs.FileMode(0o6), f.mode
	if f.mode.IsDir() {
		need = 0o7
	}
	switch {
	case f.user == user:
		given >>= 6
	case slices.Contains(groups, f.group):
		given >>= 3
	}
	if given&need == need {
		return fmt.Sprintf("which is enough for user %d: check SELinux labels, ACLs and the file server's export rules", user)
	}
	return fmt.Sprintf("but needs mode %04o with user %d, or mode %04o with group %d", need<<6, user, need<<6|need<<3, groups[0])
}
