// Command api-reference prints the settings with which crd-ref-docs generates docs/reference/api.md from the comments in a directory.
// They leave out the fields that are marked as the operator's records, and the types that only those fields use.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

// marker is a line in the comment of a field. It is a sentence, so that "kubectl explain" and "go doc" show it.
const marker = "Internal: the operator's record, not an API."

// kubernetesVersion is the version of the linked reference of Kubernetes.
const kubernetesVersion = "1.36"

// definitions maps the name of a type to its definition.
type definitions map[string]ast.Expr

func main() {
	if err := run(os.Args[1]); err != nil {
		fmt.Fprintf(os.Stderr, "api-reference: %v\n", err)
		os.Exit(1)
	}
}

func run(dir string) error {
	types, err := parse(dir)
	if err != nil {
		return err
	}
	text, err := yaml.Marshal(map[string]any{
		"processor": map[string]any{
			"ignoreTypes":  append(types.typesOfRecords(), "List$"),
			"ignoreFields": append(types.records(), "TypeMeta$"),
		},
		"render": map[string]any{"kubernetesVersion": kubernetesVersion},
	})
	if err != nil {
		return err
	}
	_, err = os.Stdout.Write(text)
	return err
}

func parse(dir string) (definitions, error) {
	paths, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		return nil, err
	}
	types := definitions{}
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		for n := range ast.Preorder(file) {
			if spec, is := n.(*ast.TypeSpec); is {
				types[spec.Name.Name] = spec.Type
			}
		}
	}
	return types, nil
}

func isRecord(field *ast.Field) bool {
	return strings.Contains(field.Doc.Text(), marker)
}

// records returns a pattern for each marked field.
func (d definitions) records() (patterns []string) {
	for _, name := range slices.Sorted(maps.Keys(d)) {
		for n := range ast.Preorder(d[name]) {
			if field, is := n.(*ast.Field); is && isRecord(field) {
				tag := reflect.StructTag(strings.Trim(field.Tag.Value, "`"))
				key, _, _ := strings.Cut(tag.Get("json"), ",")
				patterns = append(patterns, `v1alpha2\.`+name+`\.`+key+`$`)
			}
		}
	}
	return patterns
}

// typesOfRecords returns a pattern for each type that the kinds reach only through marked fields.
func (d definitions) typesOfRecords() (patterns []string) {
	all := map[string]bool{}
	public := map[string]bool{}
	for name := range d {
		if _, isKind := d[name+"List"]; isKind {
			d.reach(name, all, func(*ast.Field) bool { return false })
			d.reach(name, public, isRecord)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if !public[name] {
			patterns = append(patterns, `v1alpha2\.`+name+`$`)
		}
	}
	return patterns
}

// reach adds a type to found, with the types of all its fields that are not skipped.
func (d definitions) reach(name string, found map[string]bool, skips func(*ast.Field) bool) {
	if d[name] == nil || found[name] {
		return
	}
	found[name] = true
	var visit func(ast.Node) bool
	visit = func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Field:
			if !skips(n) {
				ast.Inspect(n.Type, visit)
			}
			return false // the name of a field can equal that of a type
		case *ast.SelectorExpr:
			return false // a type of another package
		case *ast.Ident:
			d.reach(n.Name, found, skips)
		}
		return true
	}
	ast.Inspect(d[name], visit)
}
