package intent

import (
	"cmp"
	"fmt"
	"net"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// ServiceURL returns the URL of the Service that clients connect to. If users provide the server certificate, that is the headless
// Service, because their certificate may not be valid for the name of the client Service.
func ServiceURL(c *v1alpha2.EtcdCluster, tls bool) string {
	service, port := identity.ClientServiceName(c.Name), int32(identity.ClientPort)
	if want := c.Spec.ClientService; want != nil {
		port = cmp.Or(want.Port, port)
	}
	if source := c.Spec.TLS; source != nil && source.Client != nil && source.Client.ServerSecretRef != nil {
		service = identity.HeadlessServiceOf(c)
		port = identity.ClientPort
	}
	return fmt.Sprintf("%s://%s.%s.svc:%d", identity.Scheme(tls), service, c.Namespace, port)
}

// ExternalHosts returns the DNS names and IP addresses that are published for clients outside Kubernetes, followed by the hosts in more,
// without duplicates. Certificates must cover them.
func ExternalHosts(c *v1alpha2.EtcdCluster, more ...string) (hosts []string) {
	if c.Spec.ClientService == nil {
		return nil
	}
	hosts = slices.Clone(c.Spec.ClientService.Hosts)
	for _, endpoint := range c.Status.ExternalEndpoints {
		if host, _, err := net.SplitHostPort(endpoint); err == nil && !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	for _, host := range more {
		if !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// IsPublished reports whether the client Service has an address outside Kubernetes.
func IsPublished(c *v1alpha2.EtcdCluster) bool {
	kind := ptr.Deref(c.Spec.ClientService, v1alpha2.ClientServiceSpec{}).Type
	return kind == corev1.ServiceTypeLoadBalancer || kind == corev1.ServiceTypeNodePort
}
