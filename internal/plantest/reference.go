// Package plantest has what the tests of several layers of the planner share.
package plantest

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	_ "github.com/cockroachdb/datadriven" // declares the flag -rewrite
)

// CheckReference compares a page of docs/reference with the text that the test of a package has generated. With -rewrite, it writes the
// page first.
func CheckReference(t *testing.T, name, text string) {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	root, below, _ := strings.CutLast(filepath.ToSlash(dir), "/internal/")
	command := "go test ./internal/" + below + " -run UpToDate -rewrite"
	page := "<!-- Generated: " + command + " -->\n\n" + text
	path := filepath.Join(root, "docs", "reference", name)
	if flag.Lookup("rewrite").Value.String() == "true" {
		if err := os.WriteFile(path, []byte(page), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	have, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if string(have) != page {
		t.Errorf("%s differs from the code: %s", name, command)
	}
}

// DescribedOnce returns a function that checks the entries of a list: each has a name of its own, and a sentence that describes it.
func DescribedOnce(t *testing.T, list string) func(name, doc string) {
	seen := map[string]bool{}
	return func(name, doc string) {
		t.Helper()
		if seen[name] || !strings.HasSuffix(doc, ".") {
			t.Errorf("%s: %q is listed twice, or %q is not a sentence", list, name, doc)
		}
		seen[name] = true
	}
}
