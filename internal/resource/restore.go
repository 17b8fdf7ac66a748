package resource

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// fetchesToVolume reports whether the database goes straight to the member's volume, where the restore need not copy it. A download must
// not fill the memory or another member's volume, and the merge of an archive needs more space than its result.
func fetchesToVolume(m *v1alpha2.EtcdMember) bool {
	return !intent.InMemory(m) && dataDir(m) == storage.DataDir && m.Spec.Restore.Until == nil
}

// fetchedPath returns where the fetched data is: a snapshot, or a copy of a member's data directory.
func fetchedPath(m *v1alpha2.EtcdMember) string {
	switch {
	case m.Spec.Restore.MemberData:
		return task.ScratchRoot + "/member"
	case fetchesToVolume(m):
		return memberpod.FetchedDir + "/snapshot.db"
	}
	return task.ScratchRoot + "/snapshot.db"
}

// startsFromSnapshot reports whether a Pod of m fetches the snapshot. This is not limited to the first Pod, which has the grant to
// start on an empty volume: that Pod may disappear before the data is restored, and a later Pod must not start with an empty database.
// The launcher, which starts etcd, sees from the volume whether it still has to restore.
func startsFromSnapshot(m *v1alpha2.EtcdMember, in PodIntent) bool {
	return in.MayFormCluster && intent.NeedsRestore(m)
}

// restoreArgs returns the arguments with which the launcher restores the fetched data.
func restoreArgs(m *v1alpha2.EtcdMember) []string {
	from := m.Spec.Restore
	args := []string{memberpod.RestoreArg + fetchedPath(m), "--restore-agent=" + memberpod.RestoreAgentPath,
		fmt.Sprintf("--revision-bump=%d", from.RevisionBump)}
	if from.MinRevision > 0 {
		args = append(args, fmt.Sprintf("--min-revision=%d", from.MinRevision))
	}
	return args
}

// MountsSnapshotPVC reports whether a Pod mounts the volume with the snapshot, which may keep other Pods from using it.
func MountsSnapshotPVC(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == volumeStore && v.PersistentVolumeClaim != nil })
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

// addSnapshotFetch adds the init container that fetches the snapshot. That container first runs the launcher, which prepares the volume.
// So the volume itself records that etcd has never run on it, even if this Pod disappears.
func addSnapshotFetch(m *v1alpha2.EtcdMember, in PodIntent, pod *corev1.Pod, t task.Task, addAccess func(*corev1.PodSpec)) {
	fetchPod := &corev1.PodSpec{Containers: []corev1.Container{fetchContainer(m, in, t)}, Volumes: []corev1.Volume{emptyDir(volumeScratch)}}
	addAccess(fetchPod)
	fetch, etcd := &fetchPod.Containers[0], &pod.Spec.Containers[0]
	fetch.Env = append(fetch.Env, proxyFor(t.Location, in.Proxy)...)
	makeSecretsOptional(fetchPod)
	if m.Spec.Restore.Access == v1alpha2.AccessRoot || m.Spec.InitialAuth == v1alpha2.RootWithPassword {
		fetch.Env = append(fetch.Env, secretKeyEnv(task.EnvEtcdPassword, identity.OperatorRootName(m.Spec.ClusterName), rootPassword, true))
	}
	fetch.Env = append(fetch.Env, launcherEnv()...)
	pod.Spec.InitContainers = fetchPod.Containers // it also installs the launcher: another init container would delay the start
	pod.Spec.Volumes = append(pod.Spec.Volumes, fetchPod.Volumes...)
	etcd.VolumeMounts = append(etcd.VolumeMounts, corev1.VolumeMount{Name: volumeScratch, MountPath: task.ScratchRoot})
	if from := m.Spec.Restore.Source; task.InBucket(from) {
		useStoreAccount(&pod.Spec, from) // as in every member's Pod, its Kubernetes token is not mounted
	}
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationStoreAccess, in.StoreSecretVersions)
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
	c.Name = memberpod.FetchContainer
	c.Command = []string{"/etcd-launcher", "start"}
	c.Args = append([]string{"--install=" + memberpod.LauncherPath}, launcherArgs(m, in)...)
	c.Args = append(c.Args, "--", operatorPath, "snapshot", string(task.Fetch), "--task="+encodeTask(t))
	c.TerminationMessagePolicy = corev1.TerminationMessageReadFile
	c.TerminationMessagePath = task.TerminationPath
	c.VolumeMounts = append(c.VolumeMounts,
		corev1.VolumeMount{Name: memberpod.VolumeData, MountPath: storage.DataRoot},
		corev1.VolumeMount{Name: volumeScratch, MountPath: task.ScratchRoot})
	return c
}

func fetchTask(m *v1alpha2.EtcdMember) task.Task {
	from := m.Spec.Restore
	t := task.Task{
		Snapshot: from.Snapshot, Location: from.Source, Upload: from.Upload, Exact: true, InitialAuth: m.Spec.InitialAuth,
		EtcdVersion: m.Spec.Version, File: fetchedPath(m), DataDir: dataDir(m), MemberData: from.MemberData, Access: from.Access,
		MaxBytes: task.MaxBytesFor(intent.Quota(m.Spec.Options, intent.UsableSize(m))), InstallTo: memberpod.RestoreAgentPath,
		Quota: intent.Quota(m.Spec.Options, intent.UsableSize(m)),
	}
	if from.MemberData && fetchesToVolume(m) {
		t.SnapDir = memberpod.FetchedDir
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
