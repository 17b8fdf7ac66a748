package launcher

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cozystack/etcd-operator/internal/launcher/etcdctl"
)

// Install copies the running program to the file to, so that a container of another image can run it. The copy is complete or does not
// exist. Install also creates the link bin/etcdctl beside the copy: under that name, the launcher acts as a wrapper for etcdctl.
func Install(to string) error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find the launcher's own executable: %w", err)
	}
	if err := errors.Join(CopyFile(self, to, 0o755), link(to)); err != nil {
		return fmt.Errorf("install %s: %w", to, err)
	}
	return nil
}

// CopyFile copies a file. The copy gets its name when it is complete.
func CopyFile(from, to string, mode fs.FileMode) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }()
	target, err := os.OpenFile(to+temporarySuffix, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	defer FlushEarly(target.Name())()
	_, err = io.Copy(target, source)
	if err := errors.Join(err, target.Close()); err != nil {
		return err
	}
	return os.Rename(target.Name(), to)
}

// link creates the link bin/etcdctl beside the program.
func link(program string) error {
	tools := filepath.Join(filepath.Dir(program), "bin")
	if err := os.MkdirAll(tools, 0o755); err != nil {
		return err
	}
	err := os.Symlink(filepath.Join("..", filepath.Base(program)), filepath.Join(tools, etcdctl.Name))
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}
