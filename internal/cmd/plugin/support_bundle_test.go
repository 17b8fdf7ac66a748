package plugin

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestSupportBundleHasNoSecrets(t *testing.T) {
	file := filepath.Join(t.TempDir(), "bundle.tar.gz")
	const password = "swordfish"
	annotations := map[string]string{
		corev1.LastAppliedConfigAnnotation: password, "kapp.k14s.io/original": password, v1alpha2.AnnotationCommonName: "shop",
	}
	secret := &corev1.Secret{Namespace: "default", Name: "demo-root", Annotations: annotations}
	secret.Data = map[string][]byte{"password": []byte(password)}
	web := metav1.ObjectMeta{Namespace: "default", Name: "web"}
	webPod := &corev1.Pod{ObjectMeta: web, Spec: corev1.PodSpec{Containers: []corev1.Container{{
		Name: "web", Args: []string{"--password=" + password}, Env: []corev1.EnvVar{{Name: "DB", Value: "postgres://web:" + password + "@db"}},
	}}}}
	s := demoState(3)
	s.Members[0].Pod.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "DB_PASSWORD", Value: password}, {Name: "MODE", Value: "fast"}}
	config := &corev1.ConfigMap{ObjectMeta: web, Data: map[string]string{"web.conf": password}}
	config.Annotations = annotations
	st := testEnv{state: s, objects: []client.Object{secret, webPod, config}, forbidden: []string{"EventList"}}
	out, err := st.run(t, "support-bundle", "demo", "--file", file)
	if err != nil {
		t.Fatal(err)
	}
	contains(t, out, "explain.txt", "logs/", "metrics/", "Review it before sharing")
	files := unpack(t, file)
	var all strings.Builder
	for name, content := range files {
		all.WriteString(name + "\n" + content)
	}
	if strings.Contains(all.String(), password) || strings.Contains(all.String(), "/registry") {
		t.Error("the bundle has a password, or a key of the data")
	}
	contains(t, files["demo-support/README.txt"], "Not readable:", "events: ", "names and keys of Secrets, without their values")
	contains(t, files["demo-support/objects/secrets.yaml"], "password:", "demo-root", "common-name: shop")
	contains(t, files["demo-support/objects/pods.yaml"], "name: MODE")
	contains(t, files["demo-support/logs/operator.txt"], `"name":"demo"`)
	if _, err := st.run(t, "support-bundle", "demo", "--file", file); err == nil || !strings.Contains(err.Error(), "already exists") {
		t.Errorf("an existing file was overwritten: %v", err)
	}
}

func TestSupportBundleHasNoValueOfAVariable(t *testing.T) {
	s := demoState(3)
	s.Cluster.Spec.Env = []v1alpha2.EnvVar{{Name: "OTEL_HEADERS", Value: `swordfish "2"`}, {Name: "PIN", Value: "sword"}}
	s.Cluster.Status.Template = new(intent.Template(s.Cluster))
	m := s.Members[0]
	m.Object.Spec.Env = []v1alpha2.EnvVar{{Name: "EARLIER", Value: `"]sword`}}
	m.Object.Status.Failure = &v1alpha2.MemberFailure{Reason: "ConfigurationRefused", Message: `invalid value "swordfish \"2\""`}
	pod := resource.Pod(m.Object, resource.PodIntent{})
	m.Pod.Annotations = pod.Annotations
	m.Pod.Spec.Containers = pod.Spec.Containers
	m.Pod.Spec.Containers[0].Args = []string{"--task=" + string(resource.BaseSnapshotSettings(s.Cluster).Spec)}
	for name, content := range bundleOf(t, testEnv{state: s}) {
		if strings.Contains(strings.ReplaceAll(content, "password", ""), "sword") {
			t.Errorf("%s has a value:\n%s", name, content)
		}
	}
}

func TestSupportBundleHasTheLogOfTheArchiver(t *testing.T) {
	s := demoState(3)
	schedule := &v1alpha2.EtcdSnapshotSchedule{Namespace: "default", Name: "nightly"}
	schedule.Spec.Destination.S3 = &v1alpha2.S3Location{Bucket: "etcd"}
	archiver := resource.Archiver(schedule, s.Cluster, resource.AgentIntent{})
	archiver.Name = "nightly-archiver"
	archiver.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: resource.AgentContainer}}
	files := bundleOf(t, testEnv{state: s, objects: []client.Object{archiver}})
	contains(t, files["demo-support/README.txt"], "logs/nightly-archiver-"+resource.AgentContainer+".txt")
}

func bundleOf(t *testing.T, env testEnv) map[string]string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "bundle.tar.gz")
	if _, err := env.run(t, "support-bundle", "demo", "--file", file); err != nil {
		t.Fatal(err)
	}
	return unpack(t, file)
}

func unpack(t *testing.T, file string) map[string]string {
	t.Helper()
	archive, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	unzipped, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for all := tar.NewReader(unzipped); ; {
		header, err := all.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(all)
		if err != nil {
			t.Fatal(err)
		}
		files[header.Name] = string(content)
	}
}

// The names of etcd keys, here /registry/a, must not get into a support bundle. Each row has a log line as etcd 3.5 to 3.7 write it, and
// a text that the line must have in the bundle. The fourth line is truncated on purpose.
func TestKeysAreCutOutOfLogs(t *testing.T) {
	for line, want := range map[string]string{
		`2026-12-01T12:00:00Z {"msg":"apply request took too long","took":"1s","request":"put:<key:\"/registry/a\" >"}`: `"took":"1s"`,
		`{"msg":"trace[1] range","detail":"{range_begin:/registry/a; }","duration":"1s","steps":["x /registry/a"]}`:     `"duration":"1s"`,
		`{"msg":"txn put:<key:\"/registry/a\\\"b\" value_size:3 > failed","error":"no space"}`:                          `value_size:3`,
		`2026-12-01T12:00:00Z {"msg":"apply request took too long","request":"put:<key:\"/registry/a`:                   `12:00:00Z (cut`,
		`{"variable-value":"/registry"}`:                         `(cut)`,
		`panic: request put key="/registry/a"`:                   `panic: request put key=(cut)`,
		`{"msg":"became leader","member-id":"8e9e05c52164694d"}`: `"member-id":"8e9e05c52164694d"`,
	} {
		file := filepath.Join(t.TempDir(), "bundle.tar.gz")
		if _, err := (testEnv{state: demoState(1), memberLog: line}).run(t, "support-bundle", "demo", "--file", file); err != nil {
			t.Fatal(err)
		}
		got := unpack(t, file)["demo-support/logs/"+names[0]+"-etcd.txt"]
		if strings.Contains(got, "/registry") || !strings.Contains(got, want) {
			t.Errorf("%s\nbecame %s", line, got)
		}
	}
}
