package integration_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/labels"
)

// TestNamespaceStaysAfterUninstalling requires the annotations by which Helm and Argo CD keep an object. With the Namespace, Kubernetes
// would delete the clusters in it.
func TestNamespaceStaysAfterUninstalling(t *testing.T) {
	objects, err := renderChart("--set", "createNamespace=true")
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range objects {
		if o.GetKind() != "Namespace" {
			continue
		}
		want := map[string]string{
			"helm.sh/resource-policy": "keep", "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
		}
		if diff := cmp.Diff(want, o.GetAnnotations()); diff != "" {
			t.Error(diff)
		}
		return
	}
	t.Error("the chart has no Namespace")
}

// TestUninstallCommandOfTheManualKeepsNamespaceAndCRDs selects from dist/install.yaml as the command in the manual does.
func TestUninstallCommandOfTheManualKeepsNamespaceAndCRDs(t *testing.T) {
	manual, err := os.ReadFile(filepath.Join(repository, "docs/operations/install.md"))
	if err != nil {
		t.Fatal(err)
	}
	command := regexp.MustCompile(`kubectl delete -f install.yaml(?: --selector '(.*)')?`).FindSubmatch(manual)
	if command == nil {
		t.Fatal("the manual does not tell how to uninstall without Helm")
	}
	selector, err := labels.Parse(string(command[1]))
	if err != nil {
		t.Fatal(err)
	}
	manifest, err := os.ReadFile(filepath.Join(repository, "dist/install.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	objects, err := decode(manifest)
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range objects {
		holdsClusters := slices.Contains([]string{"Namespace", "CustomResourceDefinition"}, o.GetKind())
		if deleted := selector.Matches(labels.Set(o.GetLabels())); deleted == holdsClusters {
			t.Errorf("%s %s: deleted: %t", o.GetKind(), o.GetName(), deleted)
		}
	}
}
