// Package bugs tests the tests: it puts one bug at a time into the operator, and requires that a test catches it. A bug replaces some
// source text through a go build overlay, so the source itself does not change.
package bugs

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const repository = "../../.."

// bug is a mistake that could happen in the source.
type bug struct {
	name     string
	breaks   string // effect, for the report
	edits    []edit
	suite    []string // arguments of the "go test" that must fail
	caughtBy string   // test that must catch it, for the report
	message  string   // expected output, as a regular expression

	deployed bool // the testbed has to run an operator with this bug
}

// edit replaces a text that occurs exactly once in a file.
type edit struct{ file, from, to string }

// TestEveryBugFitsTheSource fails as soon as a change of the source outdates a bug. It runs with the unit tests, while "make
// robustness-bugs", which plants the bugs and runs their tests, takes long and runs seldom.
func TestEveryBugFitsTheSource(t *testing.T) {
	for _, b := range bugs {
		t.Run(b.name, func(t *testing.T) {
			b.plant(t)
			for i, arg := range b.suite {
				pattern, selects := strings.CutPrefix(arg, "-run=")
				test, _, _ := strings.Cut(strings.TrimSuffix(pattern, "$"), "/")
				if selects && !hasTest(t, b.suite[i-1], test) {
					t.Errorf("%s has no test %s", b.suite[i-1], test)
				}
			}
		})
	}
}

// hasTest reports whether a package has a test whose name begins with prefix.
func hasTest(t *testing.T, dir, prefix string) bool {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(repository, dir, "*_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(source), "\nfunc "+prefix) {
			return true
		}
	}
	return false
}

// plant writes changed copies of the sources, and returns the go build overlay that uses them.
func (b bug) plant(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	changed := map[string]string{}
	for _, e := range b.edits {
		path, err := filepath.Abs(filepath.Join(repository, e.file))
		if err != nil {
			t.Fatal(err)
		}
		text := changed[path]
		if text == "" {
			source, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			text = string(source)
		}
		if n := strings.Count(text, e.from); n != 1 {
			t.Fatalf("%s: the text to replace occurs %d times instead of once, so this bug has to be updated:\n%s", e.file, n, e.from)
		}
		changed[path] = strings.Replace(text, e.from, e.to, 1)
	}
	replace := map[string]string{}
	for path, text := range changed {
		copied := filepath.Join(dir, fmt.Sprintf("%d-%s", len(replace), filepath.Base(path)))
		if err := os.WriteFile(copied, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		replace[path] = copied
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	overlay := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(overlay, text, 0o644); err != nil {
		t.Fatal(err)
	}
	return overlay
}
