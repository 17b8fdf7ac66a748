package observe

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// readDefragRequests finds the members that a running EtcdDefrag has selected. Deleting the EtcdDefrag cancels its request. The read
// bypasses the cache, which would block forever without the RBAC permission for EtcdDefrags.
func (s *State) readDefragRequests(ctx context.Context, apiReader client.Reader) error {
	for _, m := range s.Members {
		request := m.Object.Annotations[v1alpha2.AnnotationDefrag]
		if last := m.Object.Status.Defragmentation; request == "" || (last != nil && last.Request == request && last.StartedAt != nil) {
			continue
		}
		name, uid, _ := strings.Cut(request, "/")
		var defrag v1alpha2.EtcdDefrag
		err := apiReader.Get(ctx, types.NamespacedName{Namespace: s.Cluster.Namespace, Name: name}, &defrag)
		// The CRD may have been deleted, or the caller may lack the permission to read it. Both count as no request.
		if client.IgnoreNotFound(err) != nil && !meta.IsNoMatchError(err) && !apierrors.IsForbidden(err) {
			return fmt.Errorf("get EtcdDefrag %s: %w", name, err)
		}
		m.defragRequested = err == nil && string(defrag.UID) == uid && defrag.DeletionTimestamp.IsZero() &&
			defrag.Status.Phase == v1alpha2.EtcdDefragPhaseRunning
	}
	return nil
}

func (s *State) isDefragRequested() bool {
	return slices.ContainsFunc(s.Members, func(m *Member) bool { return m.defragRequested })
}

// ReadActivities reads whether a snapshot of the cluster is running. A normal observation reads that only while the planner needs it.
func ReadActivities(ctx context.Context, from client.Reader, c *v1alpha2.EtcdCluster) (model.Activities, error) {
	s := &State{Cluster: c}
	err := s.listSnapshots(ctx, from)
	return s.buildActivities(), err
}

func (s *State) buildActivities() model.Activities {
	if !s.snapshotsRead {
		return model.Activities{SnapshotRunning: model.Unknown}
	}
	for _, o := range s.snapshots {
		if o.Status.Phase == v1alpha2.SnapshotStarted {
			return model.Activities{SnapshotRunning: model.Yes, Snapshot: o.Name}
		}
	}
	return model.Activities{SnapshotRunning: model.No}
}

// isEvicted reports whether the API server has allowed an eviction of m's Pod, and the PodDisruptionBudget still lists it as pending. An
// entry that is older than the Pod concerns the previous Pod of that name.
func (s *State) isEvicted(m *Member) bool {
	budget, ok := s.Objects[model.DisruptionBudget].(*policyv1.PodDisruptionBudget)
	if !ok || budget == nil {
		return false
	}
	at, listed := budget.Status.DisruptedPods[m.Object.Name]
	return listed && !at.Before(&m.Pod.CreationTimestamp)
}

func buildDefragmentation(m *Member, now time.Time) model.Defragmentation {
	d := model.Defragmentation{Requested: m.defragRequested}
	if last := m.Object.Status.Defragmentation; last != nil && last.StartedAt != nil && last.FinishedAt == nil {
		d.Running = true
		d.Since = timeSince(last.StartedAt.Time, now)
	}
	return d
}

// needsLongerProbe reports whether m needs a new Pod before its requested defragmentation: the liveness probe of its current Pod would
// restart etcd during the defragmentation, and a new Pod's probe would wait longer.
func needsLongerProbe(m *Member) bool { return m.defragRequested && isProbeTooShort(m) }

func isProbeTooShort(m *Member) bool {
	st := m.Probe.Status
	return st != nil && m.Pod != nil && resource.NeedsLongerProbe(m.Object, m.Pod, st.DBSizeInUse)
}
