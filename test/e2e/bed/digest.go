//go:build e2e

package bed

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Pin returns NAME:TAG@DIGEST for an image of the nodes, and makes that reference usable until the test ends.
// containerd looks it up as NAME@DIGEST. Only a pull creates that name, and the testbed imports its images.
func (b *Bed) Pin(t testing.TB, image string) (string, error) {
	t.Helper()
	list, err := exec.CommandContext(t.Context(), filepath.Join(b.home, "bin", "testbed"), "--dir="+b.home,
		"node-exec", "node1", "--", "sh", "-c", "ctr -n k8s.io images list").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("list the images of node1: %w: %s", err, list)
	}
	row := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(image) + `\s+\S+\s+(sha256:\w+)`).FindStringSubmatch(string(list))
	if row == nil {
		return "", fmt.Errorf("node1 lacks the image %s: %s", image, list)
	}
	digest := "@" + row[1]
	name := image[:strings.LastIndex(image, ":")] + digest
	t.Cleanup(func() {
		if err := b.onEveryNode(context.Background(), `ctr -n k8s.io images rm "$1"`, name); err != nil {
			t.Log(err)
		}
	})
	return image + digest, b.onEveryNode(t.Context(), `ctr -n k8s.io images tag --force "$1" "$2"`, image, name)
}
