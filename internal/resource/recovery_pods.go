package resource

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// This file builds the recovery Pods that mount one volume. An inspection Pod examines the data and sends it to the successor. A cleanup
// Pod deletes an unused data directory.

const (
	componentInspection = "data-reader"
	componentCleanup    = "data-sweeper"

	// SenderContainer is the container of an inspection Pod that sends the data.
	SenderContainer = "sender"

	volumeTransferTLS = "transfer-tls"
)

// IsInspectionPod reports whether InspectionPod or SenderPod built the Pod.
func IsInspectionPod(pod *corev1.Pod) bool {
	return pod.Labels[identity.LabelComponent] == componentInspection
}

// IsCleanupPod reports whether CleanupPod built the Pod.
func IsCleanupPod(pod *corev1.Pod) bool {
	return pod.Labels[identity.LabelComponent] == componentCleanup
}

// IsRecoveryPod reports whether a Pod is an inspection Pod, a cleanup Pod or a successor.
func IsRecoveryPod(pod *corev1.Pod) bool {
	return IsInspectionPod(pod) || IsCleanupPod(pod) || identity.IsSuccessor(pod)
}

// InspectionPodName returns the name of the Pod that inspects a data source. The name changes with each recovery, and when the volume's
// member stops, so the data is inspected again. The previous Pod keeps the volume attached to its node meanwhile.
func InspectionPodName(c *v1alpha2.EtcdCluster, source string, inUse bool) string {
	if r := intent.ActiveRecovery(c); r != nil {
		source = fmt.Sprintln(source, r.Request.Token, inUse)
	}
	if intent.IsInitialRestore(c) { // the Pod also checks the version, which a user may correct
		source += c.Spec.Version
	}
	return PreviewPodName(c, source)
}

// PreviewPodName returns the name of the Pod that inspects a data source after a loss of quorum, before any request.
func PreviewPodName(c *v1alpha2.EtcdCluster, source string) string {
	return c.Name + "-read-" + identity.Digest(source, 8)
}

// InspectionPod returns a Pod that examines a member's data directory, read-only. During a recovery, it then keeps running to send the data
// to the successor. A snapshot file is sent without inspection.
func InspectionPod(c *v1alpha2.EtcdCluster, name string, from *v1alpha2.MemberRestore, in AgentIntent) *corev1.Pod {
	t := readTask(c, from)
	t.SkipScan = in.SkipScan
	in.Kind = task.Inspect
	inspector := volumePod(c, name, componentInspection, t, in)
	r := intent.ActiveRecovery(c)
	if r == nil {
		return inspector
	}
	pod := SenderPod(c, name, from, in)
	if from.MemberData {
		pod.Spec.InitContainers = inspector.Spec.Containers
	}
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationRecovery, r.Request.Token)
	return pod
}

// SenderPodName returns the name of the Pod that sends a data source to the current speculative successor.
func SenderPodName(c *v1alpha2.EtcdCluster, source string) string {
	return c.Name + "-send-" + identity.Digest(fmt.Sprintln(source, intent.SuccessorName(c)), 8)
}

// SenderPod returns a Pod that mounts a volume read-only, and sends its data to the successor.
func SenderPod(c *v1alpha2.EtcdCluster, name string, from *v1alpha2.MemberRestore, in AgentIntent) *corev1.Pod {
	t := readTask(c, from)
	t.Sender = task.Sender{Name: name, Address: fmt.Sprintf(":%d", identity.PeerPort)}
	in.Kind = task.Send
	pod := volumePod(c, name, componentInspection, t, in)
	pod.Spec.Containers[0].Name = SenderContainer
	mountTransferSecret(c, &pod.Spec)
	return pod
}

func readTask(c *v1alpha2.EtcdCluster, from *v1alpha2.MemberRestore) task.Task {
	return task.Task{
		Location: from.Source, Exact: true, MemberData: from.MemberData, EtcdVersion: intent.WithoutFailedSettings(c).Spec.Version,
	}
}

// LastInspectionContainer returns the container of an inspection Pod that runs last.
func LastInspectionContainer(pod *corev1.Pod) string {
	if slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.Name == SenderContainer }) {
		return SenderContainer
	}
	return AgentContainer
}

// CleanupPodName returns the name of the Pod that deletes a data directory.
func CleanupPodName(cluster, pvc, directory string) string {
	return cluster + "-sweep-" + identity.Digest(pvc+"/"+directory, 8)
}

// CleanupPod returns a Pod that deletes an unused data directory.
func CleanupPod(c *v1alpha2.EtcdCluster, pvc, directory string, in AgentIntent) *corev1.Pod {
	in.Kind = task.Cleanup
	t := task.Task{Location: RestoreMemberData(pvc, directory).Source}
	return volumePod(c, CleanupPodName(c.Name, pvc, directory), componentCleanup, t, in)
}

func volumePod(c *v1alpha2.EtcdCluster, name, component string, t task.Task, in AgentIntent) *corev1.Pod {
	c = intent.WithoutFailedSettings(c)
	agent := agentContainer(in, t.Location, encodeTask(t))
	agent.Resources = smallRequests(intent.WithoutUntriedRecommendation(c))
	agent.Ports = nil
	helper := helperIntent{members: withRecordedAccess(c), platformUserIDs: in.PlatformUserIDs, mountsPVC: t.Location.PVC != nil}
	pod := helperPod(clusterHelperMeta(c, name, component), helper, agent)
	pod.Spec.Tolerations = append(pod.Spec.Tolerations, tolerateCordon)
	addStoreAccess(&pod.Spec, t.Location, in.Kind != task.Cleanup)
	setSELinuxLevel(&pod.Spec, c.Namespace, in.PlatformUserIDs)
	identity.ExcludeFromBackups(&pod.ObjectMeta) // a copy has no owner, and would hold the PVC forever
	return pod
}

// withRecordedAccess returns the spec of c, plus the tolerations and pull Secrets of status.template. A user may have just broken or just
// fixed the spec, so neither is trusted alone. If their schedulers differ, the default scheduler is used.
func withRecordedAccess(c *v1alpha2.EtcdCluster) *v1alpha2.EtcdClusterSpec {
	spec, recorded := c.Spec.DeepCopy(), intent.RolloutTarget(c, false).Spec
	spec.Tolerations = appendMissing(spec.Tolerations, recorded.Tolerations)
	spec.ImagePullSecrets = appendMissing(spec.ImagePullSecrets, recorded.ImagePullSecrets)
	if spec.SchedulerName != recorded.SchedulerName {
		spec.SchedulerName = ""
	}
	return spec
}

func appendMissing[T any](all, more []T) []T {
	for _, item := range more {
		if !slices.ContainsFunc(all, func(other T) bool { return equality.Semantic.DeepEqual(item, other) }) {
			all = append(all, item)
		}
	}
	return all
}

// WithRecordedResources returns a copy of an inspection or cleanup Pod with the priority, ServiceAccount and limits of status.template.
func WithRecordedResources(c *v1alpha2.EtcdCluster, pod *corev1.Pod) *corev1.Pod {
	pod, recorded := pod.DeepCopy(), intent.RolloutTarget(c, false).Spec
	pod.Spec.PriorityClassName = recorded.PriorityClassName
	pod.Spec.ServiceAccountName = recorded.ServiceAccountName
	for _, containers := range [][]corev1.Container{pod.Spec.InitContainers, pod.Spec.Containers} {
		for i := range containers {
			containers[i].Resources = smallRequests(recorded.Resources)
		}
	}
	return pod
}

// tolerateCordon lets a Pod reach a volume on a cordoned node.
var tolerateCordon = corev1.Toleration{
	Key: corev1.TaintNodeUnschedulable, Operator: corev1.TolerationOpExists, Effect: corev1.TaintEffectNoSchedule,
}

func sharesPVC(a, b *corev1.Pod) bool {
	return slices.ContainsFunc(memberpod.PVCsOf(a), func(name string) bool { return slices.Contains(memberpod.PVCsOf(b), name) })
}

// VolumeNode returns the node on which another active Pod uses a PVC of pod, or an empty string.
func VolumeNode(pod *corev1.Pod, others []*corev1.Pod) string {
	i := slices.IndexFunc(others, func(o *corev1.Pod) bool {
		return o.Spec.NodeName != "" && o.DeletionTimestamp == nil && !memberpod.HasEnded(o) && sharesPVC(pod, o)
	})
	if i < 0 {
		return ""
	}
	return others[i].Spec.NodeName
}

// FollowVolume pins a new Pod to the node where its volume is already in use. Most disks attach to one node at a time.
func FollowVolume(pod *corev1.Pod, others []*corev1.Pod) {
	node := VolumeNode(pod, others)
	if node == "" {
		return
	}
	pod.Spec.TopologySpreadConstraints = nil
	pod.Spec.NodeSelector = nil
	pod.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
			MatchFields: []corev1.NodeSelectorRequirement{
				{Key: metav1.ObjectNameField, Operator: corev1.NodeSelectorOpIn, Values: []string{node}},
			},
		}}},
	}}
}

// TransferSecret returns the empty Secret for the mutual TLS certificate between inspection Pods and the successor.
func TransferSecret(c *v1alpha2.EtcdCluster) *corev1.Secret {
	return &corev1.Secret{ObjectMeta: clusterHelperMeta(c, c.Name+"-transfer-"+identity.Digest(string(c.UID), 8), "transfer")}
}

func mountTransferSecret(c *v1alpha2.EtcdCluster, pod *corev1.PodSpec) {
	mountFiles(pod, volumeTransferTLS, task.TransferTLSRoot, []corev1.VolumeProjection{{Secret: &corev1.SecretProjection{
		Name: TransferSecret(c).Name,
	}}})
}

// RestoreMemberData describes the data directory of a member as the source of a restore.
func RestoreMemberData(pvc, directory string) *v1alpha2.MemberRestore {
	return &v1alpha2.MemberRestore{MemberData: true, Source: v1alpha2.SnapshotLocation{
		PVC: &v1alpha2.PVCLocation{ClaimName: pvc, SubPath: directory},
	}}
}
