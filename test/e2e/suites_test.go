package e2e

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/test/e2e/manual"
)

// parseTests returns the test files of this package by their names, regardless of build tags.
func parseTests(t *testing.T) map[string]*ast.File {
	t.Helper()
	names, err := filepath.Glob("*_test.go")
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]*ast.File{}
	for _, name := range names {
		if files[name], err = parser.ParseFile(token.NewFileSet(), name, nil, 0); err != nil {
			t.Fatal(err)
		}
	}
	return files
}

// findTests returns the names of all end-to-end tests.
func findTests(t *testing.T) map[string]bool {
	t.Helper()
	all := map[string]bool{}
	for name, file := range parseTests(t) {
		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if ok && f.Recv == nil && strings.HasPrefix(f.Name.Name, "Test") && f.Name.Name != "TestMain" && name != "suites_test.go" {
				all[f.Name.Name] = true
			}
		}
	}
	return all
}

func TestEveryTestIsInOneSuite(t *testing.T) {
	all, in := findTests(t), map[string]string{}
	if len(all) < 50 {
		t.Fatalf("found only %d tests", len(all))
	}
	for suite, names := range suites {
		for _, name := range names {
			if !all[name] {
				t.Errorf("suite %s lists %s, which does not exist", suite, name)
			}
			if in[name] != "" {
				t.Errorf("%s is in the suites %s and %s", name, in[name], suite)
			}
			in[name] = suite
		}
	}
	for name := range all {
		if in[name] == "" {
			t.Errorf("%s is in no suite, so it would never run", name)
		}
	}
}

// reporter is the part of testing.T that refuseInQuickSuite needs.
type reporter interface {
	Name() string
	Errorf(format string, args ...any)
}

// refuseInQuickSuite fails a test of the suite quick. A helper calls it if its result depends on chance.
func refuseInQuickSuite(t reporter, dependsOn string) {
	if test, _, _ := strings.Cut(t.Name(), "/"); slices.Contains(suites["quick"], test) {
		t.Errorf("%s depends on %s: move it to another suite than quick", test, dependsOn)
	}
}

type recordedTest struct {
	name   string
	failed bool
}

func (r *recordedTest) Name() string          { return r.name }
func (r *recordedTest) Errorf(string, ...any) { r.failed = true }

func TestOnlyQuickTestsAndTheirSubtestsMustNotDependOnChance(t *testing.T) {
	for name, want := range map[string]bool{suites["quick"][0]: true, suites["quick"][0] + "/case": true, suites["heal"][0]: false} {
		test := &recordedTest{name: name}
		refuseInQuickSuite(test, "the leader")
		if test.failed != want {
			t.Errorf("%s has failed: %t, want %t", name, test.failed, want)
		}
	}
}

// recipes are the pages and chapters whose commands users type in an emergency.
var recipes = []string{
	"recovery.md", "standby.md", "protection.md", "continuous-backup.md",
	"backup.md#restore", "storage.md#recover-data-from-a-retained-volume",
}

// TestEveryCommandOfTheRecipesIsRun covers the commands in code blocks and in numbered steps.
func TestEveryCommandOfTheRecipesIsRun(t *testing.T) {
	run := commandsThatTestsRun(t)
	for _, link := range recipes {
		page, _, _ := strings.Cut(link, "#")
		sections, err := manual.Read(page)
		if err != nil {
			t.Fatal(err)
		}
		steps := 0
		for _, s := range sections {
			if link != page && link != s.Chapter {
				continue
			}
			steps += len(s.Steps)
			for _, step := range s.Steps {
				if !slices.Contains(run[s.Link], step) {
					t.Errorf("%s: no test passes this command to runRecipe: %s", s.Link, step.Text)
				}
			}
		}
		if steps == 0 {
			t.Errorf("%s has no commands", link)
		}
	}
}

// commandsThatTestsRun returns the commands that the calls of runRecipe select, by their section.
func commandsThatTestsRun(t *testing.T) map[string][]manual.Command {
	t.Helper()
	run := map[string][]manual.Command{}
	for name, file := range parseTests(t) {
		for node := range ast.Preorder(file) {
			call, ok := node.(*ast.CallExpr)
			if !ok || !strings.HasSuffix(types.ExprString(call.Fun), ".runRecipe") {
				continue
			}
			link, linkErr := strconv.Unquote(types.ExprString(call.Args[0]))
			pattern, patternErr := strconv.Unquote(types.ExprString(call.Args[1]))
			commands, err := manual.Commands(link, pattern)
			if err := cmp.Or(linkErr, patternErr, err); err != nil {
				t.Errorf("%s: %s: %v", name, types.ExprString(call), err)
			}
			run[link] = append(run[link], commands...)
		}
	}
	return run
}
