//go:build e2e

package e2e

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

const (
	oldChart      = "testdata/old-etcd"
	parentChart   = "testdata/old-app"
	scriptedImage = "localhost/scripted-etcd:v" + etcdVersion
	helm3         = "bin/tools/helm"
	helm4         = "bin/tools/helm4/bin/helm"
	hostAddress   = "172.30.0.1" // of this machine, in the testbed's network
)

var (
	installHelm      = sync.OnceValue(func() error { return runProgram(exec.Command("make", "-C", "../..", helm3, helm4)) })
	scriptedLoaded   sync.Once
	errScriptedImage error
)

func runProgram(cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("run %s: %w: %s", cmd.Path, err, out)
	}
	return nil
}

func (m *move) helm(args ...string) error {
	m.t.Helper()
	m.Expect(installHelm()).To(gomega.Succeed())
	args = append(args, "--kubeconfig="+testbed.Kubeconfig(), "--namespace="+m.namespace)
	return runProgram(exec.CommandContext(m.ctx, "../../"+m.helmProgram, args...))
}

func loadScriptedImage(t *testing.T) error {
	program, from := filepath.Join(t.TempDir(), "scripted"), filepath.Join(testbed.Programs(), "etcd-v"+etcdVersion)
	build := exec.Command("go", "build", "-o", program, "./bed/scripted")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if err := runProgram(build); err != nil {
		return err
	}
	return testbed.Image(t, scriptedImage, program+"=/scripted", from+"/etcd=/usr/local/bin/etcd", from+"/etcdctl=/usr/local/bin/etcdctl")
}

// newScriptedMove installs members with a password and without TLS, which behave as those of the Bitnami chart do.
func newScriptedMove(t *testing.T, size int, values ...string) *move {
	t.Helper()
	return newMove(t, testbed.Namespace(t)).installScripted(size, values...)
}

func (m *move) installScripted(size int, values ...string) *move {
	m.t.Helper()
	password := "p" + rand.Text()
	scriptedLoaded.Do(func() { errScriptedImage = loadScriptedImage(m.t) })
	m.Expect(errScriptedImage).NotTo(gomega.HaveOccurred())
	m.login = account{"root", password}
	m.install(size, append(values, "image="+scriptedImage, "password="+password)...)
	m.startClients("etcd." + m.namespace + ".svc:2379")
	return m
}

// installWithCertificates installs members whose user root has no password, and returns the files of a client. The certificate of the
// members and the clients know only the names of the Pods.
func (m *move) installWithCertificates() map[string][]byte {
	m.t.Helper()
	ca := m.newUserCA()
	ca.replaceCA(1, 5*365*24*time.Hour, time.Hour)
	var hosts []string
	for _, address := range m.podNames(3) {
		host := strings.TrimSuffix(address, ":2379")
		hosts = append(hosts, host, host+".cluster.local")
	}
	data, files := ca.issue(serverSecret, func(r *pki.LeafRequest) { r.DNSNames = hosts }), ca.issue(operatorSecret)
	own, err := ca.ca.Data(pki.Bundle{})
	m.Expect(err).NotTo(gomega.HaveOccurred())
	data["ca.key"] = own[corev1.TLSPrivateKeyKey]
	ca.writeSecret("etcd-certs", data)
	m.useCertificate(files, hosts[0])
	m.install(3, "image="+bed.EtcdImage("3.5.35"), "certificates=true")
	m.startClients(m.podNames(3)...)
	return files
}

// install installs the chart, and turns authentication on.
func (m *move) install(size int, values ...string) {
	m.t.Helper()
	m.source = m.namespace + "/statefulset/etcd"
	install := []string{"install", "old", m.chart}
	for _, value := range append(values, fmt.Sprint("replicas=", size)) {
		if m.chart == parentChart {
			value = "etcd." + value
		}
		install = append(install, "--set="+value)
	}
	m.Expect(m.helm(install...)).To(gomega.Succeed())
	m.awaitOldPods(size)
	m.ask("authentication is on", []string{m.oldService().Spec.ClusterIP + ":2379"}, func(ctx context.Context, etcd *clientv3.Client) error {
		// An earlier attempt may have added these two.
		_, _ = etcd.RoleAdd(ctx, "root")
		_, _ = etcd.UserAddWithOptions(ctx, "root", m.login.password, &clientv3.UserAddOptions{NoPassword: m.login.password == ""})
		_, granted := etcd.UserGrantRole(ctx, "root", "root")
		_, enabled := etcd.AuthEnable(ctx)
		return errors.Join(granted, enabled)
	})
}

func (m *move) awaitOldPods(size int) {
	m.t.Helper()
	m.await("the old members are ready", func() {
		var pods corev1.PodList
		m.Expect(testbed.List(m.ctx, &pods, client.InNamespace(m.namespace))).To(gomega.Succeed())
		pods.Items = slices.DeleteFunc(pods.Items, func(pod corev1.Pod) bool { return pod.Labels[v1alpha2.LabelMember] != "" })
		m.Expect(pods.Items).To(gomega.HaveLen(size))
		for _, pod := range pods.Items {
			m.Expect(pod.DeletionTimestamp).To(gomega.BeNil(), pod.Name)
			m.Expect(pod.Status.ContainerStatuses).To(gomega.ConsistOf(gomega.HaveField("Ready", true)), pod.Name)
		}
	})
}

// uninstall removes the release, after which its Service and the names of its Pods still have to work.
func (m *move) uninstall(size int) {
	m.t.Helper()
	m.Expect(m.helm("upgrade", "old", oldChart, "--reuse-values")).To(gomega.MatchError(gomega.ContainSubstring("invalid ownership")))
	m.Expect(m.claim("etcd-0").DeletionTimestamp).To(gomega.BeNil())
	m.runPrinted("helm uninstall")
	m.expectReachable(append(m.podNames(size), m.oldService().Name+"."+m.namespace+".svc:2379")...)
}

func (m *move) podNames(size int) (all []string) {
	for i := range size {
		all = append(all, fmt.Sprintf("etcd-%d.etcd-headless.%s.svc:2379", i, m.namespace))
	}
	return all
}

func (m *move) objectNamed(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: m.namespace, Name: name}
}

func (m *move) oldService() *corev1.Service {
	m.t.Helper()
	o := &corev1.Service{}
	m.Expect(testbed.Get(m.ctx, client.ObjectKey{Namespace: m.namespace, Name: "etcd"}, o)).To(gomega.Succeed())
	return o
}

// createBarePods creates a cluster as the CoreOS operator does, and returns its owner. The members also run with --peer-auto-tls.
func (m *move) createBarePods() client.Object {
	m.t.Helper()
	const definition = "testdata/crd-of-pod-operator.yaml"
	m.Expect(testbed.Kubectl(m.t, "apply", "-f", definition)).Error().NotTo(gomega.HaveOccurred())
	m.t.Cleanup(func() { _, _ = testbed.Kubectl(m.t, "delete", "-f", definition) }) // kubectl could mistake it for the operator's kind
	owner := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "etcd.database.coreos.com/v1beta2", "kind": "EtcdCluster",
		"metadata": map[string]any{"namespace": m.namespace, "name": "etcd"},
	}}
	m.await("the definition is served", func() { m.Expect(testbed.Create(m.ctx, owner)).To(gomega.Succeed()) })
	selector, ports := map[string]string{"app": "etcd", "etcd_cluster": "etcd"}, []corev1.ServicePort{{Name: "client", Port: 2379}}
	objects := []client.Object{
		&corev1.Service{ObjectMeta: m.objectNamed("etcd-client"), Spec: corev1.ServiceSpec{Selector: selector, Ports: ports}},
		&corev1.Service{ObjectMeta: m.objectNamed("etcd"), Spec: corev1.ServiceSpec{
			Selector: selector, Ports: ports, ClusterIP: corev1.ClusterIPNone, PublishNotReadyAddresses: true,
		}},
	}
	names, suffix := []string{"etcd-a", "etcd-b", "etcd-c"}, ".etcd."+m.namespace+".svc"
	var peers []string
	for _, name := range names {
		peers = append(peers, name+"=https://"+name+suffix+":2380")
	}
	for _, name := range names {
		objects = append(objects, &corev1.Pod{ObjectMeta: m.objectNamed(name), Spec: corev1.PodSpec{
			Hostname: name, Subdomain: "etcd", RestartPolicy: corev1.RestartPolicyNever, Volumes: []corev1.Volume{{Name: "data"}},
			Containers: []corev1.Container{{
				Name: "etcd", Image: bed.EtcdImage("3.5.35"), VolumeMounts: []corev1.VolumeMount{{Name: "data", MountPath: "/var/etcd"}},
				Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{"cpu": apiresource.MustParse("100m")}}, // or other tests starve it
				Command: []string{
					"/usr/local/bin/etcd", "--name=" + name, "--data-dir=/var/etcd/data", "--initial-cluster=" + strings.Join(peers, ","),
					"--listen-peer-urls=https://0.0.0.0:2380", "--initial-advertise-peer-urls=https://" + name + suffix + ":2380", "--peer-auto-tls",
					"--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://" + name + suffix + ":2379",
				},
			}},
		}})
	}
	for _, o := range objects {
		o.SetLabels(selector)
		o.SetOwnerReferences([]metav1.OwnerReference{*metav1.NewControllerRef(owner, owner.GroupVersionKind())})
		m.await(o.GetName()+" is created", func() { m.Expect(testbed.Create(m.ctx, o)).To(gomega.Succeed()) })
	}
	m.awaitOldPods(3)
	for _, name := range names {
		m.expectReachable(endpoint(m.pod(name)))
	}
	m.source = m.namespace + "/pods/etcd_cluster=etcd"
	m.startClients("etcd-client." + m.namespace + ".svc:2379")
	return owner
}

// startMachines runs three members on this machine, and returns them by their names.
func (m *move) startMachines() map[string]*bed.Program {
	m.t.Helper()
	var peers, addresses []string
	for i := range 3 {
		peers = append(peers, fmt.Sprintf("machine-%d=http://%s", i, net.JoinHostPort(hostAddress, bed.FreePort(m.t))))
		addresses = append(addresses, net.JoinHostPort(hostAddress, bed.FreePort(m.t)))
	}
	all := map[string]*bed.Program{}
	for i, peer := range peers {
		name, peerURL, _ := strings.Cut(peer, "=")
		var err error
		all[name], err = testbed.StartProgram(m.t, m.namespace, name, filepath.Join(testbed.Programs(), "etcd-v"+etcdVersion, "etcd"),
			"--name="+name, "--data-dir="+m.t.TempDir(), "--initial-cluster="+strings.Join(peers, ","), "--listen-peer-urls="+peerURL,
			"--initial-advertise-peer-urls="+peerURL, "--listen-client-urls=http://"+addresses[i], "--advertise-client-urls=http://"+addresses[i])
		m.Expect(err).NotTo(gomega.HaveOccurred())
	}
	m.source = addresses[0] // the command finds the others
	m.startClients(addresses...)
	return all
}
