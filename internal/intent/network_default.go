package intent

import (
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
)

// A new cluster whose clients need neither a certificate nor a password gets a default NetworkPolicy. It limits etcd's client and peer
// ports to the cluster's namespace and the operator. The controller network writes it.

// AllowsAnonymousClients reports whether the spec lets clients connect with neither a certificate nor a password.
func AllowsAnonymousClients(c *v1alpha2.EtcdCluster) bool {
	_, mutual := WantsTLS(c, identity.ClientPlane)
	return RootLoginOf(c) == "" && (!mutual || c.Spec.TLS.Client.AcceptPlaintext)
}

// ReliesOnPolicies reports whether only NetworkPolicies can protect the data of c, and the spec does not ask to expose it.
func ReliesOnPolicies(c *v1alpha2.EtcdCluster) bool {
	return AllowsAnonymousClients(c) && !c.Spec.ExposeWithoutAuthentication
}

// NeedsIsolation reports whether only a NetworkPolicy protects the data of c: the default one, unless there is another.
func NeedsIsolation(c *v1alpha2.EtcdCluster) bool {
	return c.Status.DefaultNetworkPolicy && ReliesOnPolicies(c)
}

// AwaitsIsolation reports whether only a NetworkPolicy would protect the data of c, and that may not exist yet. It is also true for a
// moment after every change of the spec, so it must never close what is open already.
func AwaitsIsolation(c *v1alpha2.EtcdCluster) bool {
	ready := PolicyCondition(c)
	reliesOnRemovedSpec := c.Spec.NetworkPolicy == nil && MayHavePolicies(c) && ReliesOnPolicies(c)
	if NeedsIsolation(c) || reliesOnRemovedSpec {
		unwritten := []string{v1alpha2.ReasonPoliciesPending, v1alpha2.ReasonPolicyRefused, v1alpha2.ReasonNameTaken}
		return ready == nil || slices.Contains(unwritten, ready.Reason)
	}
	// Without the default policy, as after a join, only the policies of the spec can protect the data.
	reliesOnSpec := c.Spec.NetworkPolicy != nil && ReliesOnPolicies(c)
	return reliesOnSpec && (ready == nil || ready.Status != metav1.ConditionTrue)
}

// PolicyCondition returns the condition NetworkPolicyReady if it describes the current spec, otherwise nil.
func PolicyCondition(c *v1alpha2.EtcdCluster) *metav1.Condition {
	ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionNetworkPolicyReady)
	if ready == nil || ready.ObservedGeneration != c.Generation {
		return nil
	}
	return ready
}

// MayHavePolicies reports whether c has the condition NetworkPolicyReady. That is set before the first policy is created, and removed after
// the last is deleted.
func MayHavePolicies(c *v1alpha2.EtcdCluster) bool {
	return meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionNetworkPolicyReady) != nil
}

// StartsIsolated reports whether a cluster that has not bootstrapped yet will get the default policy.
func StartsIsolated(c *v1alpha2.EtcdCluster) bool {
	isNew := !HasBootstrapStarted(c) && c.Spec.Join == nil
	return isNew && ReliesOnPolicies(c) && c.Spec.NetworkPolicy == nil
}

// IsolationNotice describes the default policy in the plan of a command.
func IsolationNotice(c *v1alpha2.EtcdCluster) string {
	return "clients need neither a certificate nor a password, so a NetworkPolicy admits only those in namespace " + c.Namespace +
		", unless policies of your own decide that: to admit others, set tls.client or exposeWithoutAuthentication"
}

// ExposesWithoutAuthentication returns the value of spec.exposeWithoutAuthentication that gives a new cluster the access of c.
func ExposesWithoutAuthentication(c *v1alpha2.EtcdCluster) bool {
	hasPolicies := c.Spec.NetworkPolicy != nil || MayHavePolicies(c)
	isExempt := HasBootstrapStarted(c) && !c.Status.DefaultNetworkPolicy && !hasPolicies
	return c.Spec.ExposeWithoutAuthentication || (AllowsAnonymousClients(c) && (IsPublished(c) || isExempt))
}
