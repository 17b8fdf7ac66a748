package network

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// state is what a reconcile has read.
type state struct {
	cluster *v1alpha2.EtcdCluster
	pods    []corev1.Pod                 // the member Pods
	have    []networkingv1.NetworkPolicy // all policies in the namespace
	want    []*networkingv1.NetworkPolicy
}

// decision is either one write or a value for the condition NetworkPolicyReady. The zero value removes the condition.
type decision struct {
	create, update, remove *networkingv1.NetworkPolicy
	progress.Condition
}

func (d decision) writes() bool { return d.create != nil || d.update != nil || d.remove != nil }

func stall(reason, format string, args ...any) decision {
	return decision{Condition: progress.Stalled.Because(reason, fmt.Sprintf(format, args...))}
}

func (s *state) isOurs(p *networkingv1.NetworkPolicy) bool {
	return resource.ControlledBy(p, s.cluster.UID) || resource.IsPreviousOrphan(p, s.cluster.Name, s.cluster.UID)
}

func (s *state) decide() decision {
	if s.want == nil {
		return s.decideRemoval()
	}
	var taken []string
	for _, want := range s.want {
		switch i := slices.IndexFunc(s.have, func(p networkingv1.NetworkPolicy) bool { return p.Name == want.Name }); {
		case i < 0:
			return decision{create: want}
		case !s.isOurs(&s.have[i]):
			taken = append(taken, want.Name)
		case !resource.IsCurrent(want, &s.have[i]):
			return decision{update: resource.ApplyDesired(want, &s.have[i]).(*networkingv1.NetworkPolicy)}
		}
	}
	if taken != nil {
		return stall(v1alpha2.ReasonNameTaken, "NetworkPolicy %s exists and does not belong to this cluster: give it another name", taken[0])
	}
	return decision{Condition: progress.Ready.Because(v1alpha2.ReasonPoliciesCurrent, "the NetworkPolicies match spec.networkPolicy")}
}

// decideRemoval keeps our policies while a foreign policy selects the members. That policy denies all traffic that it does not allow,
// so without ours, the members could be cut off from each other.
func (s *state) decideRemoval() decision {
	var d decision
	var ours, others []string
	for i := range s.have {
		switch p := &s.have[i]; {
		case p.DeletionTimestamp != nil && s.isOurs(p): // it waits for the finalizer of another program
		case s.isOurs(p):
			d.remove = p
			ours = append(ours, p.Name)
		case resource.IsolatesMembers(p, s.cluster, s.pods):
			others = append(others, p.Name)
		}
	}
	if ours != nil && others != nil {
		return stall(v1alpha2.ReasonPoliciesStillNeeded, "the NetworkPolicies of this cluster are kept, because other policies (%s) "+
			"could isolate the members. If those allow all traffic of the cluster, run: kubectl delete networkpolicy --namespace %s %s",
			progress.JoinNames(others), s.cluster.Namespace, strings.Join(ours, " "))
	}
	return d
}
