package resource

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// UpdateLive gives m the settings of its cluster that change without a restart (class Live). It also updates the labels
// and annotations that spec.additionalMetadata adds to m itself.
func UpdateLive(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) {
	previous, own := allowedMetadata(m.Spec.AdditionalMetadata), labelsOf(m)
	applyFields(c, m, ofClass(Live))
	current := allowedMetadata(m.Spec.AdditionalMetadata)
	m.Labels = replaceAddedMetadata(m.Labels, previous.Labels, current.Labels)
	m.Annotations = replaceAddedMetadata(m.Annotations, previous.Annotations, current.Annotations)
	maps.Copy(m.Labels, own)
}

// replaceAddedMetadata replaces the entries that were added before with those to add now. Entries that others have set
// or changed stay.
func replaceAddedMetadata(have, previous, current map[string]string) map[string]string {
	out := map[string]string{}
	for key, value := range have {
		if added, ok := previous[key]; !ok || added != value {
			out[key] = value
		}
	}
	for key, value := range current {
		if _, exists := out[key]; !exists {
			out[key] = value
		}
	}
	return out
}

// IsOnDelete reports whether m has the update strategy OnDelete: the operator leaves an outdated Pod running until a user deletes it.
func IsOnDelete(m *v1alpha2.EtcdMember) bool {
	return m.Spec.UpdateStrategy != nil && m.Spec.UpdateStrategy.Type == v1alpha2.UpdateOnDelete
}

// UpdateForRestart gives m the settings of its cluster that need a restart (class Restart), and its peer URL in etcd's member list. It
// then requests a restart by incrementing spec.start. The operator restarts the Pod or, with onDelete, a user deletes it. If the new
// settings only revert a change that the running Pod never got, that Pod stays (see IsStale).
func UpdateForRestart(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember, peerURL string, onDelete bool) {
	before := StartHash(TemplateOf(m))
	reopenResize(c, m)
	applyFields(c, m, ofClass(Restart))
	m.Spec.PeerURL = peerURL
	requestRestart(m, before)
	if onDelete {
		m.Spec.UpdateStrategy = &v1alpha2.UpdateStrategy{Type: v1alpha2.UpdateOnDelete}
	}
}

// requestRestart lets the operator replace the Pod of m. before is the hash of its settings until now.
func requestRestart(m *v1alpha2.EtcdMember, before string) {
	m.Spec.UpdateStrategy = nil
	delete(m.Annotations, v1alpha2.AnnotationTemplate)
	if after := StartHash(TemplateOf(m)); after != before { // otherwise only the restart itself is requested
		metav1.SetMetaDataAnnotation(&m.ObjectMeta, v1alpha2.AnnotationTemplate, after)
	}
	m.Spec.Start++
}

// IsStale reports whether a member's Pod is older than the last requested restart and does not have all settings of m.
func IsStale(m *v1alpha2.EtcdMember, pod *corev1.Pod) bool {
	if RestartsOnlyForClients(m) && m.Spec.ClientsFreed.Withdrawn {
		return false
	}
	created, err := strconv.ParseInt(pod.Annotations[v1alpha2.AnnotationStart], 10, 64)
	return m.Spec.Start > 0 && (err != nil || created < m.Spec.Start) && !hasAllSettings(m, pod)
}

// hasAllSettings reports whether an earlier Pod of m was created with the settings that m should have now. For a Pod that
// version 0.5 of the operator created, it returns false, because no settings are recorded in it.
func hasAllSettings(m *v1alpha2.EtcdMember, pod *corev1.Pod) bool {
	wantedHash := m.Annotations[v1alpha2.AnnotationTemplate]
	return wantedHash != "" && wantedHash == runningTemplate(pod) &&
		slices.Equal(etcdFlagsOf(pod), etcdFlagsOf(Pod(m, PodIntent{}))) &&
		!slices.ContainsFunc([]Plane{ClientPlane, PeerPlane}, func(p Plane) bool {
			wantedTrust, wanted := MemberTrust(m, p)
			trust, secured := PodTrust(pod, m.Spec.ClusterName, p)
			return trust != wantedTrust || secured != wanted
		})
}

// HasOldMemberList reports whether a member's Pod has no node yet, and was created with another list of members than m has
// now.
func HasOldMemberList(m *v1alpha2.EtcdMember, pod *corev1.Pod) bool {
	return pod.Spec.NodeName == "" && !slices.Contains(etcdFlagsOf(pod), initialClusterFlag(m))
}

// etcdFlagsOf returns the flags of etcd in a member's Pod, for a comparison. It leaves out --initial-cluster-state, which differs at the
// first start, and the quota and the WAL limits, whose defaults change with the size of the volume.
func etcdFlagsOf(pod *corev1.Pod) []string {
	return slices.DeleteFunc(slices.Clone(etcdCommand(pod)), func(arg string) bool {
		name, _, _ := strings.Cut(arg, "=")
		return slices.Contains([]string{"--initial-cluster-state=", quotaFlag, maxWALsFlag, snapshotCountFlag}, name+"=")
	})
}

// etcdCommand returns the command line of etcd in a member's Pod. If the launcher starts etcd, that is its arguments after "--".
func etcdCommand(pod *corev1.Pod) []string {
	for _, c := range pod.Spec.Containers {
		if c.Name != EtcdContainer {
			continue
		}
		if at := slices.Index(c.Args, "--"); at >= 0 {
			return c.Args[at+1:]
		}
		return slices.Concat(c.Command, c.Args)
	}
	return nil
}

// flagOf returns the value of a flag of etcd in a member's Pod, or an empty string. flag ends with "=". etcd uses the last
// one if a flag is given twice.
func flagOf(pod *corev1.Pod, flag string) (value string) {
	for _, arg := range etcdCommand(pod) {
		if given, is := strings.CutPrefix(arg, flag); is {
			value = given
		}
	}
	return value
}

// creationAnnotations describe how a member's Pod was created. The operator's own values never change while it exists.
var creationAnnotations = []string{
	v1alpha2.AnnotationStart, v1alpha2.AnnotationTemplate, v1alpha2.AnnotationRestartedAt, annotationLocalVolumes, annotationDefaultContainer,
	annotationCustomization,
}

// annotateStart records in a new Pod the hash of the member's settings, its spec.start, and when a user last requested a restart.
func annotateStart(m *v1alpha2.EtcdMember, pod *corev1.Pod) {
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationTemplate, StartHash(TemplateOf(m)))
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
		pod.Labels[v1alpha2.LabelClusterUID] == string(ClusterUID(m)) &&
		runningTemplate(pod) == StartHash(TemplateOf(m)) && StartsOn(pod, volume)
}

// AdoptPod makes m the owner of an orphaned Pod. It annotates the Pod with the current spec.start of m, so that the Pod is not stale.
func AdoptPod(m *v1alpha2.EtcdMember, pod metav1.Object) {
	others := slices.DeleteFunc(pod.GetOwnerReferences(), func(o metav1.OwnerReference) bool { return o.UID == ClusterUID(m) })
	pod.SetOwnerReferences(append(others, memberOwner(m)...))
	annotations := pod.GetAnnotations()
	annotations[v1alpha2.AnnotationStart] = strconv.FormatInt(m.Spec.Start, 10)
	pod.SetAnnotations(annotations)
}

func annotateCertificates(pod *corev1.Pod, serials string) {
	if serials != "" {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha2.AnnotationCertificates, serials)
	}
}
