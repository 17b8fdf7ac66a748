package resource

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// This file builds the helper Pods of a continuous backup. The archiver uploads changes, the pruner deletes old segments, and the
// final-revision Pod reads the last revision from a paused member's volume. The schedule owns them, and the cluster's snapshot
// NetworkPolicy selects them.

const (
	componentArchiver      = "archiver"
	componentPruner        = "archive-pruner"
	componentFinalRevision = "end-reader"

	annotationOrders = "etcd-operator.cozystack.io/archiver-orders"
	annotationNotes  = "etcd-operator.cozystack.io/archive-notes"

	volumeOrders = "orders"
	volumeLogin  = "etcd-login"

	pruneTimeout = time.Hour
)

// archiverMemory is the minimum memory limit of an archiver, because one etcd response can have 64 MiB.
var archiverMemory = resource.MustParse("384Mi")

// ArchiveNotes are the operator's own bookkeeping in a Pod annotation. Unlike task.Orders, the agent does not read them.
type ArchiveNotes struct {
	// Digest is a hash of the archiver's configuration, or of the pruner's task.
	Digest   string `json:"digest,omitempty"`
	Timeline string `json:"timeline,omitempty"`
	// Synced is the last SyncRequest that an archiver has completed.
	Synced string `json:"synced,omitempty"`
	// Sealed is true while the archive may have an end record, which states that the stopped cluster has no later writes. That is the
	// case from the order to write the record until the archiver has deleted it again.
	Sealed bool `json:"sealed,omitempty"`
	// WithdrawnAt is when the order to write the end record was canceled.
	WithdrawnAt time.Time `json:"withdrawnAt,omitzero"`
}

// IsArchiver reports whether a Pod stores the changes of a cluster.
func IsArchiver(pod *corev1.Pod) bool {
	return pod.Labels[identity.LabelComponent] == componentArchiver
}

// IsPruner reports whether a Pod deletes old changes from an archive.
func IsPruner(pod *corev1.Pod) bool { return pod.Labels[identity.LabelComponent] == componentPruner }

// IsFinalRevisionPod reports whether a Pod reads the volume of a paused member for an archive.
func IsFinalRevisionPod(pod *corev1.Pod) bool {
	return pod.Labels[identity.LabelComponent] == componentFinalRevision
}

// ArchivePodLabels select all archive Pods of c. The cache only holds Pods with LabelCluster. The value is not a valid cluster name, so no
// member selector matches it. Nor is it empty, as on other helper Pods: PodSelector would then list all archivers of the namespace in every
// reconcile.
func ArchivePodLabels(c *v1alpha2.EtcdCluster) map[string]string {
	return map[string]string{v1alpha2.LabelCluster: "archive_" + identity.Digest(string(c.UID), 16)}
}

// NotesOf returns a Pod's notes. An invalid annotation yields empty notes, so the Pod counts as outdated.
func NotesOf(pod *corev1.Pod) (notes ArchiveNotes) {
	_ = json.Unmarshal([]byte(pod.Annotations[annotationNotes]), &notes)
	return notes
}

// SetNotes records notes on a Pod.
func SetNotes(pod *corev1.Pod, notes ArchiveNotes) {
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, annotationNotes, identity.EncodeJSON(notes))
}

// OrdersOf returns an archiver's orders. An invalid annotation yields empty orders, so the operator writes them again.
func OrdersOf(pod *corev1.Pod) (orders task.Orders) {
	_ = json.Unmarshal([]byte(pod.Annotations[annotationOrders]), &orders)
	return orders
}

// SetOrders writes the orders into the annotation that the archiver reads through the downward API.
func SetOrders(pod *corev1.Pod, orders task.Orders) {
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, annotationOrders, identity.EncodeJSON(orders))
}

// timelineSettings describes the current timeline of a cluster.
func timelineSettings(c *v1alpha2.EtcdCluster) *task.ArchiveSettings {
	settings := &task.ArchiveSettings{Namespace: c.Namespace, Cluster: c.Name, ClusterUID: string(c.UID), Parent: c.Status.RestoredFrom}
	settings.Ancestors = c.Status.Ancestors
	if origin := intent.LastRecoverySource(c); settings.Parent == nil && origin != nil {
		timeline := cmp.Or(origin.ClusterID, c.Status.Recovery.PreviousClusterID)
		if timeline != "" && timeline != c.Status.ClusterID {
			settings.Parent = &v1alpha2.ArchivePoint{Timeline: timeline, Revision: origin.Revision}
		}
	}
	return settings
}

// BaseSnapshotSettings returns what an agent needs to register a snapshot of c as a base snapshot of the archive.
func BaseSnapshotSettings(c *v1alpha2.EtcdCluster) *task.ArchiveSettings {
	settings := timelineSettings(c)
	settings.Spec = intent.ArchivedSpec(c)
	return settings
}

// Archiver returns the Pod that archives the current timeline of c, still without orders. Kubernetes chooses its name.
func Archiver(s *v1alpha2.EtcdSnapshotSchedule, c *v1alpha2.EtcdCluster, in AgentIntent) *corev1.Pod {
	t := task.Task{Location: s.Spec.Destination, ClusterID: c.Status.ClusterID, Archive: timelineSettings(c)}
	t.Archive.Period = intent.ArchivePeriod(s)
	in.Kind = task.Archive
	pod := archivePod(s, c, componentArchiver, t, in)
	pod.GenerateName = s.Name + "-archiver-"
	pod.Spec.RestartPolicy = corev1.RestartPolicyAlways
	pod.Spec.TerminationGracePeriodSeconds = new(int64((task.FlushTimeout + 5*time.Second).Seconds()))
	addArchiverAntiAffinity(&pod.Spec, c)
	mountFiles(&pod.Spec, volumeOrders, path.Dir(task.OrdersPath), []corev1.VolumeProjection{{DownwardAPI: &corev1.DownwardAPIProjection{
		Items: []corev1.DownwardAPIVolumeFile{{Path: path.Base(task.OrdersPath), FieldRef: &corev1.ObjectFieldSelector{
			APIVersion: "v1", FieldPath: "metadata.annotations['" + annotationOrders + "']",
		}}},
	}}})
	addReloadableEtcdAccess(&pod.Spec, in)
	addRotatableStoreAccess(&pod.Spec, s.Spec.Destination)
	allowEviction(pod)
	SetNotes(pod, ArchiveNotes{Digest: identity.Digest(identity.EncodeJSON(pod), 16), Timeline: c.Status.ClusterID})
	return pod
}

// addReloadableEtcdAccess is like addEtcdAccess, but mounts the password: an environment variable would miss a rotation.
func addReloadableEtcdAccess(pod *corev1.PodSpec, in AgentIntent) {
	if in.Source.Root != "" {
		pod.Containers[0].Env = append(pod.Containers[0].Env, corev1.EnvVar{Name: task.EnvEtcdUser, Value: intent.RootUser})
		mountFiles(pod, volumeLogin, task.EtcdLoginRoot, []corev1.VolumeProjection{{Secret: &corev1.SecretProjection{
			Name: in.Source.Root, Optional: new(true),
			Items: []corev1.KeyToPath{{Key: rootPassword, Path: task.PasswordFile}, {Key: rootNextPassword, Path: task.NextPasswordFile}},
		}}})
	}
	in.Source.Root = ""
	addEtcdAccess(pod, in)
}

// addArchiverAntiAffinity avoids the node of another archiver of c, which may have failed. With less weight, it avoids the members' nodes.
func addArchiverAntiAffinity(pod *corev1.PodSpec, c *v1alpha2.EtcdCluster) {
	avoid := func(component string, weight int32) corev1.WeightedPodAffinityTerm {
		pods := map[string]string{identity.LabelComponent: component, v1alpha2.LabelClusterUID: string(c.UID)}
		return corev1.WeightedPodAffinityTerm{Weight: weight, PodAffinityTerm: corev1.PodAffinityTerm{
			TopologyKey: corev1.LabelHostname, LabelSelector: &metav1.LabelSelector{MatchLabels: pods},
		}}
	}
	pod.Affinity = cmp.Or(pod.Affinity, &corev1.Affinity{})
	// The scheduler also applies these weights to new members, whose own preferences have to count for more.
	pod.Affinity.PodAntiAffinity = &corev1.PodAntiAffinity{PreferredDuringSchedulingIgnoredDuringExecution: []corev1.WeightedPodAffinityTerm{
		avoid(componentArchiver, largestWeight), avoid(identity.ComponentMember, 1),
	}}
}

// Pruner returns the Pod that deletes changes from the archive of a schedule. c is nil if the cluster is gone.
func Pruner(s *v1alpha2.EtcdSnapshotSchedule, c *v1alpha2.EtcdCluster, settings task.ArchiveSettings, in AgentIntent) *corev1.Pod {
	c = cmp.Or(c, &v1alpha2.EtcdCluster{})
	in.Kind = task.Prune
	settings.Namespace = s.Namespace
	settings.Cluster = s.Spec.ClusterRef.Name
	settings.ClusterUID = string(c.UID)
	pod := archivePod(s, c, componentPruner, task.Task{Location: s.Spec.Destination, Archive: &settings}, in)
	pod.Name = s.Name + "-archive-pruner"
	pod.Spec.ActiveDeadlineSeconds = new(int64(pruneTimeout.Seconds()))
	addRotatableStoreAccess(&pod.Spec, s.Spec.Destination)
	return pod
}

// FinalRevisionPodName returns the name of the Pod that reads the volume of a member during the current pause of c.
func FinalRevisionPodName(s *v1alpha2.EtcdSnapshotSchedule, c *v1alpha2.EtcdCluster, member string) string {
	return s.Name + "-end-" + identity.Digest(fmt.Sprintln(c.UID, intent.SyncRequest(c), member), 10)
}

// FinalRevisionPod returns the Pod that reads the last revision from the volume of a paused member, read-only.
func FinalRevisionPod(s *v1alpha2.EtcdSnapshotSchedule, c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember, in AgentIntent) *corev1.Pod {
	directory := path.Join(m.Spec.Subdirectory, cmp.Or(m.Spec.DataDirectory, path.Base(storage.DataDir)))
	t := task.Task{
		Location: RestoreMemberData(identity.PVCNameOf(m), directory).Source, Exact: true, MemberData: true, EtcdVersion: m.Spec.Version,
	}
	in.Kind = task.Inspect
	pod := volumePod(intent.WithBackupSettings(c), FinalRevisionPodName(s, c, m.Name), componentFinalRevision, t, in)
	setScheduleOwner(pod, s, c)
	return pod
}

func archivePod(s *v1alpha2.EtcdSnapshotSchedule, c *v1alpha2.EtcdCluster, component string, t task.Task, in AgentIntent) *corev1.Pod {
	c = intent.WithBackupSettings(c)
	resources := s.Spec.Resources
	if len(resources.Limits) == 0 {
		resources = agentResources(c.Spec.Resources, in.Kind)
		if limit, limited := resources.Limits[corev1.ResourceMemory]; limited && limit.Cmp(archiverMemory) < 0 {
			resources.Limits[corev1.ResourceMemory] = archiverMemory
		}
	}
	agent := agentContainer(in, t.Location, encodeTask(t))
	agent.Resources = smallRequests(resources)
	agent.VolumeMounts = []corev1.VolumeMount{{Name: volumeScratch, MountPath: task.ScratchRoot}}
	pod := helperPod(clusterHelperMeta(c, "", component), helperIntent{members: &c.Spec, platformUserIDs: in.PlatformUserIDs}, agent)
	pod.Spec.Volumes = []corev1.Volume{emptyDir(volumeScratch)}
	setScheduleOwner(pod, s, c)
	return pod
}

func setScheduleOwner(pod *corev1.Pod, s *v1alpha2.EtcdSnapshotSchedule, c *v1alpha2.EtcdCluster) {
	owner := metav1.NewControllerRef(s, v1alpha2.GroupVersion.WithKind("EtcdSnapshotSchedule"))
	owner.BlockOwnerDeletion = new(false)
	pod.Namespace = s.Namespace
	pod.OwnerReferences = []metav1.OwnerReference{*owner}
	pod.Labels[v1alpha2.LabelSchedule] = s.Name
	pod.Labels[v1alpha2.LabelSnapshotOf] = SnapshotLabel(s.Spec.ClusterRef.Name)
	maps.Copy(pod.Labels, ArchivePodLabels(c))
	identity.ExcludeFromBackups(&pod.ObjectMeta)
}
