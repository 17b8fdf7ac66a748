// Package settings describes what happens to a running cluster when a field of its spec changes.
// docs/reference/changing-settings.md is generated from it. Tests check that the operator behaves this way: on objects
// in this package, and on a real Kubernetes in test/e2e.
package settings

import (
	"reflect"
	"strings"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Effect is what a changed field does to the members.
type Effect string

// The effects, from the smallest to the largest.
const (
	Live    Effect = "live"    // no restart
	Resize  Effect = "resize"  // members join or leave
	Restart Effect = "restart" // members are restarted one after the other
	Grow    Effect = "grow"    // volumes grow in place if possible, otherwise members are replaced
	Replace Effect = "replace" // members are replaced one after the other, each new one first
	Never   Effect = "never"   // the API server rejects the change
)

// Setting is a field of the spec, or all fields below it.
type Setting struct {
	// Path of the field in the JSON of the spec, such as options.snapshotCount. Elements of lists are written as users[].
	Path   string
	Effect Effect
	// Note contains further details for the documentation.
	Note string
}

// For returns the entry of All for a field: its own, or that of the nearest field that contains it.
func For(path string) (Setting, bool) {
	for at := path; ; {
		for _, s := range All {
			if s.Path == at {
				return s, true
			}
		}
		dot := strings.LastIndex(at, ".")
		if dot < 0 {
			return Setting{}, false
		}
		at = strings.TrimSuffix(at[:dot], "[]")
	}
}

// Fields returns the paths of all leaf fields of the spec. It descends into structs of this API, but not into those of
// Kubernetes.
func Fields() []string { return fields(reflect.TypeFor[v1alpha2.EtcdClusterSpec](), "") }

func fields(t reflect.Type, path string) (all []string) {
	if t.Kind() == reflect.Pointer {
		return fields(t.Elem(), path)
	}
	if t.Kind() == reflect.Slice && isOwn(t.Elem()) {
		return fields(t.Elem(), path+"[]")
	}
	if !isOwn(t) {
		return []string{path}
	}
	for field := range t.Fields() {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "-" { // the key of a Secret is a part of its reference
			all = append(all, fields(field.Type, childPath(path, name))...)
		}
	}
	return all
}

// childPath returns the path of a field. Embedded fields have no name.
func childPath(path, name string) string {
	if path == "" || name == "" {
		return path + name
	}
	return path + "." + name
}

func isOwn(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && t.PkgPath() == reflect.TypeFor[v1alpha2.EtcdClusterSpec]().PkgPath()
}
