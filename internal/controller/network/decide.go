package network

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// state is what a reconcile has read.
type state struct {
	cluster    *v1alpha2.EtcdCluster
	members    []v1alpha2.EtcdMember
	pods       []corev1.Pod                 // the member Pods
	have       []networkingv1.NetworkPolicy // all policies in the namespace, except the copies for deleted clusters
	previous   []string                     // the UIDs of deleted clusters with this name that still have Pods
	operator   v1alpha2.NetworkPeer
	allowsSpec bool // the administrator allows spec.networkPolicy
}

// decision is either one write or a value for the condition NetworkPolicyReady. The zero value removes the condition.
type decision struct {
	create, update, remove *networkingv1.NetworkPolicy
	recordsDefault         bool // set status.defaultNetworkPolicy
	progress.Condition
}

func (d decision) writes() bool {
	return d.create != nil || d.update != nil || d.remove != nil || d.recordsDefault
}

func stall(reason, format string, args ...any) decision {
	return decision{Condition: progress.Stalled.Because(reason, fmt.Sprintf(format, args...))}
}

// isOurs reports whether the operator may change p. Unless the administrator allows spec.networkPolicy, that is only the default policy.
func (s *state) isOurs(p *networkingv1.NetworkPolicy) bool {
	isOwned := s.isOfThisCluster(p) || identity.IsPreviousOrphan(p, s.cluster.Name, s.cluster.UID)
	return isOwned && resource.IsPolicyName(s.cluster.Name, p.Name) && (s.allowsSpec || s.isDefault(p))
}

func (s *state) isOfThisCluster(p *networkingv1.NetworkPolicy) bool {
	return clusterUIDOf(p) == s.cluster.UID || identity.ControlledBy(p, s.cluster.UID)
}

func (s *state) decide() decision {
	if p := s.ownDefault(); p != nil && s.isOfThisCluster(p) && !s.cluster.Status.DefaultNetworkPolicy {
		return decision{recordsDefault: true}
	}
	if s.cluster.Spec.NetworkPolicy == nil {
		return s.decideDefault()
	}
	if !s.allowsSpec {
		return s.refuseSpec()
	}
	if d, differs := s.apply(resource.NetworkPolicies(s.cluster, s.operator, s.previous...)...); differs {
		return d
	}
	if p := s.ownDefault(); p != nil {
		return decision{remove: p}
	}
	return current("the NetworkPolicies match spec.networkPolicy")
}

func current(message string) decision {
	return decision{Condition: progress.Ready.Because(v1alpha2.ReasonPoliciesCurrent, message)}
}

const notAllowedMessage = "the operator may not apply spec.networkPolicy, and existing policies stay in force: " +
	"an administrator has to set networkPolicy.forClusters in the operator's chart"

// refuseSpec keeps the default policy, so that asking for stricter policies never opens a cluster.
func (s *state) refuseSpec() decision {
	switch d := s.decideDefault(); {
	case d.writes(), d.Reason == v1alpha2.ReasonNameTaken:
		return d
	case d.Reason != "":
		return stall(v1alpha2.ReasonPoliciesNotAllowed, "%s. Meanwhile, %s", notAllowedMessage, d.Message)
	}
	return stall(v1alpha2.ReasonPoliciesNotAllowed, notAllowedMessage)
}

// apply returns the next write for the desired policies, or reports a name conflict.
func (s *state) apply(desired ...*networkingv1.NetworkPolicy) (d decision, differs bool) {
	var taken []string
	for _, want := range desired {
		switch i := slices.IndexFunc(s.have, func(p networkingv1.NetworkPolicy) bool { return p.Name == want.Name }); {
		case i < 0:
			return decision{create: want}, true
		case !s.isOurs(&s.have[i]):
			taken = append(taken, want.Name)
		case !resource.IsCurrent(want, &s.have[i]):
			return decision{update: resource.ApplyDesired(want, &s.have[i]).(*networkingv1.NetworkPolicy)}, true
		}
	}
	if taken != nil {
		return stall(v1alpha2.ReasonNameTaken,
			"NetworkPolicy %s exists and does not belong to this cluster: give it another name", taken[0]), true
	}
	return decision{}, false
}

// filter returns the policies that meet a condition.
func (s *state) filter(is func(*networkingv1.NetworkPolicy) bool) (all []*networkingv1.NetworkPolicy) {
	for i := range s.have {
		if is(&s.have[i]) {
			all = append(all, &s.have[i])
		}
	}
	return all
}

// own returns our policies, except those that only wait for the finalizer of another program.
func (s *state) own() []*networkingv1.NetworkPolicy {
	return s.filter(func(p *networkingv1.NetworkPolicy) bool { return s.isOurs(p) && p.DeletionTimestamp == nil })
}

func names(policies []*networkingv1.NetworkPolicy) (all []string) {
	for _, p := range policies {
		all = append(all, p.Name)
	}
	return all
}

// decideRemoval keeps our policies while a foreign policy selects the members. That policy denies all traffic that it does not allow,
// so without ours, the members could be cut off from each other.
func (s *state) decideRemoval(ours []*networkingv1.NetworkPolicy) decision {
	if len(ours) == 0 {
		return decision{}
	}
	others := s.filter(func(p *networkingv1.NetworkPolicy) bool {
		return !s.isOurs(p) && resource.IsolatesMembers(p, s.cluster, s.pods)
	})
	if len(ours) == 1 && s.isDefault(ours[0]) { // it allows no egress
		others = s.foreignForClients()
	}
	if others != nil {
		return stall(v1alpha2.ReasonPoliciesStillNeeded, "the NetworkPolicies of this cluster are kept, because other policies (%s) "+
			"could isolate the members. If those allow all traffic of the cluster, run: kubectl delete networkpolicy --namespace %s %s",
			progress.JoinNames(names(others)), s.cluster.Namespace, strings.Join(names(ours), " "))
	}
	return decision{remove: ours[len(ours)-1]}
}
