package network

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// Members serve for some seconds after their cluster is deleted, and orphaned members for ever. The garbage collector would delete their
// policies at once, so policies have no owner. This file deletes them after the last Pod. If a new cluster needs their names earlier, it
// first copies them. A finalizer could do without the copies, but would block the deletion of a namespace while no operator runs.

// previousDelay is the time between two looks at the Pods of a deleted cluster.
const previousDelay = 10 * time.Second

// previous is a policy of a deleted cluster.
type previous struct {
	*networkingv1.NetworkPolicy
	inUse bool // a Pod of that cluster runs, or may start
}

func clusterUIDOf(p *networkingv1.NetworkPolicy) types.UID {
	return types.UID(p.Labels[v1alpha2.LabelClusterUID])
}

func isCopy(p *networkingv1.NetworkPolicy) bool {
	return strings.HasSuffix(p.Name, "-"+string(clusterUIDOf(p))) && p.Labels[v1alpha2.LabelCluster] != ""
}

// readPrevious returns those of the policies that earlier clusters with this name have left. current is empty if no cluster has the name.
func (r *Reconciler) readPrevious(
	ctx context.Context, name string, current types.UID, policies []networkingv1.NetworkPolicy,
) (all []previous, _ error) {
	for i := range policies {
		p := &policies[i]
		hasOurName := isCopy(p) || resource.IsPolicyName(name, p.Name)
		if !hasOurName || !identity.IsPreviousOrphan(p, name, current) {
			continue
		}
		var pods corev1.PodList
		var members v1alpha2.EtcdMemberList
		for _, list := range []client.ObjectList{&members, &pods} { // in this order, because a member creates a Pod
			ofCluster := client.MatchingLabels{v1alpha2.LabelClusterUID: string(clusterUIDOf(p))}
			if err := r.APIReader.List(ctx, list, client.InNamespace(p.Namespace), ofCluster); err != nil {
				return nil, fmt.Errorf("list the members and Pods of a deleted cluster: %w", err)
			}
		}
		runs := func(pod corev1.Pod) bool { return !memberpod.HasEnded(&pod) }
		all = append(all, previous{p, len(members.Items) > 0 || slices.ContainsFunc(pods.Items, runs)})
	}
	return all, nil
}

// decidePrevious returns the next write for the policies of deleted clusters. c is the cluster that has their name now, or nil. It inherits
// only the policies that its spec.networkPolicy asks for: its own decision replaces those, without a moment in which neither exists.
func decidePrevious(all []previous, c *v1alpha2.EtcdCluster, allowsSpec bool) decision {
	for _, p := range all {
		kept := resource.PolicyForPrevious(p.NetworkPolicy)
		isKept := slices.ContainsFunc(all, func(other previous) bool { return other.Name == kept.Name })
		isWanted := asksFor(c, p.Name)
		switch {
		case c == nil || isCopy(p.NetworkPolicy):
			if !p.inUse {
				return decision{remove: p.NetworkPolicy}
			}
		case intent.IsDisabled(c):
		case isWanted && !allowsSpec && identity.IsCopiedCluster(c): // restored with c, and the operator may not replace it
		case p.inUse && !isKept:
			return decision{create: kept}
		case !isWanted || !allowsSpec:
			return decision{remove: p.NetworkPolicy}
		}
	}
	return decision{}
}

// asksFor reports whether spec.networkPolicy of c needs a policy with this name.
func asksFor(c *v1alpha2.EtcdCluster, policy string) bool {
	return needsReconcile(c) && c.Spec.NetworkPolicy != nil && policy != identity.DefaultPolicyName(c.Name)
}

// clustersInUse returns the UIDs of the deleted clusters whose Pods still need their policies.
func clustersInUse(all []previous) (uids []string) {
	for _, p := range all {
		if p.inUse {
			uids = append(uids, string(clusterUIDOf(p.NetworkPolicy)))
		}
	}
	slices.Sort(uids)
	return slices.Compact(uids)
}
