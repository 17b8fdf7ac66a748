package resource

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// FetchContainer is the init container that fetches the snapshot for the first member.
const FetchContainer = "fetch-snapshot"

const (
	restoreArg       = "--restore="
	restoreAgentPath = task.ScratchRoot + "/restore-agent"
	fetchedDir       = DataRoot + "/fetched" // the launcher deletes it
)

// fetchesToVolume reports whether the database goes straight to the member's volume, where the restore need not copy it. A download must
// not fill the memory or another member's volume, and the merge of an archive needs more space than its result.
func fetchesToVolume(m *v1alpha2.EtcdMember) bool {
	return !inMemory(m) && dataDir(m) == DataDir && m.Spec.Restore.Until == nil
}

// fetchedPath returns where the fetched data is: a snapshot, or a copy of a member's data directory.
func fetchedPath(m *v1alpha2.EtcdMember) string {
	switch {
	case m.Spec.Restore.MemberData:
		return task.ScratchRoot + "/member"
	case fetchesToVolume(m):
		return fetchedDir + "/snapshot.db"
	}
	return task.ScratchRoot + "/snapshot.db"
}

// RestoreOf returns the data source that a cluster bootstraps from, or nil. The annotation start-with overrides spec.bootstrap.
func RestoreOf(c *v1alpha2.EtcdCluster) *v1alpha2.RestoreSpec {
	if chosen := InitialDataOf(c); chosen != nil {
		return chosen.Restore
	}
	return BootstrapOf(c)
}

// ChosenVolumes returns the PVCs that a cluster bootstraps from, if any.
func ChosenVolumes(c *v1alpha2.EtcdCluster) []string {
	if from := RestoreOf(c); from != nil && from.Volumes != nil {
		return *from.Volumes
	}
	return nil
}

// BootstrapOf returns spec.bootstrap.restore, or nil.
func BootstrapOf(c *v1alpha2.EtcdCluster) *v1alpha2.RestoreSpec {
	if c.Spec.Bootstrap == nil {
		return nil
	}
	return c.Spec.Bootstrap.Restore
}

// IsRestored reports whether the cluster's data comes from a backup. With orEmpty, the cluster may have started empty for lack of
// a backup, so status.restoredFrom decides after the bootstrap.
func IsRestored(c *v1alpha2.EtcdCluster) bool {
	spec := RestoreOf(c)
	return spec != nil && (!spec.OrEmpty || c.Status.ClusterID == "" || c.Status.RestoredFrom != nil)
}

// StartsWithData reports whether a cluster that has not bootstrapped yet starts with existing data, from a snapshot or a recovery. That
// data may contain users and passwords.
func StartsWithData(c *v1alpha2.EtcdCluster) bool { return RestoreOf(c) != nil || IsRebootstrapping(c) }

// startsFromSnapshot reports whether a Pod of m fetches the snapshot. This is not limited to the first Pod, which has the grant to
// start on an empty volume: that Pod may disappear before the data is restored, and a later Pod must not start with an empty database.
// The launcher, which starts etcd, sees from the volume whether it still has to restore.
func startsFromSnapshot(m *v1alpha2.EtcdMember, in PodIntent) bool {
	return in.MayFormCluster && NeedsRestore(m)
}

// NeedsRestore reports whether m gets its data from a snapshot at its first start.
func NeedsRestore(m *v1alpha2.EtcdMember) bool {
	return m.Spec.Bootstrap && m.Spec.Restore != nil && !m.Spec.Restore.Prepared
}

// restoreArgs returns the arguments with which the launcher restores the fetched data.
func restoreArgs(m *v1alpha2.EtcdMember) []string {
	from := m.Spec.Restore
	args := []string{restoreArg + fetchedPath(m), "--restore-agent=" + restoreAgentPath, fmt.Sprintf("--revision-bump=%d", from.RevisionBump)}
	if from.MinRevision > 0 {
		args = append(args, fmt.Sprintf("--min-revision=%d", from.MinRevision))
	}
	return args
}

// Restores reports whether a Pod was created to start from a snapshot.
func Restores(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool {
		return c.Name == EtcdContainer && slices.ContainsFunc(c.Args, func(arg string) bool { return strings.HasPrefix(arg, restoreArg) })
	})
}

// MountsSnapshotPVC reports whether a Pod mounts the volume with the snapshot, which may keep other Pods from using it.
func MountsSnapshotPVC(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == volumeStore && v.PersistentVolumeClaim != nil })
}

// NeverRan reports whether a Pod has ended permanently before its etcd container was created. It is false if the status of that
// container is missing, because the kubelet may have lost it, unless the kubelet has rejected the Pod.
//
// It is true for a Pod that has not fetched its snapshot yet, because etcd starts only afterwards. For any other Pod, the status may be
// wrong after the kubelet lost its own state. So NeverRan trusts the status only if the data is on a volume: if etcd has run after all,
// the volume still has its data.
func NeverRan(pod *corev1.Pod) bool {
	hasEnded := pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded
	etcd := EtcdStatus(pod)
	if etcd == nil { // a kubelet that restarts can also reject a Pod that has run
		return hasEnded && isOnVolume(pod) && strings.HasPrefix(pod.Status.Message, "Pod was rejected")
	}
	neverFetched := Restores(pod) && AwaitsSnapshot(pod)
	neverCreated := isOnVolume(pod) && !wasContainerCreated(etcd)
	return hasEnded && (neverFetched || neverCreated)
}

// isOnVolume reports whether the data of a member's Pod is on a volume, and not in memory.
func isOnVolume(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool {
		return v.Name == volumeData && v.PersistentVolumeClaim != nil
	})
}

// wasContainerCreated reports whether a container exists or existed. The state Terminated does not prove that: when a Pod ends, the
// kubelet also reports containers as terminated that it never created.
func wasContainerCreated(c *corev1.ContainerStatus) bool {
	return c.ContainerID != "" || c.RestartCount > 0 || c.State.Running != nil || c.LastTerminationState.Terminated != nil
}

// AwaitsSnapshot reports whether a Pod has not fetched its snapshot yet, so that etcd cannot have started.
func AwaitsSnapshot(pod *corev1.Pod) bool {
	if c := EtcdStatus(pod); c != nil && (wasContainerCreated(c) || c.State.Terminated != nil) {
		return false
	}
	return !slices.ContainsFunc(pod.Status.InitContainerStatuses, func(c corev1.ContainerStatus) bool {
		return c.Name == FetchContainer && (c.Ready || hasSucceeded(c.State) || hasSucceeded(c.LastTerminationState))
	})
}

func hasSucceeded(s corev1.ContainerState) bool {
	return s.Terminated != nil && s.Terminated.ExitCode == 0
}

// RestoreDependencies returns the objects that are needed to fetch the snapshot of m. Only their names are set.
func RestoreDependencies(m *v1alpha2.EtcdMember) (all []Object) {
	if m.Spec.Restore == nil {
		return nil
	}
	from := m.Spec.Restore.Source
	if from.PVC != nil {
		all = append(all, &corev1.PersistentVolumeClaim{Namespace: m.Namespace, Name: from.PVC.ClaimName})
	}
	for _, name := range task.SecretsOf(from) {
		all = append(all, &corev1.Secret{Namespace: m.Namespace, Name: name})
	}
	return all
}

// MissingStoreKeys returns the keys that are missing in a Secret from RestoreDependencies.
func MissingStoreKeys(m *v1alpha2.EtcdMember, s *corev1.Secret) (keys []string) {
	for _, need := range task.NeedsOf(m.Spec.Restore.Source) {
		if key := need.MissingKey(s.Data); need.Secret == s.Name && key != "" {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// StoreAccess returns the resource versions that the Secrets from RestoreDependencies had when a Pod was created.
func StoreAccess(pod *corev1.Pod) string { return pod.Annotations[v1alpha2.AnnotationStoreAccess] }

// addSnapshotFetch adds the init container that fetches the snapshot. That container first runs the launcher, which prepares the volume.
// So the volume itself records that etcd has never run on it, even if this Pod disappears.
func addSnapshotFetch(m *v1alpha2.EtcdMember, in PodIntent, pod *corev1.Pod, t task.Task, addAccess func(*corev1.PodSpec)) {
	fetchPod := &corev1.PodSpec{Containers: []corev1.Container{fetchContainer(m, in, t)}, Volumes: []corev1.Volume{emptyDir(volumeScratch)}}
	addAccess(fetchPod)
	fetch, etcd := &fetchPod.Containers[0], &pod.Spec.Containers[0]
	fetch.Env = append(fetch.Env, proxyFor(t.Location, in.Proxy)...)
	makeSecretsOptional(fetchPod)
	if m.Spec.Restore.Access == v1alpha2.AccessRoot || m.Spec.InitialAuth == v1alpha2.RootWithPassword {
		fetch.Env = append(fetch.Env, secretKeyEnv(task.EnvEtcdPassword, OperatorRootName(m.Spec.ClusterName), rootPassword, true))
	}
	fetch.Env = append(fetch.Env, launcherEnv()...)
	pod.Spec.InitContainers = fetchPod.Containers // it also installs the launcher: another init container would delay the start
	pod.Spec.Volumes = append(pod.Spec.Volumes, fetchPod.Volumes...)
	etcd.VolumeMounts = append(etcd.VolumeMounts, corev1.VolumeMount{Name: volumeScratch, MountPath: task.ScratchRoot})
	if from := m.Spec.Restore.Source; task.InBucket(from) {
		useStoreAccount(&pod.Spec, from) // as in every member's Pod, its Kubernetes token is not mounted
	}
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationStoreAccess, in.StoreAccess)
}

// makeSecretsOptional lets the Pod start again after a restart of its node, even if the Secrets were deleted because
// nothing needs them any more. The member controller checks that they exist before it creates the Pod.
func makeSecretsOptional(pod *corev1.PodSpec) {
	for _, v := range pod.Containers[0].Env {
		if v.ValueFrom != nil {
			v.ValueFrom.SecretKeyRef.Optional = new(true)
		}
	}
	for _, v := range pod.Volumes {
		if v.Projected == nil {
			continue
		}
		for _, source := range v.Projected.Sources {
			if source.Secret != nil {
				source.Secret.Optional = new(true)
			} else if source.ConfigMap != nil {
				source.ConfigMap.Optional = new(true)
			}
		}
	}
}

func fetchContainer(m *v1alpha2.EtcdMember, in PodIntent, t task.Task) corev1.Container {
	c := installContainer(m, in)
	c.Name = FetchContainer
	c.Command = []string{"/etcd-launcher", "start"}
	c.Args = append([]string{"--install=" + launcherPath}, launcherArgs(m, in)...)
	c.Args = append(c.Args, "--", operatorPath, "snapshot", string(task.Fetch), "--task="+encodeTask(t))
	c.TerminationMessagePolicy = corev1.TerminationMessageReadFile
	c.TerminationMessagePath = task.TerminationPath
	c.VolumeMounts = append(c.VolumeMounts,
		corev1.VolumeMount{Name: volumeData, MountPath: DataRoot},
		corev1.VolumeMount{Name: volumeScratch, MountPath: task.ScratchRoot})
	return c
}

func fetchTask(m *v1alpha2.EtcdMember) task.Task {
	from := m.Spec.Restore
	t := task.Task{
		Snapshot: from.Snapshot, Location: from.Source, Upload: from.Upload, Exact: true, InitialAuth: m.Spec.InitialAuth,
		EtcdVersion: m.Spec.Version, File: fetchedPath(m), DataDir: dataDir(m), MemberData: from.MemberData, Access: from.Access,
		MaxBytes: task.MaxBytesFor(Quota(m.Spec.Options, UsableSize(m))), InstallTo: restoreAgentPath,
		Quota: Quota(m.Spec.Options, UsableSize(m)),
	}
	if from.MemberData && fetchesToVolume(m) {
		t.SnapDir = fetchedDir
	}
	if from.Artifact != nil {
		t.Expect = *from.Artifact
	}
	if from.Until != nil { // the source is an archive; the restored size is unknown until it is replayed
		t.Until = &task.Until{
			Target: *from.Until, RevisionBump: from.RevisionBump, MinRevisionFromClock: from.MinRevision > 0, Standby: from.Standby,
		}
		t.Until.AllowEmptyArchive = from.OrEmpty
		t.Until.Avoid = from.Avoid
		t.Until.NoClientTLS = from.Standby && (m.Spec.TLS == nil || m.Spec.TLS.ClientServerSecretRef == nil)
	}
	return t
}

func encodeTask(t task.Task) string {
	text, err := t.Encode()
	if err != nil { // strings and numbers can always be encoded
		panic(fmt.Sprintf("encode a task: %v", err))
	}
	return text
}
