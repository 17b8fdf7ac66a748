package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// Clients keep their addresses during a join, because the command redirects the old Services to the new members:
//
//   - A Service in the new cluster's namespace gets a new selector.
//   - A Service in another namespace becomes an ExternalName, and a new Service takes over its cluster IP.
//   - A headless Service gets an extra EndpointSlice, which resolves the DNS names of stopped Pods to the new client Service.

// oldService is a Service of the old members, as it was before the join.
type oldService struct {
	Name       string               `json:"name"`
	ClusterIPs []string             `json:"clusterIPs"`
	Selector   map[string]string    `json:"selector"`
	Ports      []corev1.ServicePort `json:"ports,omitempty"`
	Unready    bool                 `json:"unready,omitempty"`  // publishNotReadyAddresses
	NewPorts   []corev1.ServicePort `json:"newPorts,omitempty"` // the same ports, with the new members' target ports
}

func (s oldService) isHeadless() bool { return slices.Contains(s.ClusterIPs, corev1.ClusterIPNone) }

// findServices records the Services through which clients reach the old members.
func (j *joiner) findServices(ctx context.Context) error {
	if len(j.old.pods) == 0 {
		return nil
	}
	var services corev1.ServiceList
	var pods corev1.PodList
	in := client.InNamespace(j.record.Source.Namespace)
	if err := errors.Join(j.api.List(ctx, &services, in), j.api.List(ctx, &pods, in)); err != nil {
		return fmt.Errorf("list Services and Pods: %w", err)
	}
	for _, o := range services.Items {
		service := oldService{
			Name: o.Name, ClusterIPs: o.Spec.ClusterIPs, Selector: o.Spec.Selector, Ports: o.Spec.Ports, Unready: o.Spec.PublishNotReadyAddresses,
			NewPorts: j.old.first().newPorts(o.Spec.Ports),
		}
		switch {
		case !slices.ContainsFunc(j.old.pods, func(pod corev1.Pod) bool { return service.selects(pod.Labels) }):
		case o.Name != j.old.pods[0].Spec.Subdomain && !slices.ContainsFunc(service.NewPorts, targetsClientPort):
			j.note("Service %s has no client port, and is not switched to the new members", o.Name)
		default:
			j.record.Services = append(j.record.Services, service)
			j.checkUnlocked(&o)
			j.checkSelector(service, pods.Items)
			j.checkService(service, o.Spec.Type)
		}
	}
	return nil
}

func (s oldService) selects(pod labels.Set) bool {
	return len(s.Selector) > 0 && labels.SelectorFromSet(s.Selector).Matches(pod)
}

func targetsClientPort(p corev1.ServicePort) bool { return p.TargetPort.IntVal == identity.ClientPort }

// newPorts returns the ports of a Service with the targets that new members have.
func (s *settings) newPorts(ports []corev1.ServicePort) []corev1.ServicePort {
	ports = slices.Clone(ports)
	for i, p := range ports {
		switch portNumber(p.TargetPort, s.container.Ports) {
		case s.port("listen-client-urls", identity.ClientPort):
			ports[i].TargetPort = intstr.FromInt32(identity.ClientPort)
		case s.port("listen-metrics-urls", identity.MetricsPort):
			ports[i].TargetPort = intstr.FromInt32(identity.MetricsPort)
		}
	}
	return ports
}

func portNumber(port intstr.IntOrString, declared []corev1.ContainerPort) int32 {
	for _, p := range declared {
		if port.Type == intstr.String && p.Name == port.StrVal {
			return p.ContainerPort
		}
	}
	return port.IntVal
}

// newLabels returns the labels that the Pods of the new members will have.
func (j *joiner) newLabels() map[string]string {
	added := cmp.Or(j.cluster.Spec.AdditionalMetadata, &v1alpha2.AdditionalMetadata{})
	return merged(added.Labels, identity.Labels(j.cluster.Name, j.cluster.UID, "member"))
}

func (j *joiner) checkSelector(s oldService, all []corev1.Pod) {
	if !j.changesNamespace() && s.selects(j.newLabels()) {
		j.refuse("Service %s would select old and new members at once: add a label of the old Pods to its selector", s.Name)
	}
	for _, pod := range all {
		if !j.old.has(&pod) && !isTerminated(&pod) && pod.Labels[batchv1.JobNameLabel] == "" && s.selects(pod.Labels) {
			j.refuse("Service %s also selects Pod %s, which is not a member: add a label of the old Pods to its selector", s.Name, pod.Name)
		}
	}
}

func (j *joiner) checkService(s oldService, kind corev1.ServiceType) {
	if s.isHeadless() {
		who := "a client that uses only one of these names"
		if len(j.old.pods) == 1 {
			who = "there is only one name, so each client that uses it"
		}
		j.note("the Pod DNS names of Service %s will resolve to Service %s; %s pauses for up to %.0f s, and loses leases with a shorter TTL. "+
			"Point such clients to a ClusterIP Service first", s.Name, identity.ClientServiceName(j.cluster.Name), who, defaultDNSWait.Seconds())
		return
	}
	for _, m := range j.old.list.Members {
		host, _ := splitURL(m.PeerURLs[0])
		fullName := s.Name + "." + j.record.Source.Namespace + ".svc."
		namesService := strings.HasPrefix(fullName, host+".") || strings.HasPrefix(host, fullName)
		if namesService || slices.Contains(s.ClusterIPs, host) {
			j.refuse("members reach each other through Service %s, so it cannot be switched: use endpoints as the source", s.Name)
		}
	}
	if !j.changesNamespace() {
		return
	}
	port := resource.ClientService(j.cluster).Spec.Ports[0].Port
	if kind != corev1.ServiceTypeClusterIP ||
		slices.ContainsFunc(s.NewPorts, func(p corev1.ServicePort) bool { return targetsClientPort(p) && p.Port != port }) {
		j.refuse("Service %s can route to another namespace only with the type ClusterIP and the port %d: change it, or stay in namespace %s",
			s.Name, port, j.record.Source.Namespace)
	}
	j.note("Service %s becomes an ExternalName in the DNS domain %s (--cluster-domain), and its IP address moves to namespace %s",
		s.Name, j.record.Domain, j.cluster.Namespace)
}

// patchService edits an old Service, unless it was deleted.
func (j *joiner) patchService(ctx context.Context, s oldService, edit func(*corev1.Service)) error {
	return client.IgnoreNotFound(patchObject(ctx, j.api, &corev1.Service{ObjectMeta: named(j.record.Source.Namespace, s.Name)}, edit))
}

// moveServices routes new connections to the new members. Headless Services stay, because the old members need them.
func (j *joiner) moveServices(ctx context.Context) error {
	voters := resource.ClientService(j.cluster).Spec.Selector
	for i, s := range j.services() {
		var err error
		switch {
		case s.isHeadless():
		case j.changesNamespace():
			err = j.moveAcrossNamespaces(ctx, s, j.addressHolder(i))
		default:
			err = j.patchService(ctx, s, func(o *corev1.Service) {
				o.Spec.Selector = voters
				o.Spec.Ports = s.NewPorts
				o.Spec.PublishNotReadyAddresses = false
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// addressHolder returns the Service in the new namespace that takes over an old Service's cluster IP, which clients may have cached.
func (j *joiner) addressHolder(index int) *corev1.Service {
	s := j.record.Services[index]
	o := &corev1.Service{
		ObjectMeta: named(j.cluster.Namespace, fmt.Sprintf("%s-old-%d", j.cluster.Name, index)),
		Spec:       corev1.ServiceSpec{Selector: resource.ClientService(j.cluster).Spec.Selector, Ports: s.NewPorts},
	}
	j.addOwnerReference(o)
	return o
}

// addOwnerReference adds an ownerReference to the new EtcdCluster, so that o is garbage-collected with it.
func (j *joiner) addOwnerReference(o client.Object) {
	identity.AddOwner(o, v1alpha2.GroupVersion.WithKind("EtcdCluster"), j.cluster)
}

// moveAcrossNamespaces routes a Service to another namespace. A selector cannot do that, so the Service becomes an ExternalName, and holder
// takes over its cluster IP.
func (j *joiner) moveAcrossNamespaces(ctx context.Context, s oldService, holder *corev1.Service) error {
	err := j.patchService(ctx, s, func(o *corev1.Service) {
		name := fmt.Sprintf("%s.%s.svc.%s", identity.ClientServiceName(j.cluster.Name), j.cluster.Namespace, j.record.Domain)
		o.Spec.Type = corev1.ServiceTypeExternalName
		o.Spec.ExternalName = name
		setAddresses(o, nil)
	})
	if err != nil {
		return err
	}
	if err := j.api.Get(ctx, client.ObjectKeyFromObject(holder), &corev1.Service{}); !apierrors.IsNotFound(err) {
		return err
	}
	return j.withAddresses(ctx, s, func(addresses []string) error {
		setAddresses(holder, addresses)
		return j.api.Create(ctx, holder)
	})
}

func setAddresses(o *corev1.Service, addresses []string) {
	o.Spec.ClusterIP = cmp.Or(addresses...)
	o.Spec.ClusterIPs = addresses
	o.Spec.IPFamilies = nil
	o.Spec.IPFamilyPolicy = nil
	if len(addresses) > 1 {
		o.Spec.IPFamilyPolicy = new(corev1.IPFamilyPolicyRequireDualStack)
	}
}

// withAddresses calls write with the cluster IPs of s, and retries until Kubernetes has released them. If another Service has taken
// them, it lets Kubernetes allocate new ones.
func (j *joiner) withAddresses(ctx context.Context, s oldService, write func(addresses []string) error) error {
	deadline := j.now().Add(requestTimeout)
	return everySecond.Await(ctx, func() (bool, error) {
		if err := write(s.ClusterIPs); !apierrors.IsInvalid(err) {
			return true, err
		}
		if j.now().Before(deadline) {
			return false, nil
		}
		printNotes(j.Out, "the IP address of Service "+s.Name+" is taken, so only its name still works")
		return true, write(nil)
	})
}

// restoreServices reverses moveServices and redirectPodDNS.
func (j *joiner) restoreServices(ctx context.Context) error {
	for i, s := range j.services() {
		var err error
		if s.isHeadless() {
			err = client.IgnoreNotFound(j.api.Delete(ctx, j.podDNSSlice(s)))
		} else {
			err = j.restoreService(ctx, s, j.addressHolder(i))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (j *joiner) restoreService(ctx context.Context, s oldService, holder *corev1.Service) error {
	existing := &corev1.Service{}
	err := j.api.Get(ctx, client.ObjectKeyFromObject(holder), existing)
	if err == nil && identity.HasOwner(existing, j.cluster.UID) {
		err = j.api.Delete(ctx, existing)
	}
	if client.IgnoreNotFound(err) != nil {
		return err
	}
	return j.withAddresses(ctx, s, func(addresses []string) error {
		return j.patchService(ctx, s, func(o *corev1.Service) {
			if o.Spec.Type == corev1.ServiceTypeExternalName {
				o.Spec.Type = corev1.ServiceTypeClusterIP
				o.Spec.ExternalName = ""
				setAddresses(o, addresses)
			} else if o.Spec.Selector[v1alpha2.LabelClusterUID] == string(j.cluster.UID) { // Helm may have added its labels
				o.Spec.Selector = s.Selector
				o.Spec.Ports = s.Ports
				o.Spec.PublishNotReadyAddresses = s.Unready
			}
		})
	})
}

// podDNSSlice returns the EndpointSlice that keeps the Pod DNS names of a headless Service resolvable.
func (j *joiner) podDNSSlice(s oldService) *discoveryv1.EndpointSlice {
	return &discoveryv1.EndpointSlice{ObjectMeta: named(j.record.Source.Namespace, s.Name+"-moved")}
}

// redirectPodDNS points the DNS names of stopped members, such as etcd-2.etcd-headless, to the new client Service's stable cluster IP.
func (j *joiner) redirectPodDNS(ctx context.Context, stopped []oldMember) error {
	clients := &corev1.Service{}
	if err := j.api.get(ctx, j.cluster.Namespace, identity.ClientServiceName(j.cluster.Name), clients); err != nil {
		return err
	}
	var endpoints []discoveryv1.Endpoint
	for _, m := range stopped {
		e := discoveryv1.Endpoint{Addresses: []string{clients.Spec.ClusterIP}, Conditions: discoveryv1.EndpointConditions{Ready: new(true)}}
		if m.Hostname != "" {
			e.Hostname = &m.Hostname
		}
		endpoints = append(endpoints, e)
	}
	for _, s := range j.services() {
		if !s.isHeadless() {
			continue
		}
		if err := j.writePodDNSSlice(ctx, s, endpoints); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("redirect the Pod DNS names of Service %s: %w", s.Name, err)
		}
	}
	return nil
}

func (j *joiner) writePodDNSSlice(ctx context.Context, s oldService, endpoints []discoveryv1.Endpoint) error {
	err := patchObject(ctx, j.api, j.podDNSSlice(s), func(o *discoveryv1.EndpointSlice) {
		if len(endpoints) >= len(o.Endpoints) { // never shrink the list: a rerun starts with the first member again
			o.Endpoints = endpoints
		}
	})
	if !apierrors.IsNotFound(err) {
		return err
	}
	service, slice := &corev1.Service{}, j.podDNSSlice(s)
	if err := j.api.get(ctx, slice.Namespace, s.Name, service); err != nil {
		return err
	}
	identity.AddOwner(slice, corev1.SchemeGroupVersion.WithKind("Service"), service)
	slice.Labels = map[string]string{discoveryv1.LabelServiceName: s.Name, discoveryv1.LabelManagedBy: "etcd-migrate"}
	slice.AddressType = discoveryv1.AddressTypeIPv4
	slice.Endpoints = endpoints
	if strings.Contains(endpoints[0].Addresses[0], ":") {
		slice.AddressType = discoveryv1.AddressTypeIPv6
	}
	if i := slices.IndexFunc(s.NewPorts, targetsClientPort); i >= 0 {
		slice.Ports = []discoveryv1.EndpointPort{{Name: &s.NewPorts[i].Name, Port: &resource.ClientService(j.cluster).Spec.Ports[0].Port}}
	}
	return j.api.Create(ctx, slice)
}

// checkEndpointSliceAccess refuses a user who may not create EndpointSlices. The ClusterRoles edit and admin lack that permission.
func (j *joiner) checkEndpointSliceAccess(ctx context.Context) {
	if i := slices.IndexFunc(j.record.Services, oldService.isHeadless); i >= 0 {
		slice := j.podDNSSlice(j.record.Services[i])
		slice.AddressType = discoveryv1.AddressTypeIPv4
		if err := j.api.Create(ctx, slice, client.DryRunAll); client.IgnoreAlreadyExists(err) != nil {
			j.refuse("cannot create the EndpointSlice for the old Pod DNS names: request the RBAC permissions to manage EndpointSlices (%v)", err)
		}
	}
}

// detachServices detaches the old Services from their owners, so that they outlive the old etcd. It edits the Helm release first,
// because patching a Service lifts the lock against upgrades.
func (j *joiner) detachServices(ctx context.Context) error {
	if j.record.Release.Name != "" {
		err := j.api.removeFromRelease(ctx, j.record.Release, func(d document) bool {
			isOldSecret := d.Kind == "Secret" && slices.Contains(j.record.OldSecrets, d.Name) && j.inSourceNamespace(d)
			return j.isOldService(d) || isOldSecret || d.Kind == "DataStore" // Kamaji's tenants depend on its DataStore
		})
		if err != nil {
			return err
		}
	}
	for _, s := range j.services() {
		err := j.patchService(ctx, s, func(o *corev1.Service) {
			if s.isHeadless() { // old members that return on empty volumes must not get their names back
				o.Spec.Selector = map[string]string{resource.LabelMovedTo: j.cluster.Name}
			}
			metav1.SetMetaDataLabel(&o.ObjectMeta, v1alpha2.LabelJoinedInto, string(j.cluster.UID))
			disown(o)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// disown removes owner references and ownership metadata. Helm then refuses an upgrade that would bring the old etcd back, before any hook
// runs.
func disown(o *corev1.Service) {
	o.OwnerReferences = nil
	o.Annotations = merged(o.Annotations, map[string]string{
		"helm.sh/resource-policy": "keep", "kustomize.toolkit.fluxcd.io/prune": "disabled",
		"argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
	})
	dropLockAnnotations(o)
	delete(o.Annotations, helmReleaseName)
	delete(o.Annotations, helmReleaseNamespace)
	for _, key := range []string{"app.kubernetes.io/managed-by", v1alpha2.LabelCluster, v1alpha2.LabelClusterUID} {
		delete(o.Labels, key)
	}
}
