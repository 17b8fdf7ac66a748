package reasons

import (
	"flag"
	"fmt"
	"go/ast"
	"go/constant"
	"go/format"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "write the files that are generated from the lists of reasons")

const header = "// Code generated from the lists in internal/reasons by \"make generate\". DO NOT EDIT.\n\n"

var (
	// commentLine matches as many words as fit on a line of a comment.
	commentLine = regexp.MustCompile(`(.{1,130})( |$)`)
	// markup matches the backquotes of code, and all of a link but its text.
	markup = regexp.MustCompile("`|" + `\[([^]]*)\]\([^)]*\)`)
)

// "make generate" runs this test with -rewrite.
func TestGeneratedFilesAreUpToDate(t *testing.T) {
	for file, want := range map[string]string{
		"zz_generated.names.go":                      formatted(t, namesFile()),
		"../../api/v1alpha2/zz_generated.reasons.go": formatted(t, apiFile(t)),
		"../../docs/reference/reasons.md":            page(),
	} {
		if *rewrite {
			if err := os.WriteFile(file, []byte(want), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if have, err := os.ReadFile(file); err != nil || string(have) != want {
			t.Errorf("%s differs from the lists (%v): go test ./internal/reasons -rewrite", file, err)
		}
	}
}

func formatted(t *testing.T, code string) string {
	t.Helper()
	text, err := format.Source([]byte(code))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// allNames returns each name once, in alphabetical order.
func allNames() (names []string) {
	for _, topic := range Topics {
		for _, r := range topic.Reasons {
			names = append(names, r.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func namesFile() string {
	var b strings.Builder
	b.WriteString(header + "package reasons\n\n" +
		"// All reasons. Each name equals its value, so a search for a reason finds its explanation and its uses.\nconst (\n")
	for _, name := range allNames() {
		fmt.Fprintf(&b, "%s = %q\n", name, name)
	}
	return b.String() + ")\n"
}

func apiFile(t *testing.T) string {
	t.Helper()
	var b strings.Builder
	b.WriteString(header + "package v1alpha2\n\n" +
		"// Reasons of conditions and Events. The constants that begin with Failure are values of MemberFailure.Reason.\n" +
		"// docs/reference/reasons.md has all reasons, and says what to do. docs/reference/evidence.md says when a member is replaced.\n" +
		"const (\n")
	all := exported(t)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		comment := name + ": " + markup.ReplaceAllString(all[name].Means, "$1")
		b.WriteString(commentLine.ReplaceAllString(comment, "// $1\n"))
		fmt.Fprintf(&b, "%s = %q\n", name, all[name].Name)
	}
	return b.String() + ")\n"
}

// exported returns the entries that have the comment "+api:", by their names in the API.
func exported(t *testing.T) map[string]Reason {
	t.Helper()
	paths, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]Reason{}
	for _, path := range paths {
		file, err := parser.ParseFile(positions, path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node, comments := range ast.NewCommentMap(positions, file, file.Comments) {
			for _, name := range apiNames(comments) {
				if _, isTaken := all[name]; isTaken {
					t.Fatalf("%s: another entry has the name %s", positions.Position(node.Pos()), name)
				}
				all[name] = entry(t, node)
			}
		}
	}
	return all
}

func apiNames(comments []*ast.CommentGroup) (names []string) {
	for _, group := range comments {
		for _, line := range group.List {
			if list, isMarker := strings.CutPrefix(line.Text, "// +api:"); isMarker {
				names = append(names, strings.Fields(list)...)
			}
		}
	}
	return names
}

// entry returns the name and the meaning in the source of an entry.
func entry(t *testing.T, node ast.Node) Reason {
	t.Helper()
	literal, isEntry := node.(*ast.CompositeLit)
	if !isEntry {
		t.Fatalf("%s: +api must stand above an entry", positions.Position(node.Pos()))
	}
	text := func(e ast.Expr) string {
		result, err := types.Eval(token.NewFileSet(), nil, token.NoPos, types.ExprString(e))
		if err != nil {
			t.Fatalf("%s: an entry with +api needs string literals: %v", positions.Position(e.Pos()), err)
		}
		return constant.StringVal(result.Value)
	}
	return Reason{Name: text(literal.Elts[0]), Means: text(literal.Elts[1])}
}

func page() string {
	var b strings.Builder
	b.WriteString("<!-- Generated from internal/reasons: go test ./internal/reasons -rewrite -->\n\n# Reasons\n\n" +
		"The reasons in conditions and Events, what they mean, and what to do. " +
		"Without an entry in the last column the operator continues by itself. " +
		"The reasons of the condition `AtRisk` are [the checks of `doctor`](checks.md).\n")
	for _, topic := range Topics {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n\n| Reason | Meaning | What to do |\n|---|---|---|\n", topic.Title, topic.About)
		for _, r := range topic.Reasons {
			fmt.Fprintf(&b, "| `%s` | %s | %s |\n", r.Name, r.Means, r.Do)
		}
	}
	return b.String()
}
