package operator

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/utils/clock"
)

func TestEveryControllerInTheSourceIsListed(t *testing.T) {
	files, err := filepath.Glob("../controller/*/*.go")
	if err != nil {
		t.Fatal(err)
	}
	builder := regexp.MustCompile(`ControllerManagedBy\(mgr\)\.\s*Named\("([^"]+)"\)`)
	var written []string
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range builder.FindAllSubmatch(text, -1) {
			written = append(written, string(match[1]))
		}
	}
	listed := []string{"shard"} // the manager's own
	for _, c := range New(Settings{ProtectDefinitions: true}, Dependencies{Clock: clock.RealClock{}}).Controllers() {
		listed = append(listed, c.Name)
	}
	slices.Sort(written)
	slices.Sort(listed)
	if diff := cmp.Diff(written, listed); diff != "" {
		t.Error(diff)
	}
}
