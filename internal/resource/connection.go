package resource

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
)

// Keys of the ConfigMap that tells clients how to connect to a cluster.
const (
	// ConnectionEndpoints holds the URLs of all voters, separated by commas.
	ConnectionEndpoints = "endpoints"
	// ConnectionService holds one URL that stays the same when members join and leave.
	ConnectionService = "service"
	// ConnectionExternal holds the URLs for clients outside Kubernetes, separated by commas. It exists only if
	// spec.clientService exposes the cluster to them.
	ConnectionExternal = "external"
	// ConnectionTrust holds the CA bundle for clients, as PEM. It exists while members serve clients with TLS.
	ConnectionTrust = identity.TrustFile
)

// Connection returns the ConfigMap with the URLs of the voters and the CA bundle for clients. trust is that bundle as PEM, or empty.
func Connection(c *v1alpha2.EtcdCluster, members []v1alpha2.EtcdMember, trust string) *corev1.ConfigMap {
	var voters []v1alpha2.EtcdMember
	for _, m := range members {
		if m.Status.IsVoter && m.Spec.Removal == nil {
			voters = append(voters, m)
		}
	}
	slices.SortFunc(voters, func(a, b v1alpha2.EtcdMember) int { return cmp.Compare(a.Name, b.Name) })
	endpoints, tls := make([]string, len(voters)), len(voters) > 0
	for i := range voters {
		_, secured := intent.MemberTrust(&voters[i], identity.ClientPlane)
		endpoints[i] = identity.ClientURLOf(&voters[i], secured)
		tls = tls && secured
	}
	m := &corev1.ConfigMap{
		ObjectMeta: identity.ObjectMeta(c.Namespace, identity.ConnectionName(c.Name), identity.Labels(c.Name, c.UID, identity.ComponentCluster),
			c.Spec.AdditionalMetadata),
		Data: map[string]string{
			ConnectionEndpoints: strings.Join(endpoints, ","),
			ConnectionService:   intent.ServiceURL(c, tls),
		},
	}
	if external := slices.Clone(c.Status.ExternalEndpoints); len(external) > 0 {
		for i := range external {
			external[i] = identity.Scheme(tls) + "://" + external[i]
		}
		m.Data[ConnectionExternal] = strings.Join(external, ",")
	}
	if trust != "" {
		m.Data[ConnectionTrust] = trust
	}
	m.OwnerReferences = identity.ClusterOwner(c)
	identity.ExcludeFromBackups(&m.ObjectMeta)
	return m
}
