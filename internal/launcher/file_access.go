package launcher

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/cozystack/etcd-operator/internal/permission"
)

// The modes of access(2).
const (
	readable = 0x4
	writable = 0x2
)

// reportInaccessibleFile prints the owner and mode of the first file in etcd's flags that etcd cannot access. etcd itself logs only the
// path. It runs only after etcd has failed, because etcd can start without some of these files.
func reportInaccessibleFile(command []string) {
	for _, arg := range command {
		var err error
		switch flag, path, _ := strings.Cut(arg, "="); {
		case flag == "--data-dir":
			err = filepath.WalkDir(filepath.Join(path, "member"), func(file string, _ fs.DirEntry, _ error) error {
				return accessError(file, readable|writable)
			})
		case strings.HasSuffix(flag, "-file"):
			err = accessError(path, readable)
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, permission.LogPrefix+permission.Explain(err).Error())
			return
		}
	}
}

func accessError(path string, mode uint32) error {
	if err := syscall.Access(path, mode); errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) {
		return &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return nil
}
