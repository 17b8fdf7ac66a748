package resource_test

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// fieldAt returns the field with a JSON path, and allocates the structs on the way. The result is invalid if there is no such field.
func fieldAt(object any, path string) reflect.Value {
	v := reflect.ValueOf(object)
	for name := range strings.SplitSeq(path, ".") {
		if v.Kind() == reflect.Pointer && v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		v = reflect.Indirect(v)
		fields := reflect.VisibleFields(v.Type())
		i := slices.IndexFunc(fields, func(f reflect.StructField) bool { return strings.Split(f.Tag.Get("json"), ",")[0] == name })
		if i < 0 {
			return reflect.Value{}
		}
		v = v.FieldByIndex(fields[i].Index)
	}
	return v
}

// fill sets everything in v: strings to word, and numbers to its length.
func fill(v reflect.Value, word string) {
	switch {
	case !v.CanSet():
	case v.Type() == reflect.TypeFor[apiresource.Quantity]():
		v.Set(reflect.ValueOf(*apiresource.NewQuantity(int64(len(word))<<30, apiresource.BinarySI)))
	case v.Type() == reflect.TypeFor[intstr.IntOrString]():
		v.Set(reflect.ValueOf(intstr.FromString(word)))
	case v.Kind() == reflect.String:
		v.SetString(word)
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(int64(len(word)))
	case v.Kind() == reflect.Pointer:
		v.Set(filled(v.Type().Elem(), word).Addr())
	case v.Kind() == reflect.Slice:
		v.Set(reflect.Append(reflect.Zero(v.Type()), filled(v.Type().Elem(), word)))
	case v.Kind() == reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(filled(v.Type().Key(), word), filled(v.Type().Elem(), word))
	case v.Kind() == reflect.Struct:
		for _, field := range v.Fields() {
			fill(field, word)
		}
	}
}

func filled(t reflect.Type, word string) reflect.Value {
	v := reflect.New(t).Elem()
	fill(v, word)
	return v
}

// withField returns a copy of c in which one setting is filled.
func withField(c *v1alpha2.EtcdCluster, name, word string) *v1alpha2.EtcdCluster {
	c = c.DeepCopy()
	if name == intent.RestartedAtField {
		c.Annotations = map[string]string{v1alpha2.AnnotationRestartedAt: word}
	}
	fill(fieldAt(&c.Spec, name), word)
	return c
}

// forEachRolledOutField passes two clusters that differ in one setting. It skips TLS, which follows the stages in the status.
func forEachRolledOutField(t *testing.T, check func(t *testing.T, f intent.MemberField, before, after *v1alpha2.EtcdCluster)) {
	t.Helper()
	for _, f := range intent.MemberFields {
		if f.Name != "tls" && f.Class != intent.Live {
			t.Run(f.Name, func(t *testing.T) { check(t, f, plainCluster(), withField(plainCluster(), f.Name, "changed")) })
		}
	}
}

func TestEveryRowHasAllColumns(t *testing.T) {
	for _, f := range intent.MemberFields {
		for _, column := range reflect.VisibleFields(reflect.TypeFor[intent.MemberField]()) {
			if reflect.ValueOf(f).FieldByIndex(column.Index).IsZero() {
				t.Errorf("the row %s of MemberFields lacks the column %s", f.Name, column.Name)
			}
		}
	}
}

func TestEverySettingReachesTheMemberItsTemplateAndItsPod(t *testing.T) {
	forEachRolledOutField(t, func(t *testing.T, f intent.MemberField, before, after *v1alpha2.EtcdCluster) {
		objects := func(m *v1alpha2.EtcdMember) []any {
			pod := resource.Pod(m, resource.PodIntent{})
			delete(pod.Annotations, v1alpha2.AnnotationTemplate)
			delete(pod.Annotations, "etcd-operator.cozystack.io/customization")
			return []any{pod, resource.PVC(m)}
		}
		if f.Name == "storage.medium" {
			after.Spec.Storage.Medium = v1alpha2.StorageMediumMemory
		}
		if reflect.DeepEqual(member(before).Spec, member(after).Spec) {
			t.Fatalf("members do not get %s: add the field to EtcdMemberSpec", f.Name)
		}
		if reflect.DeepEqual(intent.Template(before), intent.Template(after)) {
			t.Errorf("%s cannot be rolled back: add the field to MemberTemplate", f.Name)
		}
		if reflect.DeepEqual(objects(member(before)), objects(member(after))) {
			t.Errorf("%s changes neither the Pod nor the PVC: correct the column Pods, or translate the field in Pod", f.Name)
		}
	})
}

func TestRollbackRestoresEveryFieldOfTheTemplate(t *testing.T) {
	c := plainCluster()
	fill(reflect.ValueOf(&c.Status.Template).Elem(), "recorded")
	want, got := reflect.ValueOf(*c.Status.Template), reflect.ValueOf(intent.Template(intent.RolloutTarget(c, false)))
	for _, f := range reflect.VisibleFields(want.Type()) {
		if !equality.Semantic.DeepEqual(want.FieldByIndex(f.Index).Interface(), got.FieldByIndex(f.Index).Interface()) {
			t.Errorf("a rollback loses MemberTemplate.%s: it needs a row in MemberFields, and a field in both specs", f.Name)
		}
	}
}

func TestStartupCheckFollowsTheTable(t *testing.T) {
	forEachRolledOutField(t, func(t *testing.T, f intent.MemberField, before, after *v1alpha2.EtcdCluster) {
		in := resource.StartupCheckIntent{}
		isChecked := f.Check != intent.NotChecked
		changesPod := !reflect.DeepEqual(resource.StartupCheck(before, in).Spec, resource.StartupCheck(after, in).Spec)
		if changesPod != isChecked && f.Name != intent.RestartedAtField {
			t.Errorf("%s changes the startup check Pod: %t, which contradicts the column Check", f.Name, changesPod)
		}
		if got := intent.StartupCheckHash(before) != intent.StartupCheckHash(after); got != isChecked {
			t.Errorf("%s changes StartupCheckHash: %t", f.Name, got)
		}
		if got := intent.NeedsStartupCheck(before, after); got != (f.Check == intent.TriggersCheck) {
			t.Errorf("%s triggers a startup check: %t", f.Name, got)
		}
		if intent.StartupCheckHash(intent.KeepCheckedSettings(after, before)) != intent.StartupCheckHash(before) {
			t.Errorf("members get %s although its startup check failed", f.Name)
		}
	})
}

func TestPlacementAndRisksFollowTheTable(t *testing.T) {
	forEachRolledOutField(t, func(t *testing.T, f intent.MemberField, before, after *v1alpha2.EtcdCluster) {
		got := intent.ChangesPlacement(intent.Template(before), intent.Template(after))
		if got != (f.Placement == intent.AffectsPlacement) {
			t.Errorf("%s changes the placement: %t", f.Name, got)
		}
		for _, risk := range []intent.Risk{intent.RunsCode, intent.PlacesData, intent.GrantsIdentity} {
			if names := intent.FieldsWithRisk(&after.Spec, risk); slices.Equal(names, []string{f.Name}) != (f.Risk == risk) {
				t.Errorf("with %s, the fields with the risk %d are %v", f.Name, risk, names)
			}
		}
	})
}

func TestEveryHelperPodGetsTheSettingsForAllPods(t *testing.T) {
	before := helperPods(t)
	for _, f := range intent.MemberFields {
		if f.Pods != intent.AllPods {
			continue
		}
		for name, pod := range helperPodsOf(t, withField(recoveringCluster(), f.Name, "changed")) {
			isSetByStore := f.Name == "serviceAccountName" && before[name].Spec.ServiceAccountName != ""
			if reflect.DeepEqual(pod.Spec, before[name].Spec) && !isSetByStore {
				t.Errorf("%s does not get %s", name, f.Name)
			}
		}
	}
}

// A recovery must be able to read the volumes even if the spec has a setting with which no Pod starts.
func TestAnUntriedSettingCannotBlockAnInspectionPod(t *testing.T) {
	for _, f := range intent.MemberFields {
		if f.Pods != intent.AllPods || f.Name == "affinity" { // only a preference in a Pod that mounts a PVC
			continue
		}
		c := withField(recoveringCluster(), f.Name, "untried")
		c.Status.Template = new(intent.Template(withField(c, f.Name, "recorded")))
		pod := resource.WithRecordedResources(c, resource.InspectionPod(c, "db-read", memberData, resource.AgentIntent{}))
		if mentions(t, &pod.Spec, f.Name, "untried") && !mentions(t, &pod.Spec, f.Name, "recorded") {
			t.Errorf("a wrong %s would block a recovery: handle it in withRecordedAccess or WithRecordedResources", f.Name)
		}
	}
}

func mentions(t *testing.T, spec *corev1.PodSpec, name, word string) bool {
	t.Helper()
	field := fieldAt(spec, name)
	if !field.IsValid() {
		t.Fatalf("PodSpec has no field %s: correct the column Pods", name)
	}
	text, err := json.Marshal(field.Interface())
	if err != nil {
		t.Fatal(err)
	}
	return strings.Contains(string(text), word)
}
