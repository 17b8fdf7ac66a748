package network

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// decideDefault decides for a cluster without the policies of spec.networkPolicy. Policies add up, so the default one would open what a
// foreign policy denies. It is never created beside one, and stays only beside those that rely on it.
func (s *state) decideDefault() decision {
	existing := s.ownDefault()
	if !intent.NeedsIsolation(s.cluster) {
		switch ours := s.own(); {
		case s.reliesOnFormerPolicies():
			return s.keepIsolated()
		case !s.mayAwaitCredentials():
			return s.decideRemoval(ours)
		case existing == nil && len(ours) > 0:
			return current("the NetworkPolicies stay " + untilCredentialsMessage)
		case existing == nil && (s.hasPasswords() || !s.cluster.Status.DefaultNetworkPolicy): // a doubt keeps a policy, but creates none
			return decision{}
		}
	}
	former := s.decideRemoval(s.ownOfSpec())
	others := slices.DeleteFunc(s.foreignForClients(), func(p *networkingv1.NetworkPolicy) bool {
		return !resource.IsolatesAllMembers(p, s.cluster, s.pods)
	})
	standsAlone := func(p *networkingv1.NetworkPolicy) bool { return !resource.OnlyAddsClients(p, s.cluster) }
	switch {
	case former.Reason != "":
		return former
	case existing == nil && others != nil:
		return current(fmt.Sprintf("%s, and other NetworkPolicies (%s) decide who may connect. They must admit the operator and the "+
			"members: if they do not, set spec.networkPolicy. The operator adds none, and %s",
			anonymousClientsMessage, progress.JoinNames(names(others)), unverifiedMessage))
	case slices.ContainsFunc(others, standsAlone):
		return decision{remove: existing}
	}
	if d, differs := s.apply(resource.DefaultPolicy(s.cluster, s.operator)); differs {
		return d
	}
	if former.writes() {
		return former
	}
	return current(s.describeDefault(others))
}

const (
	anonymousClientsMessage = "clients need neither a certificate nor a password"
	untilCredentialsMessage = "until all members require the certificates or passwords of the spec"
	unverifiedMessage       = "cannot tell whether the network enforces policies"
)

func (s *state) describeDefault(others []*networkingv1.NetworkPolicy) string {
	c := s.cluster
	admitted := fmt.Sprintf("%s, so NetworkPolicy %s admits only Pods of namespace %s, and the operator",
		anonymousClientsMessage, identity.DefaultPolicyName(c.Name), c.Namespace)
	if others != nil {
		admitted += fmt.Sprintf(". Other policies (%s) admit more", progress.JoinNames(names(others)))
	}
	advice := "To admit others, require certificates with spec.tls.client"
	if s.allowsSpec {
		advice += ", list them and this namespace in spec.networkPolicy.clients"
	}
	advice += ", or admit everyone with spec.exposeWithoutAuthentication"
	if !intent.AllowsAnonymousClients(c) {
		advice = "It stays " + untilCredentialsMessage
	}
	return fmt.Sprintf("%s. %s. The operator %s", admitted, advice, unverifiedMessage)
}

// reliesOnFormerPolicies reports whether only the policies of a removed spec.networkPolicy have protected the data, or were about to.
func (s *state) reliesOnFormerPolicies() bool {
	c := s.cluster
	ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionNetworkPolicyReady)
	wereInForce := ready != nil && (ready.Reason == v1alpha2.ReasonPoliciesCurrent || ready.Reason == v1alpha2.ReasonPoliciesStillNeeded)
	wereAwaited := intent.IsJoining(c) && len(s.members) == 0
	return c.Spec.NetworkPolicy == nil && intent.ReliesOnPolicies(c) && (s.hasMembersPolicy() || wereInForce || wereAwaited)
}

// keepIsolated prefers the former policies, because the default one would cut off the clients that they admit.
func (s *state) keepIsolated() decision {
	if !s.hasMembersPolicy() {
		return decision{recordsDefault: true}
	}
	return stall(v1alpha2.ReasonPoliciesStillNeeded, "the NetworkPolicies of this cluster are kept, because %s. Set spec.networkPolicy "+
		"again, require certificates with spec.tls.client, or admit everyone with spec.exposeWithoutAuthentication", anonymousClientsMessage)
}

func (s *state) hasMembersPolicy() bool {
	return slices.ContainsFunc(s.ownOfSpec(), func(p *networkingv1.NetworkPolicy) bool { return resource.LimitsClients(p, s.cluster, s.pods) })
}

// mayAwaitCredentials reports whether the spec requires certificates or passwords, and a member may still admit clients without them.
func (s *state) mayAwaitCredentials() bool {
	c := s.cluster
	if intent.AllowsAnonymousClients(c) || c.Spec.ExposeWithoutAuthentication {
		return false
	}
	// An earlier spec may have disabled authentication since the status was written.
	auth := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionAuthReady)
	isConfirmed := s.hasPasswords() && auth != nil && auth.ObservedGeneration == c.Generation
	return !isConfirmed && s.admitsWithoutCertificate()
}

func (s *state) hasPasswords() bool {
	return intent.RootLoginOf(s.cluster) != "" && s.cluster.Status.AuthEnabled
}

// admitsWithoutCertificate reports whether a member accepts clients without a certificate, or would after a restart.
func (s *state) admitsWithoutCertificate() bool {
	startsOpen := func(m v1alpha2.EtcdMember) bool { return !intent.RequiresCertificates(&m) }
	runsOpen := func(pod corev1.Pod) bool { return memberpod.AdmitsWithoutCertificate(&pod) }
	return intent.StageOf(s.cluster, identity.ClientPlane) != v1alpha2.TLSMutual ||
		slices.ContainsFunc(s.members, startsOpen) || slices.ContainsFunc(s.pods, runsOpen)
}

func (s *state) isDefault(p *networkingv1.NetworkPolicy) bool {
	return p.Name == identity.DefaultPolicyName(s.cluster.Name)
}

// ownDefault returns the default policy, or nil.
func (s *state) ownDefault() *networkingv1.NetworkPolicy {
	ours := s.own()
	if i := slices.IndexFunc(ours, s.isDefault); i >= 0 {
		return ours[i]
	}
	return nil
}

// ownOfSpec returns the policies that were created for spec.networkPolicy.
func (s *state) ownOfSpec() []*networkingv1.NetworkPolicy {
	return slices.DeleteFunc(s.own(), s.isDefault)
}

// foreignForClients returns the policies of others that apply to connections to the members.
func (s *state) foreignForClients() []*networkingv1.NetworkPolicy {
	return s.filter(func(p *networkingv1.NetworkPolicy) bool {
		return !s.isOurs(p) && resource.LimitsClients(p, s.cluster, s.pods)
	})
}
