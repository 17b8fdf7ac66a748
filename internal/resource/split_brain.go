package resource

import (
	"maps"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const componentSplitBrainDetector = "lookout"

// IsSplitBrainDetector reports whether a Pod watches the archive of a former primary.
func IsSplitBrainDetector(pod *corev1.Pod) bool {
	return pod.Labels[identity.LabelComponent] == componentSplitBrainDetector
}

// SplitBrainDetector returns the Pod that watches the former primary's archive for new writes. The snapshot NetworkPolicy selects it.
func SplitBrainDetector(c *v1alpha2.EtcdCluster, at v1alpha2.SnapshotLocation, in AgentIntent) *corev1.Pod {
	c = intent.WithBackupSettings(c)
	in.Kind = task.SplitBrainDetector
	agent := agentContainer(in, at, encodeTask(task.Task{Location: at, Archive: &task.ArchiveSettings{ClusterUID: string(c.UID)}}))
	agent.Resources = smallRequests(agentResources(c.Spec.Resources, in.Kind))
	meta := clusterHelperMeta(c, identity.SplitBrainDetectorName(c.Name), componentSplitBrainDetector)
	meta.Labels[v1alpha2.LabelSnapshotOf] = SnapshotLabel(c.Name)
	maps.Copy(meta.Labels, ArchivePodLabels(c))
	identity.ExcludeFromBackups(&meta)
	pod := helperPod(meta, helperIntent{members: &c.Spec, platformUserIDs: in.PlatformUserIDs}, agent)
	pod.Spec.RestartPolicy = corev1.RestartPolicyAlways
	addRotatableStoreAccess(&pod.Spec, at)
	allowEviction(pod)
	SetNotes(pod, ArchiveNotes{Digest: identity.Digest(identity.EncodeJSON(pod), 16)})
	return pod
}
