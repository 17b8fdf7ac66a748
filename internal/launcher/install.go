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
	source, err := os.Open(self)
	if err != nil {
		return fmt.Errorf("open the launcher's own executable: %w", err)
	}
	defer func() { _ = source.Close() }()
	target, err := os.OpenFile(to+temporarySuffix, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o755)
	if err != nil {
		return fmt.Errorf("create %s: %w", to, err)
	}
	_, err = io.Copy(target, source)
	if err = errors.Join(err, target.Close()); err == nil {
		err = errors.Join(os.Rename(to+temporarySuffix, to), link(to))
	}
	if err != nil {
		return fmt.Errorf("install %s: %w", to, err)
	}
	return nil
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
