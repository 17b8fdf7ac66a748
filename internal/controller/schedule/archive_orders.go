package schedule

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// writeOrders updates two annotations of an archiver Pod: the orders, which the archiver reads, and the notes, which only the
// operator's controllers read.
func (s *archiveState) writeOrders(pod *corev1.Pod, wanted backup.Orders) {
	orders, notes := s.desiredOrders(pod), resource.NotesOf(pod)
	if orders.EndAt != 0 && wanted.EndAt == 0 {
		notes.WithdrawnAt = s.plan.Now
	}
	orders.Sync = wanted.Sync
	orders.EndAt = wanted.EndAt
	notes.Synced = wanted.Synced
	notes.Sealed = wanted.Sealed
	resource.SetOrders(pod, orders)
	resource.SetNotes(pod, notes)
}

// desiredOrders returns an archiver's orders, updated with the current endpoints, keys, snapshots and spec. An outdated archiver keeps its
// orders: with new endpoints, it might send its password without TLS.
func (s *archiveState) desiredOrders(pod *corev1.Pod) task.Orders {
	orders := resource.OrdersOf(pod)
	if s.isOutdated(pod) {
		return orders
	}
	if s.desired != nil {
		orders.Endpoints = s.endpoints
		orders.PublicKey = cmp.Or(s.publicKey, orders.PublicKey)
	}
	if s.reader.KnowsKeys {
		orders.Reader = s.reader
	}
	orders.Reader.Avoid = s.unreliableObjects()
	orders.Newest = s.newestBase()
	orders.Pruned = s.archive.Recorded.PrunedFor
	if s.cluster != nil && !s.plan.ClusterPaused { // the spec of a paused cluster has 0 replicas
		orders.Spec = intent.ArchivedSpec(s.cluster)
	}
	return orders
}

// unreliableObjects returns the names of the stored snapshots that have failed their verification, may be wrong, or are being deleted.
func (s *archiveState) unreliableObjects() (names []string) {
	for _, o := range s.plan.Snapshots {
		isBeingDeleted := o.Complete && o.DeletesData && !o.DeletingSince.IsZero()
		if o.Finding == backup.VerificationFailed || !o.Mark.IsSound() || isBeingDeleted {
			names = append(names, storedName(s.snapshots[o.Name]))
		}
	}
	slices.Sort(names)
	return names
}

// newestBase returns the stored name of the newest base snapshot of the current timeline, or "".
func (s *archiveState) newestBase() string {
	for _, o := range slices.Backward(s.plan.Completed()) {
		if o.Base && o.ClusterID == s.plan.ClusterID {
			return storedName(s.snapshots[o.Name])
		}
	}
	return ""
}
