package integration_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func TestChartTakesValuesOfVersion05(t *testing.T) {
	render := func(settings string) any {
		var args []string
		for s := range strings.FieldsSeq(settings) {
			args = append(args, "--set", s)
		}
		objects, err := renderChart(args...)
		if err != nil {
			t.Fatalf("%s: %v", settings, err)
		}
		return objects
	}
	for former, now := range map[string]string{
		"memberDeletionProtection.enabled=false memberDeletionProtection.additionalAllowedUsers={a}": "protection.enabled=false",

		"replicaCount=1":                             "replicas=1",
		"replicaCount=0 replicas=3":                  "replicas=0",
		"etcdImage.repository=registry.example/etcd": "etcdImageRepository=registry.example/etcd",
		"manager.watchNamespaces={a,b}":              "watchNamespaces={a,b}",
		`manager.watchNamespaces=a\,b`:               "watchNamespaces={a,b}",
		"manager.watchNamespaces=":                   "",
		"manager.resources.limits.memory=1Gi":        "resources.limits.memory=1Gi",
		"manager.resources.limits.cpu=500m manager.resources.limits.memory=128Mi " +
			"manager.resources.requests.cpu=10m manager.resources.requests.memory=64Mi": "", // the defaults of version 0.5
		"metrics.serviceMonitor.enabled=true":                       "podMonitor.enabled=true",
		"metrics.serviceMonitor.enabled=false":                      "",
		"namespace.create=true":                                     "createNamespace=true",
		"namespace.create=false crds.keep=false":                    "",
		"kubeRbacProxy.enabled=false kubeRbacProxy.image.tag=v0.22": "",
		"allowLegacyClusters=true":                                  "",
		"enabled=true":                                              "", // from a parent chart
	} {
		if diff := cmp.Diff(render(now), render(former)); diff != "" {
			t.Errorf("%q differs from %q: %s", former, now, diff)
		}
	}
}

// TestPortOfTheMetricsServiceDoesNotChangeTheOperatorsPort sets metricsService.port, a value of version 0.5. It must change only the
// Service, because the operator may not be able to listen on that port.
func TestPortOfTheMetricsServiceDoesNotChangeTheOperatorsPort(t *testing.T) {
	objects, err := renderChart("--set", "metricsService.port=443")
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range objects {
		if o.GetKind() == "Service" {
			var s corev1.Service
			if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &s); err != nil {
				t.Fatal(err)
			}
			if s.Spec.Ports[0].Port != 443 || s.Spec.Ports[0].TargetPort.String() != "metrics" {
				t.Errorf("the Service has the ports %v", s.Spec.Ports)
			}
		}
	}
	if args := deploymentOf(t, objects).Spec.Template.Spec.Containers[0].Args; !slices.Contains(args, "--metrics-bind-address=:8443") {
		t.Errorf("the arguments are %q", args)
	}
}

// kubeconfig writes a kubeconfig for the API server of the tests, so that templates can look up existing objects.
func kubeconfig(t *testing.T) string {
	t.Helper()
	config := clientcmdapi.NewConfig()
	config.Clusters["here"] = &clientcmdapi.Cluster{Server: admin.Host, CertificateAuthorityData: admin.CAData}
	config.AuthInfos["me"] = &clientcmdapi.AuthInfo{ClientCertificateData: admin.CertData, ClientKeyData: admin.KeyData}
	config.Contexts["it"] = &clientcmdapi.Context{Cluster: "here", AuthInfo: "me"}
	config.CurrentContext = "it"
	file := filepath.Join(t.TempDir(), "kubeconfig")
	if err := clientcmd.WriteToFile(*config, file); err != nil {
		t.Fatal(err)
	}
	return file
}

// TestDeploymentStaysInAnUpgrade renders the chart over Deployments of version 0.5. A new Deployment would start beside the old one, and a
// change of the selector would be rejected.
func TestDeploymentStaysInAnUpgrade(t *testing.T) {
	file := kubeconfig(t)
	labels := func(name, instance string) map[string]string {
		return map[string]string{"app.kubernetes.io/name": name, "app.kubernetes.io/instance": instance}
	}
	for _, tc := range []struct {
		claim, release, setting, former string
		selector                        map[string]string
	}{
		{"the usual name", "etcd-operator", "replicas=1", "etcd-operator", labels("etcd-operator", "etcd-operator")},
		{"a release with another name", "db", "replicas=1", "db-etcd-operator", labels("etcd-operator", "db")},
		{"with nameOverride", "db", "nameOverride=blue", "db-blue", labels("blue", "db")},
		{"with fullnameOverride", "db", "fullnameOverride=etcd-operator-controller-manager", "etcd-operator-controller-manager",
			map[string]string{"app.kubernetes.io/name": "etcd-operator", "control-plane": "controller-manager"}},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			ns := newNamespace(t)
			render := func() appsv1.Deployment {
				t.Helper()
				objects, err := renderChart("--dry-run=server", "--kubeconfig", file,
					"--name-template", tc.release, "--namespace", ns, "--set", tc.setting)
				if err != nil {
					t.Fatal(err)
				}
				d := deploymentOf(t, objects)
				for key, value := range d.Spec.Selector.MatchLabels {
					if d.Spec.Template.Labels[key] != value {
						t.Errorf("the Pods lack the label %s=%s", key, value)
					}
				}
				return d
			}
			if got := render().Spec.Selector.MatchLabels; !cmp.Equal(got, labels("etcd-operator", tc.release)) {
				t.Errorf("a new Deployment has the selector %v", got)
			}
			create(t, &appsv1.Deployment{
				Namespace: ns, Name: tc.former,
				Spec: appsv1.DeploymentSpec{
					Selector: &metav1.LabelSelector{MatchLabels: tc.selector},
					Template: corev1.PodTemplateSpec{
						ObjectMeta: metav1.ObjectMeta{Labels: tc.selector},
						Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "manager", Image: "old"}}},
					},
				},
			})
			if got := render(); got.Name != tc.former || !cmp.Equal(got.Spec.Selector.MatchLabels, tc.selector) {
				t.Errorf("Deployment %s becomes %s with the selector %v", tc.former, got.Name, got.Spec.Selector.MatchLabels)
			}
		})
	}
}

// TestImageOfVersion05IsRefused renders the chart over a Deployment of version 0.5 with the values of its release.
func TestImageOfVersion05IsRefused(t *testing.T) {
	file, ns := kubeconfig(t), newNamespace(t)
	labels := map[string]string{"app.kubernetes.io/name": "etcd-operator", "app.kubernetes.io/instance": "etcd-operator"}
	create(t, &appsv1.Deployment{
		Namespace: ns, Name: "etcd-operator",
		Spec: appsv1.DeploymentSpec{
			Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: labels},
				Spec: corev1.PodSpec{Containers: []corev1.Container{
					{Name: "manager", Image: "registry.example/etcd-operator:v0.5.1", Command: []string{"/manager"}},
				}},
			},
		},
	})
	for tag, want := range map[string]string{"v0.5.1": "registry.example/etcd-operator:v0.5.1 is the image of version 0.5", "v1.0.0": ""} {
		_, err := renderChart("--dry-run=server", "--kubeconfig", file, "--namespace", ns,
			"--set", "image.repository=registry.example/etcd-operator",
			"--set-string", "image.tag="+tag)
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", tag, err, want)
		}
	}
}

// TestOperatorKeepsTheControlPlaneLabelOfVersion05 requires the label by which scripts for version 0.5 find the operator.
func TestOperatorKeepsTheControlPlaneLabelOfVersion05(t *testing.T) {
	objects, err := renderChart()
	if err != nil {
		t.Fatal(err)
	}
	const label = "control-plane"
	d := deploymentOf(t, objects)
	labels := []map[string]string{d.Labels, d.Spec.Template.Labels}
	for _, o := range objects {
		if o.GetKind() == "Service" {
			labels = append(labels, o.GetLabels())
		}
	}
	for _, l := range labels {
		if l[label] != "controller-manager" {
			t.Errorf("labels without %s: %v", label, l)
		}
	}
	if len(labels) != 3 || d.Spec.Selector.MatchLabels[label] != "" {
		t.Errorf("%d objects; the selector is %v, which existing Deployments do not have", len(labels), d.Spec.Selector.MatchLabels)
	}
}

// TestUpgradeDeletesNoClusters sets crds.enabled=false in a release that owns the CustomResourceDefinitions and has not marked them to be
// kept. The chart must refuse, because Helm would delete them, and all clusters with them.
func TestUpgradeDeletesNoClusters(t *testing.T) {
	file, ns := kubeconfig(t), newNamespace(t)
	render := func() error {
		_, err := renderChart("--dry-run=server", "--kubeconfig", file, "--namespace", ns, "--set", "crds.enabled=false")
		return err
	}
	if err := render(); err != nil {
		t.Errorf("CustomResourceDefinitions of somebody else: %v", err)
	}
	crd := &apiextensionsv1.CustomResourceDefinition{Name: "etcdclusters.etcd-operator.cozystack.io"}
	annotate := func(release, namespace, policy string) {
		t.Helper()
		patch := fmt.Appendf(nil, `{"metadata":{"annotations":{"meta.helm.sh/release-name":%s,"meta.helm.sh/release-namespace":%s,`+
			`"helm.sh/resource-policy":%s}}}`, release, namespace, policy)
		if err := kube.Patch(t.Context(), crd, client.RawPatch("application/merge-patch+json", patch)); err != nil {
			t.Fatal(err)
		}
	}
	annotate(`"etcd-operator"`, strconv.Quote(ns), "null")
	err := render()
	annotate("null", "null", `"keep"`)
	if err == nil || !strings.Contains(err.Error(), "would delete the CustomResourceDefinitions") {
		t.Errorf("want a refusal, because Helm would delete all clusters, got %v", err)
	}
}
