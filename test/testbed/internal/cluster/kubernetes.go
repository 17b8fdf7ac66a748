package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/cozystack/etcd-operator/test/testbed/internal/build"
	"github.com/cozystack/etcd-operator/test/testbed/internal/node"
)

// oldestMinor is that of the oldest Kubernetes that the operator supports.
const oldestMinor = 30

// useKubernetes makes the cluster run the ready-made programs in a folder, until it is wiped. Without a folder, it keeps what it has.
func (c *Cluster) useKubernetes(ctx context.Context, folder string) error {
	if folder == "" {
		return c.checkLastKubernetes(ctx)
	}
	folder, err := filepath.Abs(folder)
	if err != nil {
		return fmt.Errorf("resolve the folder of Kubernetes: %w", err)
	}
	if err := checkKubernetes(ctx, folder); err != nil {
		return fmt.Errorf("use the Kubernetes in %s: %w", folder, err)
	}
	// An API server may not be able to read the objects of another version.
	if folder != c.Layout.Kubernetes() && c.nodes() > 0 {
		return errors.New("the testbed has the state of another Kubernetes: delete it first with `testbed down --wipe`")
	}
	if folder == c.Layout.Bin() {
		return nil
	}
	if err := errors.Join(c.Layout.Make(), relink(folder, c.Layout.ReadyMade())); err != nil {
		return err
	}
	// People and scripts find kubectl in bin. The servers there stay the compiled ones, for the integration tests.
	if _, err := os.Stat(c.Layout.Bin("kube")); err != nil {
		return relink(c.Layout.Kubernetes("kubectl"), c.Layout.Bin("kubectl"))
	}
	return nil
}

// checkLastKubernetes fails if the ready-made programs of the last start are gone.
func (c *Cluster) checkLastKubernetes(ctx context.Context) error {
	folder := c.Layout.Kubernetes()
	if folder == c.Layout.Bin() {
		return nil
	}
	if err := checkKubernetes(ctx, folder); err != nil {
		return fmt.Errorf("use the Kubernetes in %s: %w: put it back, or delete the testbed's data with `testbed down --wipe`", folder, err)
	}
	return nil
}

func checkKubernetes(ctx context.Context, folder string) error {
	var missing []string
	for _, name := range build.KubePrograms {
		if _, err := exec.LookPath(filepath.Join(folder, name)); err != nil {
			missing = append(missing, name)
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("missing or not executable: %s", strings.Join(missing, ", "))
	}
	minor, err := node.MinorOf(ctx, filepath.Join(folder, "kubelet"))
	if err == nil && minor < oldestMinor {
		return fmt.Errorf("it has version 1.%d: use 1.%d or later", minor, oldestMinor)
	}
	return err
}

func relink(target, link string) error {
	if err := os.Remove(link); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("remove old link: %w", err)
	}
	if err := os.Symlink(target, link); err != nil {
		return fmt.Errorf("link Kubernetes: %w", err)
	}
	return nil
}
