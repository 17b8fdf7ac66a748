package integration_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

func TestDeletionProtectionCoversOnlyTheDependentsOfItsCluster(t *testing.T) {
	g, ns := NewWithT(t), newNamespace(t)
	c := object(t, "EtcdCluster", ns, "demo", "{version: 3.6.16, deletionProtection: true}")
	create(t, c)
	create(t, object(t, "EtcdCluster", ns, "other", "{version: 3.6.16}"))
	listed := `{"status": {"protectedObjects": ["secrets/keys", "persistentvolumeclaims/backups"]}}`
	g.Expect(kube.Status().Patch(t.Context(), c, client.RawPatch(types.MergePatchType, []byte(listed)))).To(Succeed())
	secret := func(namespace, name, clientOf string) client.Object {
		request := map[string]string{v1alpha2.LabelClientCertificateOf: clientOf}
		return &corev1.Secret{Namespace: namespace, Name: name, Labels: request}
	}
	schedule := func(cluster string) client.Object {
		return object(t, "EtcdSnapshotSchedule", ns, cluster, "{schedule: '@daily', clusterRef: {name: "+cluster+"}}")
	}
	undo, replaced := newPVC(ns, "undo"), newPVC(ns, "replaced")
	undo.Labels = map[string]string{v1alpha2.LabelClusterUID: string(c.GetUID()), v1alpha2.LabelSetAside: v1alpha2.SetAsideRecovered}
	replaced.Labels = map[string]string{v1alpha2.LabelClusterUID: string(c.GetUID()), v1alpha2.LabelSetAside: "Requested"}
	replaced.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(c, c.GroupVersionKind())}
	deleteAs := func(user string, o client.Object) error {
		return clientAs(t, user).Delete(t.Context(), o, client.DryRunAll)
	}
	beRefused := MatchError(ContainSubstring("demo has spec.deletionProtection"))

	covered := []client.Object{secret(ns, "keys", ""), secret(ns, "app", "demo"), newPVC(ns, "backups"), schedule("demo"), undo}
	for _, o := range covered {
		create(t, o)
		g.Eventually(deleteAs, patience).WithArguments("admin", o).Should(beRefused, o.GetName())
		g.Expect(deleteAs(garbageCollector, o)).To(beRefused)
		g.Expect(deleteAs(operatorUser, o)).To(Succeed())
		g.Expect(deleteAs(namespaceController, o)).To(Succeed())
	}
	g.Expect(kube.DeleteAllOf(t.Context(), &corev1.Secret{}, client.InNamespace(ns))).To(beRefused)
	for _, o := range []client.Object{
		secret(ns, "backups", "other"), secret(newNamespace(t), "keys", "demo"), newPVC(ns, "keys"), schedule("other"), replaced,
		object(t, "EtcdSnapshot", ns, "pending", "{clusterRef: {name: demo}, destination: {pvc: {claimName: backups}}}"),
	} {
		create(t, o)
		g.Expect(deleteAs("admin", o)).To(Succeed())
	}
	g.Expect(change(t, c, "deletionProtection: false")).To(Succeed())
	for _, o := range covered {
		g.Eventually(deleteAs, patience).WithArguments("admin", o).Should(Succeed())
	}
}

func TestDeletionProtectionCoversTheNamespace(t *testing.T) {
	g, ns, other := NewWithT(t), newNamespace(t), newNamespace(t)
	c := object(t, "EtcdCluster", ns, "demo", "{version: 3.6.16, deletionProtection: true}")
	create(t, c)
	create(t, object(t, "EtcdCluster", ns, "other", "{version: 3.6.16}"))
	create(t, object(t, "EtcdCluster", other, "demo", "{version: 3.6.16}"))
	namespace := func(name string) client.Object { return &corev1.Namespace{Name: name} }
	deleteAs := func(user, name string) error {
		return clientAs(t, user).Delete(t.Context(), namespace(name), client.DryRunAll)
	}
	allow := `{"metadata": {"annotations": {"` + v1alpha2.AnnotationAllowDeletion + `": "true"}}}`
	g.Expect(kube.Patch(t.Context(), namespace(ns), client.RawPatch(types.MergePatchType, []byte(allow)))).To(Succeed())

	beRefused := MatchError(ContainSubstring("demo has spec.deletionProtection, and its data would be deleted with the namespace"))
	g.Eventually(deleteAs, patience).WithArguments("admin", ns).Should(beRefused)
	g.Expect(deleteAs(garbageCollector, ns)).To(beRefused)
	g.Expect(deleteAs("admin", other)).To(Succeed())
	g.Expect(deleteAs("admin", newNamespace(t))).To(Succeed())

	g.Expect(change(t, c, "deletionProtection: false")).To(Succeed())
	g.Eventually(deleteAs, patience).WithArguments("admin", ns).Should(Succeed())
}

// excerpt returns what the first group of a pattern matches in a file of the repository.
func excerpt(t *testing.T, file, pattern string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(repository, file))
	found := regexp.MustCompile(pattern).FindSubmatch(text)
	if found == nil {
		t.Fatalf("%s has no %s: %v", file, pattern, err)
	}
	return string(found[1])
}

func TestNoObjectOfTheProductionExampleIsPruned(t *testing.T) {
	g := NewWithT(t)
	for text := range strings.SplitSeq(excerpt(t, "examples/production/etcd.yaml", `(?s)(.*)`), "\n---\n") {
		var o metav1.PartialObjectMetadata
		g.Expect(yaml.Unmarshal([]byte(text), &o)).To(Succeed())
		g.Expect(o.Annotations).To(And(HaveKeyWithValue("argocd.argoproj.io/sync-options", "Prune=false,Delete=false"),
			HaveKeyWithValue("kustomize.toolkit.fluxcd.io/prune", "disabled"), HaveKeyWithValue("helm.sh/resource-policy", "keep")), o.Kind)
	}
}

func TestTheCommandThatFreesDisksKeepsTheUndoOfARestore(t *testing.T) {
	g := NewWithT(t)
	text := excerpt(t, "docs/operations/protection.md", `kubectl delete pvc -l ["'](.*?)["']`)
	selector, err := labels.Parse(strings.ReplaceAll(text, "$group", v1alpha2.GroupVersion.Group))
	g.Expect(err).NotTo(HaveOccurred())
	deletes := func(cluster, reason string) bool {
		return selector.Matches(labels.Set{v1alpha2.LabelCluster: cluster, v1alpha2.LabelSetAside: reason})
	}
	g.Expect(deletes("demo", "Requested")).To(BeTrue())
	g.Expect(deletes("demo", v1alpha2.SetAsideRecovered)).To(BeFalse())
	g.Expect(deletes("demo", v1alpha2.SetAsideScaledDown)).To(BeFalse())
	g.Expect(deletes("other", "Requested")).To(BeFalse())
	g.Expect(selector.Matches(labels.Set{v1alpha2.LabelCluster: "demo"})).To(BeFalse())
}

func TestTheAdviceForCozystackReplacesItsDefragmentation(t *testing.T) {
	text := excerpt(t, "docs/operations/migrating.md", "(?s)### Cozystack.*?quotaBackendBytes.*?```yaml([^`]*)```")
	var policy v1alpha2.EtcdDefragPolicy
	NewWithT(t).Expect(yaml.UnmarshalStrict([]byte(text), &policy)).To(Succeed())
	policy.Namespace = newNamespace(t)
	create(t, &policy)
}
