package memberpod

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// Grant is the permission of a Pod to start etcd on a volume without a marker.
type Grant string

const (
	// GrantNone means that the member's own data must exist.
	GrantNone Grant = ""
	// GrantEmpty means that the volume may be empty, once.
	GrantEmpty Grant = "empty"
	// GrantAdopted means that the data must exist, but needs no marker, because an inherited member wrote it.
	GrantAdopted Grant = "adopted"
)

// GrantArg returns the launcher's argument for a grant.
func GrantArg(g Grant) string { return "--grant=" + string(g) }

// VolumeArg returns the launcher's argument that names the UID of the member's volume.
func VolumeArg(uid string) string { return "--volume=" + uid }

// HoldsGrant reports whether a Pod was created with a grant. It reads the arguments, because the launcher uses them and
// they cannot be changed later.
func HoldsGrant(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool {
		return c.Name == EtcdContainer && slices.Contains(c.Args, GrantArg(GrantEmpty))
	})
}

// StartsOn reports whether a Pod was created for the volume with this UID. A Pod of version 0.5 of the operator records no UID. It
// counts if it has a PVC at all, because Kubernetes does not let that PVC be replaced while the Pod uses it.
func StartsOn(pod *corev1.Pod, volume types.UID) bool {
	if IsInheritedPod(pod) && isOnVolume(pod) {
		return true
	}
	return slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool {
		return c.Name == EtcdContainer && slices.Contains(c.Args, VolumeArg(string(volume)))
	})
}

// IsGated reports whether GateFirstStart keeps a Pod from being scheduled.
func IsGated(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.SchedulingGates, isFirstStart)
}

// RemoveGate removes GateFirstStart from a Pod.
func RemoveGate(pod *corev1.Pod) {
	pod.Spec.SchedulingGates = slices.DeleteFunc(pod.Spec.SchedulingGates, isFirstStart)
}

func isFirstStart(g corev1.PodSchedulingGate) bool { return g.Name == v1alpha2.GateFirstStart }

// The restore of fetched data.
const (
	RestoreArg       = "--restore="
	RestoreAgentPath = task.ScratchRoot + "/restore-agent"
	FetchedDir       = storage.DataRoot + "/fetched" // the launcher deletes it
)

// Restores reports whether a Pod was created to start from a snapshot.
func Restores(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool {
		return c.Name == EtcdContainer && slices.ContainsFunc(c.Args, func(arg string) bool { return strings.HasPrefix(arg, RestoreArg) })
	})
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

// StoreSecretVersions returns the resource versions that the Secrets from RestoreDependencies had when a Pod was created.
func StoreSecretVersions(pod *corev1.Pod) string {
	return pod.Annotations[v1alpha2.AnnotationStoreAccess]
}
