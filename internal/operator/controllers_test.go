package operator

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestEveryControllerInTheSourceIsListed(t *testing.T) {
	files, err := filepath.Glob("../controller/*/*.go")
	if err != nil {
		t.Fatal(err)
	}
	builder := regexp.MustCompile(`ControllerManagedBy\(mgr\)\.\s*Named\("([^"]+)"\)`)
	var written []string
	for _, file := range append(files, "../runtime/shard/reconciler.go") {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range builder.FindAllSubmatch(text, -1) {
			written = append(written, string(match[1]))
		}
	}
	var listed []string
	for _, c := range operatorSeeing("", "").Controllers() {
		listed = append(listed, c.Name)
	}
	slices.Sort(written)
	slices.Sort(listed)
	if diff := cmp.Diff(written, listed); diff != "" {
		t.Error(diff)
	}
}
