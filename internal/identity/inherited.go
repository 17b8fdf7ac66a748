package identity

import (
	"slices"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// IsInherited reports whether m is a member of version 0.5 of the operator that is not converted yet. Such a member has no peer URL,
// which this operator always sets. A member that etcd-migrate created counts too: it has a peer URL, because the API server demands
// one, but no label with the cluster's UID.
func IsInherited(m *v1alpha2.EtcdMember) bool {
	isFromMigration := m.Annotations[InheritedServiceName] != "" && m.Labels[v1alpha2.LabelClusterUID] == ""
	return m.Spec.PeerURL == "" || isFromMigration
}

// EtcdMembers that version 0.5 of the operator created are called inherited. They lack fields and labels that this operator needs, and
// legacy adoption adds those. If a member came from another operator through a migration, two annotations name its data directory and its
// headless Service.
const (
	inheritedFinalizer           = "etcd-operator.cozystack.io/member-cleanup"
	InheritedDataDirectory       = "etcd-operator.cozystack.io/data-dir-subpath"
	InheritedServiceName         = "etcd-operator.cozystack.io/headless-service-name"
	InheritedQuota         int64 = v1alpha2.DefaultQuotaBackendBytes
)

// HasPendingLegacyFinalizer reports whether m is being deleted and still has the finalizer of version 0.5.
func HasPendingLegacyFinalizer(m *v1alpha2.EtcdMember) bool {
	return !m.DeletionTimestamp.IsZero() && slices.Contains(m.Finalizers, inheritedFinalizer)
}

// RemoveLegacyFinalizer removes the finalizer of version 0.5.
func RemoveLegacyFinalizer(m *v1alpha2.EtcdMember) {
	m.Finalizers = slices.DeleteFunc(m.Finalizers, func(f string) bool { return f == inheritedFinalizer })
}
