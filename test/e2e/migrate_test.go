//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/onsi/gomega"
	clientv3 "go.etcd.io/etcd/client/v3"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/cmd/migrate"
	"github.com/cozystack/etcd-operator/internal/pki"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestStatefulSetClusterIsMigratedWithoutARestart migrates a cluster of the operator of etcd.aenix.io, undoes the migration, and migrates
// it again. Clients use the same DNS name all the time.
func TestStatefulSetClusterIsMigratedWithoutARestart(t *testing.T) {
	parallel(t, 5)
	migrateThereAndBack(newStatefulSetCluster(t, "etcd.aenix.io"), etcdVersion)
}

// TestOfficialClusterIsMigratedWithoutARestart does the same with a cluster of the operator of operator.etcd.io.
func TestOfficialClusterIsMigratedWithoutARestart(t *testing.T) {
	parallel(t, 5)
	migrateThereAndBack(newStatefulSetCluster(t, "operator.etcd.io"), etcdVersion)
}

// TestStatefulSetClusterKeepsItsAuthentication does the same with a cluster that uses TLS, and whose user root has no password.
func TestStatefulSetClusterKeepsItsAuthentication(t *testing.T) {
	parallel(t, 5)
	migrateThereAndBack(newStatefulSetCluster(t, "etcd.aenix.io", (*earlierCluster).secure), etcdVersion)
}

// migrateThereAndBack migrates a cluster to this operator, undoes that, and migrates it again, all without a restart of a Pod. Then it
// verifies that the operator can restart, scale, save and upgrade the cluster.
func migrateThereAndBack(e *earlierCluster, nextVersion string) {
	e.t.Helper()
	for _, undo := range []string{"", "--undo", ""} {
		e.runMigration(undo)
		e.Expect(e.podUIDs()).To(gomega.Equal(e.starts))
	}
	e.awaitTakeOver()
	e.watchInvariants()
	e.expectUntouched()
	e.losePod(e.memberNames()[0])
	e.restartMembers()
	e.Expect(e.identity()).To(gomega.Equal(e.before))
	e.scaleSaveAndUpgrade(nextVersion)
	e.stopAndVerify(e.load)
}

// runMigration runs the migration command, which must succeed. undo is "--undo" or empty.
func (e *earlierCluster) runMigration(undo string) {
	e.t.Helper()
	e.Expect(e.migrate(e.ctx, testbed.Kubeconfig(), undo)).To(gomega.Succeed())
}

func (e *earlierCluster) migrate(ctx context.Context, kubeconfig, undo string) error {
	e.t.Helper()
	var out bytes.Buffer
	cmd := migrate.Command(genericiooptions.IOStreams{In: strings.NewReader(""), Out: &out, ErrOut: &out}, time.Now)
	args := []string{e.namespace + "/" + e.name, "--apply", "--yes", "--backup-dir=" + e.t.TempDir(), "--kubeconfig=" + kubeconfig}
	if undo != "" {
		args = append(args, undo)
	}
	cmd.SetArgs(args)
	err := cmd.ExecuteContext(ctx)
	e.t.Log(out.String())
	return err
}

// podUIDs returns the restart counts of all Pods of the namespace by their UIDs.
func (e *earlierCluster) podUIDs() map[string]int32 {
	e.t.Helper()
	var list corev1.PodList
	e.Expect(testbed.List(e.ctx, &list, client.InNamespace(e.namespace))).To(gomega.Succeed())
	all := map[string]int32{}
	for _, p := range list.Items {
		all[string(p.UID)] = p.Status.ContainerStatuses[0].RestartCount
	}
	return all
}

// newStatefulSetCluster creates a cluster as another etcd operator does, without running that operator. group is its API group:
// etcd.aenix.io or operator.etcd.io.
func newStatefulSetCluster(t *testing.T, group string, prepare ...func(*earlierCluster, *unstructured.Unstructured)) *earlierCluster {
	t.Helper()
	c := &cluster{Gomega: gomega.NewWithT(t), t: t, ctx: t.Context(), namespace: testbed.Namespace(t), name: "main"}
	_, err := testbed.Kubectl(t, "apply", "-f", "testdata/crd-of-statefulset-operator.yaml")
	c.Expect(err).NotTo(gomega.HaveOccurred())
	_, err = testbed.Kubectl(t, "label", "namespace", c.namespace, "pod-security.kubernetes.io/enforce=baseline", "--overwrite")
	c.Expect(err).NotTo(gomega.HaveOccurred()) // the members run as root
	e := &earlierCluster{cluster: c, official: group == "operator.etcd.io"}
	owner := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": group + "/v1alpha1", "kind": "EtcdCluster", "spec": map[string]any{"replicas": int64(3)},
	}}
	owner.SetNamespace(e.namespace)
	owner.SetName(e.name)
	for _, change := range prepare {
		change(e, owner)
	}
	e.await("the CustomResourceDefinition is served", func() {
		e.Expect(client.IgnoreAlreadyExists(testbed.Create(e.ctx, owner))).To(gomega.Succeed())
	})
	if e.official {
		e.createOfficialObjects(owner)
	} else {
		e.createStatefulSetObjects(owner)
	}
	if e.trust != nil {
		e.enableAuthWithoutPassword()
	}
	e.startLoad()
	e.awaitStatefulSet()
	e.readIdentity()
	e.starts = e.podUIDs()
	return e
}

// awaitStatefulSet waits until all members are ready. A migration does not begin until they are.
func (e *earlierCluster) awaitStatefulSet() {
	e.t.Helper()
	e.await("all members are ready", func() {
		set := &appsv1.StatefulSet{}
		e.Expect(testbed.Get(e.ctx, client.ObjectKey{Namespace: e.namespace, Name: e.name}, set)).To(gomega.Succeed())
		e.Expect(set.Status.ReadyReplicas).To(gomega.BeEquivalentTo(3))
	})
}

func (e *earlierCluster) createStatefulSetObjects(owner *unstructured.Unstructured) {
	e.t.Helper()
	labels := map[string]string{
		"app.kubernetes.io/name": "etcd", "app.kubernetes.io/instance": e.name, "app.kubernetes.io/managed-by": "etcd-operator",
	}
	var initial []string
	for i := range 3 {
		initial = append(initial, fmt.Sprintf("%[1]s-%[2]d=https://%[1]s-%[2]d.%[1]s-headless.%[3]s.svc:2380", e.name, i, e.namespace))
	}
	meta := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{
			Namespace: e.namespace, Name: name, Labels: labels,
			OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(owner, owner.GroupVersionKind())},
		}
	}
	clients := corev1.ServicePort{Name: "client", Port: 2379, TargetPort: intstr.FromInt32(2379)}
	peers := corev1.ServicePort{Name: "peer", Port: 2380, TargetPort: intstr.FromInt32(2380)}
	for _, o := range []client.Object{
		&corev1.ConfigMap{ObjectMeta: meta(e.name + "-cluster-state"), Data: map[string]string{
			"ETCD_INITIAL_CLUSTER": strings.Join(initial, ","), "ETCD_INITIAL_CLUSTER_STATE": "new", "ETCD_INITIAL_CLUSTER_TOKEN": "token",
		}},
		&corev1.Service{ObjectMeta: meta(e.name), Spec: corev1.ServiceSpec{Selector: labels, Ports: []corev1.ServicePort{clients}}},
		&corev1.Service{ObjectMeta: meta(e.name + "-headless"), Spec: corev1.ServiceSpec{
			ClusterIP: corev1.ClusterIPNone, PublishNotReadyAddresses: true, Selector: labels, Ports: []corev1.ServicePort{peers, clients},
		}},
		&appsv1.StatefulSet{ObjectMeta: meta(e.name), Spec: appsv1.StatefulSetSpec{
			Replicas: new(int32(3)), ServiceName: e.name + "-headless", PodManagementPolicy: appsv1.ParallelPodManagement,
			Selector:             &metav1.LabelSelector{MatchLabels: labels},
			Template:             corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: labels}, Spec: e.statefulSetPod()},
			VolumeClaimTemplates: []corev1.PersistentVolumeClaim{volumeTemplate("data")},
		}},
	} {
		e.Expect(testbed.Create(e.ctx, o)).To(gomega.Succeed())
	}
}

// statefulSetPod returns a Pod that runs as root, with its data in a directory of the volume.
func (e *earlierCluster) statefulSetPod() corev1.PodSpec {
	host := "$(POD_NAME)." + e.name + "-headless." + e.namespace + ".svc"
	field := func(name, path string) corev1.EnvVar {
		return corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: path}}}
	}
	pod := corev1.PodSpec{Containers: []corev1.Container{{
		Name: "etcd", Image: bed.EtcdImage("3.5.35"), Command: []string{"etcd"},
		Args: []string{
			"--name=$(POD_NAME)", "--listen-metrics-urls=http://0.0.0.0:2381", "--listen-peer-urls=https://0.0.0.0:2380",
			"--listen-client-urls=http://0.0.0.0:2379", "--initial-advertise-peer-urls=https://" + host + ":2380",
			"--data-dir=/var/run/etcd/default.etcd", "--advertise-client-urls=http://" + host + ":2379", "--peer-auto-tls",
			"--auto-compaction-retention=5m", "--snapshot-count=10000", "--quota-backend-bytes=700000000",
		},
		Env: []corev1.EnvVar{field("POD_NAME", "metadata.name")},
		EnvFrom: []corev1.EnvFromSource{{ConfigMapRef: &corev1.ConfigMapEnvSource{
			Name: e.name + "-cluster-state",
		}}},
		Ports: []corev1.ContainerPort{{Name: "peer", ContainerPort: 2380}, {Name: "client", ContainerPort: 2379}},
		ReadinessProbe: &corev1.Probe{PeriodSeconds: 5,
			HTTPGet: &corev1.HTTPGetAction{Path: "/readyz", Port: intstr.FromInt32(2381)}},
		VolumeMounts: []corev1.VolumeMount{{Name: "data", MountPath: "/var/run/etcd"}},
	}}}
	if e.trust != nil {
		mountCertificates(&pod)
	}
	return pod
}

// secure gives the cluster certificates and enables authentication in its spec. Clients need a certificate for the user root.
func (e *earlierCluster) secure(owner *unstructured.Unstructured) {
	e.t.Helper()
	p := e.newUserCA()
	e.useCertificates(p)
	e.secured.Store(true)
	for _, name := range []string{serverSecret, peerSecret} {
		p.writeSecret(name, p.issue(name, func(r *pki.LeafRequest) {
			headless := e.name + "-headless." + e.namespace + ".svc"
			r.DNSNames = append(r.DNSNames, headless, "*."+headless)
		}))
	}
	tls := map[string]any{
		"serverSecret": serverSecret, "serverTrustedCASecret": serverSecret, "clientSecret": operatorSecret,
		"clientTrustedCASecret": operatorSecret, "peerSecret": peerSecret, "peerTrustedCASecret": peerSecret,
	}
	e.Expect(unstructured.SetNestedMap(owner.Object, map[string]any{"enableAuth": true, "tls": tls}, "spec", "security")).To(gomega.Succeed())
}

// mountCertificates lets etcd use the certificates, as the operator of etcd.aenix.io does.
func mountCertificates(pod *corev1.PodSpec) {
	etcd := &pod.Containers[0]
	for i, arg := range etcd.Args {
		if strings.Contains(arg, "client-urls") {
			etcd.Args[i] = strings.Replace(arg, "http:", "https:", 1)
		}
	}
	etcd.Args = slices.DeleteFunc(etcd.Args, func(arg string) bool { return arg == "--peer-auto-tls" })
	for name, flag := range map[string]string{serverSecret: "--", peerSecret: "--peer-"} {
		directory := "/etc/etcd/pki/" + name
		pod.Volumes = append(pod.Volumes, corev1.Volume{
			Name:   name,
			Secret: &corev1.SecretVolumeSource{SecretName: name},
		})
		etcd.VolumeMounts = append(etcd.VolumeMounts, corev1.VolumeMount{Name: name, MountPath: directory})
		etcd.Args = append(etcd.Args, flag+"cert-file="+directory+"/tls.crt", flag+"key-file="+directory+"/tls.key",
			flag+"trusted-ca-file="+directory+"/ca.crt", flag+"client-cert-auth")
	}
}

func (e *earlierCluster) enableAuthWithoutPassword() {
	e.t.Helper()
	e.do("authentication is enabled", func(ctx context.Context, etcd *clientv3.Client) error {
		if status, err := etcd.AuthStatus(ctx); err != nil || status.Enabled {
			return err
		}
		_, _ = etcd.RoleAdd(ctx, "root") // an earlier attempt may have added it
		_, _ = etcd.UserAddWithOptions(ctx, "root", "", &clientv3.UserAddOptions{NoPassword: true})
		if _, err := etcd.UserGrantRole(ctx, "root", "root"); err != nil {
			return err
		}
		_, err := etcd.AuthEnable(ctx)
		return err
	})
}

// readIdentity records the IDs and the volumes of the members.
func (e *earlierCluster) readIdentity() {
	e.t.Helper()
	e.do("etcd returns its member list", func(ctx context.Context, etcd *clientv3.Client) error {
		list, err := etcd.MemberList(ctx)
		if err != nil {
			return err
		}
		e.before = clusterIdentity{
			ClusterID: strconv.FormatUint(list.Header.ClusterId, 16), Members: map[string]string{}, Volumes: map[string]string{},
		}
		for _, m := range list.Members {
			e.before.Members[m.Name] = strconv.FormatUint(m.ID, 16)
		}
		return nil
	})
	for name := range e.before.Members {
		claim, prefix := &corev1.PersistentVolumeClaim{}, "data-"
		if e.official {
			prefix = "etcd-data-"
		}
		err := testbed.Get(e.ctx, client.ObjectKey{Namespace: e.namespace, Name: prefix + name}, claim)
		e.Expect(client.IgnoreNotFound(err)).To(gomega.Succeed())
		if err == nil {
			e.before.Volumes[claim.Name] = string(claim.UID)
		}
	}
}

// createOfficialObjects creates the objects of a cluster as the operator of operator.etcd.io does. It has only one Service, and each member
// keeps its data in a directory that is named like its Pod.
func (e *earlierCluster) createOfficialObjects(owner *unstructured.Unstructured) {
	e.t.Helper()
	labels := map[string]string{"app": e.name, "controller": e.name}
	meta := metav1.ObjectMeta{
		Namespace: e.namespace, Name: e.name, Labels: labels,
		OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(owner, owner.GroupVersionKind())},
	}
	state, host := meta, "."+e.name+"."+e.namespace+".svc.cluster.local"
	state.Name += "-state"
	var initial []string
	for i := range 3 {
		initial = append(initial, fmt.Sprintf("%[1]s-%[2]d=http://%[1]s-%[2]d%[3]s:2380", e.name, i, host))
	}
	pod := e.statefulSetPod()
	etcd := &pod.Containers[0]
	etcd.Command = []string{"/usr/local/bin/etcd"}
	etcd.Args = []string{
		"--name=$(POD_NAME)", "--listen-peer-urls=http://0.0.0.0:2380", "--listen-client-urls=http://0.0.0.0:2379",
		"--initial-advertise-peer-urls=http://$(POD_NAME)" + host + ":2380", "--advertise-client-urls=http://$(POD_NAME)" + host + ":2379",
	}
	etcd.EnvFrom[0].ConfigMapRef.Name, etcd.ReadinessProbe = state.Name, nil
	etcd.VolumeMounts = []corev1.VolumeMount{{Name: "etcd-data", MountPath: "/var/lib/etcd", SubPathExpr: "$(POD_NAME)"}}
	for _, o := range []client.Object{
		&corev1.ConfigMap{ObjectMeta: state, Data: map[string]string{
			"ETCD_INITIAL_CLUSTER": strings.Join(initial, ","), "ETCD_INITIAL_CLUSTER_STATE": "new", "ETCD_DATA_DIR": "/var/lib/etcd",
		}},
		&corev1.Service{ObjectMeta: meta, Spec: corev1.ServiceSpec{ClusterIP: corev1.ClusterIPNone, Selector: labels}},
		&appsv1.StatefulSet{ObjectMeta: meta, Spec: appsv1.StatefulSetSpec{
			Replicas: new(int32(3)), ServiceName: e.name, PodManagementPolicy: appsv1.ParallelPodManagement,
			Selector:             &metav1.LabelSelector{MatchLabels: labels},
			Template:             corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: labels}, Spec: pod},
			VolumeClaimTemplates: []corev1.PersistentVolumeClaim{volumeTemplate("etcd-data")},
		}},
	} {
		e.Expect(testbed.Create(e.ctx, o)).To(gomega.Succeed())
	}
}

func volumeTemplate(name string) corev1.PersistentVolumeClaim {
	return corev1.PersistentVolumeClaim{
		Name: name,
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
		},
	}
}
