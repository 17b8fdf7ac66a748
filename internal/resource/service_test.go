package resource_test

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestClientServiceFollowsTheSpec(t *testing.T) {
	c := plainCluster()
	c.Spec.ClientService = &v1alpha2.ClientServiceSpec{
		Type: corev1.ServiceTypeLoadBalancer, Port: 443, Annotations: map[string]string{"example.com/internal": "true"},
		LoadBalancerSourceRanges: []string{"203.0.113.0/24"},
	}
	live := resource.ClientService(c)
	live.Spec.Ports[0].NodePort, live.Spec.ClusterIP = 30123, "10.0.0.1" // Kubernetes adds them
	if !resource.IsCurrent(resource.ClientService(c), live) {
		t.Error("the node port or the address that Kubernetes adds counts as a difference")
	}
	c.Spec.ClientService.Type = corev1.ServiceTypeClusterIP
	changed, _ := resource.ApplyDesired(resource.ClientService(c), live).(*corev1.Service)
	if changed.Spec.Type != corev1.ServiceTypeClusterIP || changed.Spec.Ports[0].NodePort != 0 || changed.Spec.ClusterIP != "10.0.0.1" {
		t.Errorf("the Service becomes %+v", changed.Spec)
	}
}

// Endpoints are the addresses for clients outside Kubernetes, and hosts are the names that certificates must cover for them. A wildcard
// is a host, but no endpoint, because clients cannot connect to it.
func TestExternalEndpoints(t *testing.T) {
	balanced := corev1.LoadBalancerStatus{Ingress: []corev1.LoadBalancerIngress{{IP: "203.0.113.7"}, {Hostname: "lb.example.com"}}}
	for name, tc := range map[string]struct {
		spec      v1alpha2.ClientServiceSpec
		balancer  corev1.LoadBalancerStatus
		endpoints []string
		hosts     []string
	}{
		"a load balancer": {v1alpha2.ClientServiceSpec{Type: corev1.ServiceTypeLoadBalancer}, balanced,
			[]string{"203.0.113.7:2379", "lb.example.com:2379"}, []string{"203.0.113.7", "lb.example.com"}},
		"a load balancer without an address yet": {v1alpha2.ClientServiceSpec{Type: corev1.ServiceTypeLoadBalancer},
			corev1.LoadBalancerStatus{}, nil, nil},
		"hosts in the spec replace the addresses of the load balancer": {
			v1alpha2.ClientServiceSpec{Type: corev1.ServiceTypeLoadBalancer, Hosts: []string{"*.example.com", "etcd.example.com"}}, balanced,
			[]string{"etcd.example.com:2379"}, []string{"*.example.com", "etcd.example.com"}},
		"a node port": {v1alpha2.ClientServiceSpec{Type: corev1.ServiceTypeNodePort, Hosts: []string{"2001:db8::1"}, NodePort: 30123},
			corev1.LoadBalancerStatus{}, []string{"[2001:db8::1]:30123"}, []string{"2001:db8::1"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := plainCluster()
			c.Spec.ClientService = &tc.spec
			service := resource.ClientService(c)
			service.Status.LoadBalancer = tc.balancer
			c.Status.ExternalEndpoints = resource.ExternalEndpoints(c, service)
			if got := c.Status.ExternalEndpoints; !slices.Equal(got, tc.endpoints) {
				t.Errorf("endpoints are %q", got)
			}
			if got := intent.ExternalHosts(c); !slices.Equal(got, tc.hosts) {
				t.Errorf("hosts are %q", got)
			}
		})
	}
}

// Kubernetes accepts a load balancer ingress with neither an IP address nor a host name. No certificate covers an empty name, so with
// such an endpoint the operator would issue certificates again and again.
func TestLoadBalancerWithoutAnAddressIsNoEndpoint(t *testing.T) {
	c, s := &v1alpha2.EtcdCluster{}, &corev1.Service{}
	c.Spec.ClientService = &v1alpha2.ClientServiceSpec{Type: corev1.ServiceTypeLoadBalancer}
	s.Spec.Type, s.Spec.Ports = corev1.ServiceTypeLoadBalancer, []corev1.ServicePort{{Port: identity.ClientPort}}
	s.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{}}
	if got := resource.ExternalEndpoints(c, s); len(got) > 0 {
		t.Errorf("got %q", got)
	}
	if got := resource.BalancerAddresses(s); len(got) > 0 {
		t.Errorf("certificates have to cover %q", got)
	}
}
