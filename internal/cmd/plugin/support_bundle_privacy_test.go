package plugin

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func expectNoSword(t *testing.T, files map[string]string) {
	t.Helper()
	for name, content := range files {
		for line := range strings.Lines(content) {
			if strings.Contains(strings.ReplaceAll(line, "password", ""), "sword") {
				t.Errorf("%s has: %s", name, line)
			}
		}
	}
}

func TestSupportBundleHasNoValueOfAnExtraFlag(t *testing.T) {
	s := demoState(1)
	s.Cluster.Spec.ExtraArgs = map[string]string{"token": "swordfish&$1", "pin": "sword"}
	s.Cluster.Status.Template = new(intent.Template(s.Cluster))
	m := s.Members[0]
	m.Object.Spec.ExtraArgs = map[string]string{"earlier": `"}sword`}
	m.Pod.Spec.Containers = resource.Pod(m.Object, resource.PodIntent{}).Spec.Containers
	m.Object.Spec.ExtraArgs = nil // only the Pod still has that flag
	m.Object.Status.Failure = &v1alpha2.MemberFailure{Reason: "ConfigurationRefused", Message: `bad "swordfish&$1" and --pin=sword`}
	st := withPoints(t, testEnv{state: s, memberLog: `{"msg":"Running: ","args":["--earlier=sword"],"token":"swordfish&$1"}`})
	archiver := resource.Archiver(st.objects[0].(*v1alpha2.EtcdSnapshotSchedule), s.Cluster, resource.AgentIntent{})
	resource.SetOrders(archiver, task.Orders{Spec: intent.ArchivedSpec(s.Cluster)})
	archiver.Name, st.objects = "archiver", append(st.objects, archiver)
	files := bundleOf(t, st)
	expectNoSword(t, files)
	contains(t, files["demo-support/objects/pods.yaml"], "--earlier=(cut)", "--listen-client-urls=http", "--state-dir=/")
}

func TestSupportBundleHasNoShortValueBesideItsName(t *testing.T) {
	s := demoState(1)
	s.Cluster.Spec.Env = []v1alpha2.EnvVar{{Name: "ETCD_PIN", Value: "sword"}, {Name: "GOMAXPROCS", Value: "2"}}
	s.Cluster.Spec.ExtraArgs = map[string]string{"code": "sword$"}
	s.Members[0].Object.Status.Failure = &v1alpha2.MemberFailure{Reason: "ConfigurationRefused", Message: "bad ETCD_PIN=sword"}
	files := bundleOf(t, testEnv{state: s, memberLog: `ETCD_PIN=sword
{"error":"invalid value \"sword\" for ETCD_PIN"}
invalid value "sword$" for flag -code
GOMAXPROCS=2 on port 2379
2 members`})
	expectNoSword(t, files)
	contains(t, files["demo-support/logs/"+names[0]+"-etcd.txt"], "GOMAXPROCS=(cut) on port 2379", "2 members")
}

func TestSupportBundleHasNoLoginOrTokenOfAURL(t *testing.T) {
	s := demoState(1)
	s.Members[0].Object.Status.Failure = &v1alpha2.MemberFailure{Message: "get https://sword@store.example/a?sig=sword: refused"}
	s.Members[0].Pod.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "HTTPS_PROXY", Value: "me:swordfish@proxy.example"}}
	files := bundleOf(t, testEnv{state: s, memberLog: `{"error":"Put \"https://store.example/b?a=1&sig=sword\": refused"}
via http://me:sword/@sword@proxy.example:3128
invalid proxy address me:swordfish@proxy.example`})
	expectNoSword(t, files)
	contains(t, files["demo-support/logs/"+names[0]+"-etcd.txt"],
		`https://store.example/b?(cut)\": refused`, "http://(cut)@proxy.example:3128")
}

func TestSupportBundleHasTheLogsOfAllPodsOfItsClusterOnly(t *testing.T) {
	s := demoState(1)
	snapshot := &v1alpha2.EtcdSnapshot{Namespace: "default", Name: "nightly"}
	snapshot.Spec.ClusterRef.Name, snapshot.Spec.Destination.PVC = "demo", &v1alpha2.PVCLocation{ClaimName: "backups"}
	job, err := resource.AgentJob(snapshot, resource.AgentIntent{Kind: task.Save})
	kubetest.Must(t, err)
	other := s.Cluster.DeepCopy()
	other.Name, other.UID = "other", "other"
	var pods []client.Object
	for name, labels := range map[string]map[string]string{
		"agent": job.Spec.Template.Labels, "check": resource.StartupCheck(s.Cluster, resource.StartupCheckIntent{}).Labels,
		"lookout":  resource.SplitBrainDetector(s.Cluster, snapshot.Spec.Destination, resource.AgentIntent{}).Labels,
		"stranger": resource.StartupCheck(other, resource.StartupCheckIntent{}).Labels,
	} {
		pod := &corev1.Pod{Namespace: "default", Name: name, Labels: labels}
		pod.Status.InitContainerStatuses = []corev1.ContainerStatus{{Name: "first", RestartCount: 1}}
		pods = append(pods, pod)
	}
	readme := bundleOf(t, testEnv{state: s, objects: pods})["demo-support/README.txt"]
	contains(t, readme, "logs/agent-first.txt", "logs/check-first-previous.txt", "logs/lookout-first.txt")
	if strings.Contains(readme, "stranger") {
		t.Error(readme)
	}
}

func TestSupportBundleTakesLinesOfTheOperatorByTheirFields(t *testing.T) {
	const at, console = "2026-12-01T12:00:00Z ", "2026-12-01T12:00:00.000Z\tINFO\tmessage {of default/demo}\t"
	for fields, belongs := range map[string]bool{
		`{"EtcdCluster":{"name":"demo","namespace":"default"},"namespace":"default","name":"demo"}`:      true,
		`{"EtcdSnapshot": {"name": "nightly", "namespace": "default"}, "namespace": "default"}`:          true,
		`{"EtcdCluster":{"name":"demo","namespace":"default-2"},"namespace":"default-2","name":"demo"}`:  false,
		`{"EtcdCluster":{"name":"demo-2","namespace":"default"},"namespace":"default","name":"demo-2"}`:  false,
		`{"EtcdMember":{"name":"demo-1","namespace":"bank"},"namespace":"bank","error":"default/demo"}`:  false,
		`{"EtcdCluster":{"name":"demo","namespace":"default"},"error":"the rest of this line is missing`: false,
	} {
		for _, line := range []string{at + fields, at + console + fields} {
			if got := bundleOf(t, testEnv{state: demoState(1), operatorLog: line})["demo-support/logs/operator.txt"]; (got != "") != belongs {
				t.Errorf("%s\nbecame %q", line, got)
			}
		}
	}
}
