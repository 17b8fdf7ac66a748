//go:build e2e

package e2e

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// The functions in this file create the objects that version 0.5 of the operator creates.

// createOwned creates an object with the labels that version 0.5 gives to all objects of a cluster.
func (e *earlierCluster) createOwned(owner, o client.Object, more map[string]string) {
	e.t.Helper()
	labels := map[string]string{
		"app.kubernetes.io/name": "etcd", "app.kubernetes.io/instance": e.name, "app.kubernetes.io/managed-by": "etcd-operator",
		v1alpha2.LabelCluster: e.name,
	}
	maps.Copy(labels, more)
	o.SetNamespace(e.namespace)
	o.SetLabels(labels)
	kind := "EtcdMember"
	if _, ok := owner.(*v1alpha2.EtcdCluster); ok {
		kind = "EtcdCluster"
	}
	o.SetOwnerReferences([]metav1.OwnerReference{*metav1.NewControllerRef(owner, v1alpha2.GroupVersion.WithKind(kind))})
	e.Expect(testbed.Create(e.ctx, o)).To(gomega.Succeed())
}

// createServices creates the Services and the PodDisruptionBudget.
func (e *earlierCluster) createServices(o *v1alpha2.EtcdCluster) {
	e.t.Helper()
	all := map[string]string{v1alpha2.LabelCluster: e.name}
	clients := corev1.ServicePort{Name: "client", Port: 2379, TargetPort: intstr.FromInt32(2379)}
	peers := corev1.ServicePort{Name: "peer", Port: 2380, TargetPort: intstr.FromInt32(2380)}
	e.createOwned(o, &corev1.Service{
		Name: e.name,
		Spec: corev1.ServiceSpec{
			ClusterIP: corev1.ClusterIPNone, PublishNotReadyAddresses: true, Selector: all, Ports: []corev1.ServicePort{clients, peers},
		},
	}, nil)
	e.createOwned(o, &corev1.Service{
		Name: e.name + "-client",
		Spec: corev1.ServiceSpec{Selector: all, Ports: []corev1.ServicePort{clients}},
	}, nil)
	size := *o.Spec.Replicas
	if size == 0 {
		return
	}
	voters := map[string]string{v1alpha2.LabelCluster: e.name, v1alpha2.LabelRole: v1alpha2.RoleVoter}
	e.createOwned(o, &policyv1.PodDisruptionBudget{
		Name: e.name,
		Spec: policyv1.PodDisruptionBudgetSpec{
			MinAvailable: new(intstr.FromInt32(size/2 + 1)), Selector: &metav1.LabelSelector{MatchLabels: voters},
		},
	}, nil)
}

// createEarlierMember creates the EtcdMember, the volume and the Pod of a member. known lists the members for its --initial-cluster,
// including itself.
func (e *earlierCluster) createEarlierMember(o *v1alpha2.EtcdCluster, name string, known []string) {
	e.t.Helper()
	component := map[string]string{"app.kubernetes.io/component": name}
	m := &v1alpha2.EtcdMember{Spec: v1alpha2.EtcdMemberSpec{
		ClusterName: e.name, Version: o.Spec.Version, Storage: o.Spec.Storage, Resources: o.Spec.Resources, Options: o.Spec.Options,
		Bootstrap: len(known) == 1, InitialCluster: e.initialCluster(known), ClusterToken: e.token(o), Replicas: new(int32(1)),
	}}
	if e.secured.Load() {
		m.Spec.TLS = &v1alpha2.EtcdMemberTLS{
			ClientServerSecretRef: o.Spec.TLS.Client.ServerSecretRef, ClientMTLS: true, PeerSecretRef: o.Spec.TLS.Peer.SecretRef,
		}
	}
	if e.selfSigned {
		m.Spec.TLS = &v1alpha2.EtcdMemberTLS{PeerAutoTLS: true}
	}
	member := &unstructured.Unstructured{}
	var err error
	member.Object, err = runtime.DefaultUnstructuredConverter.ToUnstructured(m)
	e.Expect(err).NotTo(gomega.HaveOccurred())
	unstructured.RemoveNestedField(member.Object, "spec", "peerURL") // this field is newer
	unstructured.RemoveNestedField(member.Object, "status")
	member.SetGroupVersionKind(v1alpha2.GroupVersion.WithKind("EtcdMember"))
	member.SetName(name)
	member.SetFinalizers([]string{"etcd-operator.cozystack.io/member-cleanup"})
	e.createOwned(o, member, component)

	if o.Spec.Storage.Medium != v1alpha2.StorageMediumMemory {
		e.createOwned(member, &corev1.PersistentVolumeClaim{
			Name: "data-" + name,
			Spec: corev1.PersistentVolumeClaimSpec{
				AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
				Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: o.Spec.Storage.Size}},
			},
		}, component)
	}
	component[v1alpha2.LabelRole] = v1alpha2.RoleVoter
	e.createOwned(member, &corev1.Pod{Name: name, Spec: e.podSpec(o, name, known)}, component)
}

func (e *earlierCluster) podSpec(o *v1alpha2.EtcdCluster, name string, known []string) corev1.PodSpec {
	volumes := []corev1.Volume{{Name: "data",
		PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data-" + name}}}
	if o.Spec.Storage.Medium == v1alpha2.StorageMediumMemory {
		volumes[0].VolumeSource = corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{
			Medium: corev1.StorageMediumMemory, SizeLimit: new(o.Spec.Storage.Size),
		}}
	}
	mounts := []corev1.VolumeMount{{Name: "data", MountPath: "/var/lib/etcd"}}
	if e.secured.Load() {
		for plane, secret := range map[string]string{"client": serverSecret, "peer": peerSecret} {
			volumes = append(volumes, corev1.Volume{
				Name:   "tls-" + plane,
				Secret: &corev1.SecretVolumeSource{SecretName: secret},
			})
			mounts = append(mounts, corev1.VolumeMount{Name: "tls-" + plane, MountPath: "/etc/etcd/tls/" + plane, ReadOnly: true})
		}
	}
	user := int64(65532)
	return corev1.PodSpec{
		Hostname: name, Subdomain: e.name, AutomountServiceAccountToken: new(false), Volumes: volumes,
		SecurityContext: &corev1.PodSecurityContext{
			RunAsNonRoot: new(true), RunAsUser: &user, RunAsGroup: &user, FSGroup: &user,
			SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
		},
		Containers: []corev1.Container{{
			Name: "etcd", Image: bed.EtcdImage(o.Spec.Version), Command: e.command(o, name, known), VolumeMounts: mounts,
			Resources: o.Spec.Resources,
			Ports: []corev1.ContainerPort{
				{Name: "client", ContainerPort: 2379}, {Name: "peer", ContainerPort: 2380}, {Name: "metrics", ContainerPort: 2381},
			},
			LivenessProbe: &corev1.Probe{InitialDelaySeconds: 15, PeriodSeconds: 10,
				TCPSocket: &corev1.TCPSocketAction{Port: intstr.FromInt32(2380)}},
			ReadinessProbe: &corev1.Probe{InitialDelaySeconds: 5, PeriodSeconds: 5,
				HTTPGet: &corev1.HTTPGetAction{Path: "/health", Port: intstr.FromInt32(2381)}},
			SecurityContext: &corev1.SecurityContext{
				AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
			},
		}},
	}
}

// command returns etcd's command. The data is in the root of the volume.
func (e *earlierCluster) command(o *v1alpha2.EtcdCluster, name string, known []string) []string {
	state := "existing"
	if len(known) == 1 {
		state = "new"
	}
	command := []string{
		"etcd", "--name=" + name, "--data-dir=/var/lib/etcd",
		"--listen-peer-urls=" + scheme(e.secured.Load() || e.selfSigned) + "://0.0.0.0:2380",
		"--listen-client-urls=" + scheme(e.secured.Load()) + "://0.0.0.0:2379",
		"--advertise-client-urls=" + scheme(e.secured.Load()) + "://" + e.host(name) + ":2379",
		"--initial-advertise-peer-urls=" + e.peerURL(name),
		"--initial-cluster=" + e.initialCluster(known), "--initial-cluster-token=" + e.token(o), "--initial-cluster-state=" + state,
		"--listen-metrics-urls=http://0.0.0.0:2381",
	}
	if options := o.Spec.Options; options != nil {
		command = append(command, fmt.Sprintf("--quota-backend-bytes=%d", *options.QuotaBackendBytes),
			fmt.Sprintf("--snapshot-count=%d", *options.SnapshotCount))
	}
	if e.selfSigned {
		command = append(command, "--peer-auto-tls")
	}
	if e.secured.Load() {
		const dir = "/etc/etcd/tls/"
		command = append(command, "--cert-file="+dir+"client/tls.crt", "--key-file="+dir+"client/tls.key", "--client-cert-auth=true",
			"--trusted-ca-file="+dir+"client/ca.crt", "--peer-cert-file="+dir+"peer/tls.crt", "--peer-key-file="+dir+"peer/tls.key",
			"--peer-trusted-ca-file="+dir+"peer/ca.crt", "--peer-client-cert-auth=true")
	}
	return command
}

func scheme(secured bool) string {
	if secured {
		return "https"
	}
	return "http"
}

func (e *earlierCluster) host(member string) string {
	return fmt.Sprintf("%s.%s.%s.svc", member, e.name, e.namespace)
}

func (e *earlierCluster) token(o *v1alpha2.EtcdCluster) string {
	return fmt.Sprintf("%s-%s-%s", e.namespace, e.name, o.UID)
}

func (e *earlierCluster) peerURL(member string) string {
	return scheme(e.secured.Load() || e.selfSigned) + "://" + e.host(member) + ":2380"
}

func (e *earlierCluster) initialCluster(members []string) string {
	var all []string
	for _, name := range members {
		all = append(all, name+"="+e.peerURL(name))
	}
	slices.Sort(all)
	return strings.Join(all, ",")
}
