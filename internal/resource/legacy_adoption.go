package resource

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// EtcdMembers that version 0.5 of the operator created are called inherited. They lack fields and labels that this operator needs, and
// legacy adoption adds those. If a member came from another operator through a migration, two annotations name its data directory and its
// headless Service.
const (
	inheritedFinalizer           = "etcd-operator.cozystack.io/member-cleanup"
	inheritedDataDirectory       = "etcd-operator.cozystack.io/data-dir-subpath"
	inheritedServiceName         = "etcd-operator.cozystack.io/headless-service-name"
	inheritedQuota         int64 = v1alpha2.DefaultQuotaBackendBytes
)

// NeedsLegacyAdoption reports whether version 0.5 of the operator created c, and c is not adopted yet. members may be those of all
// clusters.
//
// It looks at both the members and the status, so that a half converted cluster is recognized even with an outdated cache or a lost
// status.
func NeedsLegacyAdoption(c *v1alpha2.EtcdCluster, members []v1alpha2.EtcdMember) bool {
	complete := c.Status.TakeOver != nil && c.Status.TakeOver.Phase == v1alpha2.TakeOverComplete
	return slices.ContainsFunc(members, func(m v1alpha2.EtcdMember) bool {
		isConverted := m.Spec.DataDirectory != ""
		awaitsCompletion := isConverted && !complete
		return ClusterUID(&m) == c.UID && (IsInherited(&m) || awaitsCompletion)
	})
}

// IsInherited reports whether m is a member of version 0.5 of the operator that is not converted yet. Such a member has no peer URL,
// which this operator always sets. A member that etcd-migrate created counts too: it has a peer URL, because the API server demands
// one, but no label with the cluster's UID.
func IsInherited(m *v1alpha2.EtcdMember) bool {
	isFromMigration := m.Annotations[inheritedServiceName] != "" && m.Labels[v1alpha2.LabelClusterUID] == ""
	return m.Spec.PeerURL == "" || isFromMigration
}

// PeerURLOf returns the URL at which other members reach m.
func PeerURLOf(m *v1alpha2.EtcdMember) string {
	tls := m.Spec.TLS
	service := cmp.Or(m.Annotations[inheritedServiceName], m.Spec.ClusterName)
	return cmp.Or(m.Spec.PeerURL, PeerURL(m.Name, service, m.Namespace, tls != nil && (tls.PeerSecretRef != nil || tls.PeerAutoTLS)))
}

// HasDesiredTLS reports whether the inherited member m uses TLS exactly where c asks for it. Version 0.5 permits no change of spec.tls,
// so this is false only if users changed spec.tls while they upgraded the operator.
func HasDesiredTLS(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) bool {
	has := ptr.Deref(m.Spec.TLS, v1alpha2.EtcdMemberTLS{})
	client, mutual := WantsTLS(c, ClientPlane)
	peer, _ := WantsTLS(c, PeerPlane)
	return client == (has.ClientServerSecretRef != nil) && mutual == has.ClientMTLS && peer == (has.PeerSecretRef != nil)
}

// InheritedOptions are the options that members of version 0.5 run with if their cluster sets none. The default quota of this operator may
// be lower, and etcd would refuse writes to a larger database.
func InheritedOptions() *v1alpha2.EtcdOptions {
	return &v1alpha2.EtcdOptions{QuotaBackendBytes: new(inheritedQuota)}
}

// InheritSelfSigned records in status that the members keep using self-signed peer certificates (--peer-auto-tls), if m uses one.
func InheritSelfSigned(m *v1alpha2.EtcdMember, status *v1alpha2.EtcdClusterStatus) {
	if m.Spec.TLS == nil || !m.Spec.TLS.PeerAutoTLS {
		return
	}
	if status.TLS == nil {
		status.TLS = &v1alpha2.TLSStatus{}
	}
	if status.TLS.Peer == nil {
		status.TLS.Peer = &v1alpha2.PlaneTLSStatus{Stage: v1alpha2.TLSSelfSigned}
	}
}

// Convert gives m the fields and labels that this operator needs. They describe how m runs now, so that its next Pod differs from the
// current one only in its launcher. directory is where its data is, relative to the root of its volume. If somebody has deleted m, it
// leaves the cluster like any other member, as soon as the others can do without it.
func Convert(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember, ordinal int64, directory string) {
	m.Spec.PeerURL = PeerURLOf(m)
	m.Spec.DataDirectory = directory
	m.Spec.HeadlessService = m.Annotations[inheritedServiceName]
	m.Spec.Customization = withoutRefused(m.Spec.Customization)
	running := c.DeepCopy()
	running.Spec.Options = m.Spec.Options
	applyFields(running, m, func(f MemberField) bool { return f.Name == "tls" || f.Name == "options" })
	m.Labels = mergeMaps(m.Labels, memberLabels(c.Name, c.UID, m.Name, strconv.FormatInt(ordinal, 10)))
	if !m.DeletionTimestamp.IsZero() {
		m.Spec.Removal = &v1alpha2.MemberRemoval{Reason: reasons.Deleted, KeepVolume: true}
	}
}

// InheritedDirectory returns where the inherited member m keeps its data, relative to the root of its volume. pod and pvc are nil if they
// do not exist.
func InheritedDirectory(m *v1alpha2.EtcdMember, pod *corev1.Pod, pvc *corev1.PersistentVolumeClaim) string {
	return cmp.Or(strings.Trim(m.Annotations[inheritedDataDirectory], "/"), DataDirectoryOf(pod, pvc))
}

// MarkInheritedPVC records the data directory and the headless Service of the inherited member m on its PVC, in addition to what
// MarkPVC records. Once the PVC has no owner, only these marks show how to use its data again.
func MarkInheritedPVC(m *v1alpha2.EtcdMember, pod *corev1.Pod, pvc *corev1.PersistentVolumeClaim) {
	marked := m.DeepCopy()
	marked.Spec.DataDirectory = InheritedDirectory(m, pod, pvc)
	marked.Spec.HeadlessService = m.Annotations[inheritedServiceName]
	MarkPVC(marked, pvc)
}

// HasPendingLegacyFinalizer reports whether m is being deleted and still has the finalizer of version 0.5.
func HasPendingLegacyFinalizer(m *v1alpha2.EtcdMember) bool {
	return !m.DeletionTimestamp.IsZero() && slices.Contains(m.Finalizers, inheritedFinalizer)
}

// AwaitsRemoval reports whether m is being deleted, but its removal from etcd is not confirmed yet. Until then the cluster may need m,
// so the finalizer of version 0.5 has to stay, and m keeps its Pod.
func AwaitsRemoval(m *v1alpha2.EtcdMember) bool {
	return HasPendingLegacyFinalizer(m) && m.Spec.Removal != nil && !m.Spec.Removal.Confirmed
}

// RemoveLegacyFinalizer removes the finalizer of version 0.5.
func RemoveLegacyFinalizer(m *v1alpha2.EtcdMember) {
	m.Finalizers = slices.DeleteFunc(m.Finalizers, func(f string) bool { return f == inheritedFinalizer })
}
