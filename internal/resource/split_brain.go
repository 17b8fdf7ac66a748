package resource

import (
	"maps"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const componentSplitBrainDetector = "lookout"

// SplitBrainDetectorName returns the name of the Pod with which a promoted cluster watches the archive of its former primary.
func SplitBrainDetectorName(cluster string) string { return cluster + "-lookout" }

// IsSplitBrainDetector reports whether a Pod watches the archive of a former primary.
func IsSplitBrainDetector(pod *corev1.Pod) bool {
	return pod.Labels[labelComponent] == componentSplitBrainDetector
}

// FormerArchive returns the former primary's archive, which the cluster followed as a standby. It is nil once spec.bootstrap is removed.
func FormerArchive(c *v1alpha2.EtcdCluster) *v1alpha2.SnapshotLocation {
	spec := RestoreOf(c)
	if c.Status.Promotion == nil || spec == nil || spec.Source == nil || spec.Until == nil || spec.OrEmpty {
		return nil
	}
	return new(task.Source(*spec.Source))
}

// SplitBrainDetector returns the Pod that watches the former primary's archive for new writes. The snapshot NetworkPolicy selects it.
func SplitBrainDetector(c *v1alpha2.EtcdCluster, at v1alpha2.SnapshotLocation, in AgentIntent) *corev1.Pod {
	c = ForBackups(c)
	in.Kind = task.SplitBrainDetector
	agent := agentContainer(in, at, encodeTask(task.Task{Location: at, Archive: &task.ArchiveSettings{ClusterUID: string(c.UID)}}))
	agent.Resources = smallRequests(agentResources(c.Spec.Resources, in.Kind))
	meta := clusterHelperMeta(c, SplitBrainDetectorName(c.Name), componentSplitBrainDetector)
	meta.Labels[v1alpha2.LabelSnapshotOf] = SnapshotLabel(c.Name)
	maps.Copy(meta.Labels, ArchivePodLabels(c))
	excludeFromBackups(&meta)
	pod := helperPod(meta, helperIntent{members: &c.Spec, platformUserIDs: in.PlatformUserIDs}, agent)
	pod.Spec.RestartPolicy = corev1.RestartPolicyAlways
	addRotatableStoreAccess(&pod.Spec, at)
	allowEviction(pod)
	SetNotes(pod, ArchiveNotes{Digest: digest(encodeJSON(pod), 16)})
	return pod
}

// allowEviction lets an autoscaler remove the node of a long-running helper Pod.
func allowEviction(pod *corev1.Pod) {
	if key := "cluster-autoscaler.kubernetes.io/safe-to-evict"; !metav1.HasAnnotation(pod.ObjectMeta, key) {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, key, "true")
	}
}
