package internal_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strings"
	"testing"
)

// TestLogMessagesAreConstants keeps logs searchable: all that varies belongs in keys.
func TestLogMessagesAreConstants(t *testing.T) {
	const forwarder = "internal/operator/manager/logging.go" // a log sink, which passes on the messages of others
	checked := 0
	eachFile(t, func(path string) {
		isProduct := isBelow(path, "internal") || isBelow(path, "cmd")
		if !isProduct || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") || path == forwarder {
			return
		}
		fset := token.NewFileSet()
		file, err := parser.ParseFile(fset, filepath.Join("..", path), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(file) {
			message := logMessageOf(n)
			if message == nil {
				continue
			}
			checked++
			if !isStringLiteral(message) {
				t.Errorf("%s: write the log message as a literal, and put what varies into keys", fset.Position(message.Pos()))
			}
		}
	})
	if checked < 30 {
		t.Errorf("only %d log calls found: this test no longer recognizes them", checked)
	}
}

// logMessageOf returns the message of a call such as Info(message, ...) or Error(err, message, ...), or nil.
func logMessageOf(n ast.Node) ast.Expr {
	call, ok := n.(*ast.CallExpr)
	if !ok {
		return nil
	}
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return nil
	}
	if x, ok := method.X.(*ast.Ident); ok && (x.Name == "http" || x.Name == "status") { // their function Error builds a response
		return nil
	}
	position, logs := map[string]int{"Info": 0, "Error": 1}[method.Sel.Name]
	if !logs || len(call.Args) <= position {
		return nil
	}
	return call.Args[position]
}

func isStringLiteral(e ast.Expr) bool {
	if sum, ok := e.(*ast.BinaryExpr); ok {
		return isStringLiteral(sum.X) && isStringLiteral(sum.Y)
	}
	literal, ok := e.(*ast.BasicLit)
	return ok && literal.Kind == token.STRING
}
