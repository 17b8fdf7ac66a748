package resource

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// AuthContainer is the init container that creates the first data of an initial member, with authentication on.
const AuthContainer = "enable-auth"

// IsFormingFirst reports whether the initial members of a new cluster have their names, and have not formed it yet.
func IsFormingFirst(c *v1alpha2.EtcdCluster) bool {
	return c.Status.ClusterID == "" && len(c.Status.InitialMembers) > 0 && !IsFormingAgain(c)
}

// RootLoginOf returns how root logs in according to the spec. It is empty if the spec does not enable authentication.
func RootLoginOf(c *v1alpha2.EtcdCluster) v1alpha2.RootLogin {
	switch auth := c.Spec.Auth; {
	case auth == nil || !auth.Enabled:
		return ""
	case auth.RootCredentialsSecretRef == nil:
		return v1alpha2.RootWithCertificate
	}
	return v1alpha2.RootWithPassword
}

// addInitialAuth lets an initial member start with authentication on. A member that starts after the cluster has formed gets that from
// the leader. The password is only in an init container, so that "kubectl exec" does not reveal it.
func addInitialAuth(m *v1alpha2.EtcdMember, in PodIntent, pod *corev1.Pod) {
	if m.Spec.InitialAuth == "" || m.Spec.Restore != nil || !in.MayFormCluster {
		return
	}
	const fileArg = "--first-data=" + task.ScratchRoot + "/first.db"
	etcd, scratch := &pod.Spec.Containers[0], corev1.VolumeMount{Name: volumeScratch, MountPath: task.ScratchRoot}
	etcd.Args, etcd.VolumeMounts = slices.Insert(etcd.Args, 0, fileArg), append(etcd.VolumeMounts, scratch)

	c := installContainer(m, in)
	c.Name = AuthContainer
	c.Image = etcd.Image
	c.Command = slices.Clone(etcd.Command)
	c.Args = append(launcherArgs(m, in), fileArg, "--enable-auth="+string(m.Spec.InitialAuth), "--", etcdPath)
	c.Env = append(launcherEnv(), secretKeyEnv("ROOT_PASSWORD", OperatorRootName(m.Spec.ClusterName), rootPassword, true))
	c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: volumeData, MountPath: DataRoot}, scratch)
	pod.Spec.InitContainers, pod.Spec.Volumes = append(pod.Spec.InitContainers, c), append(pod.Spec.Volumes, emptyDir(volumeScratch))
}
