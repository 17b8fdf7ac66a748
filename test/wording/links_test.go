package wording_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	link     = regexp.MustCompile(`\]\(([^)\s\[]+)\)`)
	heading  = regexp.MustCompile(`(?m)^#+ (.*)$`)
	unlinked = regexp.MustCompile("[^a-z0-9 _-]")
)

func TestLinksOfTheManualResolve(t *testing.T) {
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && skipped.MatchString(path) {
			return fs.SkipDir
		}
		if filepath.Ext(path) != ".md" {
			return nil
		}
		text, err := os.ReadFile(path)
		for _, match := range link.FindAllStringSubmatch(string(text), -1) {
			if target := match[1]; !strings.Contains(target, "://") && !resolves(t, path, target) {
				t.Errorf("%s: %s does not exist", path, target)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// resolves reports whether a relative link in a page leads to a file, and its anchor to a heading.
func resolves(t *testing.T, page, target string) bool {
	t.Helper()
	file, anchor, _ := strings.Cut(target, "#")
	if file != "" {
		page = filepath.Join(filepath.Dir(page), file)
	}
	if anchor == "" || filepath.Ext(page) != ".md" {
		_, err := os.Stat(page)
		return err == nil
	}
	text, err := os.ReadFile(page)
	if err != nil {
		return false
	}
	if strings.Contains(string(text), `id="`+anchor+`"`) {
		return true
	}
	for _, match := range heading.FindAllStringSubmatch(string(text), -1) {
		slug := strings.ReplaceAll(unlinked.ReplaceAllString(strings.ToLower(match[1]), ""), " ", "-")
		if slug == anchor {
			return true
		}
	}
	return false
}
