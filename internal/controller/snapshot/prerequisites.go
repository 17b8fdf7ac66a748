package snapshot

import (
	"cmp"
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/runtime/prerequisite"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// prerequisites are what the agent (the process in a snapshot's Job) needs: a cluster to read from, and a store.
type prerequisites struct {
	cluster         *v1alpha2.EtcdCluster // nil if it does not exist
	source          resource.AgentSource
	inArchivePrefix bool

	clusterObstacle, storeObstacle backup.Obstacle
}

func (a *prerequisites) firstObstacle() backup.Obstacle {
	if a.clusterObstacle.Reason != "" {
		return a.clusterObstacle
	}
	return a.storeObstacle
}

// readPrerequisites reads the settings for the next agent, and finds the obstacles that keep it from starting.
func (r *Reconciler) readPrerequisites(ctx context.Context, from client.Reader, s *snapshotState, kind task.Kind) error {
	c := &v1alpha2.EtcdCluster{}
	err := from.Get(ctx, clusterKey(s.snapshot), c)
	switch {
	case client.IgnoreNotFound(err) != nil:
		return fmt.Errorf("get EtcdCluster: %w", err)
	case err == nil:
		s.prerequisites.cluster = c
	}
	if kind == task.Save && !s.input.ReusesStored {
		s.prerequisites.inArchivePrefix = isInArchivePrefix(ctx, r.Client, s.snapshot)
		if err := readSource(ctx, from, s); err != nil { // not returned, so that the snapshot still fails at its deadline
			s.prerequisites.clusterObstacle = backup.Obstacle{
				Reason: v1alpha2.ReasonClusterNotReady, Message: "cannot read the addresses and credentials of the cluster's members: " + err.Error(),
			}
		}
	}
	at := task.LocationOf(s.snapshot)
	if kind == task.Delete { // a deletion needs no encryption key, and its Secret may be gone
		at.EncryptionSecretRef = nil
	}
	s.prerequisites.storeObstacle = prerequisite.MissingFor(ctx, r.APIReader, s.snapshot.Namespace, at)
	if obstacle := &s.prerequisites.storeObstacle; kind == task.Save && obstacle.Reason == v1alpha2.ReasonClaimMissing {
		obstacle.Message = cmp.Or(r.explainPendingPVC(ctx, s.snapshot, at.PVC.ClaimName), obstacle.Message)
	}
	if task.InBucket(at) && len(task.KeyOf(at)) > task.MaxS3Key {
		s.prerequisites.storeObstacle = backup.Obstacle{
			Reason: string(task.BadTask), Permanent: true,
			Message: fmt.Sprintf("the key of the snapshot would have %d bytes, but the store accepts only %d: create another EtcdSnapshot with a "+
				"shorter name or a shorter key in its destination", len(task.KeyOf(at)), task.MaxS3Key),
		}
	}
	err = s.rejectOriginalPrefix(ctx, r.Client, kind)
	s.input.Cluster = s.prerequisites.clusterObstacle
	s.input.Store = s.prerequisites.storeObstacle
	return err
}

// explainPendingPVC names the schedule that is about to create a missing PVC, so that users do not create it. It returns "" if none is
// known to. The reason must stay ClaimMissing: it makes the schedule check its PVC.
func (r *Reconciler) explainPendingPVC(ctx context.Context, snapshot *v1alpha2.EtcdSnapshot, pvc string) string {
	var all v1alpha2.EtcdSnapshotScheduleList
	if r.Client.List(ctx, &all, client.InNamespace(snapshot.Namespace), kube.ByClusterRef(snapshot.Spec.ClusterRef.Name)) != nil {
		return ""
	}
	for i := range all.Items {
		schedule := &all.Items[i]
		at, operatorProvides := task.DestinationOf(schedule)
		if !operatorProvides || at.PVC.ClaimName != pvc || schedule.Spec.Suspend {
			continue
		}
		if exists, err := prerequisite.Exists(ctx, r.APIReader, &corev1.PersistentVolumeClaim{}, snapshot.Namespace, pvc); err == nil && !exists {
			return fmt.Sprintf("waiting for EtcdSnapshotSchedule %s to create PersistentVolumeClaim %s", schedule.Name, pvc)
		}
	}
	return ""
}

// clusterObstacle returns why no snapshot of a cluster can be taken now, empty if one can.
func clusterObstacle(name string, c *v1alpha2.EtcdCluster) backup.Obstacle {
	notReady := func(format string, args ...any) backup.Obstacle {
		return backup.Obstacle{Reason: v1alpha2.ReasonClusterNotReady, Message: "EtcdCluster " + name + fmt.Sprintf(format, args...)}
	}
	switch {
	case c == nil:
		return backup.Obstacle{Reason: v1alpha2.ReasonClusterMissing, Message: "EtcdCluster " + name + " does not exist"}
	case !c.DeletionTimestamp.IsZero():
		return backup.Obstacle{Reason: v1alpha2.ReasonClusterMissing, Message: "EtcdCluster " + name + " is being deleted"}
	case c.Status.ClusterID == "":
		return notReady(" has not formed yet")
	case intent.IsJoining(c):
		return notReady(" is joining an external cluster: a snapshot can be taken once the join is complete")
	case c.Spec.Replicas != nil && *c.Spec.Replicas == 0:
		return notReady(" is paused: a snapshot can be taken once its replicas are above 0")
	}
	if available := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionAvailable); available != nil &&
		available.Status == metav1.ConditionFalse && available.Reason != v1alpha2.ReasonNoSpaceAlarm { // with NOSPACE etcd still serves reads
		return notReady(" is not available: %s", cmp.Or(available.Message, available.Reason))
	}
	return backup.Obstacle{}
}

// clusterUID returns the UID of the cluster to save. The Jobs have it in an annotation too, in case the operator crashed before it
// wrote the UID to the status.
func (s *snapshotState) clusterUID() types.UID {
	if s.snapshot.Status.ClusterUID != "" {
		return s.snapshot.Status.ClusterUID
	}
	for _, job := range s.jobs {
		if uid := job.Annotations[v1alpha2.LabelClusterUID]; uid != "" {
			return types.UID(uid)
		}
	}
	return ""
}

// readSource finds the members that a snapshot can be streamed from, and the credentials that they require.
func readSource(ctx context.Context, from client.Reader, s *snapshotState) (err error) {
	a := &s.prerequisites
	if was := s.clusterUID(); was != "" && a.cluster != nil && a.cluster.UID != was {
		s.input.Replaced = true
		a.clusterObstacle = backup.Obstacle{
			Reason:  v1alpha2.ReasonClusterMissing,
			Message: "EtcdCluster " + a.cluster.Name + " was deleted and created again: create another EtcdSnapshot to save the new cluster",
		}
		return nil
	}
	a.clusterObstacle = clusterObstacle(s.snapshot.Spec.ClusterRef.Name, a.cluster)
	if a.clusterObstacle.Reason != "" {
		return nil
	}
	a.source, a.clusterObstacle, err = prerequisite.FindSource(ctx, from, a.cluster, s.input.Record.Attempts)
	return err
}

// agentIntent returns the settings of the next agent. If the cluster is gone, its Pod is modeled on an earlier Job's Pod.
func (s *snapshotState) agentIntent(kind task.Kind) resource.AgentIntent {
	in := resource.AgentIntent{Kind: kind, EtcdVersion: intent.VerificationVersion(s.snapshot, s.prerequisites.cluster)}
	deadline := s.input.Deadline
	in.Archive = s.archiveSettings(kind)
	if kind == task.Save {
		in.Source = s.prerequisites.source
		in.Adopt = s.input.ReusesStored
		if s.input.Record.Attempts > 0 { // the first attempt gets the full deadline, later ones what is left of it
			deadline = s.input.Created.Add(deadline).Sub(s.input.Now)
		}
	}
	if kind == task.Delete {
		deadline = deleteTimeout
	}
	in.Deadline = int64(deadline.Seconds())
	if c := s.prerequisites.cluster; c != nil {
		in.Members = &intent.WithBackupSettings(c).Spec
		in.Customization = intent.RecordedCustomization(c)
		return in
	}
	for _, job := range s.jobs {
		in.Earlier = &job.Spec.Template.Spec
	}
	return in
}
