package certificate

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// expose does what the cluster controller and a load balancer do for a cluster with these hosts.
func (w *world) expose(address corev1.LoadBalancerIngress, hosts ...string) {
	w.t.Helper()
	w.change(func(c *v1alpha2.EtcdCluster) {
		c.Spec.ClientService = &v1alpha2.ClientServiceSpec{Type: corev1.ServiceTypeLoadBalancer, Hosts: hosts}
	})
	service := resource.ClientService(w.cluster())
	_ = w.store.Delete(w.t.Context(), service) // the first call finds none
	kubetest.Must(w.t, w.store.Create(w.t.Context(), service))
	service.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{address}
	kubetest.Must(w.t, w.store.Status().Update(w.t.Context(), service))
	w.change(func(c *v1alpha2.EtcdCluster) { c.Status.ExternalEndpoints = resource.ExternalEndpoints(c, service) })
}

func (w *world) expectCoveredWithoutRestarts(hosts ...string) {
	w.t.Helper()
	w.runAll()
	w.expectCondition(v1alpha2.ReasonCertificatesValid)
	for name, p := range w.running {
		for _, host := range hosts {
			if err := p.shows[identity.ClientPlane].Leaf().VerifyHostname(host); err != nil {
				w.t.Errorf("%s: %v", name, err)
			}
		}
	}
	if w.restarts > 0 {
		w.t.Errorf("%d restarts", w.restarts)
	}
}

func TestCertificatesCoverTheHostsAndEveryAddressOfTheLoadBalancer(t *testing.T) {
	t.Parallel()
	w := newAutoCluster(t)
	w.expose(corev1.LoadBalancerIngress{IP: "192.0.2.7", Hostname: "lb.example.net"}, "etcd.example.com")
	w.expectCoveredWithoutRestarts("etcd.example.com", "192.0.2.7", "lb.example.net")
}

func TestHostsTakeNoAddressOutOfTheCertificateOfCertManager(t *testing.T) {
	t.Parallel()
	for host, address := range map[string]corev1.LoadBalancerIngress{
		"192.0.2.7": {IP: "192.0.2.7"}, "lb.example.net": {Hostname: "lb.example.net"},
	} {
		m := newCertManagerCluster(t, certManagerTLS("one", "two", "three"))
		for _, hosts := range [][]string{nil, {"etcd.example.com"}} {
			m.expose(address, hosts...)
			m.settle()
			m.reissue("demo-server-tls")
			m.expectCoveredWithoutRestarts(append(hosts, host)...)
		}
	}
}

func TestWithHostsAnIssuerIsAskedForNoFurtherAddress(t *testing.T) {
	t.Parallel()
	m := newCertManagerCluster(t, certManagerTLS("one", "two", "three"))
	m.expose(corev1.LoadBalancerIngress{IP: "192.0.2.7", Hostname: "lb.example.com"}, "*.example.com")
	m.settle()
	m.reissue("demo-server-tls")
	m.expectCoveredWithoutRestarts("etcd.example.com")
	s := m.certificate("demo-server-tls").Spec
	if slices.Contains(s.DNSNames, "lb.example.com") || slices.Contains(s.IPAddresses, "192.0.2.7") {
		t.Errorf("the Certificate asks for %q and %q", s.DNSNames, s.IPAddresses)
	}
}
