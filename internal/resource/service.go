package resource

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// HeadlessService returns the Service that gives every member its DNS name. It includes members that are not ready,
// because they have to find each other first.
func HeadlessService(c *v1alpha2.EtcdCluster) *corev1.Service {
	s := service(c, identity.HeadlessServiceOf(c), servicePort("client", identity.ClientPort), servicePort("peer", identity.PeerPort))
	s.Spec.ClusterIP = corev1.ClusterIPNone
	s.Spec.PublishNotReadyAddresses = true
	s.Spec.Selector = identity.MemberPodLabels(c.UID)
	return s
}

// ClientService returns the Service that routes clients to ready voters only.
func ClientService(c *v1alpha2.EtcdCluster) *corev1.Service {
	s := service(c, identity.ClientServiceName(c.Name), servicePort("client", identity.ClientPort))
	s.Spec.Selector = identity.MemberPodLabels(c.UID)
	s.Spec.Selector[v1alpha2.LabelRole] = v1alpha2.RoleVoter
	if want := c.Spec.ClientService; want != nil {
		identity.AddAnnotations(s, identity.WithoutOwnKeys(want.Annotations))
		s.Spec.Type = cmp.Or(want.Type, corev1.ServiceTypeClusterIP)
		s.Spec.Ports[0].Port = cmp.Or(want.Port, identity.ClientPort)
		s.Spec.Ports[0].NodePort = want.NodePort
		s.Spec.LoadBalancerSourceRanges = want.LoadBalancerSourceRanges
		if want.TrafficDistribution != "" {
			s.Spec.TrafficDistribution = new(want.TrafficDistribution)
			metav1.SetMetaDataAnnotation(&s.ObjectMeta, annotationTrafficDistribution, want.TrafficDistribution)
		}
		if want.LoadBalancerClass != "" {
			s.Spec.LoadBalancerClass = &want.LoadBalancerClass
		}
	}
	return s
}

// ExternalEndpoints returns the addresses and ports at which clients outside Kubernetes reach the Service for clients. service is nil if it
// does not exist yet.
func ExternalEndpoints(c *v1alpha2.EtcdCluster, service *corev1.Service) (endpoints []string) {
	if c.Spec.ClientService == nil || service == nil || len(service.Spec.Ports) == 0 {
		return nil
	}
	hosts, port := c.Spec.ClientService.Hosts, service.Spec.Ports[0].Port
	if service.Spec.Type == corev1.ServiceTypeNodePort {
		port = service.Spec.Ports[0].NodePort
	}
	if len(hosts) == 0 {
		for _, address := range service.Status.LoadBalancer.Ingress {
			if host := cmp.Or(address.Hostname, address.IP); host != "" {
				hosts = append(hosts, host)
			}
		}
	}
	for _, host := range hosts {
		if !strings.HasPrefix(host, "*") { // a wildcard is valid in a certificate, but clients cannot connect to it
			endpoints = append(endpoints, net.JoinHostPort(host, strconv.Itoa(int(port))))
		}
	}
	return endpoints
}

// BalancerAddresses returns all DNS names and IP addresses that a load balancer has given a Service.
func BalancerAddresses(service *corev1.Service) (all []string) {
	for _, address := range service.Status.LoadBalancer.Ingress {
		all = append(all, address.Hostname, address.IP)
	}
	return slices.DeleteFunc(all, func(host string) bool { return host == "" })
}

func service(c *v1alpha2.EtcdCluster, name string, ports ...corev1.ServicePort) *corev1.Service {
	s := &corev1.Service{
		ObjectMeta: identity.ObjectMeta(c.Namespace, name, identity.Labels(c.Name, c.UID, identity.ComponentCluster), c.Spec.AdditionalMetadata),
		Spec:       corev1.ServiceSpec{Type: corev1.ServiceTypeClusterIP, Ports: ports},
	}
	s.OwnerReferences = identity.ClusterOwner(c)
	return s
}

func servicePort(name string, port int32) corev1.ServicePort {
	return corev1.ServicePort{Name: name, Port: port, TargetPort: intstr.FromString(name), Protocol: corev1.ProtocolTCP}
}

// annotationTrafficDistribution has the value that the operator has last written to the field of a Service.
const annotationTrafficDistribution = "etcd-operator.cozystack.io/traffic-distribution"

// applyTrafficDistribution sets trafficDistribution in to, a copy of actual. It keeps a value that the operator never wrote. It does not
// rewrite a value that has vanished: Kubernetes 1.30 drops the field, so the operator would loop forever.
func applyTrafficDistribution(desired, actual, to *corev1.Service) {
	want, written := desired.Spec.TrafficDistribution, actual.Annotations[annotationTrafficDistribution]
	switch {
	case want == nil && written != "":
		to.Spec.TrafficDistribution = nil
		delete(to.Annotations, annotationTrafficDistribution)
	case want != nil && (*want != written || actual.Spec.TrafficDistribution != nil):
		to.Spec.TrafficDistribution = want
	}
}

// LabelMovedTo is a label that no Pod has. After a join, the old headless Service selects it, so Kubernetes clears its endpoints. Removing
// the selector instead would keep the stale endpoints.
const LabelMovedTo = "etcd-operator.cozystack.io/moved-to"

// IsMisrouted reports whether a Service that a join redirected no longer routes to the members of c. This happens when a Helm upgrade
// merges its own labels back into the selector.
func IsMisrouted(c *v1alpha2.EtcdCluster, moved *corev1.Service) bool {
	clients := ClientService(c)
	selector := maps.Clone(moved.Spec.Selector)
	delete(selector, v1alpha2.LabelTakesClients)
	switch {
	case moved.Spec.Type == corev1.ServiceTypeExternalName:
		return !strings.HasPrefix(moved.Spec.ExternalName, clients.Name+"."+clients.Namespace+".svc.")
	case moved.Spec.ClusterIP == corev1.ClusterIPNone:
		return !maps.Equal(selector, map[string]string{LabelMovedTo: c.Name})
	}
	return moved.Namespace != c.Namespace || !maps.Equal(selector, clients.Spec.Selector)
}

// The operator can move clients away from a slow or stuck member in two ways: a label removes the Pod from the client Service, and a
// restart closes the existing connections.

func clientsLabelValue(m *v1alpha2.EtcdMember) string {
	return strconv.FormatBool(m.Spec.WithoutClients == nil)
}

// TakesClients reports whether a member's Pod has the label that SelectOnlyServingPods selects.
func TakesClients(pod *corev1.Pod) bool { return pod.Labels[v1alpha2.LabelTakesClients] == "true" }

// SelectOnlyServingPods narrows the selector of the client Service to Pods that should get client traffic.
func SelectOnlyServingPods(service *corev1.Service) {
	service.Spec.Selector[v1alpha2.LabelTakesClients] = "true"
}

// Selects reports whether a Service's selector matches a Pod.
func Selects(service *corev1.Service, pod *corev1.Pod) bool {
	return labels.SelectorFromSet(service.Spec.Selector).Matches(labels.Set(pod.Labels))
}
