package intent

import (
	"encoding/json"
	"maps"
	"slices"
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

// RecordedResize returns the resize that m records, whichever Pod it was for.
func RecordedResize(m *v1alpha2.EtcdMember) (r Resize, found bool) {
	text := m.Annotations[v1alpha2.AnnotationResize]
	found = text != "" && json.Unmarshal([]byte(text), &r) == nil
	return r, found
}

// RecordResize writes r into m.
func RecordResize(m *v1alpha2.EtcdMember, r Resize) {
	text, err := json.Marshal(r)
	if err != nil {
		panic(err) // strings and the present time can always be encoded
	}
	metav1.SetMetaDataAnnotation(&m.ObjectMeta, v1alpha2.AnnotationResize, string(text))
}

// ReopenResize resets the recorded request and rejection before m gets other resources. A rollback may keep the Pod and resize it back.
func ReopenResize(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) {
	if r, found := RecordedResize(m); found && !equality.Semantic.DeepEqual(m.Spec.Resources, ResourcesOf(c)) {
		RecordResize(m, Resize{Pod: r.Pod, Fields: r.FieldsWith(m)})
	}
}

// FieldsWith returns r.Fields, and the requests and limits that m sets now.
func (r Resize) FieldsWith(m *v1alpha2.EtcdMember) []string {
	all := slices.AppendSeq(slices.Clone(r.Fields), maps.Keys(ResizableFields(WithDefaultRequests(m.Spec.Resources))))
	slices.Sort(all)
	return slices.Compact(all)
}

// ResizableFields returns CPU and memory by their paths, such as "limits.cpu".
func ResizableFields(r corev1.ResourceRequirements) map[string]int64 {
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

// WithSize returns has with the CPU and memory of desired.
func WithSize(has, desired corev1.ResourceList) corev1.ResourceList {
	list := corev1.ResourceList{}
	maps.Copy(list, has)
	for _, name := range Resizable {
		if q, set := desired[name]; set {
			list[name] = q
		}
	}
	return list
}
