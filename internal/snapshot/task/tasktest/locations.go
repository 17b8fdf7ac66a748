// Package tasktest derives sample locations from the API type, so that tests cover a new store as soon as its field exists.
package tasktest

import (
	"reflect"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Sample is a location in one store, with all strings set.
type Sample struct {
	Field string // JSON name in SnapshotLocation
	At    v1alpha2.SnapshotLocation
	// Secrets are the names of all Secrets that At refers to.
	Secrets []string
	// Endpoint and ServiceAccount are empty if At has no such field.
	Endpoint, ServiceAccount string
}

// ForEveryStore runs a subtest for each store in SnapshotLocation. The samples authenticate with a Secret.
func ForEveryStore(t *testing.T, test func(*testing.T, Sample)) {
	t.Helper()
	forEveryStore(t, "WorkloadIdentity", test)
}

// ForEveryIdentity is like ForEveryStore, but the samples have no credentials Secret, and use a workload identity if the store has one.
func ForEveryIdentity(t *testing.T, test func(*testing.T, Sample)) {
	t.Helper()
	forEveryStore(t, "CredentialsSecretRef", test)
}

func forEveryStore(t *testing.T, omit string, test func(*testing.T, Sample)) {
	t.Helper()
	location := reflect.TypeFor[v1alpha2.SnapshotLocation]()
	for _, field := range reflect.VisibleFields(location) {
		isStore := field.Type.Kind() == reflect.Pointer && field.Type.Elem().PkgPath() == location.PkgPath()
		if !isStore {
			continue
		}
		var s Sample
		s.Field, _, _ = strings.Cut(field.Tag.Get("json"), ",")
		s.fill(reflect.ValueOf(&s.At).Elem().FieldByIndex(field.Index), field.Name, omit)
		t.Run(s.Field, func(t *testing.T) { test(t, s) })
	}
}

// fill sets v, the field with this name, and all fields below it except omit.
func (s *Sample) fill(v reflect.Value, name, omit string) {
	value := "my-" + strings.ToLower(name)
	switch {
	case name == omit:
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		s.fill(v.Elem(), name, omit)
	case v.Type() == reflect.TypeFor[corev1.LocalObjectReference]():
		v.FieldByName("Name").SetString(value)
		s.Secrets = append(s.Secrets, value)
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			s.fill(v.Field(i), v.Type().Field(i).Name, omit)
		}
	case name == "Endpoint":
		s.Endpoint = "https://store.invalid"
		v.SetString(s.Endpoint)
	case name == "ServiceAccountName":
		s.ServiceAccount = value
		v.SetString(value)
	case v.Kind() == reflect.String:
		v.SetString(value)
	}
}
