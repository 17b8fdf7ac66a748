package resource

import (
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// IsStale reports whether a member's Pod is older than the last requested restart and does not have all settings of m.
func IsStale(m *v1alpha2.EtcdMember, pod *corev1.Pod) bool {
	if intent.RestartsOnlyForClients(m) && m.Spec.ClientsFreed.Withdrawn {
		return false
	}
	created, err := strconv.ParseInt(pod.Annotations[v1alpha2.AnnotationStart], 10, 64)
	return m.Spec.Start > 0 && (err != nil || created < m.Spec.Start) && !hasAllSettings(m, pod)
}

// hasAllSettings reports whether an earlier Pod of m was created with the settings that m should have now. For a Pod that
// version 0.5 of the operator created, it returns false, because no settings are recorded in it.
func hasAllSettings(m *v1alpha2.EtcdMember, pod *corev1.Pod) bool {
	wantedHash := m.Annotations[v1alpha2.AnnotationTemplate]
	return wantedHash != "" && wantedHash == memberpod.RunningTemplate(pod) &&
		slices.Equal(memberpod.EtcdFlagsOf(pod), memberpod.EtcdFlagsOf(Pod(m, PodIntent{}))) &&
		!slices.ContainsFunc([]identity.Plane{identity.ClientPlane, identity.PeerPlane}, func(p identity.Plane) bool {
			wantedTrust, wanted := intent.MemberTrust(m, p)
			trust, secured := memberpod.PodTrust(pod, m.Spec.ClusterName, p)
			return trust != wantedTrust || secured != wanted
		})
}

// HasOldMemberList reports whether a member's Pod has no node yet, and was created with another list of members than m has
// now.
func HasOldMemberList(m *v1alpha2.EtcdMember, pod *corev1.Pod) bool {
	return pod.Spec.NodeName == "" && !slices.Contains(memberpod.EtcdFlagsOf(pod), initialClusterFlag(m))
}

// creationAnnotations describe how a member's Pod was created. The operator's own values never change while it exists.
var creationAnnotations = []string{
	v1alpha2.AnnotationStart, v1alpha2.AnnotationTemplate, v1alpha2.AnnotationRestartedAt, annotationLocalVolumes, annotationDefaultContainer,
	memberpod.AnnotationCustomization,
}

// annotateStart records in a new Pod the hash of the member's settings, its spec.start, and when a user last requested a restart.
func annotateStart(m *v1alpha2.EtcdMember, pod *corev1.Pod) {
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationTemplate, intent.StartHash(intent.TemplateOf(m)))
	if m.Spec.Start > 0 {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationStart, strconv.FormatInt(m.Spec.Start, 10))
	}
	if m.Spec.RestartedAt != "" {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationRestartedAt, m.Spec.RestartedAt)
	}
}

// CanAdoptPod reports whether an earlier EtcdMember was deleted without its Pod (kubectl delete --cascade=orphan), and m
// can adopt the Pod: it uses the volume of m and was created with the same settings.
func CanAdoptPod(m *v1alpha2.EtcdMember, pod *corev1.Pod, volume types.UID) bool {
	return metav1.GetControllerOf(pod) == nil && pod.Labels[v1alpha2.LabelMember] == m.Name &&
		pod.Labels[v1alpha2.LabelClusterUID] == string(identity.ClusterUID(m)) &&
		memberpod.RunningTemplate(pod) == intent.StartHash(intent.TemplateOf(m)) && memberpod.StartsOn(pod, volume)
}

// AdoptPod makes m the owner of an orphaned Pod. It annotates the Pod with the current spec.start of m, so that the Pod is not stale.
func AdoptPod(m *v1alpha2.EtcdMember, pod metav1.Object) {
	others := slices.DeleteFunc(pod.GetOwnerReferences(), func(o metav1.OwnerReference) bool { return o.UID == identity.ClusterUID(m) })
	pod.SetOwnerReferences(append(others, identity.MemberOwner(m)...))
	annotations := pod.GetAnnotations()
	annotations[v1alpha2.AnnotationStart] = strconv.FormatInt(m.Spec.Start, 10)
	pod.SetAnnotations(annotations)
}

func annotateCertificates(pod *corev1.Pod, serials string) {
	if serials != "" {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationCertificates, serials)
	}
}
