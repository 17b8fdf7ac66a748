package resource

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// Resize records an in-place Pod resize in AnnotationResize of the EtcdMember. Without this record, the operator ignores a Pod's resources,
// because other controllers may have changed them.
type Resize struct {
	Pod types.UID `json:"pod"`
	// Fields lists the requests and limits that the operator has set in the Pod, such as limits.cpu. Any others come from a LimitRange.
	Fields  []string  `json:"fields,omitempty"`
	Asked   time.Time `json:"asked,omitzero"`
	Refusal string    `json:"refusal,omitempty"`
}

func recordedResize(m *v1alpha2.EtcdMember) (r Resize, found bool) {
	text := m.Annotations[v1alpha2.AnnotationResize]
	found = text != "" && json.Unmarshal([]byte(text), &r) == nil
	return r, found
}

// ResizeOf returns the pending resize of a member's Pod. A later Pod was created with the member's resources, and needs none.
func ResizeOf(m *v1alpha2.EtcdMember, pod *corev1.Pod) (Resize, bool) {
	if r, found := recordedResize(m); found && pod != nil && r.Pod == pod.UID {
		return r, true
	}
	return Resize{}, false
}

// RecordResize writes r into m.
func RecordResize(m *v1alpha2.EtcdMember, r Resize) {
	text, err := json.Marshal(r)
	if err != nil {
		panic(err) // strings and the present time can always be encoded
	}
	metav1.SetMetaDataAnnotation(&m.ObjectMeta, v1alpha2.AnnotationResize, string(text))
}

// BeginResize gives m the resources of c, without a request for a restart.
func BeginResize(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember, pod *corev1.Pod) {
	openResize(m, pod)
	m.Spec.Resources = ResourcesOf(c)
}

func openResize(m *v1alpha2.EtcdMember, pod *corev1.Pod) {
	r, _ := ResizeOf(m, pod)
	RecordResize(m, Resize{Pod: pod.UID, Fields: r.fieldsWith(m)})
}

// reopenResize resets the recorded request and rejection before m gets other resources. A rollback may keep the Pod and resize it back.
func reopenResize(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) {
	if r, found := recordedResize(m); found && !equality.Semantic.DeepEqual(m.Spec.Resources, ResourcesOf(c)) {
		RecordResize(m, Resize{Pod: r.Pod, Fields: r.fieldsWith(m)})
	}
}

func (r Resize) fieldsWith(m *v1alpha2.EtcdMember) []string {
	all := slices.AppendSeq(slices.Clone(r.Fields), maps.Keys(resizableFields(WithDefaultRequests(m.Spec.Resources))))
	slices.Sort(all)
	return slices.Compact(all)
}

func resizableFields(r corev1.ResourceRequirements) map[string]int64 {
	fields := map[string]int64{}
	for prefix, list := range map[string]corev1.ResourceList{"requests.": r.Requests, "limits.": r.Limits} {
		for _, name := range Resizable {
			if q, set := list[name]; set {
				fields[prefix+string(name)] = Amount(name, q)
			}
		}
	}
	return fields
}

// DiffersOnlyInSize reports whether a and b are equal apart from CPU and memory.
func DiffersOnlyInSize(a, b corev1.ResourceRequirements) bool {
	a = *a.DeepCopy()
	b = *b.DeepCopy()
	for _, list := range []corev1.ResourceList{a.Requests, a.Limits, b.Requests, b.Limits} {
		for _, name := range Resizable {
			delete(list, name)
		}
	}
	return equality.Semantic.DeepEqual(a, b)
}

func etcdContainerOf(pod *corev1.Pod) corev1.Container {
	if i := slices.IndexFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.Name == EtcdContainer }); i >= 0 {
		return pod.Spec.Containers[i]
	}
	return corev1.Container{}
}

// ResizeObstacle returns why the running Pod of m cannot be resized in place, as far as that is known without an API request.
func ResizeObstacle(m *v1alpha2.EtcdMember, pod *corev1.Pod, desired corev1.ResourceRequirements) string {
	restarts := func(p corev1.ContainerResizePolicy) bool { return p.RestartPolicy == corev1.RestartContainer }
	switch running := EtcdStatus(pod).Resources; {
	case running == nil: // the API server detects support in the same way
		return "the node does not support in-place Pod resize"
	case removedField(m, pod, desired) != "":
		return removedField(m, pod, desired) + " cannot be removed from a Pod"
	case changesQoSClass(etcdContainerOf(pod).Resources, WithDefaultRequests(desired)):
		return "the QoS class of a Pod cannot change"
	case slices.ContainsFunc(etcdContainerOf(pod).ResizePolicy, restarts):
		return "the resizePolicy of the Pod restarts etcd"
	case inMemory(m):
		return memoryObstacle(running.Limits.Memory().Value(), desired.Limits.Memory().Value(), m.Spec.Storage.Size.Value())
	}
	return ""
}

// changesQoSClass reports whether a container becomes Guaranteed, or stops being so. Kubernetes accepts the former as long as the init
// containers keep their size, but the Pod then stays Burstable.
func changesQoSClass(has, desired corev1.ResourceRequirements) bool {
	isGuaranteed := func(requests, limits corev1.ResourceList) bool {
		return !slices.ContainsFunc(Resizable, func(name corev1.ResourceName) bool {
			return Amount(name, limits[name]) == 0 || !limits[name].Equal(requests[name])
		})
	}
	requests := withSize(has.Requests, desired.Requests)
	limits := withSize(has.Limits, desired.Limits)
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
	has, wants := resizableFields(etcdContainerOf(pod).Resources), resizableFields(WithDefaultRequests(desired))
	for _, field := range r.fieldsWith(m) {
		if has[field] != 0 && wants[field] == 0 {
			return field
		}
	}
	return ""
}

func hasSizeOf(m *v1alpha2.EtcdMember, r corev1.ResourceRequirements) bool {
	has := resizableFields(r)
	for field, amount := range resizableFields(WithDefaultRequests(m.Spec.Resources)) {
		if amount != 0 && has[field] != amount {
			return false
		}
	}
	return true
}

// AsksForSize reports whether the spec of a Pod has the CPU and memory of m.
func AsksForSize(m *v1alpha2.EtcdMember, pod *corev1.Pod) bool {
	return hasSizeOf(m, etcdContainerOf(pod).Resources) && removedField(m, pod, m.Spec.Resources) == ""
}

// IsResized reports whether both the Pod's spec and the running container have the CPU and memory of m.
func IsResized(m *v1alpha2.EtcdMember, pod *corev1.Pod) bool {
	running := EtcdStatus(pod).Resources
	return AsksForSize(m, pod) && (running == nil || hasSizeOf(m, *running))
}

// Resized returns a copy of pod with the CPU and memory of m. Its init containers have exited, but nodes and quotas still count them.
func Resized(m *v1alpha2.EtcdMember, pod *corev1.Pod, initContainers bool) *corev1.Pod {
	pod, desired := pod.DeepCopy(), WithDefaultRequests(m.Spec.Resources)
	resize := func(all []corev1.Container) {
		for i := range all {
			if r := &all[i].Resources; IsOwnContainer(all[i].Name) {
				r.Requests = withSize(r.Requests, desired.Requests)
				r.Limits = withSize(r.Limits, desired.Limits)
			}
		}
	}
	resize(pod.Spec.Containers)
	if initContainers {
		resize(pod.Spec.InitContainers)
	}
	return pod
}

func withSize(has, desired corev1.ResourceList) corev1.ResourceList {
	list := corev1.ResourceList{}
	maps.Copy(list, has)
	for _, name := range Resizable {
		if q, set := desired[name]; set {
			list[name] = q
		}
	}
	return list
}

// MarkResized records in a Pod that it has all settings of m. It also gets the current spec.start: a Pod that has outlasted a reverted
// change would otherwise become stale with its new hash. Pods of version 0.5 record no settings.
func MarkResized(m *v1alpha2.EtcdMember, pod *corev1.Pod) {
	if pod.Annotations[v1alpha2.AnnotationTemplate] != "" {
		pod.Annotations[v1alpha2.AnnotationResizedTemplate] = StartHash(TemplateOf(m))
		pod.Annotations[v1alpha2.AnnotationStart] = strconv.FormatInt(m.Spec.Start, 10)
	}
}

// runningTemplate returns the hash of the settings that a member's Pod has now.
func runningTemplate(pod *corev1.Pod) string {
	return cmp.Or(pod.Annotations[v1alpha2.AnnotationResizedTemplate], pod.Annotations[v1alpha2.AnnotationTemplate])
}
