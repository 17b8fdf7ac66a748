package member

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/memberpod"
)

// nodeState is what Kubernetes knows about a node. The zero value is a node that is up or unknown.
type nodeState int

const (
	nodeUp   nodeState = iota
	nodeDown           // NotReady or unreachable, but it may still be running
	nodeOff            // its taint confirms that it is shut down
	nodeGone           // its Node object does not exist
)

// placement describes the node of a member's Pod, and whether other nodes can reach the data.
type placement struct {
	state           nodeState // state of the Pod's node
	nodeExpired     bool      // the node has been gone for at least nodeQuarantine
	dataUnreachable bool      // no node that is up can reach the member's data
	dataOff         bool      // dataUnreachable, and the nodes that could reach it are deleted or shut down
	zonal           bool      // the volume belongs to a zone or region, which can get new nodes
	cordonedNode    string    // the node that has the data, if every node that is up and can reach the data is cordoned
}

// isNodeDead reports whether it is certain that nothing runs on the node.
func (o placement) isNodeDead() bool { return o.state == nodeOff || o.nodeExpired }

// awaitsZone reports whether the volume's zone has no ready node, but is not yet considered shut down.
func (o placement) awaitsZone() bool { return o.zonal && o.dataUnreachable && !o.dataOff }

// nodeQuarantine is how long a node has to be gone before its Pods are deleted, as in Kubernetes itself
// (podgc.quarantineTime). Deleting a Node object stops nothing on the machine, and the node may register again.
const nodeQuarantine = 40 * time.Second

// absentNodes remembers since when nodes have been gone. After a restart of the operator, the time counts from zero.
type absentNodes struct {
	mu    sync.Mutex
	since map[string]time.Time
}

// absentFor records whether a node is gone, and returns for how long it has been gone.
func (a *absentNodes) absentFor(node string, gone bool, now time.Time) time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !gone {
		delete(a.since, node)
		return 0
	}
	if a.since == nil {
		a.since = map[string]time.Time{}
	}
	if _, known := a.since[node]; !known {
		a.since[node] = now
	}
	return now.Sub(a.since[node])
}

// needsAttention reports whether the placement requires a step or a report.
func (o placement) needsAttention() bool { return o.state != nodeUp || o.dataUnreachable }

// nodeFailure returns the failure if the Pod's node is not up, or if no node can reach the member's data. Otherwise it returns nil.
func (s *memberState) nodeFailure() *finding {
	cause := map[nodeState]string{
		nodeDown: "the node %s is down", nodeOff: "the node %s is shut down", nodeGone: "the node %s is gone",
	}[s.placement.state]
	if cause != "" {
		cause = fmt.Sprintf(cause, s.pod.Spec.NodeName)
	}
	f := &finding{}
	f.NodeOff = s.placement.dataOff
	switch {
	case s.placement.dataUnreachable:
		f.Reason = v1alpha2.FailureNodeLost
		f.Message = s.nodeLostMessage(cause)
	case s.placement.isNodeDead():
		f.Reason = v1alpha2.FailureNodeDown
		f.Message = cause + ": the Pod will be recreated on another node"
	case s.placement.state == nodeGone:
		f.Reason = v1alpha2.FailureNodeDown
		f.Message = fmt.Sprintf("%s: the Pod will be recreated on another node once the node has been gone for %s", cause, nodeQuarantine)
	case s.placement.state == nodeDown:
		f.Reason = v1alpha2.FailureNodeDown
		f.Message = cause + ": the Pod will be recreated on another node once the Node object is deleted or has the taint " +
			corev1.TaintNodeOutOfService
	default:
		return nil
	}
	return f
}

// nodeLostMessage says why no node reaches the data. cause is the state of the Pod's node, or empty if the Pod has none.
func (s *memberState) nodeLostMessage(cause string) string {
	switch {
	case cause == "" && s.placement.awaitsZone():
		return "the volume's zone has no ready node: start a node there; if the zone is lost, delete its Node objects and " +
			"wait for nodeLossGracePeriodSeconds"
	case cause == "":
		return "no ready node can reach the volume"
	case s.inMemory():
		return cause + ", and the member's data is in its memory"
	}
	return cause + ", and no other node can reach the volume"
}

// readPlacement sets s.placement. If the operator has no permission to read an object, its state stays unknown and
// has no consequences.
func (r *Reconciler) readPlacement(ctx context.Context, from client.Reader, s *memberState) error {
	if s.pod != nil && s.pod.Spec.NodeName != "" {
		node := &corev1.Node{}
		err := from.Get(ctx, types.NamespacedName{Name: s.pod.Spec.NodeName}, node)
		switch {
		case apierrors.IsNotFound(err):
			s.placement.state = nodeGone
		case err != nil:
			return r.ignoreForbidden(ctx, "get Node", err)
		default:
			s.placement.state = s.stateOf(node)
		}
		s.placement.nodeExpired = r.absentNodes.absentFor(s.pod.Spec.NodeName, s.placement.state == nodeGone, r.Now()) >= nodeQuarantine
		if s.placement.state == nodeUp {
			return nil
		}
	} else if !s.waitsForNode() {
		return nil
	}
	return r.readDataPlacement(ctx, s)
}

// stateOf returns the state of a node. During a recovery, a node that is down counts as shut down if spec.recovery.nodesOff lists it.
func (s *memberState) stateOf(node *corev1.Node) nodeState {
	state := nodeStateOf(node)
	if state == nodeDown && s.cluster != nil && isDeclaredOff(s.cluster, node.Name) {
		return nodeOff
	}
	return state
}

// waitsForNode reports whether a member without a scheduled Pod may be waiting for a node that never returns. A recorded failure
// NodeLost counts too, so that it does not disappear while the next Pod is being created.
func (s *memberState) waitsForNode() bool {
	if s.pod != nil && (memberpod.IsGated(s.pod) || !s.pod.DeletionTimestamp.IsZero()) {
		return false
	}
	before := s.member.Status.Failure
	return (before != nil && before.Reason == v1alpha2.FailureNodeLost) || (s.pod != nil && unscheduledCondition(s.pod) != nil)
}

// readDataPlacement sets whether a node can reach the member's data.
func (r *Reconciler) readDataPlacement(ctx context.Context, s *memberState) error {
	if s.inMemory() {
		s.placement.dataUnreachable = s.placement.state != nodeUp
		s.placement.dataOff = s.placement.isNodeDead()
		return nil
	}
	if !s.ownsPVC() || s.pvc.Spec.VolumeName == "" {
		return nil
	}
	volume := &corev1.PersistentVolume{}
	if err := r.APIReader.Get(ctx, types.NamespacedName{Name: s.pvc.Spec.VolumeName}, volume); err != nil {
		return r.ignoreForbidden(ctx, "get PersistentVolume", client.IgnoreNotFound(err))
	}
	if volume.Spec.NodeAffinity == nil || volume.Spec.NodeAffinity.Required == nil {
		return nil
	}
	var nodes corev1.NodeList
	if err := r.Client.List(ctx, &nodes); err != nil {
		return r.ignoreForbidden(ctx, "list Nodes", err)
	}
	s.placement.cordonedNode = cordonedNode(nodes.Items, volume)
	reaches := func(state nodeState) bool {
		return slices.ContainsFunc(nodes.Items, func(n corev1.Node) bool { return s.stateOf(&n) == state && isReachable(&n, volume) })
	}
	s.placement.zonal = !isPinned(volume)
	s.placement.dataUnreachable = !reaches(nodeUp)
	s.placement.dataOff = s.placement.dataUnreachable && s.isVolumeOff(reaches, r.Now())
	return nil
}

// isVolumeOff reports whether a recovery may abandon a volume that no ready node can access. reaches reports whether any node in the given
// state can access it.
//
// A zone can have many nodes, so it is enough that the member's node is off. The recorded failure remembers that when the Pod is gone.
func (s *memberState) isVolumeOff(reaches func(nodeState) bool, now time.Time) bool {
	before := s.member.Status.Failure
	switch {
	case !s.placement.zonal:
		return !reaches(nodeDown)
	case s.placement.state == nodeDown:
		return false
	case reaches(nodeOff), before != nil && before.NodeOff:
		return true
	case reaches(nodeDown):
		return s.placement.state == nodeGone
	}
	return s.hasGracePeriodPassed(now) // the zone has no nodes, but an autoscaler may be starting one
}

// hasGracePeriodPassed reports whether the failure NodeLost has lasted for spec.memberReplacement.nodeLossGracePeriodSeconds.
func (s *memberState) hasGracePeriodPassed(now time.Time) bool {
	f := s.member.Status.Failure
	return s.cluster != nil && f != nil && f.Reason == v1alpha2.FailureNodeLost && f.Since != nil &&
		now.Sub(f.Since.Time) >= intent.NodeLossGracePeriod(s.cluster)
}

// cordonedNode looks at the nodes that are up and can reach the volume. If all of them are cordoned, it returns the name of the first.
// Otherwise it returns an empty string.
func cordonedNode(nodes []corev1.Node, volume *corev1.PersistentVolume) (name string) {
	for i := range nodes {
		node := &nodes[i]
		switch {
		case nodeStateOf(node) != nodeUp || !isReachable(node, volume):
		case !kube.IsCordoned(node):
			return ""
		case name == "":
			name = node.Name
		}
	}
	return name
}

// ignoreForbidden ignores a missing permission, and logs the first one. The operator may be installed for some
// namespaces only, without access to Nodes.
func (r *Reconciler) ignoreForbidden(ctx context.Context, what string, err error) error {
	switch {
	case err == nil:
		return nil
	case apierrors.IsForbidden(err):
		r.nodesForbidden.Do(func() {
			log.FromContext(ctx).Info("no permission to read Nodes or PersistentVolumes: the operator does not notice the loss of a node",
				"error", err.Error())
		})
		return nil
	default:
		return fmt.Errorf("%s: %w", what, err)
	}
}

// nodeStateOf returns the state of a node. The out-of-service taint counts only if the node is not ready.
func nodeStateOf(node *corev1.Node) nodeState {
	tainted := func(keys ...string) bool {
		return slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool { return slices.Contains(keys, t.Key) })
	}
	ready := slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
	down := !ready || tainted(corev1.TaintNodeUnreachable, corev1.TaintNodeNotReady)
	switch {
	case down && tainted(corev1.TaintNodeOutOfService):
		return nodeOff
	case down:
		return nodeDown
	default:
		return nodeUp
	}
}

// isPinned reports whether only particular nodes can reach a volume, not a whole zone or region.
func isPinned(volume *corev1.PersistentVolume) bool {
	if volume.Spec.NodeAffinity == nil || volume.Spec.NodeAffinity.Required == nil {
		return false
	}
	return !slices.ContainsFunc(volume.Spec.NodeAffinity.Required.NodeSelectorTerms, func(term corev1.NodeSelectorTerm) bool {
		return len(term.MatchFields) == 0 && !slices.ContainsFunc(term.MatchExpressions, namesNodes)
	})
}

// nodeKeys are the last parts of the label keys by which storage drivers name single nodes. Other keys name a zone, a
// region or, as some clouds do, a location.
var nodeKeys = []string{"hostname", "host", "node", "nodename", "node-name", "nodeid", "node-id"}

// namesNodes reports whether a requirement names particular nodes.
func namesNodes(e corev1.NodeSelectorRequirement) bool {
	return e.Operator == corev1.NodeSelectorOpIn && slices.Contains(nodeKeys, strings.ToLower(e.Key[strings.LastIndex(e.Key, "/")+1:]))
}

// isReachable reports whether a node can use a volume. A requirement that cannot be parsed counts as met: data that
// may be reachable must not count as lost.
func isReachable(node *corev1.Node, volume *corev1.PersistentVolume) bool {
	names := labels.Set{"metadata.name": node.Name}
	return slices.ContainsFunc(volume.Spec.NodeAffinity.Required.NodeSelectorTerms, func(term corev1.NodeSelectorTerm) bool {
		return matchesRequirements(term.MatchExpressions, labels.Set(node.Labels)) && matchesRequirements(term.MatchFields, names)
	})
}

func matchesRequirements(wanted []corev1.NodeSelectorRequirement, have labels.Set) bool {
	operators := map[corev1.NodeSelectorOperator]selection.Operator{
		corev1.NodeSelectorOpIn: selection.In, corev1.NodeSelectorOpNotIn: selection.NotIn,
		corev1.NodeSelectorOpExists: selection.Exists, corev1.NodeSelectorOpDoesNotExist: selection.DoesNotExist,
		corev1.NodeSelectorOpGt: selection.GreaterThan, corev1.NodeSelectorOpLt: selection.LessThan,
	}
	for _, w := range wanted {
		requirement, err := labels.NewRequirement(w.Key, operators[w.Operator], w.Values)
		if err == nil && !requirement.Matches(have) {
			return false
		}
	}
	return true
}

func isDeclaredOff(c *v1alpha2.EtcdCluster, node string) bool {
	nodesOff, _ := intent.RecoveryConfirmation(c)
	return slices.Contains(nodesOff, node) && c.Status.Recovery.Phase != v1alpha2.RecoveryChecking // Checking must not stop members
}
