package intent

import (
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// MemberFields is the table of the settings that members and their Pods get from the cluster. Values are copied by their JSON name:
//
//	EtcdClusterSpec ─► EtcdMemberSpec ─► PodSpec
//	       ▲                 │
//	       └─ rollback ─ MemberTemplate
//
// To add a setting, give these three API types a field with the same name, and add a row. Tests name what else is missing.
var MemberFields = []MemberField{
	{"version", Restart, Translated, TriggersCheck, KeepsPlacement, NoRisk},
	{"storage.size", Grow, Translated, NotChecked, AffectsPlacement, NoRisk},
	{"storage.medium", Replace, Translated, NotChecked, AffectsPlacement, NoRisk},
	{"storage.storageClassName", Replace, Translated, NotChecked, AffectsPlacement, PlacesData},
	{"storage.volumeAttributesClassName", Live, Translated, NotChecked, KeepsPlacement, PlacesData},
	{"tls", Restart, Translated, NotChecked, KeepsPlacement, ReviewedSeparately},
	{"auth.signedTokens", Restart, Translated, NotChecked, KeepsPlacement, NoRisk},
	{"resources", Restart, Translated, UsedInCheck, AffectsPlacement, NoRisk},
	{"additionalMetadata", Live, Translated, NotChecked, KeepsPlacement, ReviewedSeparately},
	{"affinity", Restart, AllPods, UsedInCheck, AffectsPlacement, PlacesData},
	{"topologySpreadConstraints", Restart, MemberPods, NotChecked, AffectsPlacement, NoRisk},
	{"tolerations", Restart, AllPods, UsedInCheck, AffectsPlacement, PlacesData},
	{"priorityClassName", Restart, AllPods, UsedInCheck, AffectsPlacement, PlacesData},
	{"serviceAccountName", Restart, AllPods, TriggersCheck, KeepsPlacement, GrantsIdentity},
	{"nodeSelector", Restart, AllPods, TriggersCheck, AffectsPlacement, PlacesData},
	{"schedulerName", Restart, AllPods, TriggersCheck, AffectsPlacement, PlacesData},
	{"options", Restart, Translated, TriggersCheck, KeepsPlacement, ReviewedSeparately},
	{"imagePullSecrets", Restart, AllPods, UsedInCheck, KeepsPlacement, RunsCode},
	{"imageRepository", Restart, Translated, TriggersCheck, KeepsPlacement, RunsCode},
	{"imageTagSuffix", Restart, Translated, TriggersCheck, KeepsPlacement, RunsCode},
	{"extraArgs", Restart, Translated, TriggersCheck, KeepsPlacement, RunsCode},
	{"env", Restart, Translated, TriggersCheck, KeepsPlacement, RunsCode},
	{RestartedAtField, Restart, Translated, UsedInCheck, KeepsPlacement, NoRisk},
}

// RestartedAtField is the only row that comes from an annotation of the cluster, and not from its spec.
const RestartedAtField = "restartedAt"

// MemberField is a row of MemberFields.
type MemberField struct {
	Name      string // JSON path in the cluster's spec
	Class     Class  // for a member with a PVC; see ClassFor
	Pods      PodScope
	Check     CheckRole
	Placement PlacementEffect
	Risk      Risk
}

// Class says how a running member gets a changed setting.
type Class string

// Classes of settings.
const (
	Live    Class = "live"    // without a restart
	Restart Class = "restart" // with a new Pod
	Grow    Class = "grow"    // by expanding the volume, if its StorageClass allows it
	Replace Class = "replace" // only with a new member
)

// PodScope says which Pods get a setting in the PodSpec field of the same name.
type PodScope int

// Scopes of settings.
const (
	Translated PodScope = iota + 1 // none: the builders translate it, for example into a flag or an image
	MemberPods
	AllPods // member Pods and helper Pods
)

// CheckRole says what a setting means for the startup check.
type CheckRole int

// Roles in the startup check.
const (
	NotChecked    CheckRole = iota + 1
	UsedInCheck             // a change invalidates the result of a check, but needs no check itself
	TriggersCheck           // a change must pass a check before any member gets it
)

// PlacementEffect says whether a changed setting can make a Pod unschedulable.
type PlacementEffect int

// Effects on scheduling.
const (
	KeepsPlacement PlacementEffect = iota + 1
	AffectsPlacement
)

// Risk says what the author of an untrusted spec gains with a setting. "kubectl etcd restore" warns about it for a spec from a bucket.
type Risk int

// Risks of settings.
const (
	NoRisk             Risk = iota + 1
	RunsCode                // other code can run next to the data
	PlacesData              // it selects the nodes or disks that get the data
	GrantsIdentity          // clouds, service meshes and admission policies grant permissions by it
	ReviewedSeparately      // the plugin has specific warnings for it
)

// FieldsWithRisk returns the names of the settings with this risk that spec sets.
func FieldsWithRisk(spec *v1alpha2.EtcdClusterSpec, risk Risk) (names []string) {
	for _, f := range MemberFields {
		if f.Risk == risk && !isEmpty(f.valueIn(spec)) {
			names = append(names, f.Name)
		}
	}
	return names
}

func isEmpty(v reflect.Value) bool {
	if v.Kind() == reflect.Slice || v.Kind() == reflect.Map {
		return v.Len() == 0
	}
	return v.IsZero()
}

// ApplyFields gives m the selected settings of c. Most are copied; the cases below also depend on the status or on the member.
func ApplyFields(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember, selected fieldFilter) {
	spec := c.Spec.DeepCopy()
	for _, f := range MemberFields {
		if !selected(f) {
			continue
		}
		switch f.Name {
		case "storage.size":
			applySize(m, c)
		case "tls":
			applyTLS(m, c)
		case "auth.signedTokens":
			m.Spec.SignedTokens = MemberTokens(c, identity.ClusterTokenOf(c))
		case "resources":
			m.Spec.Resources = ResourcesOf(c)
		case "options":
			m.Spec.Options = OptionsOf(c)
		case "extraArgs":
			m.Spec.ExtraArgs = WithoutTranslated(spec.ExtraArgs)
		case RestartedAtField:
			m.Spec.RestartedAt = restartedAt(c)
		default:
			f.copy(&m.Spec, spec)
		}
	}
}

// fieldFilter selects rows of MemberFields.
type fieldFilter func(MemberField) bool

// AllFields selects every row of MemberFields.
func AllFields(MemberField) bool { return true }

// ForMemberPods selects the settings that are copied into a member's Pod.
func ForMemberPods(f MemberField) bool { return f.Pods != Translated }

// ForHelperPods selects the settings that are copied into all other Pods too.
func ForHelperPods(f MemberField) bool { return f.Pods == AllPods }

func ofClass(class Class) fieldFilter {
	return func(f MemberField) bool { return f.Class == class }
}

// CopyFields makes a shallow copy of the selected settings that both structs have. The types of to and from must be keys of fieldIndexes;
// otherwise nothing is copied.
func CopyFields(to, from any, selected fieldFilter) {
	for _, f := range MemberFields {
		if selected(f) {
			f.copy(to, from)
		}
	}
}

func (f MemberField) copy(to, from any) {
	target, source := f.valueIn(to), f.valueIn(from)
	if target.IsValid() && source.IsValid() {
		target.Set(source)
	}
}

// valueIn returns the field of the struct that object points to. The result is invalid if the struct has no such field.
func (f MemberField) valueIn(object any) reflect.Value {
	index, found := fieldIndexes[reflect.TypeOf(object)][f.Name]
	if !found {
		return reflect.Value{}
	}
	return reflect.ValueOf(object).Elem().FieldByIndex(index)
}

// fieldIndexes maps JSON paths to struct fields, for each type that has settings.
var fieldIndexes = indexTypes(&v1alpha2.EtcdClusterSpec{}, &v1alpha2.EtcdMemberSpec{}, &v1alpha2.MemberTemplate{}, &corev1.PodSpec{})

func indexTypes(objects ...any) map[reflect.Type]map[string][]int {
	indexes := map[reflect.Type]map[string][]int{}
	for _, object := range objects {
		t := reflect.TypeOf(object)
		indexes[t] = indexFields(t.Elem())
	}
	return indexes
}

// indexFields descends into nested structs, but does not follow pointers.
func indexFields(t reflect.Type) map[string][]int {
	indexes := map[string][]int{}
	for _, field := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if name == "" {
			continue
		}
		indexes[name] = field.Index
		if field.Type.Kind() == reflect.Struct {
			for path, index := range indexFields(field.Type) {
				indexes[name+"."+path] = slices.Concat(field.Index, index)
			}
		}
	}
	return indexes
}

// applyTLS does not open a member to plaintext clients before something else protects the data.
func applyTLS(m *v1alpha2.EtcdMember, c *v1alpha2.EtcdCluster) {
	isClosed := RequiresCertificates(m)
	m.Spec.TLS = memberTLS(c, m.Name)
	if isClosed && m.Spec.TLS != nil && KeepsCertificates(c) {
		m.Spec.TLS.ClientPlaintext = false
	}
}
