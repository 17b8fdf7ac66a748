package simulation

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"github.com/google/go-cmp/cmp"
	storagev1 "k8s.io/api/storage/v1"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource/settings"
)

// TestChangedClusterEqualsCreatedCluster creates one cluster with spec A and one with spec B, and then swaps their specs. Each must end
// with the objects that the other one was created with.
func TestChangedClusterEqualsCreatedCluster(t *testing.T) {
	for _, change := range specChanges {
		for _, patch := range change.patches {
			t.Run(nested(change.at, patch), func(t *testing.T) {
				t.Parallel()
				specA := patchedSpec(t, change.base)
				specB := patchedSpec(t, change.base, nested(change.at, patch))
				a, b := createdWith(t, specA), createdWith(t, specB)
				objectsA, objectsB := a.normalizedObjects(change.differs), b.normalizedObjects(change.differs)

				a.applySpec(specB)
				if diff := cmp.Diff(objectsB, a.normalizedObjects(change.differs)); diff != "" {
					t.Errorf("with the patch (-created +changed):\n%s", diff)
				}
				if change.oneWay {
					return
				}
				b.applySpec(specA)
				if diff := cmp.Diff(objectsA, b.normalizedObjects(change.differs)); diff != "" {
					t.Errorf("after reverting the patch (-created +changed):\n%s", diff)
				}
			})
		}
	}
}

func TestEveryMutableFieldHasASpecChange(t *testing.T) {
	patched := map[string]bool{}
	for _, change := range specChanges {
		for _, patch := range change.patches {
			var value any
			kubetest.Must(t, json.Unmarshal(patchJSON(t, nested(change.at, patch)), &value))
			addPaths(patched, "", value)
		}
	}
	for _, path := range settings.Fields() {
		row, _ := settings.For(path)
		isExempt := row.Effect == settings.Never || slices.Contains(operations, row.Path)
		if !isExempt && !patched["."+path] {
			t.Errorf("no patch in specChanges sets %s", path)
		}
	}
}

// addPaths adds the paths of a JSON value and of all values in it, such as .auth.users[].name.
func addPaths(paths map[string]bool, path string, value any) {
	paths[path] = true
	switch value := value.(type) {
	case map[string]any:
		for name, field := range value {
			addPaths(paths, path+"."+name, field)
		}
	case []any:
		for _, item := range value {
			addPaths(paths, path+"[]", item)
		}
	}
}

// nested moves a patch below a path: "c: 1" below "a.b" is "a: {b: {c: 1}}".
func nested(path, patch string) string {
	if path == "" {
		return patch
	}
	name, rest, _ := strings.Cut(path, ".")
	return name + ": {" + nested(rest, patch) + "}"
}

func patchJSON(t *testing.T, patch string) []byte {
	t.Helper()
	text, err := yaml.YAMLToJSON([]byte("{" + patch + "}"))
	kubetest.Must(t, err)
	return text
}

func patchedSpec(t *testing.T, patches ...string) (spec v1alpha2.EtcdClusterSpec) {
	t.Helper()
	text := patchJSON(t, `replicas: 3, version: 3.6.16, storage: {size: 1Gi}`)
	for _, patch := range patches {
		var err error
		text, err = jsonpatch.MergePatch(text, patchJSON(t, patch))
		kubetest.Must(t, err)
	}
	kubetest.Must(t, yaml.UnmarshalStrict(text, &spec))
	return spec
}

func createdWith(t *testing.T, spec v1alpha2.EtcdClusterSpec) *mixed {
	t.Helper()
	x := newMixed(t, 1, networkDisks)
	x.waitsForRequeue = true
	x.allowTLS()
	x.enableDefaultPolicy()
	x.eachTurn = func() {
		x.runIfDue("network", demo)
		x.user.issueCertificates()
	}
	x.must(x.store.Create(t.Context(), &storagev1.StorageClass{Name: secondClass}))
	cluster := &v1alpha2.EtcdCluster{Namespace: demo.Namespace, Name: demo.Name, Spec: spec}
	x.must(x.store.Create(t.Context(), cluster.DeepCopy()))
	x.awaitSteadyState()
	return x
}

func (x *mixed) applySpec(spec v1alpha2.EtcdClusterSpec) {
	x.t.Helper()
	x.edit(func(c *v1alpha2.EtcdCluster) {
		spec.DeepCopyInto(&c.Spec)
		intent.RequestVersion(c, spec.Version)
	})
	x.awaitSteadyState()
}

// awaitSteadyState runs until the cluster is ready, and its objects have not changed for ten minutes.
func (x *mixed) awaitSteadyState() {
	x.t.Helper()
	for range 40 {
		changes := x.objects.changes
		_, hasChanged := x.within(10*time.Minute, func() bool { return x.objects.changes != changes })
		if !hasChanged && x.ready() {
			return
		}
		x.runFor(10 * time.Second)
	}
	x.t.Fatalf("no steady state: %s: %s", x.reason(), x.message())
}
