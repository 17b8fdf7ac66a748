package integration_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// countKinds counts the objects of a rendered chart by kind.
func countKinds(objects []*unstructured.Unstructured) map[string]int {
	n := map[string]int{}
	for _, o := range objects {
		n[o.GetKind()]++
	}
	return n
}

func TestChartIsValidWithAllSettings(t *testing.T) {
	for _, tc := range []struct {
		claim    string
		settings []string
		kind     string
		want     int
	}{
		{"one replica needs no budget", []string{"replicas=1"}, "PodDisruptionBudget", 0},
		{"replicas are not all evicted at the same time", nil, "PodDisruptionBudget", 1},
		{"the priority of the Leases can be turned off", []string{"leasePriority=false"}, "FlowSchema", 0},
		{"a NetworkPolicy is created on request", []string{"networkPolicy.enabled=true"}, "NetworkPolicy", 1},
		{"without metrics there is no Service", []string{"metrics.enabled=false"}, "Service", 0},
		{"an existing ServiceAccount is not created", []string{"serviceAccount.create=false", "serviceAccount.name=mine"}, "ServiceAccount", 0},
		{"CustomResourceDefinitions can be installed separately", []string{"crds.enabled=false"}, "CustomResourceDefinition", 0},
		{"the namespace is created on request", []string{"createNamespace=true"}, "Namespace", 1},
		{"a mirror may have a port", []string{"etcdImageRepository=registry.example:5000/mirror/etcd"}, "Deployment", 1},
		// This has another name, because server-side apply cannot change a Deployment to Recreate.
		{"each watched namespace gets a Role, and the operator one to read its Pod",
			[]string{"watchNamespaces={default,kube-system}", "leaderElection=false", "replicas=1", "fullnameOverride=alone"}, "Role", 3},
	} {
		t.Run(tc.claim, func(t *testing.T) {
			var args []string
			for _, s := range tc.settings {
				args = append(args, "--set", s)
			}
			objects, err := renderChart(args...)
			if err != nil {
				t.Fatal(err)
			}
			if got := countKinds(objects)[tc.kind]; got != tc.want {
				t.Errorf("want %d of kind %s, got %d", tc.want, tc.kind, got)
			}
			for _, o := range objects {
				apply := client.ApplyConfigurationFromUnstructured(o)
				if err := kube.Apply(t.Context(), apply, client.FieldOwner("dry"), client.ForceOwnership, client.DryRunAll); err != nil {
					t.Errorf("%s %s: %v", o.GetKind(), o.GetName(), err)
				}
			}
		})
	}
}

func TestChartRefusesInvalidValues(t *testing.T) {
	for setting, want := range map[string]string{
		"replicas=-1":                "/replicas",
		"replica=3":                  "'replica'",
		"image.digest=latest":        "/image/digest",
		"leaderElection=false":       "replicas above 1 need leaderElection: true",
		"watchNamespaces={Default}":  "/watchNamespaces/0",
		"metrics.port=70000":         "/metrics/port",
		"podMonitor.enabled=perhaps": "/podMonitor/enabled",
		"fullnameOverride=Blue":      "/fullnameOverride",
		"etcdImageRepository=registry.example:5000/mirror/etcd:v3.6.17": "/etcdImageRepository",
		"etcdImageRepository=registry.example/etcd@sha256:0123":         "/etcdImageRepository",
		"serviceAccount.create=false":                                   "needs serviceAccount.name",
		"replicaCount=-1":                                               "/replicaCount",
		"manager.watchNamespace={a}":                                    "'watchNamespace'",
		`etcdImages.3\.7\.4=etcd:v3.7.4-fips`:                           "REPOSITORY:v3.7.4@",
		`etcdImages.3\.7\.4=etcd:v3.7.4@sha256:0123`:                    "64 digits",
		`etcdImages.3.7.4=etcd:v3.7.4`:                                  "backslash",
		"etcdImage.repository=registry/etcd:v3":                         "/etcdImage/repository",
	} {
		t.Run(setting, func(t *testing.T) {
			if _, err := renderChart("--set", setting); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("want a refusal that names %q, got %v", want, err)
			}
		})
	}
}

// TestChartExplainsMissingDefaults renders the chart as "helm upgrade --reuse-values" does from an earlier version: without new defaults.
func TestChartExplainsMissingDefaults(t *testing.T) {
	chart := filepath.Join(t.TempDir(), "etcd-operator")
	if err := os.CopyFS(chart, os.DirFS(filepath.Join(repository, "charts/etcd-operator"))); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(chart, "values.yaml")
	values, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	added := regexp.MustCompile(`(?m)^(global:\n.*\n.*|commonLabels: .*|extraArgs: .*)$`)
	if err := os.WriteFile(file, added.ReplaceAll(values, nil), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command(filepath.Join(repository, "hack/render-chart.sh"), chart).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "--reset-then-reuse-values") {
		t.Errorf("want advice to use --reset-then-reuse-values, got %v: %s", err, out)
	}
}

// TestTwoReleasesCanHaveTheSameName renders two releases of one name in different namespaces, the second with fullnameOverride. Their
// cluster-scoped objects must have different names.
func TestTwoReleasesCanHaveTheSameName(t *testing.T) {
	names := func(namespace string, settings ...string) map[string]bool {
		args := []string{"--namespace", namespace, "--set", "watchNamespaces={" + namespace + "}"}
		for _, s := range settings {
			args = append(args, "--set", s)
		}
		objects, err := renderChart(args...)
		if err != nil {
			t.Fatal(err)
		}
		all := map[string]bool{}
		for _, o := range objects {
			if o.GetNamespace() == "" {
				all[o.GetKind()+" "+o.GetName()] = true
			}
		}
		return all
	}
	first, second := names("team-a"), names("team-b", "fullnameOverride=etcd-operator-b", "crds.enabled=false")
	if len(first) < 4 || len(second) < 4 {
		t.Fatalf("found too few objects without a namespace: %v and %v", first, second)
	}
	for name := range second {
		if first[name] {
			t.Errorf("both releases have the %s", name)
		}
	}
}

// additions are values that the chart only copies into the objects that it renders.
const additions = `
global: {imagePullSecrets: [everywhere]}
imagePullSecrets: [{name: here}, {name: everywhere}]
nameOverride: blue
podSecurityContext: {runAsUser: null, runAsGroup: null}
securityContext: {privileged: false}
extraArgs: [--zap-encoder=console]
extraEnv: [{name: HTTPS_PROXY, value: "http://proxy.example:3128"}]
volumes: [{name: authorities, configMap: {name: authorities}}]
volumeMounts: [{name: authorities, mountPath: /etc/ssl/certs}]
strategy: {type: Recreate}
deploymentAnnotations: {reloader: "true"}
commonLabels: {team: data, app.kubernetes.io/name: mine}
podLabels: {team: platform}
dnsConfig: {options: [{name: ndots, value: "2"}]}
hostAliases: [{ip: 192.0.2.1, hostnames: [registry.example]}]
extraObjects:
- {apiVersion: v1, kind: ConfigMap, metadata: {name: '{{ include "etcd-operator.name" . }}-more', namespace: "{{ .Release.Namespace }}"}}
- |
  apiVersion: v1
  kind: ConfigMap
  metadata: {name: text, namespace: {{ .Release.Namespace }}}
`

func TestChartPassesSettingsOnToTheOperator(t *testing.T) {
	file := filepath.Join(t.TempDir(), "values.yaml")
	if err := os.WriteFile(file, []byte(additions), 0o600); err != nil {
		t.Fatal(err)
	}
	objects, err := renderChart("--values", file)
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range objects {
		apply := client.ApplyConfigurationFromUnstructured(o)
		if err := kube.Apply(t.Context(), apply, client.FieldOwner("dry"), client.ForceOwnership, client.DryRunAll); err != nil {
			t.Errorf("%s %s: %v", o.GetKind(), o.GetName(), err)
		}
		if o.GetKind() != "CustomResourceDefinition" && o.GetKind() != "ConfigMap" &&
			(o.GetLabels()["team"] != "data" || o.GetLabels()["app.kubernetes.io/name"] != "etcd-operator") {
			t.Errorf("%s %s has the labels %v", o.GetKind(), o.GetName(), o.GetLabels())
		}
	}
	g := NewWithT(t)
	g.Expect(countKinds(objects)["ConfigMap"]).To(Equal(2))
	d := deploymentOf(t, objects)
	g.Expect(d.Name).To(Equal(operatorName + "-blue"))
	g.Expect(d.Annotations).To(HaveKeyWithValue("reloader", "true"))
	g.Expect(d.Spec.Strategy.Type).To(Equal(appsv1.RecreateDeploymentStrategyType))
	g.Expect(d.Spec.Template.Labels).To(HaveKeyWithValue("team", "platform"))
	pod := d.Spec.Template.Spec
	g.Expect(pod.ImagePullSecrets).To(ConsistOf(corev1.LocalObjectReference{Name: "everywhere"}, corev1.LocalObjectReference{Name: "here"}))
	g.Expect(pod.SecurityContext.RunAsUser).To(BeNil())
	g.Expect(pod.SecurityContext.RunAsGroup).To(BeNil())
	g.Expect(*pod.SecurityContext.RunAsNonRoot).To(BeTrue())
	g.Expect(pod.Volumes).To(HaveLen(1))
	g.Expect(pod.DNSConfig.Options).To(HaveLen(1))
	g.Expect(pod.HostAliases).To(HaveLen(1))
	manager := pod.Containers[0]
	g.Expect(*manager.SecurityContext.Privileged).To(BeFalse())
	g.Expect(*manager.SecurityContext.ReadOnlyRootFilesystem).To(BeTrue())
	g.Expect(manager.VolumeMounts).To(HaveLen(1))
	g.Expect(manager.Args).To(ContainElements("--leader-elect=true", "--zap-encoder=console"))
	g.Expect(manager.Env).To(ContainElement(corev1.EnvVar{Name: "HTTPS_PROXY", Value: "http://proxy.example:3128"}))
}

func deploymentOf(t *testing.T, objects []*unstructured.Unstructured) (deployment appsv1.Deployment) {
	t.Helper()
	at := slices.IndexFunc(objects, func(o *unstructured.Unstructured) bool { return o.GetKind() == "Deployment" })
	if at < 0 {
		t.Fatal("the chart has no Deployment")
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(objects[at].Object, &deployment); err != nil {
		t.Fatal(err)
	}
	return deployment
}

// TestPlatformCanChooseTheUserOfTheOperator requires that platformUserIDs=true leaves user and group unset, because OpenShift assigns them.
func TestPlatformCanChooseTheUserOfTheOperator(t *testing.T) {
	for setting, want := range map[string]bool{"auto": false, "false": false, "true": true} { // this Kubernetes is not OpenShift
		objects, err := renderChart("--set", "platformUserIDs="+setting)
		if err != nil {
			t.Fatal(err)
		}
		security := deploymentOf(t, objects).Spec.Template.Spec.SecurityContext
		if left := security.RunAsUser == nil && security.RunAsGroup == nil; left != want || !*security.RunAsNonRoot {
			t.Errorf("platformUserIDs=%s leads to %v", setting, security)
		}
	}
}

// TestOperatorPodMeetsPodSecurityRestricted lets the API server check the Pod, because the operator's namespace enforces Pod Security
// "restricted".
func TestOperatorPodMeetsPodSecurityRestricted(t *testing.T) {
	objects, err := renderChart()
	if err != nil {
		t.Fatal(err)
	}
	template := deploymentOf(t, objects).Spec.Template
	template.Namespace, template.GenerateName = operatorNamespace, "restricted-"
	if err := kube.Create(t.Context(), podOf(template), client.DryRunAll); err != nil {
		t.Error(err)
	}
	template.Spec.SecurityContext.RunAsNonRoot = nil
	if err := kube.Create(t.Context(), podOf(template), client.DryRunAll); err == nil {
		t.Error("a Pod that may run as root is accepted, so this namespace enforces nothing")
	}
}

func podOf(template corev1.PodTemplateSpec) *corev1.Pod {
	return &corev1.Pod{ObjectMeta: *template.ObjectMeta.DeepCopy(), Spec: template.Spec}
}
