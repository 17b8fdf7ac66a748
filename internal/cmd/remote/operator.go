package remote

import (
	"context"
	"math"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/reasons"
)

// leaseTimeout is the age at which the operator's Lease counts as abandoned. Operators renew it every two seconds.
const leaseTimeout = time.Minute

// NotInstalled is the value of OperatorAbsentFor if there is neither a Lease nor an operator Pod.
const NotInstalled = time.Duration(math.MaxInt64)

// OperatorAbsence returns the time since the operator shard that owns c last renewed its Lease, or 0 if it is running. Without this
// check, a missing operator would be easy to overlook: members keep serving, and the last status still looks fine.
func OperatorAbsence(ctx context.Context, reader client.Reader, c *v1alpha2.EtcdCluster, now time.Time) time.Duration {
	shard := kube.OwnerOf(c)
	if shard == "" {
		return 0 // no operator is expected
	}
	var leases coordinationv1.LeaseList
	if reader.List(ctx, &leases, client.MatchingFields{"metadata.name": kube.LeaseOf(shard)}) != nil {
		return 0 // unknown: many users may not list Leases
	}
	var last time.Time
	for _, l := range leases.Items {
		if at := l.Spec.RenewTime; at != nil && at.After(last) {
			last = at.Time
		}
	}
	if ago := now.Sub(last); !last.IsZero() && ago > leaseTimeout {
		return ago
	}
	if last.IsZero() && (shard != v1alpha2.DefaultShard || lacksOperatorPods(ctx, reader)) { // a single replica needs no Lease
		return NotInstalled
	}
	return 0
}

func lacksOperatorPods(ctx context.Context, reader client.Reader) bool {
	var pods corev1.PodList
	return reader.List(ctx, &pods, client.MatchingLabels{"app.kubernetes.io/name": "etcd-operator"}) == nil && len(pods.Items) == 0
}

// queuedSlots infers from the status whether the cluster is queued for a concurrency slot. Only the operator knows the limits.
func queuedSlots(c *v1alpha2.EtcdCluster) map[model.Slot]string {
	if ready := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionReady); ready != nil && ready.Reason == reasons.AwaitingTurn {
		const why = "concurrency limit reached"
		return map[model.Slot]string{model.ReplacementSlot: why, model.RolloutSlot: why}
	}
	return nil
}
