package settings_test

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/resource/settings"
)

// TestFieldsTakeEffectAsTableSays changes one field at a time and compares the effect on a running member with settings.All.
// That table says for each field of the spec what a change does: for example, it restarts or replaces the members.
func TestFieldsTakeEffectAsTableSays(t *testing.T) {
	for _, path := range settings.Fields() {
		if strings.HasPrefix(path, "tls.") || strings.HasPrefix(path, "bootstrap.") {
			continue // certificates change in stages, and rejected changes never reach a member
		}
		row, _ := settings.For(path)
		before := &v1alpha2.EtcdCluster{Namespace: "default", Name: "demo", UID: "u"}
		before.Spec.Version, before.Spec.Storage.Size = "3.6.16", apiresource.MustParse("1Gi")
		m := resource.Member(before, resource.MemberIntent{Ordinal: 1, InitialMember: true})
		after := before.DeepCopy()
		changeField(t, reflect.ValueOf(&after.Spec).Elem(), path)
		if equality.Semantic.DeepEqual(before.Spec, after.Spec) {
			t.Errorf("%s was not changed", path)
		}
		d := intent.Differences(after, m, true)
		want := intent.Changes{Restart: d.Restart, Grow: d.Grow, Replace: d.Replace}
		switch row.Effect {
		case settings.Live, settings.Resize:
			want = intent.Changes{Live: d.Live}
		case settings.Restart:
			want = intent.Changes{Restart: []string{row.Path}}
		case settings.Grow:
			want = intent.Changes{Grow: []string{row.Path}}
		case settings.Replace:
			want = intent.Changes{Replace: []string{row.Path}}
		case settings.Never:
		}
		if !reflect.DeepEqual(d, want) {
			t.Errorf("%s is %s in the table, but members differ in %+v", path, row.Effect, d)
		}
	}
}

// changeField sets the field at a path to a different value.
func changeField(t *testing.T, v reflect.Value, path string) {
	t.Helper()
	if v.Kind() == reflect.Pointer {
		if v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		changeField(t, v.Elem(), path)
		return
	}
	if rest, ok := strings.CutPrefix(path, "[]"); ok {
		v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
		changeField(t, v.Index(v.Len()-1), strings.TrimPrefix(rest, "."))
		return
	}
	if path == "" {
		v.Set(differentValue(v))
		return
	}
	for _, field := range reflect.VisibleFields(v.Type()) {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		rest, ok := strings.CutPrefix(path, name)
		if ok && name != "" && (rest == "" || rest[0] == '.' || rest[0] == '[') {
			changeField(t, v.FieldByIndex(field.Index), strings.TrimPrefix(rest, "."))
			return
		}
	}
	t.Fatalf("%s has no field %s", v.Type(), path)
}

// differentValue returns a value of the same type that differs from v.
func differentValue(v reflect.Value) reflect.Value {
	to := reflect.New(v.Type()).Elem()
	switch to.Addr().Interface().(type) {
	case *apiresource.Quantity:
		return reflect.ValueOf(apiresource.MustParse("7Gi"))
	case *metav1.Time:
		return reflect.ValueOf(metav1.Unix(7, 0))
	case *metav1.Duration:
		return reflect.ValueOf(metav1.Duration{Duration: 7 * time.Second})
	}
	switch v.Kind() {
	case reflect.String:
		to.SetString(v.String() + "7")
	case reflect.Bool:
		to.SetBool(!v.Bool())
	case reflect.Int, reflect.Int32, reflect.Int64:
		to.SetInt(v.Int() + 7)
	case reflect.Slice:
		to.Set(reflect.Append(to, reflect.Zero(v.Type().Elem())))
	case reflect.Map:
		to.Set(reflect.MakeMap(v.Type()))
		to.SetMapIndex(reflect.New(v.Type().Key()).Elem(), reflect.Zero(v.Type().Elem()))
	case reflect.Pointer:
		to.Set(reflect.New(v.Type().Elem()))
	case reflect.Struct: // a type of Kubernetes: changing its first field is enough
		to.Set(v)
		to.Field(0).Set(differentValue(v.Field(0)))
	default:
		panic(v.Kind())
	}
	return to
}
