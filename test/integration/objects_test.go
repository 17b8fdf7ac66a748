package integration_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func newNamespace(t *testing.T) string {
	t.Helper()
	ns := &corev1.Namespace{GenerateName: "test-"}
	if err := kube.Create(t.Context(), ns); err != nil {
		t.Fatal(err)
	}
	return ns.Name
}

// object returns an object with a spec in YAML.
func object(t *testing.T, kind, namespace, name, spec string) *unstructured.Unstructured {
	t.Helper()
	var fields map[string]any
	if err := yaml.Unmarshal([]byte(spec), &fields); err != nil {
		t.Fatalf("parse spec: %v", err)
	}
	if fields == nil {
		fields = map[string]any{}
	}
	o := &unstructured.Unstructured{Object: map[string]any{"spec": fields}}
	o.SetGroupVersionKind(v1alpha2.GroupVersion.WithKind(kind))
	o.SetNamespace(namespace)
	o.SetName(name)
	return o
}

func create(t *testing.T, o client.Object) {
	t.Helper()
	if err := kube.Create(t.Context(), o); err != nil {
		t.Fatal(err)
	}
}

// expectRefusal requires that the API server has rejected an object as invalid, with a message that contains want.
func expectRefusal(t *testing.T, err error, want string) {
	t.Helper()
	switch {
	case err == nil:
		t.Errorf("accepted, want an error with %q", want)
	case !apierrors.IsInvalid(err):
		t.Errorf("want an error about an invalid object, got: %v", err)
	case !strings.Contains(err.Error(), want):
		t.Errorf("want an error with %q, got: %v", want, err)
	}
}

// change applies a spec in YAML to o as a merge patch.
func change(t *testing.T, o *unstructured.Unstructured, spec string) error {
	t.Helper()
	return changeAs(t, kube, o, spec)
}

func changeAs(t *testing.T, user client.Client, o *unstructured.Unstructured, spec string) error {
	t.Helper()
	patch, err := yaml.YAMLToJSON([]byte("spec:\n  " + strings.ReplaceAll(strings.TrimSpace(spec), "\n", "\n  ")))
	if err != nil {
		t.Fatalf("parse patch: %v", err)
	}
	return user.Patch(t.Context(), o, client.RawPatch("application/merge-patch+json", patch))
}
