package resource

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// AuthContainer is the init container that creates an initial member's database with authentication already enabled.
const AuthContainer = "enable-auth"

// IsFirstBootstrap reports whether a new cluster is bootstrapping: its initial members are recorded, or it restores from volumes, but it
// has no cluster ID yet.
func IsFirstBootstrap(c *v1alpha2.EtcdCluster) bool {
	hasBegun := IsInitialRestore(c) || (len(c.Status.InitialMembers) > 0 && !IsRebootstrapping(c))
	return c.Status.ClusterID == "" && hasBegun
}

// RootLoginOf returns how root authenticates according to the spec. It is empty if the spec does not enable authentication.
func RootLoginOf(c *v1alpha2.EtcdCluster) v1alpha2.RootLogin {
	switch auth := c.Spec.Auth; {
	case auth == nil || !auth.Enabled:
		return ""
	case auth.RootCredentialsSecretRef == nil:
		return v1alpha2.RootWithCertificate
	}
	return v1alpha2.RootWithPassword
}

// addInitialAuth makes an initial member start with authentication enabled, so the cluster is never open. An init container writes a
// database with the root user into an emptyDir, and the launcher starts etcd from it. Later members replicate it from the leader. Only the
// init container gets the password, so "kubectl exec" does not reveal it.
func addInitialAuth(m *v1alpha2.EtcdMember, in PodIntent, pod *corev1.Pod) {
	if m.Spec.InitialAuth == "" || m.Spec.Restore != nil || !in.MayFormCluster {
		return
	}
	const fileArg = "--first-data=" + task.ScratchRoot + "/first.db"
	scratch := corev1.VolumeMount{Name: volumeScratch, MountPath: task.ScratchRoot}
	etcd := &pod.Spec.Containers[0]
	etcd.Args = slices.Insert(etcd.Args, 0, fileArg)
	etcd.VolumeMounts = append(etcd.VolumeMounts, scratch)

	c := installContainer(m, in)
	c.Name = AuthContainer
	c.Image = etcd.Image
	c.Command = slices.Clone(etcd.Command)
	c.Args = append(launcherArgs(m, in), fileArg, "--enable-auth="+string(m.Spec.InitialAuth), "--", etcdPath)
	const optional = true // root has no password if it authenticates with a certificate
	password := secretKeyEnv("ROOT_PASSWORD", OperatorRootName(m.Spec.ClusterName), rootPassword, optional)
	c.Env = append(launcherEnv(), password)
	c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: volumeData, MountPath: DataRoot}, scratch)
	pod.Spec.InitContainers = append(pod.Spec.InitContainers, c)
	pod.Spec.Volumes = append(pod.Spec.Volumes, emptyDir(volumeScratch))
}
