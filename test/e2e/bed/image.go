//go:build e2e || bench

package bed

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// EtcdImage returns the name that an etcd image has on the nodes.
func EtcdImage(version string) string { return "localhost/etcd:v" + version }

// Retag gives the etcd image of one version the name of another version, on every node, until the test ends.
func (b *Bed) Retag(t testing.TB, version, as string) error {
	t.Helper()
	b.removeImageAtEnd(t, as)
	return b.onEveryNode(t.Context(), `ctr -n k8s.io images tag --force "$1" "$2"`, EtcdImage(version), EtcdImage(as))
}

// Break installs a broken etcd image on every node until the test ends: etcd starts without data, but exits if there is any. The image is
// made from the given version and claims to be the version "as". Break overwrites the version string in the binary, so both versions must
// have the same length.
func (b *Bed) Break(t testing.TB, version, as string) error {
	t.Helper()
	dir := t.TempDir()
	program, err := os.ReadFile(filepath.Join(b.home, "bin", "etcd-v"+version, "etcd"))
	if err != nil {
		return fmt.Errorf("read etcd %s: %w", version, err)
	}
	program = bytes.ReplaceAll(program, []byte(version), []byte(as))
	original, broken := filepath.Join(dir, "real"), filepath.Join(dir, "broken")
	if err := os.WriteFile(original, program, 0o755); err != nil {
		return err
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-o", broken, "./bed/broken")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build a broken etcd: %w: %s", err, out)
	}
	const bin = "=/usr/local/bin/"
	b.removeImageAtEnd(t, as)
	tool := filepath.Join(b.home, "bin", "etcd-v"+version, "etcdutl")
	return b.Image(t, EtcdImage(as), broken+bin+"etcd", original+bin+"etcd.real", tool+bin+"etcdutl")
}

// Image creates an image from files of this machine, each given as FILE=/PATH, and loads it into every node.
func (b *Bed) Image(t testing.TB, name string, files ...string) error {
	t.Helper()
	archive := filepath.Join(t.TempDir(), "image.tar")
	if err := b.testbed(t.Context(), append([]string{"image", "--tag=" + name, "--out=" + archive}, files...)...); err != nil {
		return err
	}
	return b.testbed(t.Context(), "load-image", archive)
}

// removeImageAtEnd removes an etcd image from every node when the test ends.
func (b *Bed) removeImageAtEnd(t testing.TB, version string) {
	t.Cleanup(func() {
		if err := b.onEveryNode(context.Background(), `ctr -n k8s.io images rm "$1"`, EtcdImage(version)); err != nil {
			t.Log(err)
		}
	})
}

func (b *Bed) onEveryNode(ctx context.Context, script string, args ...string) error {
	for _, node := range []string{"node1", "node2", "node3"} {
		if err := b.OnNode(ctx, node, script, args...); err != nil {
			return err
		}
	}
	return nil
}
