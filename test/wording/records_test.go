package wording_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// recordMarker is the line in the comment of a status field that hack/tools/codegen/api-reference looks for.
const recordMarker = "Internal: the operator's record, not an API."

var (
	// forUsers matches the manual, the charts and the examples. The design notes explain the records, so they do not count.
	forUsers    = regexp.MustCompile(`^\.\./\.\./((README|CHANGELOG|SECURITY)\.md|(docs|charts|examples)/.*\.(md|yaml|tpl|txt|json|lua))$`)
	designNotes = root + "/docs/design/"
	// subscript matches the parts of a JSONPath or of a CEL expression that are no field.
	subscript = regexp.MustCompile(`\[(\*|\d*|\?[^]]*)\]|\?`)
	fieldPath = regexp.MustCompile(`\w+(\.\w+)*`)
)

// apiField is a field of a kind.
type apiField struct {
	path     []string // for example status, recovery, successor
	isRecord bool
}

// apiFields returns the fields of all kinds, without the fields inside a record.
func apiFields(t *testing.T) (all []apiField) {
	t.Helper()
	structs := apiStructs(t)
	var walk func(name string, path []string)
	walk = func(name string, path []string) {
		for _, field := range structs[name] {
			found := apiField{path, strings.Contains(field.Doc.Text(), recordMarker)}
			if key := jsonKey(field); key != "" {
				found.path = append(slices.Clone(path), key)
				all = append(all, found)
			}
			if !found.isRecord {
				walk(elementType(field.Type), found.path)
			}
		}
	}
	for name := range structs {
		if _, isKind := structs[name+"List"]; isKind {
			walk(name, nil)
		}
	}
	return all
}

func apiStructs(t *testing.T) map[string][]*ast.Field {
	t.Helper()
	paths, err := filepath.Glob(root + "/api/v1alpha2/*.go")
	if err != nil {
		t.Fatal(err)
	}
	structs := map[string][]*ast.Field{}
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(file) {
			if spec, is := n.(*ast.TypeSpec); is {
				if definition, is := spec.Type.(*ast.StructType); is {
					structs[spec.Name.Name] = definition.Fields.List
				}
			}
		}
	}
	return structs
}

func jsonKey(field *ast.Field) string {
	if field.Tag == nil {
		return ""
	}
	key, _, _ := strings.Cut(reflect.StructTag(strings.Trim(field.Tag.Value, "`")).Get("json"), ",")
	return key
}

// elementType returns "T" for T, *T, []T and map[K]T, and "" for a type of another package.
func elementType(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.StarExpr:
		return elementType(e.X)
	case *ast.ArrayType:
		return elementType(e.Elt)
	case *ast.MapType:
		return elementType(e.Value)
	}
	return ""
}

// spellings returns how a text can name the field: by each end of its path. An ordinary word alone does not count.
func (f apiField) spellings() (all []string) {
	for i := range len(f.path) - 1 {
		all = append(all, strings.Join(f.path[i:], "."))
	}
	if name := f.path[len(f.path)-1]; name != strings.ToLower(name) {
		all = append(all, name)
	}
	return all
}

// recordNames returns the spellings that can only mean a record.
func recordNames(t *testing.T) []string {
	t.Helper()
	var records, public []string
	for _, field := range apiFields(t) {
		if field.isRecord {
			records = append(records, field.spellings()...)
		} else {
			public = append(public, field.spellings()...)
		}
	}
	return slices.DeleteFunc(records, func(name string) bool { return slices.Contains(public, name) })
}

// recordIn returns the first of the names that the line has, or "".
func recordIn(line string, names []string) string {
	for _, path := range fieldPath.FindAllString(subscript.ReplaceAllString(line, ""), -1) {
		for _, name := range names {
			if strings.Contains(path, name) && strings.Contains("."+path+".", "."+name+".") {
				return name
			}
		}
	}
	return ""
}

func TestTheManualSendsUsersToNoRecord(t *testing.T) {
	names := recordNames(t)
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && skipped.MatchString(path):
			return fs.SkipDir
		case !forUsers.MatchString(path) || strings.HasPrefix(path, designNotes):
			return nil
		}
		isCRD := strings.Contains(path, "/crds/")
		for i, line := range lines(t, path) {
			if isCRD && !strings.Contains(line, "jsonPath:") { // of a CRD, only the printer columns count
				continue
			}
			if name := recordIn(line, names); name != "" {
				t.Errorf("%s:%d: %s is the operator's record: name another field, or remove its marker", path, i+1, name)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestEachWayToNameARecordIsFound(t *testing.T) {
	names := recordNames(t)
	for line, want := range map[string]bool{
		"See `status.compaction`.":                            true,
		"`highestRevision` has the bound.":                    true,
		"-o jsonpath='{.status.recovery.successor.ordinal}'":  true,
		"-o jsonpath='{.status.auth.users[*].name}'":          true,
		"-o jsonpath='{.status.remedies[0].bytesInUse}'":      true,
		"params.?status.?ancestors.orValue([])":               true,
		"A compaction frees space. See `status.consistency`.": false,
		"`spec.auth.users`, `resources.requests`":             false,
	} {
		if name := recordIn(line, names); (name != "") != want {
			t.Errorf("%s: found %q", line, name)
		}
	}
}

// The reference must have every field that users set.
func TestOnlyStatusFieldsAreRecords(t *testing.T) {
	for _, field := range apiFields(t) {
		if field.isRecord && field.path[0] != "status" {
			t.Errorf("%s is marked as a record", strings.Join(field.path, "."))
		}
	}
}
