package e2e

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// findTests returns all end-to-end tests in the sources of this package, regardless of build tags.
func findTests(t *testing.T) map[string]*ast.FuncDecl {
	t.Helper()
	files, err := filepath.Glob("*_test.go")
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]*ast.FuncDecl{}
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if ok && f.Recv == nil && strings.HasPrefix(f.Name.Name, "Test") && f.Name.Name != "TestMain" && name != "suites_test.go" {
				all[f.Name.Name] = f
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
			if all[name] == nil {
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

// TestQuickTestsAreDeterministic verifies that quick tests depend neither on which member leads, nor on how long something takes, nor on
// Kubernetes Events, which may get lost.
func TestQuickTestsAreDeterministic(t *testing.T) {
	doubtful := []string{"Sleep", "Since", "leader", "makeLeader", "follower", "awaitEvent", "nodeGrace"}
	all := findTests(t)
	for _, name := range suites["quick"] {
		ast.Inspect(all[name], func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok {
				return true
			}
			called := ""
			switch f := call.Fun.(type) {
			case *ast.Ident:
				called = f.Name
			case *ast.SelectorExpr:
				called = f.Sel.Name
			}
			if slices.Contains(doubtful, called) {
				t.Errorf("%s calls %s: move it to another suite, or choose members by their position in the list", name, called)
			}
			return true
		})
	}
}
