package integration_test

import (
	"os"
	"path/filepath"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

func TestExamplesAreAccepted(t *testing.T) {
	files, _ := filepath.Glob(filepath.Join(repository, "examples/*/etcd.yaml"))
	if len(files) == 0 {
		t.Fatal("there are no examples")
	}
	namespace := newNamespace(t)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		objects, err := decode(text)
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		for _, o := range objects {
			o.SetNamespace(namespace)
			if err := kube.Create(t.Context(), o, client.DryRunAll, client.FieldValidation("Strict")); err != nil {
				t.Errorf("%s: %v", file, err)
			}
		}
	}
}
