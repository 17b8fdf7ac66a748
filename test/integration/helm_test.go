package integration_test

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// The tests use Helm 3, unless HELM4 has the path of Helm 4. That version applies objects on the server side.
var (
	helmProgram = cmp.Or(os.Getenv("HELM4"), filepath.Join(repository, "bin/tools/helm"))
	isHelm4     = os.Getenv("HELM4") != ""
)

// helm runs Helm against the kube-apiserver in a namespace of its own.
type helm struct {
	t          *testing.T
	kubeconfig string
	namespace  string
}

func newHelm(t *testing.T) helm { return helm{t, kubeconfig(t), newNamespace(t)} }

// run requires that Helm succeeds if refusal is empty. Otherwise Helm must fail with output that contains refusal.
func (h helm) run(refusal string, args ...string) {
	h.t.Helper()
	cmd := exec.Command(helmProgram, append(args, "--namespace", h.namespace)...)
	home := h.t.TempDir()
	cmd.Env = append(os.Environ(), "KUBECONFIG="+h.kubeconfig, "HELM_CACHE_HOME="+home, "HELM_CONFIG_HOME="+home, "HELM_DATA_HOME="+home)
	out, err := cmd.CombinedOutput()
	if (err != nil) != (refusal != "") || !strings.Contains(string(out), refusal) {
		h.t.Fatalf("helm %q: got %v, want %q: %s", args, err, refusal, out)
	}
}

// cluster returns an EtcdCluster, or nil if it does not exist.
func (h helm) cluster(name string) *v1alpha2.EtcdCluster {
	h.t.Helper()
	var c v1alpha2.EtcdCluster
	err := kube.Get(h.t.Context(), client.ObjectKey{Namespace: h.namespace, Name: name}, &c)
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		h.t.Fatal(err)
	}
	return &c
}

var clusterChart = filepath.Join(repository, "charts/etcd-cluster")

// TestUpgradeNeverReplacesACluster changes the name in an upgrade. Helm would delete the cluster of the former name.
func TestUpgradeNeverReplacesACluster(t *testing.T) {
	h := newHelm(t)
	const refusal = "would delete EtcdCluster shop with its data"
	h.run("", "install", "shop", clusterChart)
	h.run(refusal, "upgrade", "shop", clusterChart, "--set", "fullnameOverride=store")
	c := h.cluster("shop")
	c.Annotations["helm.sh/resource-policy"] = "keep"
	if err := kube.Update(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	h.run("", "upgrade", "shop", clusterChart, "--set", "fullnameOverride=store")
	if h.cluster("shop") == nil || h.cluster("store") == nil {
		t.Error("want both clusters")
	}
	h.run("would delete EtcdCluster store with its data", "upgrade", "shop", clusterChart, "--reset-values")
}

func TestHelmKeepsAProtectedClusterWithItsPasswordsAndSchedules(t *testing.T) {
	h := newHelm(t)
	h.run("", "install", "shop", clusterChart, "--set", "spec.deletionProtection=true,rootPassword=a-long-password",
		"--set", "schedules.hourly.schedule=@hourly")
	h.run("protected EtcdCluster shop", "upgrade", "shop", clusterChart, "--set", "fullnameOverride=store")
	h.run("", "uninstall", "shop")
	err := kube.Get(t.Context(), client.ObjectKey{Namespace: h.namespace, Name: "shop-root"}, &corev1.Secret{})
	if err != nil || h.cluster("shop") == nil {
		t.Errorf("the cluster or its password is gone: %v", err)
	}
	err = kube.Get(t.Context(), client.ObjectKey{Namespace: h.namespace, Name: "shop-hourly"}, &v1alpha2.EtcdSnapshotSchedule{})
	if err != nil {
		t.Errorf("the schedule is gone: %v", err)
	}
}

// TestChartVersionsMayHaveBuildMetadata installs the charts with versions such as Flux gives to those from an OCIRepository.
func TestChartVersionsMayHaveBuildMetadata(t *testing.T) {
	for _, version := range []string{"1.0.0+0123456789ab", "1.0.0+" + strings.Repeat("a.", 40) + "b"} {
		h, dir := newHelm(t), t.TempDir()
		h.run("", "package", clusterChart, filepath.Join(repository, "charts/etcd-operator"),
			"--version", version, "--app-version", version, "--destination", dir)
		h.run("", "install", "shop", filepath.Join(dir, "etcd-cluster-"+version+".tgz"))
		h.run("", "install", "operator", filepath.Join(dir, "etcd-operator-"+version+".tgz"), "--set", "watchNamespaces={"+h.namespace+"}",
			"--set", "image.tag=1.0.0,crds.enabled=false,protection.enabled=false,rbac.aggregate=false,metrics.enabled=false")
	}
}

// TestHelmTakesBackAClusterThatWasScaledByHand follows the README of the chart.
func TestHelmTakesBackAClusterThatWasScaledByHand(t *testing.T) {
	h := newHelm(t)
	h.run("", "install", "shop", clusterChart)
	for _, step := range []struct {
		command []string
		want    int32
	}{
		{[]string{"upgrade", "shop", clusterChart, "--set", "spec.replicas=5"}, 5},
		{[]string{"rollback", "shop", "1"}, 3},
	} {
		scale := client.RawPatch("application/merge-patch+json", []byte(`{"spec":{"replicas":7}}`))
		if err := kube.Patch(t.Context(), h.cluster("shop"), scale); err != nil {
			t.Fatal(err)
		}
		if isHelm4 {
			h.run(".spec.replicas", step.command...)
			step.command = append(step.command, "--force-conflicts")
		}
		h.run("", step.command...)
		if got := *h.cluster("shop").Spec.Replicas; got != step.want {
			t.Errorf("helm %q: got %d replicas, want %d", step.command, got, step.want)
		}
	}
}

// TestClustersOfOneParentChartAreSeparate adds clusters to a parent chart that already has one. Each needs its own name, or it would
// overwrite the first cluster.
func TestClustersOfOneParentChartAreSeparate(t *testing.T) {
	h, parent := newHelm(t), t.TempDir()
	if err := os.CopyFS(filepath.Join(parent, "charts/etcd-cluster"), os.DirFS(clusterChart)); err != nil {
		t.Fatal(err)
	}
	const dependency = "- {name: etcd-cluster, version: '>=0.0.0-0', repository: '', alias: %s}\n"
	chart := "apiVersion: v2\nname: parent\nversion: 1.0.0\ndependencies:\n"
	for _, alias := range []string{"orders", "webCache"} {
		chart += fmt.Sprintf(dependency, alias)
		if err := os.WriteFile(filepath.Join(parent, "Chart.yaml"), []byte(chart), 0o600); err != nil {
			t.Fatal(err)
		}
		h.run("", "upgrade", "--install", "a-release-with-a-name-of-many-characters", parent, "--set", "webCache.spec.replicas=1")
	}
	shop := filepath.Join(parent, "charts/shop")
	if err := os.CopyFS(filepath.Join(shop, "charts/etcd-cluster"), os.DirFS(clusterChart)); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(shop, "Chart.yaml"), []byte("apiVersion: v2\nname: shop\nversion: 1.0.0\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	h.run("", "upgrade", "a-release-with-a-name-of-many-characters", parent)
	for name, want := range map[string]int32{
		"a-release-with-a-name-of-many-cha-orders": 3, "a-release-with-a-name-of-many-c-webcache": 1,
		"a-release-with-a-name-of-many-chara-shop": 3,
	} {
		if c := h.cluster(name); c == nil || c.Spec.Replicas == nil || *c.Spec.Replicas != want {
			t.Errorf("%s: got %v, want %d replicas", name, c, want)
		}
	}
}

// TestChartRefusesNumbersAsPasswords sets passwords that are numbers. Helm would change 12345678 to 1.2345678e+07, and 0123 to 83.
func TestChartRefusesNumbersAsPasswords(t *testing.T) {
	h := newHelm(t)
	for _, setting := range []string{"rootPassword=12345678", "rootPassword=x,users.app.password=12345678"} {
		h.run("got number, want", "install", "shop", clusterChart, "--set", setting)
	}
	h.run("", "install", "shop", clusterChart, "--set-string", "rootPassword=12345678")
	h.run("", "upgrade", "shop", clusterChart, "--reuse-values")
	var s corev1.Secret
	if err := kube.Get(t.Context(), client.ObjectKey{Namespace: h.namespace, Name: "shop-root"}, &s); err != nil {
		t.Fatal(err)
	}
	if got := string(s.Data["password"]); got != "12345678" {
		t.Errorf("the password is %q", got)
	}
}

// TestAuthenticationStaysWithoutUsers removes the last user. Without authentication, every client could read and write all data.
func TestAuthenticationStaysWithoutUsers(t *testing.T) {
	h := newHelm(t)
	h.run("", "install", "shop", clusterChart, "--set", "rootPassword=x,users.app.password=y")
	h.run("", "upgrade", "shop", clusterChart, "--reset-then-reuse-values", "--set", "users.app=null")
	if auth := h.cluster("shop").Spec.Auth; auth == nil || !auth.Enabled || len(auth.Users) != 0 {
		t.Errorf("got %+v, want authentication without users", auth)
	}
}

// TestPasswordsStayWithTheCluster uninstalls a release whose cluster has to stay. Its applications still need their passwords.
func TestPasswordsStayWithTheCluster(t *testing.T) {
	h := newHelm(t)
	h.run("", "install", "shop", clusterChart, "--set", `rootPassword=x,users.app.password=y,annotations.helm\.sh/resource-policy=keep`)
	h.run("", "uninstall", "shop")
	if h.cluster("shop") == nil {
		t.Error("the cluster is gone")
	}
	for _, name := range []string{"shop-root", "shop-user-app"} {
		if err := kube.Get(t.Context(), client.ObjectKey{Namespace: h.namespace, Name: name}, &corev1.Secret{}); err != nil {
			t.Error(err)
		}
	}
}

// TestUpgradeChangesNothingIfAScheduleIsInvalid requires that the chart refuses an invalid name of a schedule before Helm changes the
// cluster. After a half-applied upgrade, another upgrade with the earlier values would not change the cluster back.
func TestUpgradeChangesNothingIfAScheduleIsInvalid(t *testing.T) {
	h := newHelm(t)
	h.run("", "install", "shop", clusterChart)
	for name, refusal := range map[string]string{
		"Every_Night": "does not match pattern", strings.Repeat("a", 43): "is longer than 47 characters",
	} {
		h.run(refusal, "upgrade", "shop", clusterChart, "--set", "spec.replicas=1,schedules."+name+".schedule=@daily")
	}
	h.run("", "upgrade", "shop", clusterChart, "--set", "schedules."+strings.Repeat("a", 42)+".schedule=@daily")
	if got := *h.cluster("shop").Spec.Replicas; got != 3 {
		t.Errorf("the cluster has %d replicas", got)
	}
}

// TestEmptySpecIsRefused sets spec to null, as a line "spec:" without content does. Helm would remove the defaults, including TLS.
func TestEmptySpecIsRefused(t *testing.T) {
	newHelm(t).run("removes the defaults too, such as TLS", "install", "shop", clusterChart, "--set", "spec=null")
}

// TestOperatorForANamespaceNeedsNoOtherRights installs and upgrades the operator as a user with rights in one namespace only.
func TestOperatorForANamespaceNeedsNoOtherRights(t *testing.T) {
	h := newHelm(t)
	everything := []rbacv1.PolicyRule{{APIGroups: []string{"*"}, Resources: []string{"*"}, Verbs: []string{"*"}}}
	create(t, &rbacv1.Role{Namespace: h.namespace, Name: "all", Rules: everything})
	create(t, &rbacv1.RoleBinding{
		Namespace: h.namespace, Name: "all",
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: "all"},
		Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: "User", Name: "alice"}},
	})
	for _, command := range []string{"install", "upgrade"} {
		h.run("", command, "operator", filepath.Join(repository, "charts/etcd-operator"), "--kube-as-user", "alice",
			"--set", "crds.enabled=false,protection.enabled=false,rbac.aggregate=false,metrics.enabled=false",
			"--set", "watchNamespaces={"+h.namespace+"}")
	}
}

// TestSecondOperatorForAllClustersIsRefused installs a second release. crds.enabled=false is not enough: it also needs watchNamespaces, or
// two operators would manage the same clusters.
func TestSecondOperatorForAllClustersIsRefused(t *testing.T) {
	first, second := newHelm(t), newHelm(t)
	chart := filepath.Join(repository, "charts/etcd-operator")
	const apart = "protection.enabled=false,rbac.aggregate=false,metrics.enabled=false,fullnameOverride="
	first.run("", "install", "one", chart, "--take-ownership", "--set", apart+"one")
	defer first.run("", "uninstall", "one")
	second.run("already manages clusters", "install", "two", chart, "--set", "crds.enabled=false,"+apart+"two")
	const shard = "crds.enabled=false,shard.name=2,shard.selector=shard=2," + apart + "shard"
	second.run("into the same namespace", "install", "shard", chart, "--set", shard)
	first.run("", "install", "shard", chart, "--set", shard)
	defer first.run("", "uninstall", "shard")
	second.run("", "install", "two", chart, "--set", "crds.enabled=false,watchNamespaces={"+second.namespace+"},"+apart+"two")
}

// TestChartIsInstalledBesideAnotherOperator: the StatefulSet operator has a ClusterRole that a release of the same name needs, too.
func TestChartIsInstalledBesideAnotherOperator(t *testing.T) {
	h := newHelm(t)
	if err := kube.Create(t.Context(), &rbacv1.ClusterRole{
		Name:        "taken-metrics-reader",
		Annotations: map[string]string{"meta.helm.sh/release-name": "taken", "meta.helm.sh/release-namespace": "elsewhere"}}); err != nil {
		t.Fatal(err)
	}
	chart := filepath.Join(repository, "charts/etcd-operator")
	settings := "crds.enabled=false,protection.enabled=false,rbac.aggregate=false,watchNamespaces={" + h.namespace + "}"
	h.run("set fullnameOverride to another name; if that release is this operator", "install", "taken", chart, "--set", settings)
	h.run("", "install", "etcd-clusters", chart, "--set", settings)
}

// TestUpgradeNeverDeletesTheNamespace removes createNamespace from a release whose earlier version created the Namespace without the
// annotation that keeps it. Helm would delete it, with all clusters in it.
func TestUpgradeNeverDeletesTheNamespace(t *testing.T) {
	h, chart := newHelm(t), filepath.Join(repository, "charts/etcd-operator")
	const settings = "crds.enabled=false,protection.enabled=false,rbac.aggregate=false,metrics.enabled=false,fullnameOverride=keeper"
	h.run("", "install", "keeper", chart, "--take-ownership", "--set", settings+",createNamespace=true")
	defer h.run("", "uninstall", "keeper")
	ns := &corev1.Namespace{Name: h.namespace}
	patch := client.RawPatch("application/merge-patch+json", []byte(`{"metadata":{"annotations":{"helm.sh/resource-policy":null}}}`))
	if err := kube.Patch(t.Context(), ns, patch); err != nil {
		t.Fatal(err)
	}
	h.run("would delete the namespace", "upgrade", "keeper", chart, "--reset-values", "--set", settings)
}

// TestUpgradeAfterAFailedInstallationKeepsTheNamespace installs with both --create-namespace and createNamespace. Helm fails, but the
// operator runs, and the release contains the Namespace. An upgrade that would delete the Namespace must be refused, also if the Deployment
// is from an earlier version and lacks the annotation creates-namespace.
func TestUpgradeAfterAFailedInstallationKeepsTheNamespace(t *testing.T) {
	h, chart := newHelm(t), filepath.Join(repository, "charts/etcd-operator")
	h.namespace += "-new"
	settings := "crds.enabled=false,protection.enabled=false,rbac.aggregate=false,metrics.enabled=false,watchNamespaces={" + h.namespace + "}"
	install := []string{"install", "failed", chart, "--create-namespace", "--set", settings + ",createNamespace=true"}
	if isHelm4 {
		install = append(install, "--server-side=false") // otherwise the installation succeeds
	}
	h.run("already exists", install...)
	upgrade := []string{"upgrade", "failed", chart, "--reset-values", "--set", settings}
	h.run("would delete the namespace", upgrade...)

	var d appsv1.Deployment
	if err := kube.Get(t.Context(), client.ObjectKey{Namespace: h.namespace, Name: "failed"}, &d); err != nil {
		t.Fatal(err)
	}
	d.Annotations, d.Spec.Template.Spec.Containers[0].Args = nil, []string{"manager"}
	if err := kube.Update(t.Context(), &d); err != nil {
		t.Fatal(err)
	}
	h.run("would delete the namespace", upgrade...)
}

// TestChartRendersWithNullValues sets values to null, as happens when a user removes all entries below a key. The chart must still render.
func TestChartRendersWithNullValues(t *testing.T) {
	for _, value := range []string{"global", "imagePullSecrets", "podLabels", "commonLabels", "extraArgs"} {
		if _, err := renderChart("--set", value+"=null"); err != nil {
			t.Errorf("%s: %v", value, err)
		}
	}
	if _, err := renderChart("--set", "podMonitor.enabled=true,podMonitor.labels=null,alerts.enabled=true,alerts.labels=null"); err != nil {
		t.Error(err)
	}
}

// TestTemplatesOfChartsHaveDifferentNames requires that a parent chart can have both charts in different versions. Helm keeps only one
// template of each name.
func TestTemplatesOfChartsHaveDifferentNames(t *testing.T) {
	owner := map[string]string{}
	for _, chart := range []string{"etcd-operator", "etcd-cluster"} {
		files, err := filepath.Glob(filepath.Join(repository, "charts", chart, "templates/*.tpl"))
		if err != nil || len(files) == 0 {
			t.Fatalf("%s has the templates %q: %v", chart, files, err)
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, name := range regexp.MustCompile(`define "([^"]*)"`).FindAllStringSubmatch(string(text), -1) {
				if other := owner[name[1]]; other != "" && other != chart {
					t.Errorf("%s and %s have a template %s", other, chart, name[1])
				}
				owner[name[1]] = chart
			}
		}
	}
}

// Helm and Flux uninstall a release that has timed out.
func TestHelmKeepsAClusterThatItHasAdopted(t *testing.T) {
	h := newHelm(t)
	create(t, object(t, "EtcdCluster", h.namespace, "shop", "{replicas: 3}"))
	adopt := []string{"shop", clusterChart, "--take-ownership", "--set", "rootPassword=a-long-password"}
	if isHelm4 {
		adopt = append(adopt, "--force-conflicts")
	}
	h.run("", append([]string{"install"}, adopt...)...)
	h.run("", append([]string{"upgrade"}, adopt...)...)
	h.run("adopted EtcdCluster shop", "upgrade", "shop", clusterChart, "--set", "fullnameOverride=store")
	h.run("", "install", "new", clusterChart)
	h.run("", "upgrade", "new", clusterChart)
	h.run("", "uninstall", "shop", "new")
	err := kube.Get(t.Context(), client.ObjectKey{Namespace: h.namespace, Name: "shop-root"}, &corev1.Secret{})
	if err != nil || h.cluster("shop") == nil || h.cluster("new") != nil {
		t.Errorf("only the adopted cluster should stay, with its password: %v", err)
	}
}
