// Package internal_test checks the dependencies between packages, the names of files, and that released formats stay
// the same.
package internal_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/cozystack/etcd-operator/"

// TestDependencyRule checks which packages each package of this module may depend on. It reads the output of "go list", so that it also
// finds indirect dependencies.
func TestDependencyRule(t *testing.T) {
	kubernetes := []string{"k8s.io/api", "k8s.io/apimachinery", "k8s.io/client-go", "sigs.k8s.io"}
	etcd := []string{"go.etcd.io/"}
	bbolt := []string{"go.etcd.io/bbolt", "golang.org/x/sys"}
	rules := []struct {
		claim     string
		from      string   // the packages of this module that the rule applies to, by prefix
		never     []string // forbidden dependencies, by prefix
		onlyStd   bool     // allows only the standard library and the packages below the fields "from" and "also"
		also      []string // allowed in any case
		libraries []string // packages of other modules that are allowed in any case, by prefix
	}{
		{claim: "quorum uses only the standard library", from: "internal/quorum", onlyStd: true, never: []string{"context", "net"}},
		{claim: "plan uses only quorum, paging, etcdversion, reasons and the standard library", from: "internal/plan", onlyStd: true,
			also: []string{"internal/quorum", "internal/paging", "internal/etcdversion", "internal/reasons"}, never: []string{"context", "net"}},
		{claim: "pki works without Kubernetes and etcd", from: "internal/pki", also: []string{"internal/textfile"},
			never: slices.Concat(kubernetes, etcd, []string{module})},
		{claim: "the launcher uses only bbolt and the standard library", from: "internal/launcher", onlyStd: true, libraries: bbolt,
			also: []string{"internal/permission", "internal/etcdflags"}},
		{claim: "etcd-launcher uses only the launcher", from: "cmd/etcd-launcher", onlyStd: true, libraries: bbolt,
			also: []string{"internal/launcher", "internal/permission", "internal/etcdflags", "internal/version"}},
		{claim: "the plugin does not use the launcher, which needs Linux", from: "cmd/kubectl-etcd",
			never: []string{module + "internal/launcher"}},
		{claim: "the migration does not use the launcher", from: "cmd/etcd-migrate", never: []string{module + "internal/launcher"}},
		{claim: "resource and the packages below it use no client of Kubernetes or etcd", from: "internal/resource", never: slices.Concat(etcd,
			[]string{"k8s.io/client-go/", "sigs.k8s.io/controller-runtime/", module + "internal/plan", module + "internal/etcd"})},
		{claim: "etcd works without Kubernetes", from: "internal/etcd", never: slices.Concat(kubernetes,
			[]string{module + "api", module + "internal/plan"})},
		{claim: "etcdauth works without Kubernetes", from: "internal/etcdauth", never: slices.Concat(kubernetes,
			[]string{module + "api", module + "internal/controller", module + "internal/observe"})},
		{claim: "the connection controller does not call etcd", from: "internal/controller/connection",
			never: []string{module + "internal/etcd"}},
		{claim: "the schedule controller does not call etcd", from: "internal/controller/schedule",
			never: []string{module + "internal/etcd"}},
		{claim: "the snapshot controller does not call etcd", from: "internal/controller/snapshot", never: etcd},
		{claim: "observe does not use controllers", from: "internal/observe", never: []string{module + "internal/controller"}},
		{claim: "controllers do not use their wiring", from: "internal/controller", never: []string{module + "internal/operator"}},
		{claim: "runtime does not use controllers", from: "internal/runtime", never: []string{module + "internal/controller"}},
		{claim: "the operator does not use the code of the commands", from: "cmd/etcd-operator", never: []string{module + "internal/cmd"}},
		{claim: "tasks of snapshot agents use only the API types", from: "internal/snapshot/task", never: slices.Concat(etcd,
			[]string{"k8s.io/client-go/", "sigs.k8s.io/controller-runtime/pkg/client", module + "internal/plan"})},
		{claim: "the API contains only types", from: "api", never: slices.Concat(etcd, []string{"k8s.io/client-go/", module + "internal"})},
		{claim: "backup formats and stores work without Kubernetes and the agent", from: "internal/snapshot",
			also: []string{"internal/plan/auth", "internal/plan/progress"}, never: []string{"k8s.io/client-go",
				"sigs.k8s.io/controller-runtime/pkg/client", module + "internal/agent", module + "internal/plan"}},
		{claim: "agents do not access Kubernetes", from: "internal/agent",
			also: []string{"internal/plan/auth", "internal/plan/progress"}, // a standby compares users as the operator does
			never: []string{"k8s.io/client-go",
				"sigs.k8s.io/controller-runtime/pkg/client", module + "internal/controller", module + "internal/operator", module + "internal/plan"}},
		{claim: "the plugin does not use controllers", from: "internal/cmd/plugin",
			never: []string{module + "internal/controller", module + "internal/operator"}},
		{claim: "remote works without the plugin and the controllers", from: "internal/cmd/remote",
			never: []string{module + "internal/cmd/plugin", module + "internal/controller", module + "internal/operator"}},
		{claim: "the migration does not use the plugin", from: "internal/cmd/migrate", never: []string{module + "internal/cmd/plugin"}},
		{claim: "ui knows nothing of clusters", from: "internal/cmd/plugin/ui", also: []string{"internal/bytesize", "internal/cmd/printable"},
			never: slices.Concat(etcd, []string{module, "k8s.io/api", "k8s.io/client-go", "sigs.k8s.io"})},
		{claim: "no package uses commands or tests", from: "internal", never: []string{module + "cmd", module + "test"}},
	}
	for _, rule := range rules {
		t.Run(rule.claim, func(t *testing.T) {
			seen := false
			for pkg, deps := range listDependencies(t) {
				if !isBelow(pkg, module+rule.from) {
					continue
				}
				seen = true
				for _, dep := range deps {
					own := isBelow(dep, module+rule.from) || slices.ContainsFunc(rule.also, func(p string) bool { return isBelow(dep, module+p) })
					forbidden := slices.ContainsFunc(rule.never, func(p string) bool { return isBelow(dep, p) }) || (rule.onlyStd && !isStd(dep))
					allowed := own || slices.ContainsFunc(rule.libraries, func(p string) bool { return isBelow(dep, p) })
					if forbidden && !allowed {
						t.Errorf("%s depends on %s", pkg, dep)
					}
				}
			}
			if !seen {
				t.Errorf("there is no package below %s, so the rule checks nothing", rule.from)
			}
		})
	}
}

// TestControllersDoNotImportEachOther takes every folder of internal/controller for a controller. Shared code is in internal/runtime.
func TestControllersDoNotImportEachOther(t *testing.T) {
	checkLayers(t, packagesBelow(t, "controller"))
}

// TestOnlyTheOperatorCompletesControllers keeps controllers from bypassing the reconciler chain, and with it the guard of their shard.
func TestOnlyTheOperatorCompletesControllers(t *testing.T) {
	completes := regexp.MustCompile(`\.\s*(Complete|Build)\(`)
	eachFile(t, func(path string) {
		if !isBelow(path, "internal") || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
			return
		}
		text, err := os.ReadFile(filepath.Join("..", path))
		if err != nil {
			t.Fatal(err)
		}
		built := strings.Count(string(text), "ControllerManagedBy(")
		returned := strings.Count(string(text), ") *ctrl.Builder {")
		if built > 0 && (built != returned || completes.Match(text)) {
			t.Errorf("%s must return the builder of each controller to internal/operator, without completing it", path)
		}
	})
}

// TestOnlyPKIReadsCertificatesAndKeys rejects the readers of libraries, which skip what they cannot read.
func TestOnlyPKIReadsCertificatesAndKeys(t *testing.T) {
	reader := regexp.MustCompile(`pem\.Decode|X509KeyPair|AppendCertsFromPEM|x509\.Parse\w+|client-go/util/(cert|keyutil)"|/tlsutil"`)
	eachFile(t, func(path string) {
		isProduct := (isBelow(path, "internal") || isBelow(path, "cmd")) && filepath.Ext(path) == ".go" && !strings.HasSuffix(path, "_test.go")
		if !isProduct || isBelow(path, "internal/pki") {
			return
		}
		text, err := os.ReadFile(filepath.Join("..", path))
		if err != nil {
			t.Fatal(err)
		}
		if found := reader.Find(text); found != nil {
			t.Errorf("%s uses %s: use internal/pki instead", path, found)
		}
	})
}

// TestThePlannerHasLayers checks the direction of imports. Each package of the planner needs a place here.
func TestThePlannerHasLayers(t *testing.T) {
	shared := []string{"plan/progress", "plan/copies", "plan/fitness", "plan/compaction"}
	features := []string{"plan/bootstrap", "plan/recovery", "plan/join", "plan/upgrade", "plan/space", "plan/legacy"}
	placed := checkLayers(t, shared, []string{"plan/model"}, []string{"plan/safety"}, []string{"plan/lifecycle"}, features,
		[]string{"plan", "plan/defrag"})
	// The planners of other controllers stand beside these layers.
	others := []string{
		"plan/auth", "plan/backup", "plan/consistency", "plan/etcdimage", "plan/ownership", "plan/patch", "plan/precedence",
		"plan/provision", "plan/signing", "plan/trust",
	}
	checkLayers(t, shared, others)
	for _, layer := range placed[len(shared):] {
		checkLayers(t, append([]string{layer}, others...))
	}
	for _, pkg := range packagesBelow(t, "plan") {
		if !slices.Contains(placed, pkg) && !slices.Contains(others, pkg) {
			t.Errorf("%s belongs to no layer", pkg)
		}
	}
}

func TestResourceStandsAboveWhatItBuildsFrom(t *testing.T) {
	checkLayers(t, []string{"identity"}, []string{"intent"}, []string{"storage"}, []string{"memberpod"}, []string{"resource"})
}

// checkLayers checks that no package depends on one of its own layer or a later one. Packages are named from the folder internal.
// It returns them all.
func checkLayers(t *testing.T, layers ...[]string) []string {
	t.Helper()
	for i, layer := range layers {
		forbidden := slices.Concat(layers[i:]...)
		for _, pkg := range layer {
			deps, exists := listDependencies(t)[module+"internal/"+pkg]
			if !exists {
				t.Errorf("there is no package %s", pkg)
			}
			for _, dep := range deps {
				if slices.Contains(forbidden, strings.TrimPrefix(dep, module+"internal/")) {
					t.Errorf("%s depends on %s", pkg, dep)
				}
			}
		}
	}
	return slices.Concat(layers...)
}

// packagesBelow returns a package of the folder internal and those below it. It fails if there are none.
func packagesBelow(t *testing.T, parent string) (all []string) {
	t.Helper()
	for pkg := range listDependencies(t) {
		if isBelow(pkg, module+"internal/"+parent) {
			all = append(all, strings.TrimPrefix(pkg, module+"internal/"))
		}
	}
	if len(all) == 0 {
		t.Fatalf("there is no package below %s, so the rule checks nothing", parent)
	}
	return all
}

var dependencies map[string][]string

// listDependencies returns the direct and indirect dependencies of each package of this module.
func listDependencies(t *testing.T) map[string][]string {
	t.Helper()
	if dependencies != nil {
		return dependencies
	}
	cmd := exec.Command("go", "list", "-f", `{{.ImportPath}} {{join .Deps " "}}`, "./...")
	cmd.Dir = ".."
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v: %s", err, stderr.String())
	}
	dependencies = map[string][]string{}
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		dependencies[fields[0]] = fields[1:]
	}
	return dependencies
}

func isBelow(pkg, prefix string) bool {
	prefix = strings.TrimSuffix(prefix, "/")
	return pkg == prefix || strings.HasPrefix(pkg, prefix+"/")
}

func isStd(pkg string) bool {
	first, _, _ := strings.Cut(pkg, "/")
	return !strings.Contains(first, ".")
}

// TestNamesAreSpecific rejects names such as util or common, under which unrelated code collects.
func TestNamesAreSpecific(t *testing.T) {
	vague := regexp.MustCompile(`^_?(utils?|helpers?|common|misc|shared|interfaces|types)(_test)?(\.go|\.sh|\.tpl)?$`)
	eachFile(t, func(path string) {
		for part := range strings.SplitSeq(path, string(filepath.Separator)) {
			if vague.MatchString(part) {
				t.Errorf("%s: name it after its content, not %q", path, part)
			}
		}
	})
}

// TestRequeueDelaysComeFromDecisions rejects code such as "RequeueAfter: 5 * time.Second". The delay must come from the pure function that
// decides on the next step, where unit tests can check it.
func TestRequeueDelaysComeFromDecisions(t *testing.T) {
	eachFile(t, func(path string) {
		if !strings.HasPrefix(path, "internal/") || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return
		}
		fset := token.NewFileSet()
		file, err := parser.ParseFile(fset, filepath.Join("..", path), nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			pair, ok := n.(*ast.KeyValueExpr)
			if !ok {
				return true
			}
			if key, ok := pair.Key.(*ast.Ident); ok && key.Name == "RequeueAfter" && isLiteral(pair.Value) {
				t.Errorf("%s: RequeueAfter is a literal: take it from a decision", fset.Position(pair.Pos()))
			}
			return true
		})
	})
}

// isLiteral reports whether e contains a literal or a name of package time, such as time.Second.
func isLiteral(e ast.Expr) bool {
	literal := false
	ast.Inspect(e, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BasicLit:
			literal = true
		case *ast.SelectorExpr:
			x, ok := n.X.(*ast.Ident)
			literal = literal || ok && x.Name == "time"
		}
		return true
	})
	return literal
}

// eachFile calls visit for every file of the repository, with its path from the root.
func eachFile(t *testing.T, visit func(path string)) {
	t.Helper()
	visited := 0
	err := filepath.WalkDir("..", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && path != ".." && (strings.HasPrefix(entry.Name(), ".") || path == filepath.Join("..", "bin")):
			return filepath.SkipDir
		case entry.IsDir():
			return nil
		}
		visited++
		visit(strings.TrimPrefix(path, ".."+string(filepath.Separator)))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if visited < 50 {
		t.Errorf("only %d files found: this test searches the wrong directory", visited)
	}
}
