package reasons

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// sources is parsed product code, by path from the root of the repository.
type sources map[string]*ast.File

// taskFormat is the package with the results of agents.
const taskFormat = "internal/snapshot/task/"

var (
	positions = token.NewFileSet()
	// notProduct matches tests, and the packages that support them.
	notProduct = regexp.MustCompile(`_test\.go$|(test|fake|testdata)/`)
	// hasOwnConstants matches the code that declares reasons: this package, and the formats that must not depend on it.
	hasOwnConstants = regexp.MustCompile(`^(api|internal/(reasons|launcher|snapshot/task))/`)
	oneWord         = regexp.MustCompile(`^"[A-Z][A-Za-z]+"$`)
	compoundWord    = regexp.MustCompile(`.[A-Z]`)
	holdsReason     = regexp.MustCompile(`^reason($|[A-Z])|Reason$`)
)

// kubernetesReasons are reasons of Kubernetes that the product reads.
var kubernetesReasons = []string{
	"ContainerCannotRun", "ContainerCreating", "ImagePullBackOff", "OOMKilled", "PodInitializing", "StartError",
}

func parseProduct(t *testing.T) sources {
	t.Helper()
	all := sources{}
	for _, dir := range []string{"api", "cmd", "internal"} {
		err := filepath.WalkDir("../../"+dir, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != ".go" || notProduct.MatchString(path) {
				return err
			}
			all[strings.TrimPrefix(path, "../../")], err = parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return all
}

// each calls visit for all nodes of type N in the files whose path begins with prefix.
func each[N ast.Node](s sources, prefix string, visit func(path string, n N)) {
	for path, file := range s {
		if !strings.HasPrefix(path, prefix) {
			continue
		}
		for n := range ast.Preorder(file) {
			if n, is := n.(N); is {
				visit(path, n)
			}
		}
	}
}

// word returns the value of a string literal such as "QuorumLost", and "" for any other expression.
func word(e ast.Expr) string {
	if literal, is := e.(*ast.BasicLit); is && oneWord.MatchString(literal.Value) {
		return strings.Trim(literal.Value, `"`)
	}
	return ""
}

// lastName returns "b" for the expressions b and a.b.
func lastName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}

// constants returns the values of the reasons that the files in dir declare.
func (s sources) constants(dir string) (all []string) {
	each(s, dir, func(_ string, spec *ast.ValueSpec) {
		for i, value := range spec.Values {
			name := spec.Names[i].Name
			isReason := lastName(spec.Type) == "Reason" || strings.HasPrefix(name, "Reason") || strings.HasPrefix(name, "Failure")
			if isReason && word(value) != "" {
				all = append(all, word(value))
			}
		}
	})
	return all
}

func TestEachReasonIsUsed(t *testing.T) {
	product := parseProduct(t)
	used := slices.Concat(product.constants("api/"), product.constants(taskFormat))
	each(product, "", func(_ string, e *ast.SelectorExpr) {
		if lastName(e.X) == "reasons" {
			used = append(used, e.Sel.Name)
		}
	})
	for _, name := range allNames() {
		if !slices.Contains(used, name) {
			t.Errorf("%s is not used", name)
		}
	}
}

// The operator copies the reason in an agent's result to the status.
func TestEachReasonOfAnAgentIsExplained(t *testing.T) {
	reported := parseProduct(t).constants(taskFormat)
	if len(reported) == 0 {
		t.Fatalf("%s declares no reason", taskFormat)
	}
	for _, name := range reported {
		if _, explained := Find("", name); !explained {
			t.Errorf("%s has no explanation", name)
		}
	}
}

// reasonIndexes maps the names of functions and structs to the indexes of their parameters or fields that hold a reason.
func (s sources) reasonIndexes() map[string][]int {
	indexes := map[string][]int{"Eventf": {3}}
	add := func(owner string, fields *ast.FieldList) {
		i := 0
		for _, field := range fields.List {
			for j, name := range field.Names {
				if holdsReason.MatchString(name.Name) {
					indexes[owner] = append(indexes[owner], i+j)
				}
			}
			i += max(1, len(field.Names))
		}
	}
	each(s, "", func(_ string, f *ast.FuncDecl) { add(f.Name.Name, f.Type.Params) })
	each(s, "", func(path string, spec *ast.TypeSpec) {
		if of, is := spec.Type.(*ast.StructType); is && !hasOwnConstants.MatchString(path) {
			add(spec.Name.Name, of.Fields)
		}
	})
	return indexes
}

// reasonsIn returns the expressions that n passes, assigns or compares as a reason.
func reasonsIn(n ast.Node, indexes map[string][]int) (found []ast.Expr) {
	byName := func(holder, value ast.Expr) {
		if holdsReason.MatchString(lastName(holder)) {
			found = append(found, value)
		}
	}
	byIndex := func(owner ast.Expr, values []ast.Expr) {
		for i, value := range values {
			if slices.Contains(indexes[lastName(owner)], i) {
				found = append(found, value)
			}
		}
	}
	switch n := n.(type) {
	case *ast.CallExpr:
		byIndex(n.Fun, n.Args)
	case *ast.CompositeLit:
		byIndex(n.Type, n.Elts)
	case *ast.KeyValueExpr:
		byName(n.Key, n.Value)
	case *ast.BinaryExpr:
		byName(n.X, n.Y)
	case *ast.AssignStmt:
		for i, value := range n.Rhs {
			byName(n.Lhs[i], value)
		}
	case *ast.ValueSpec:
		for i, value := range n.Values {
			byName(n.Names[i], value)
		}
	}
	return found
}

// literalReasons returns the literals that are used as a reason, and those that spell an existing reason.
func (s sources) literalReasons() map[ast.Expr]bool {
	found := map[ast.Expr]bool{}
	indexes := s.reasonIndexes()
	each(s, "", func(path string, n ast.Node) {
		if hasOwnConstants.MatchString(path) {
			return
		}
		for _, e := range reasonsIn(n, indexes) {
			if sum, is := e.(*ast.BinaryExpr); is {
				e = sum.X // as in "TLS" + phase
			}
			if word(e) != "" && !slices.Contains(kubernetesReasons, word(e)) {
				found[e] = true
			}
		}
		// A simple word such as "Failed" is also a phase or a label. The checks of the doctor have names of their own.
		if e, is := n.(ast.Expr); is && compoundWord.MatchString(word(e)) && path != "internal/doctor/checks.go" {
			if _, known := Find("", word(e)); known && !slices.Contains(homonyms, word(e)) {
				found[e] = true
			}
		}
	})
	return found
}

// homonyms are reasons that also name an upgrade check or a recovery obstacle.
var homonyms = []string{"CertificatesValid", "NoUsableData"}

func TestNoReasonIsALiteral(t *testing.T) {
	for e := range parseProduct(t).literalReasons() {
		t.Errorf("%s: use a constant of package reasons for %q", positions.Position(e.Pos()), word(e))
	}
}

func TestEachFormOfALiteralIsFound(t *testing.T) {
	const declarations = "package p; type result struct{ ok bool; Reason string }; func stall(reason, message string) {}; "
	for _, code := range []string{
		`stall("New", "Message")`, `_ = result{true, "New"}`, `_ = result{Reason: "New"}`, `d.Reason = "New"`, `_ = m.LossReason == "New"`,
		`const reasonNew = "New"`, `r.Eventf(o, nil, kind, "New"+phase, "Action")`, `return "QuorumLost"`,
	} {
		file, err := parser.ParseFile(positions, "p.go", declarations+"func f() {"+code+"}", 0)
		if err != nil {
			t.Fatal(err)
		}
		if found := (sources{"p.go": file}).literalReasons(); len(found) != 1 {
			t.Errorf("%s: found %d literals, want 1", code, len(found))
		}
	}
}
