package migrate

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
)

// podGroup is a group of Pods, as NetworkPolicies see it.
type podGroup struct {
	name, namespace string
	labels          map[string]string // all labels of the Pods
	selector        map[string]string // the labels by which a suggested policy selects them
	ports           []corev1.ContainerPort

	namespaceLabels map[string]string
	policies        []networkingv1.NetworkPolicy // of its namespace
}

// checkNetwork checks that the operator may connect to the old members, and that no NetworkPolicy separates old and new members.
func (j *joiner) checkNetwork(ctx context.Context) error {
	operator := j.findOperator(ctx)
	host, _ := splitURL(j.old.target.Endpoint)
	_, domain, _ := strings.Cut(host, ".svc.")
	j.record.Domain = cmp.Or(j.domain, domain, operatorFlag(operator, "cluster-domain"), "cluster.local")
	j.checkAllowlist(operator)
	if len(j.old.pods) == 0 {
		return nil
	}
	s := j.old.first()
	old := &podGroup{
		name: "old", namespace: s.pod.Namespace, labels: s.pod.Labels, selector: commonLabels(j.old.pods), ports: s.container.Ports,
	}
	joining := &podGroup{
		name: "new", namespace: j.cluster.Namespace, labels: j.newLabels(), selector: map[string]string{v1alpha2.LabelCluster: j.cluster.Name},
		ports: []corev1.ContainerPort{{Name: "peer", ContainerPort: identity.PeerPort}, {Name: "client", ContainerPort: identity.ClientPort}},
	}
	if err := errors.Join(old.read(ctx, j.api), joining.read(ctx, j.api)); err != nil {
		return err
	}
	if j.cluster.Spec.NetworkPolicy != nil {
		joining.policies = nil // the operator's own NetworkPolicy admits the old members
	}
	oldPort := s.port("listen-peer-urls", identity.PeerPort)
	missing := old.missingPolicy(networkingv1.PolicyTypeIngress, joining, oldPort)
	missing += joining.missingPolicy(networkingv1.PolicyTypeEgress, old, oldPort)
	missing += joining.missingPolicy(networkingv1.PolicyTypeIngress, old, identity.PeerPort)
	missing += old.missingPolicy(networkingv1.PolicyTypeEgress, joining, identity.PeerPort)
	if operator != nil {
		from := &podGroup{name: "operator", namespace: operator.Namespace, labels: operator.Labels, selector: operatorLabels}
		from.readNamespace(ctx, j.api)
		missing += old.missingPolicy(networkingv1.PolicyTypeIngress, from, s.port("listen-client-urls", identity.ClientPort))
	}
	if missing != "" {
		const advice = "NetworkPolicies block the join: apply these policies with kubectl, and delete them after the migration\n"
		j.obstacles = append(j.obstacles, advice+missing) // refuse would put the manifests on one line
	}
	if len(old.policies)+len(joining.policies) > 0 {
		j.note("NetworkPolicies for the old Pods do not cover the new ones: before --finish, check who can reach Pods with the label %s",
			labels.Set(joining.selector))
	}
	j.checkExposure(old, joining)
	return j.checkClients(ctx, old, joining)
}

// checkExposure refuses a join that opens the data to other namespaces. A cluster that joins gets no default NetworkPolicy.
func (j *joiner) checkExposure(old, joining *podGroup) {
	if !intent.ReliesOnPolicies(j.cluster) || j.cluster.Spec.NetworkPolicy != nil {
		return
	}
	stranger := &podGroup{} // a Pod without labels, in a namespace of its own
	isProtected := !stranger.reaches(old, j.old.first().port("listen-client-urls", identity.ClientPort))
	if isProtected && stranger.reaches(joining, identity.ClientPort) {
		j.refuse("only NetworkPolicies protect the data, and every namespace could reach the new members: "+
			"set spec.networkPolicy in --file, or apply a policy for Pods with the label %s in namespace %s. "+
			"To admit everyone, set spec.exposeWithoutAuthentication in --file", labels.Set(joining.selector), joining.namespace)
	}
}

// checkClients refuses NetworkPolicies that let a Pod in the source namespace reach the old members, but not the new ones. The Pod's
// open connections would hide the problem until the last old member stops.
func (j *joiner) checkClients(ctx context.Context, old, joining *podGroup) error {
	var pods corev1.PodList
	if err := j.api.List(ctx, &pods, client.InNamespace(old.namespace)); err != nil {
		return fmt.Errorf("list Pods: %w", err)
	}
	oldPort := j.old.first().port("listen-client-urls", identity.ClientPort)
	var blocked []string
	for _, pod := range pods.Items {
		if isTerminated(&pod) || j.old.has(&pod) || pod.Labels[v1alpha2.LabelCluster] != "" {
			continue
		}
		from := *old // same namespace and policies
		from.labels = pod.Labels
		if from.reaches(old, oldPort) && !from.reaches(joining, identity.ClientPort) {
			blocked = append(blocked, pod.Name)
		}
	}
	if len(blocked) > 0 {
		j.refuse("NetworkPolicies let these Pods reach only the old members: %s; also allow port %d of Pods with the label %s in namespace %s",
			strings.Join(blocked, ", "), identity.ClientPort, labels.Set(joining.selector), joining.namespace)
	}
	return nil
}

func (p *podGroup) reaches(other *podGroup, port int32) bool {
	return p.missingPolicy(networkingv1.PolicyTypeEgress, other, port)+other.missingPolicy(networkingv1.PolicyTypeIngress, p, port) == ""
}

var operatorLabels = map[string]string{"app.kubernetes.io/name": "etcd-operator"}

// findOperator returns a Pod of this operator. It returns nil if the user sees none, or several installations.
func (j *joiner) findOperator(ctx context.Context) *corev1.Pod {
	var pods corev1.PodList
	_ = j.api.List(ctx, &pods, client.MatchingLabels(operatorLabels)) // tenants may lack the permission
	own := slices.DeleteFunc(pods.Items, func(pod corev1.Pod) bool {
		isOwn := func(v corev1.EnvVar) bool { return v.Name == "OPERATOR_IMAGE" } // other operators have the same label
		return !kube.IsReady(&pod) || !slices.ContainsFunc(pod.Spec.Containers[0].Env, isOwn)
	})
	differs := func(pod corev1.Pod) bool {
		return pod.Namespace != own[0].Namespace || pod.GenerateName != own[0].GenerateName
	}
	if len(own) == 0 || slices.ContainsFunc(own, differs) { // ambiguous: a tenant's Pod may imitate the operator
		return nil
	}
	return &own[0]
}

// operatorFlag returns the values of a flag, with commas between them.
func operatorFlag(operator *corev1.Pod, name string) string {
	if operator == nil {
		return ""
	}
	var values []string
	for _, arg := range operator.Spec.Containers[0].Args {
		if value, found := strings.CutPrefix(arg, "--"+name+"="); found {
			values = append(values, value)
		}
	}
	return strings.Join(values, ",")
}

// checkAllowlist checks the operator's egress allowlist (join.allow) in advance. It must cover old members outside the namespace.
func (j *joiner) checkAllowlist(operator *corev1.Pod) {
	for i, endpoint := range j.old.endpoints {
		host, _ := splitURL(endpoint)
		pod, _ := podOfHost(host)
		namespace := pod.Namespace
		if len(j.old.pods) > 0 {
			host = j.old.pods[i].Status.PodIP
			namespace = j.record.Source.Namespace
			if j.old.pods[i].Spec.HostNetwork {
				namespace = ""
			}
		}
		const advice = "the operator needs permission to reach the old members: " +
			"an administrator must set the chart value join.allow to include %s=%s"
		switch {
		case isLocal(host):
			j.refuse("the operator cannot reach %s: use the machine's network address", endpoint)
		case namespace == j.cluster.Namespace, j.isAllowlisted(operatorFlag(operator, "join-allow"), namespace, host):
		case operator == nil:
			j.note(advice, j.cluster.Namespace, cmp.Or(namespace, "CIDR"))
		default:
			j.refuse(advice, j.cluster.Namespace, cmp.Or(namespace, "CIDR"))
		}
	}
}

// isAllowlisted reports whether the allowlist covers a host. Any CIDR matches a DNS name, because the operator may resolve the name
// differently than this machine.
func (j *joiner) isAllowlisted(entries, namespace, host string) bool {
	address, notIP := netip.ParseAddr(host)
	return slices.ContainsFunc(strings.Split(entries, ","), func(entry string) bool {
		who, target, _ := strings.Cut(strings.TrimSpace(entry), "=")
		addresses, notRange := netip.ParsePrefix(target)
		appliesHere := who == "*" || who == j.cluster.Namespace
		inRange := notRange == nil && (notIP != nil || addresses.Contains(address))
		return appliesHere && (target == namespace || inRange)
	})
}

// commonLabels returns the labels that all Pods have, also after a restart.
func commonLabels(pods []corev1.Pod) map[string]string {
	common := maps.Clone(pods[0].Labels)
	maps.DeleteFunc(common, func(key, value string) bool {
		return key == appsv1.ControllerRevisionHashLabelKey ||
			slices.ContainsFunc(pods, func(pod corev1.Pod) bool { return pod.Labels[key] != value })
	})
	return common
}

func (p *podGroup) readNamespace(ctx context.Context, api apiClient) {
	var namespace corev1.Namespace
	_ = api.get(ctx, "", p.namespace, &namespace) // without the permission to read it, only its name is known
	p.namespaceLabels = merged(namespace.Labels, map[string]string{corev1.LabelMetadataName: p.namespace})
}

func (p *podGroup) read(ctx context.Context, api apiClient) error {
	p.readNamespace(ctx, api)
	var all networkingv1.NetworkPolicyList
	if err := api.List(ctx, &all, client.InNamespace(p.namespace)); err != nil {
		return fmt.Errorf("list NetworkPolicies: %w", err)
	}
	p.policies = all.Items
	return nil
}

func matches(selector *metav1.LabelSelector, set labels.Set) bool {
	parsed, err := metav1.LabelSelectorAsSelector(cmp.Or(selector, &metav1.LabelSelector{}))
	return err == nil && parsed.Matches(set)
}

// missingPolicy returns the manifest of the policy that p lacks for connections from or to other, or an empty string.
func (p *podGroup) missingPolicy(direction networkingv1.PolicyType, other *podGroup, port int32) string {
	isolated := false
	field := map[networkingv1.PolicyType]string{networkingv1.PolicyTypeIngress: "from", networkingv1.PolicyTypeEgress: "to"}
	for _, policy := range p.policies {
		if matches(&policy.Spec.PodSelector, p.labels) && slices.Contains(policy.Spec.PolicyTypes, direction) {
			isolated = true
			if p.allows(policy.Spec, direction, other, port) {
				return ""
			}
		}
	}
	if !isolated {
		return ""
	}
	own, others := flowMap(p.selector), flowMap(other.selector)
	return fmt.Sprintf(`---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: etcd-join-%[1]s-%[2]s-%[3]s-%.3[11]x, namespace: %[4]q}
spec:
  podSelector: {matchLabels: %[5]s}
  policyTypes: [%[6]s]
  %[7]s:
  - ports: [{port: %[8]d}]
    %[2]s:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[9]q}}
      podSelector: {matchLabels: %[10]s}
`, p.name, field[direction], other.name, p.namespace, own, direction, strings.ToLower(string(direction)), port, other.namespace, others,
		sha256.Sum256([]byte(own+others)))
}

func flowMap(set map[string]string) string {
	var entries []string
	for _, key := range slices.Sorted(maps.Keys(set)) {
		entries = append(entries, fmt.Sprintf("%q: %q", key, set[key]))
	}
	return "{" + strings.Join(entries, ", ") + "}"
}

func (p *podGroup) allows(policy networkingv1.NetworkPolicySpec, direction networkingv1.PolicyType, other *podGroup, port int32) bool {
	if direction == networkingv1.PolicyTypeIngress {
		return slices.ContainsFunc(policy.Ingress, func(rule networkingv1.NetworkPolicyIngressRule) bool {
			return other.isSelectedBy(rule.From, p.namespace) && p.hasPort(rule.Ports, port)
		})
	}
	return slices.ContainsFunc(policy.Egress, func(rule networkingv1.NetworkPolicyEgressRule) bool {
		return other.isSelectedBy(rule.To, p.namespace) && other.hasPort(rule.Ports, port)
	})
}

// isSelectedBy reports whether the peers of a rule in this namespace select p. ipBlock does not count: not every CNI applies it to Pods.
func (p *podGroup) isSelectedBy(peers []networkingv1.NetworkPolicyPeer, namespace string) bool {
	return len(peers) == 0 || slices.ContainsFunc(peers, func(peer networkingv1.NetworkPolicyPeer) bool {
		return peer.IPBlock == nil && (peer.NamespaceSelector != nil || namespace == p.namespace) &&
			matches(peer.NamespaceSelector, p.namespaceLabels) && matches(peer.PodSelector, p.labels)
	})
}

func (p *podGroup) hasPort(ports []networkingv1.NetworkPolicyPort, port int32) bool {
	return len(ports) == 0 || slices.ContainsFunc(ports, func(one networkingv1.NetworkPolicyPort) bool {
		first := portNumber(ptr.Deref(one.Port, intstr.FromInt32(port)), p.ports)
		return ptr.Deref(one.Protocol, corev1.ProtocolTCP) == corev1.ProtocolTCP && first <= port && port <= ptr.Deref(one.EndPort, first)
	})
}

// clientsIn adapts spec.networkPolicy.clients for a cluster that moves out of namespace while its clients stay there.
// Entries without a namespace mean the cluster's own, so they now have to name the old namespace explicitly.
func clientsIn(namespace string, clients []v1alpha2.NetworkPeer) []v1alpha2.NetworkPeer {
	if clients == nil {
		return []v1alpha2.NetworkPeer{{Namespace: namespace}}
	}
	for i, peer := range clients {
		if peer.Namespace+peer.CIDR == "" && peer.NamespaceLabels == nil {
			clients[i].Namespace = namespace
		}
	}
	return clients
}
