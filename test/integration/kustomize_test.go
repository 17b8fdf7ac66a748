package integration_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	rbacv1 "k8s.io/api/rbac/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

const references = "dist/kustomize-references.yaml"

// kustomize builds a file of the repository with another namespace, other names, labels and images.
func kustomize(t *testing.T, file string) string {
	t.Helper()
	g, dir := NewWithT(t), t.TempDir()
	for name, from := range map[string]string{"base.yaml": file, "references.yaml": references} {
		text, err := os.ReadFile(filepath.Join(repository, from))
		g.Expect(err).To(Succeed())
		g.Expect(os.WriteFile(filepath.Join(dir, name), text, 0o600)).To(Succeed())
	}
	g.Expect(os.WriteFile(filepath.Join(dir, "kustomization.yaml"), []byte(`{resources: [base.yaml], configurations: [references.yaml],
namespace: platform, namePrefix: our-, labels: [{pairs: {app.kubernetes.io/instance: ours}, includeSelectors: true}],
images: [{name: localhost/etcd-operator, newName: registry.example/operator}]}`), 0o600)).To(Succeed())
	out, err := exec.Command(filepath.Join(os.Getenv("KUBEBUILDER_ASSETS"), "kubectl"), "kustomize", dir).CombinedOutput()
	g.Expect(err).To(Succeed(), "%.500s", out)
	return string(out)
}

func TestKustomizeLeavesNoOldNameInTheInstallation(t *testing.T) {
	objects, err := decode([]byte(kustomize(t, "dist/install.yaml")))
	NewWithT(t).Expect(err).To(Succeed())
	old := regexp.MustCompile(`localhost/etcd-operator|etcd-operator-system|instance=etcd-operator|[ a-z]Name: etcd-operator`)
	for _, o := range objects {
		text, _ := yaml.Marshal(o.Object)
		if found := old.Find(text); found != nil && o.GetKind() != "ValidatingAdmissionPolicy" { // the next test covers the policies
			t.Errorf("%s %s has %q", o.GetKind(), o.GetName(), found)
		}
	}
}

func TestPoliciesRecognizeARenamedOperator(t *testing.T) {
	awaitPolicy(t)
	g, ns := NewWithT(t), newNamespace(t)
	m, _ := createMemberAndVolume(t, ns, "demo-a")
	create(t, &rbacv1.ClusterRoleBinding{
		Name:     ns,
		RoleRef:  rbacv1.RoleRef{Kind: "ClusterRole", Name: operatorName + "-manager"},
		Subjects: []rbacv1.Subject{{Kind: "ServiceAccount", Namespace: ns, Name: "renamed"}},
	})
	cfg := rest.CopyConfig(admin)
	cfg.Impersonate.UserName = "system:serviceaccount:" + ns + ":renamed"
	renamed, err := client.New(cfg, client.Options{Scheme: scheme})
	g.Expect(err).To(Succeed())
	g.Eventually(func() error { return renamed.Delete(t.Context(), m) }, patience, 100*time.Millisecond).Should(Succeed())
}

func TestReferencesInTheExamplesFollowAPrefix(t *testing.T) {
	files, _ := filepath.Glob(filepath.Join(repository, "examples/*/etcd.yaml"))
	NewWithT(t).Expect(files).NotTo(BeEmpty())
	for _, file := range files {
		built := kustomize(t, strings.TrimPrefix(file, repository))
		if old := regexp.MustCompile(`(?m)^.*(: demo|ClassName: etcd-production)$`).FindString(built); old != "" {
			t.Errorf("%s keeps %q", file, old)
		}
	}
}

func TestKustomizeKnowsEveryReferenceOfTheAPI(t *testing.T) {
	g := NewWithT(t)
	known, err := os.ReadFile(filepath.Join(repository, references))
	g.Expect(err).To(Succeed())
	var crds apiextensionsv1.CustomResourceDefinitionList
	g.Expect(kube.List(t.Context(), &crds)).To(Succeed())
	isReference := regexp.MustCompile(`((Ref|Secrets)/name|/(claim|serviceAccount)Name|ClassName)$`).MatchString
	var check func(kind, path string, schema apiextensionsv1.JSONSchemaProps)
	check = func(kind, path string, schema apiextensionsv1.JSONSchemaProps) {
		if entry := "{kind: " + kind + ", path: " + path + "}"; isReference(path) && !strings.Contains(string(known), entry) {
			t.Errorf("%s lacks %s", references, entry)
		}
		if schema.Items != nil {
			check(kind, path, *schema.Items.Schema)
		}
		for name, field := range schema.Properties {
			check(kind, path+"/"+name, field)
		}
	}
	for _, crd := range crds.Items {
		if kind := crd.Spec.Names.Kind; crd.Spec.Group == "etcd-operator.cozystack.io" && kind != "EtcdMember" { // the operator writes those
			check(kind, "spec", crd.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["spec"])
		}
	}
}
