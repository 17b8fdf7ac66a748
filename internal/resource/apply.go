package resource

import (
	"maps"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// Object is any Kubernetes object.
type Object interface {
	metav1.Object
	runtime.Object
}

// IsCurrent reports whether actual already has everything that desired asks for, so that no write is needed.
func IsCurrent(desired, actual Object) bool {
	return intent.IsUnchanged(ApplyDesired(desired, actual), actual)
}

// OutdatedFields names the fields of the metadata and the spec that ApplyDesired would change, such as spec.type.
func OutdatedFields(desired, actual Object) (names []string) {
	before, _ := runtime.DefaultUnstructuredConverter.ToUnstructured(actual) // API types can always be converted
	after, _ := runtime.DefaultUnstructuredConverter.ToUnstructured(ApplyDesired(desired, actual))
	for _, part := range []string{"metadata", "spec"} {
		was, _ := before[part].(map[string]any)
		wanted, _ := after[part].(map[string]any)
		for _, field := range slices.Concat(slices.Collect(maps.Keys(was)), slices.Collect(maps.Keys(wanted))) {
			if !reflect.DeepEqual(was[field], wanted[field]) {
				names = append(names, part+"."+field)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// ApplyDesired returns a copy of actual with everything set that desired asks for. Values that others or the API server added stay. It
// corrects the metadata, the spec of Services, NetworkPolicies and PodDisruptionBudgets, and the data of ConfigMaps. An object without a
// controller, for example from a backup, gets the owners of desired.
func ApplyDesired(desired, actual Object) Object {
	corrected := actual.DeepCopyObject().(Object)
	identity.RemoveAdded(corrected)
	SetLabels(desired, corrected)
	corrected.SetAnnotations(identity.MergeMaps(corrected.GetAnnotations(), desired.GetAnnotations()))
	if metav1.GetControllerOf(actual) == nil {
		corrected.SetOwnerReferences(append(actual.GetOwnerReferences(), desired.GetOwnerReferences()...))
	}
	switch to := corrected.(type) {
	case *corev1.Service:
		applyServiceSpec(&desired.(*corev1.Service).Spec, &to.Spec)
		applyTrafficDistribution(desired.(*corev1.Service), actual.(*corev1.Service), to)
	case *corev1.ConfigMap:
		to.Data = maps.Clone(desired.(*corev1.ConfigMap).Data)
	case *networkingv1.NetworkPolicy:
		desired.(*networkingv1.NetworkPolicy).Spec.DeepCopyInto(&to.Spec)
		// A stored policy may belong to its cluster.
		to.OwnerReferences = slices.DeleteFunc(to.OwnerReferences, func(o metav1.OwnerReference) bool { return o.Kind == "EtcdCluster" })
	case *policyv1.PodDisruptionBudget:
		from := desired.(*policyv1.PodDisruptionBudget).DeepCopy()
		from.Spec.DeepCopyInto(&to.Spec)
	}
	return corrected
}

// RefreshPod copies the labels and annotations of desired to a member Pod. It skips creationAnnotations, unless users set or remove one in
// spec.additionalMetadata.
func RefreshPod(desired, pod metav1.Object) {
	fromSpec := append(identity.AddedKeys(desired, v1alpha2.AnnotationAddedAnnotations),
		identity.AddedKeys(pod, v1alpha2.AnnotationAddedAnnotations)...)
	annotations := maps.Clone(desired.GetAnnotations())
	maps.DeleteFunc(annotations, func(key, _ string) bool {
		return slices.Contains(creationAnnotations, key) && !slices.Contains(fromSpec, key)
	})
	identity.RemoveAdded(pod)
	SetLabels(desired, pod)
	pod.SetAnnotations(identity.MergeMaps(pod.GetAnnotations(), annotations))
}

// HasCurrentMetadata reports whether RefreshPod would change nothing.
func HasCurrentMetadata(desired, pod *corev1.Pod) bool {
	refreshed := pod.ObjectMeta.DeepCopy()
	RefreshPod(desired, refreshed)
	return equality.Semantic.DeepEqual(refreshed, &pod.ObjectMeta)
}

// SetLabels copies the labels of desired to actual. It copies no annotations, because a PVC's annotations say for which member
// the volume was created.
func SetLabels(desired, actual metav1.Object) {
	actual.SetLabels(identity.MergeMaps(actual.GetLabels(), desired.GetLabels()))
}

// applyServiceSpec copies the fields that the operator sets. It keeps what the API server assigns: addresses, IP families and node ports.
func applyServiceSpec(from, to *corev1.ServiceSpec) {
	from = from.DeepCopy()
	for i := range from.Ports {
		if from.Type != corev1.ServiceTypeClusterIP && from.Ports[i].NodePort == 0 && i < len(to.Ports) {
			from.Ports[i].NodePort = to.Ports[i].NodePort
		}
	}
	to.Type = from.Type
	to.Ports = from.Ports
	to.LoadBalancerSourceRanges = from.LoadBalancerSourceRanges
	if from.LoadBalancerClass != nil {
		to.LoadBalancerClass = from.LoadBalancerClass
	}
	to.Selector = from.Selector
	to.PublishNotReadyAddresses = from.PublishNotReadyAddresses
	if from.ClusterIP != "" {
		to.ClusterIP = from.ClusterIP
	}
}
