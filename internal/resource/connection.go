package resource

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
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
	ConnectionTrust = trustFile
)

// ConnectionName returns the name of the ConfigMap that tells clients how to connect to a cluster.
func ConnectionName(cluster string) string { return cluster + "-connection" }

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
		_, secured := MemberTrust(&voters[i], ClientPlane)
		endpoints[i] = ClientURLOf(&voters[i], secured)
		tls = tls && secured
	}
	m := &corev1.ConfigMap{
		ObjectMeta: objectMeta(c.Namespace, ConnectionName(c.Name), Labels(c.Name, c.UID, componentCluster), c.Spec.AdditionalMetadata),
		Data: map[string]string{
			ConnectionEndpoints: strings.Join(endpoints, ","),
			ConnectionService:   ServiceURL(c, tls),
		},
	}
	if external := slices.Clone(c.Status.ExternalEndpoints); len(external) > 0 {
		for i := range external {
			external[i] = scheme(tls) + "://" + external[i]
		}
		m.Data[ConnectionExternal] = strings.Join(external, ",")
	}
	if trust != "" {
		m.Data[ConnectionTrust] = trust
	}
	m.OwnerReferences = clusterOwner(c)
	excludeFromBackups(&m.ObjectMeta)
	return m
}

// ServiceURL returns the URL of the Service that clients connect to. If users provide the server certificate, that is the headless
// Service, because their certificate may not be valid for the name of the client Service.
func ServiceURL(c *v1alpha2.EtcdCluster, tls bool) string {
	service, port := ClientServiceName(c.Name), int32(ClientPort)
	if want := c.Spec.ClientService; want != nil {
		port = cmp.Or(want.Port, port)
	}
	if source := c.Spec.TLS; source != nil && source.Client != nil && source.Client.ServerSecretRef != nil {
		service = HeadlessServiceOf(c)
		port = ClientPort
	}
	return fmt.Sprintf("%s://%s.%s.svc:%d", scheme(tls), service, c.Namespace, port)
}
