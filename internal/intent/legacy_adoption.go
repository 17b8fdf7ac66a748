package intent

import (
	"cmp"
	"encoding/json"
	"slices"

	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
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
		return identity.ClusterUID(&m) == c.UID && (identity.IsInherited(&m) || awaitsCompletion)
	})
}

// PeerURLOf returns the URL at which other members reach m.
func PeerURLOf(m *v1alpha2.EtcdMember) string {
	tls := m.Spec.TLS
	service := cmp.Or(m.Annotations[identity.InheritedServiceName], m.Spec.ClusterName)
	return cmp.Or(m.Spec.PeerURL, identity.PeerURL(m.Name, service, m.Namespace, tls != nil && (tls.PeerSecretRef != nil || tls.PeerAutoTLS)))
}

// HasDesiredTLS reports whether the inherited member m uses TLS exactly where c asks for it. Version 0.5 permits no change of spec.tls,
// so this is false only if users changed spec.tls while they upgraded the operator.
func HasDesiredTLS(c *v1alpha2.EtcdCluster, m *v1alpha2.EtcdMember) bool {
	has := ptr.Deref(m.Spec.TLS, v1alpha2.EtcdMemberTLS{})
	client, mutual := WantsTLS(c, identity.ClientPlane)
	peer, _ := WantsTLS(c, identity.PeerPlane)
	return client == (has.ClientServerSecretRef != nil) && mutual == has.ClientMTLS && peer == (has.PeerSecretRef != nil)
}

// InheritedOptions are the options that members of version 0.5 run with if their cluster sets none. The default quota of this operator may
// be lower, and etcd would refuse writes to a larger database.
func InheritedOptions() *v1alpha2.EtcdOptions {
	return &v1alpha2.EtcdOptions{QuotaBackendBytes: new(identity.InheritedQuota)}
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

// AwaitsRemoval reports whether m is being deleted, but its removal from etcd is not confirmed yet. Until then the cluster may need m,
// so the finalizer of version 0.5 has to stay, and m keeps its Pod.
func AwaitsRemoval(m *v1alpha2.EtcdMember) bool {
	return identity.HasPendingLegacyFinalizer(m) && m.Spec.Removal != nil && !m.Spec.Removal.Confirmed
}

// OptionsOf returns the options that members of c should have. An option that the spec does not set keeps the value that the inherited
// members ran with (status.takeOver.options).
func OptionsOf(c *v1alpha2.EtcdCluster) *v1alpha2.EtcdOptions {
	inherited, set := c.Status.TakeOver, withLogLevel(&c.Spec)
	if inherited == nil || inherited.Options == nil {
		return set.DeepCopy()
	}
	options := inherited.Options.DeepCopy()
	text, err := json.Marshal(set)
	if err == nil && set != nil {
		err = json.Unmarshal(text, options) // overwrites only the fields that the spec sets
	}
	if err != nil {
		panic(err) // API types can always be encoded
	}
	return options
}
