package reasons

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "write docs/reference/reasons.md")

func TestThePageIsUpToDate(t *testing.T) {
	const file = "../../docs/reference/reasons.md"
	var b strings.Builder
	b.WriteString("<!-- Generated from internal/reasons: go test ./internal/reasons -rewrite -->\n\n# Reasons\n\n" +
		"The reasons in conditions and Events, what they mean, and what to do. " +
		"Without an entry in the last column the operator continues by itself.\n")
	for _, topic := range Topics {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n\n| Reason | Meaning | What to do |\n|---|---|---|\n", topic.Title, topic.About)
		for _, r := range topic.Reasons {
			fmt.Fprintf(&b, "| `%s` | %s | %s |\n", r.Name, r.Means, r.Do)
		}
	}
	if *rewrite {
		if err := os.WriteFile(file, []byte(b.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if have, err := os.ReadFile(file); err != nil || string(have) != b.String() {
		t.Errorf("%s differs from the code (%v): go test ./internal/reasons -rewrite", file, err)
	}
}

func TestEachReasonIsExplainedOnceInATopic(t *testing.T) {
	for _, topic := range Topics {
		var names []string
		for _, r := range topic.Reasons {
			if slices.Contains(names, r.Name) {
				t.Errorf("%s: %s has two entries", topic.Title, r.Name)
			}
			if !strings.HasSuffix(r.Means, ".") || r.Do != "" && !strings.HasSuffix(r.Do, ".") {
				t.Errorf("%s: %s is not explained in sentences", topic.Title, r.Name)
			}
			names = append(names, r.Name)
		}
	}
}

// TestFieldsExist checks fields such as `spec.replicas` in the explanations against the API reference.
func TestFieldsExist(t *testing.T) {
	reference, err := os.ReadFile("../../docs/reference/api.md")
	if err != nil {
		t.Fatal(err)
	}
	field := regexp.MustCompile("`((spec|status)\\.[A-Za-z.]+)`")
	for _, topic := range Topics {
		for _, r := range topic.Reasons {
			for _, found := range field.FindAllStringSubmatch(r.Means+r.Do, -1) {
				name := found[1][strings.LastIndex(found[1], ".")+1:]
				if !regexp.MustCompile("(?m)^\\| `" + name + "` ").Match(reference) {
					t.Errorf("%s: there is no field %s", r.Name, found[1])
				}
			}
		}
	}
}

// The API server refuses a change of spec.bootstrap, so advice that mentions this field must say to create the cluster again.
func TestAdviceNeverAsksToEditBootstrapInPlace(t *testing.T) {
	for _, topic := range Topics {
		for _, r := range topic.Reasons {
			if strings.Contains(r.Do, "`spec.bootstrap") && !strings.Contains(r.Do, "delete the EtcdCluster and create it again") {
				t.Errorf("%s: %s", r.Name, r.Do)
			}
		}
	}
}

// TestEachReasonOfTheOperatorIsExplained collects the reasons from the source code of the operator, and looks each one up.
func TestEachReasonOfTheOperatorIsExplained(t *testing.T) {
	used := map[string]string{}
	inPlan(t, "../plan", used)
	inPlan(t, "../plan/*", used)
	for _, dir := range []string{"../../api/v1alpha2", "../snapshot/task"} {
		constants(t, dir, used)
	}
	events(t, used)
	if len(used) < 150 {
		t.Fatalf("found only %d reasons: the code has probably changed, so that this test misses some", len(used))
	}
	for name, place := range used {
		if _, known := Find("", name); !known {
			t.Errorf("%s (%s) has no explanation in internal/reasons", name, place)
		}
	}
}

// parse calls visit for each syntax node of the Go files in dir, except tests.
func parse(t *testing.T, dir string, visit func(*token.FileSet, ast.Node)) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil || len(names) == 0 {
		t.Fatalf("no files in %s: %v", dir, err)
	}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool { visit(files, n); return true })
	}
}

var reasonWord = regexp.MustCompile(`^[A-Z][a-z]+([A-Z][a-zA-Z]*)?$`)

// word returns the value of e, and whether e is a string literal that looks like a reason, such as "QuorumLost".
func word(e ast.Expr) (string, bool) {
	literal, is := e.(*ast.BasicLit)
	if !is || literal.Kind != token.STRING {
		return "", false
	}
	text, err := strconv.Unquote(literal.Value)
	return text, err == nil && reasonWord.MatchString(text)
}

// decisions are the functions of the planner that take a reason, and the position of that argument.
var decisions = map[string]int{"takeStep": 1, "askEtcd": 1, "waitFor": 0, "waitForInvariant": 0, "stall": 0, "authStep": 1, "authWait": 1}

// inPlan collects the reasons of a planner: in calls of report, Because and the functions in decisions, in fields named Reason, and in
// literals of Verdict.
func inPlan(t *testing.T, dir string, used map[string]string) {
	t.Helper()
	parse(t, dir, func(files *token.FileSet, n ast.Node) {
		note := func(e ast.Expr) {
			if name, is := word(e); is {
				used[name] = files.Position(e.Pos()).String()
			}
		}
		switch n := n.(type) {
		case *ast.CallExpr:
			if f, is := n.Fun.(*ast.Ident); is {
				if at, decides := decisions[f.Name]; decides && at < len(n.Args) {
					note(n.Args[at])
				}
			}
			if f, is := n.Fun.(*ast.SelectorExpr); is && f.Sel.Name == "report" && len(n.Args) > 1 {
				note(n.Args[1])
			}
			if f, is := n.Fun.(*ast.SelectorExpr); is && f.Sel.Name == "Because" {
				note(n.Args[0])
			}
		case *ast.KeyValueExpr:
			if key, is := n.Key.(*ast.Ident); is && key.Name == "Reason" {
				note(n.Value)
			}
		case *ast.AssignStmt:
			for i, to := range n.Lhs {
				if field, is := to.(*ast.SelectorExpr); is && field.Sel.Name == "Reason" && i < len(n.Rhs) {
					note(n.Rhs[i])
				}
			}
		case *ast.CompositeLit:
			if of, is := n.Type.(*ast.Ident); is && of.Name == "Verdict" && len(n.Elts) > 1 {
				note(n.Elts[1])
			}
		}
	})
}

// constants collects the constants of the type Reason, and untyped ones whose names begin with Reason or Failure.
func constants(t *testing.T, dir string, used map[string]string) {
	t.Helper()
	parse(t, dir, func(files *token.FileSet, n ast.Node) {
		spec, is := n.(*ast.ValueSpec)
		if !is {
			return
		}
		of, _ := spec.Type.(*ast.Ident)
		for i, name := range spec.Names {
			if i >= len(spec.Values) || of == nil && !strings.HasPrefix(name.Name, "Reason") && !strings.HasPrefix(name.Name, "Failure") ||
				of != nil && of.Name != "Reason" {
				continue
			}
			if text, is := word(spec.Values[i]); is {
				used[text] = files.Position(name.Pos()).String()
			}
		}
	})
}

// events finds the reasons of Events that controllers name themselves: arguments of Eventf, and constants for them.
func events(t *testing.T, used map[string]string) {
	t.Helper()
	dirs, err := filepath.Glob("../controller/*")
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range dirs {
		parse(t, dir, func(files *token.FileSet, n ast.Node) {
			switch n := n.(type) {
			case *ast.CallExpr:
				if f, is := n.Fun.(*ast.SelectorExpr); is && f.Sel.Name == "Eventf" && len(n.Args) > 3 {
					if text, is := word(n.Args[3]); is {
						used[text] = files.Position(n.Pos()).String()
					}
				}
			case *ast.ValueSpec:
				for i, name := range n.Names {
					if strings.HasPrefix(name.Name, "event") && i < len(n.Values) {
						if text, is := word(n.Values[i]); is {
							used[text] = files.Position(name.Pos()).String()
						}
					}
				}
			}
		})
	}
}

func TestPlainTextNamesTheLinkedPage(t *testing.T) {
	const want = "Raise spec.storage.size: see docs/operations/storage.md."
	if got := Plain("Raise `spec.storage.size`: see [storage](../operations/storage.md)."); got != want {
		t.Errorf("got %q", got)
	}
}
