package resource

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/storage"
)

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
	c.Name = memberpod.AuthContainer
	c.Image = etcd.Image
	c.Command = slices.Clone(etcd.Command)
	c.Args = append(launcherArgs(m, in), fileArg, "--enable-auth="+string(m.Spec.InitialAuth), "--", memberpod.EtcdPath)
	const optional = true // root has no password if it authenticates with a certificate
	password := secretKeyEnv("ROOT_PASSWORD", identity.OperatorRootName(m.Spec.ClusterName), rootPassword, optional)
	c.Env = append(launcherEnv(), password)
	c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: memberpod.VolumeData, MountPath: storage.DataRoot}, scratch)
	pod.Spec.InitContainers = append(pod.Spec.InitContainers, c)
	pod.Spec.Volumes = append(pod.Spec.Volumes, emptyDir(volumeScratch))
}
