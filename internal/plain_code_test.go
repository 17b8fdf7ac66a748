package internal_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestProductCodeHasOneIdeaOnALine rejects dense forms outside tests and generated code.
func TestProductCodeHasOneIdeaOnALine(t *testing.T) {
	folders := []string{"api", "cmd", "internal"}
	eachFile(t, func(path string) {
		isInside := slices.ContainsFunc(folders, func(folder string) bool { return isBelow(path, folder) })
		if !isInside || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") || strings.Contains(path, "zz_generated") {
			return
		}
		fset := token.NewFileSet()
		file, err := parser.ParseFile(fset, filepath.Join("..", path), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(file) {
			if advice := adviceFor(n); advice != "" {
				t.Errorf("%s: %s", fset.Position(n.Pos()), advice)
			}
		}
	})
}

func adviceFor(n ast.Node) string {
	switch n := n.(type) {
	case *ast.IfStmt:
		return adviceForHead(n.Init)
	case *ast.SwitchStmt:
		return adviceForHead(n.Init)
	case *ast.AssignStmt:
		if n.Tok == token.ASSIGN && len(n.Rhs) > 1 {
			return "give each assignment its own line"
		}
	case *ast.BinaryExpr:
		if n.Op == token.LOR && (isConjunction(n.X) || isConjunction(n.Y)) {
			return "name the part with &&, or put it into brackets"
		}
	}
	return ""
}

// adviceForHead accepts a declaration, and the assignment of an error.
func adviceForHead(head ast.Stmt) string {
	assignment, ok := head.(*ast.AssignStmt)
	if !ok || assignment.Tok == token.DEFINE {
		return ""
	}
	if last, ok := assignment.Lhs[len(assignment.Lhs)-1].(*ast.Ident); ok && last.Name == "err" {
		return ""
	}
	return "assign in the line before"
}

func isConjunction(e ast.Expr) bool {
	binary, ok := e.(*ast.BinaryExpr)
	return ok && binary.Op == token.LAND
}
