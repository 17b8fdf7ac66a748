package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/cozystack/etcd-operator/test/testbed/internal/process"
)

// importArgs returns the command that imports an archive into the node's containerd, where the kubelet finds it.
func (n Node) importArgs(file string) []string {
	return []string{n.Tools.Ctr, "--namespace", "k8s.io", "images", "import", file}
}

// importImages imports all archives that the node does not have. PID 1 calls it.
func (n Node) importImages(s *supervisor) error {
	files, err := filepath.Glob(n.Layout.Images("*.tar"))
	if err != nil {
		return fmt.Errorf("list images: %w", err)
	}
	for _, f := range files {
		if n.HasImage(f) {
			continue
		}
		mark, err := fileVersion(f)
		if err != nil {
			return err
		}
		// One invalid archive must not prevent the node from starting.
		if err := retry(20, func() error { return s.run(n.log("images"), n.importArgs(f)...) }); err != nil {
			fmt.Fprintln(os.Stderr, err)
			continue
		}
		if err := n.recordImage(f, mark); err != nil {
			return err
		}
	}
	return nil
}

// retry repeats an action until it succeeds. Imports need that, because containerd opens its socket before all its services are available.
func retry(times int, action func() error) error {
	var err error
	for range times {
		if err = action(); err == nil {
			return nil
		}
		time.Sleep(100 * time.Millisecond)
	}
	return err
}

// ImportImage imports an archive into a running node from the host.
func (n Node) ImportImage(ctx context.Context, id process.Identity, file string) error {
	mark, err := fileVersion(file)
	if err != nil {
		return err
	}
	args := append([]string{"-t", strconv.Itoa(id.PID), "--mount", "--"}, n.importArgs(file)...)
	err = retry(3, func() error {
		out, err := exec.CommandContext(ctx, "nsenter", args...).CombinedOutput()
		if err != nil {
			return fmt.Errorf("import %s into %s: %w: %s", filepath.Base(file), n.Name(), err, strings.TrimSpace(string(out)))
		}
		return nil
	})
	if err != nil {
		return err
	}
	return n.recordImage(file, mark)
}

// HasImage reports whether the node has imported the current content of the archive.
func (n Node) HasImage(file string) bool {
	mark, err := fileVersion(file)
	if err != nil {
		return false
	}
	have, err := os.ReadFile(n.Dir("imported", filepath.Base(file)))
	return err == nil && string(have) == mark
}

func (n Node) recordImage(file, mark string) error {
	if err := os.WriteFile(n.Dir("imported", filepath.Base(file)), []byte(mark), 0o644); err != nil {
		return fmt.Errorf("record imported image: %w", err)
	}
	return nil
}

// fileVersion returns the size and modification time of a file as text, to detect that an archive has changed since its import.
func fileVersion(file string) (string, error) {
	info, err := os.Stat(file)
	if err != nil {
		return "", fmt.Errorf("check image: %w", err)
	}
	if !info.Mode().IsRegular() {
		return "", errors.New("check image " + file + ": it is not a regular file")
	}
	return fmt.Sprintf("%d %d", info.Size(), info.ModTime().UnixNano()), nil
}
