package memberpod

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// ResizeOf returns the pending resize of a member's Pod. A later Pod was created with the member's resources, and needs none.
func ResizeOf(m *v1alpha2.EtcdMember, pod *corev1.Pod) (intent.Resize, bool) {
	if r, found := intent.RecordedResize(m); found && pod != nil && r.Pod == pod.UID {
		return r, true
	}
	return intent.Resize{}, false
}

// BeginResize gives m the resources of c, without a request for a restart.
func BeginResize(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember, pod *corev1.Pod) {
	openResize(m, pod)
	m.Spec.Resources = intent.ResourcesOf(c)
}

func openResize(m *v1alpha2.EtcdMember, pod *corev1.Pod) {
	r, _ := ResizeOf(m, pod)
	intent.RecordResize(m, intent.Resize{Pod: pod.UID, Fields: r.FieldsWith(m)})
}

// ResizeObstacle returns why the running Pod of m cannot be resized in place, as far as that is known without an API request.
func ResizeObstacle(m *v1alpha2.EtcdMember, pod *corev1.Pod, desired corev1.ResourceRequirements) string {
	restarts := func(p corev1.ContainerResizePolicy) bool { return p.RestartPolicy == corev1.RestartContainer }
	switch running := EtcdStatus(pod).Resources; {
	case running == nil: // the API server detects support in the same way
		return "the node does not support in-place Pod resize"
	case removedField(m, pod, desired) != "":
		return removedField(m, pod, desired) + " cannot be removed from a Pod"
	case changesQoSClass(EtcdContainerOf(pod).Resources, intent.WithDefaultRequests(desired)):
		return "the QoS class of a Pod cannot change"
	case slices.ContainsFunc(EtcdContainerOf(pod).ResizePolicy, restarts):
		return "the resizePolicy of the Pod restarts etcd"
	case intent.InMemory(m):
		return memoryObstacle(running.Limits.Memory().Value(), desired.Limits.Memory().Value(), m.Spec.Storage.Size.Value())
	}
	return ""
}

// changesQoSClass reports whether a container becomes Guaranteed, or stops being so. Kubernetes accepts the former as long as the init
// containers keep their size, but the Pod then stays Burstable.
func changesQoSClass(has, desired corev1.ResourceRequirements) bool {
	isGuaranteed := func(requests, limits corev1.ResourceList) bool {
		return !slices.ContainsFunc(intent.Resizable, func(name corev1.ResourceName) bool {
			return intent.Amount(name, limits[name]) == 0 || !limits[name].Equal(requests[name])
		})
	}
	requests := intent.WithSize(has.Requests, desired.Requests)
	limits := intent.WithSize(has.Limits, desired.Limits)
	return isGuaranteed(has.Requests, has.Limits) != isGuaranteed(requests, limits)
}

func memoryObstacle(limit, desired, volume int64) string {
	switch {
	case desired == 0, desired == limit:
		return ""
	case limit == 0, desired < limit:
		return "a lower memory limit would endanger the in-memory data"
	case limit < volume:
		return "the tmpfs volume cannot grow beyond the Pod's initial memory limit"
	}
	return ""
}

func removedField(m *v1alpha2.EtcdMember, pod *corev1.Pod, desired corev1.ResourceRequirements) string {
	r, _ := ResizeOf(m, pod)
	has, wants := intent.ResizableFields(EtcdContainerOf(pod).Resources), intent.ResizableFields(intent.WithDefaultRequests(desired))
	for _, field := range r.FieldsWith(m) {
		if has[field] != 0 && wants[field] == 0 {
			return field
		}
	}
	return ""
}

func hasSizeOf(m *v1alpha2.EtcdMember, r corev1.ResourceRequirements) bool {
	has := intent.ResizableFields(r)
	for field, amount := range intent.ResizableFields(intent.WithDefaultRequests(m.Spec.Resources)) {
		if amount != 0 && has[field] != amount {
			return false
		}
	}
	return true
}

// AsksForSize reports whether the spec of a Pod has the CPU and memory of m.
func AsksForSize(m *v1alpha2.EtcdMember, pod *corev1.Pod) bool {
	return hasSizeOf(m, EtcdContainerOf(pod).Resources) && removedField(m, pod, m.Spec.Resources) == ""
}

// IsResized reports whether both the Pod's spec and the running container have the CPU and memory of m.
func IsResized(m *v1alpha2.EtcdMember, pod *corev1.Pod) bool {
	running := EtcdStatus(pod).Resources
	return AsksForSize(m, pod) && (running == nil || hasSizeOf(m, *running))
}

// WithSizeOf returns a copy of pod with the CPU and memory of m. Its init containers have exited, but nodes and quotas still count them.
func WithSizeOf(m *v1alpha2.EtcdMember, pod *corev1.Pod, initContainers bool) *corev1.Pod {
	pod, desired := pod.DeepCopy(), intent.WithDefaultRequests(m.Spec.Resources)
	resize := func(all []corev1.Container) {
		for i := range all {
			if r := &all[i].Resources; IsOwnContainer(all[i].Name) {
				r.Requests = intent.WithSize(r.Requests, desired.Requests)
				r.Limits = intent.WithSize(r.Limits, desired.Limits)
			}
		}
	}
	resize(pod.Spec.Containers)
	if initContainers {
		resize(pod.Spec.InitContainers)
	}
	return pod
}

// MarkResized records in a Pod that it has all settings of m. It also gets the current spec.start: a Pod that has outlasted a reverted
// change would otherwise become stale with its new hash. Pods of version 0.5 record no settings.
func MarkResized(m *v1alpha2.EtcdMember, pod *corev1.Pod) {
	if pod.Annotations[v1alpha2.AnnotationTemplate] != "" {
		pod.Annotations[v1alpha2.AnnotationResizedTemplate] = intent.StartHash(intent.TemplateOf(m))
		pod.Annotations[v1alpha2.AnnotationStart] = strconv.FormatInt(m.Spec.Start, 10)
	}
}

// RunningTemplate returns the hash of the settings that a member's Pod has now.
func RunningTemplate(pod *corev1.Pod) string {
	return cmp.Or(pod.Annotations[v1alpha2.AnnotationResizedTemplate], pod.Annotations[v1alpha2.AnnotationTemplate])
}

// AddMemory applies only the desired memory of c to m. It requests a restart, or an in-place resize for an in-memory member.
func AddMemory(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember, pod *corev1.Pod) {
	if intent.CannotRestart(m) && pod != nil {
		openResize(m, pod)
		intent.GiveMemory(m, intent.ResourcesOf(c))
		return
	}
	before := intent.StartHash(intent.TemplateOf(m))
	intent.ReopenResize(c, m)
	if intent.KeepsMemory(m) { // an earlier increase may have been too large
		m.Spec.Resources = intent.WithMemory(m.Spec.Resources, intent.ResourcesOf(c))
	}
	intent.GiveMemory(m, intent.ResourcesOf(c))
	intent.RequestNewPod(m, before)
}

// MemoryLimit returns the memory limit of etcd in a Pod, which may come from a LimitRange. Without one, it returns math.MaxInt64.
func MemoryLimit(pod *corev1.Pod) int64 {
	limits := EtcdContainerOf(pod).Resources.Limits
	return cmp.Or(limits.Memory().Value(), math.MaxInt64)
}

// CPULimit returns the effective CPU limit of etcd in cores, or 0. It prefers the container status, because a resize may be pending. The
// EtcdMember would not show a limit from a LimitRange.
func CPULimit(pod *corev1.Pod) float64 {
	status := EtcdStatus(pod)
	if status == nil {
		return 0
	}
	limits := EtcdContainerOf(pod).Resources.Limits
	if status.Resources != nil {
		limits = status.Resources.Limits
	}
	return limits.Cpu().AsApproximateFloat64()
}
