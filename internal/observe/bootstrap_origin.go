package observe

import (
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/plan"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// readEarlierBackups reads the schedules of a new cluster that may wait for its initial data. They only improve a message, so a missing
// RBAC permission is ignored.
func (s *State) readEarlierBackups(ctx context.Context, from client.Reader) error {
	hasPredecessor := resource.IsCopiedCluster(s.Cluster) || len(s.CopiedVolumes)+len(s.UnusedVolumes) > 0
	if resource.HasBootstrapStarted(s.Cluster) || !hasPredecessor {
		return nil
	}
	if err := s.ReadSnapshots(ctx, from); !apierrors.IsForbidden(err) {
		return err
	}
	return nil
}

// buildOrigin collects the signs that a previous cluster of this name had data, and the user's choice of initial data.
func (s *State) buildOrigin() plan.Origin {
	c := s.Cluster
	o := plan.Origin{
		Namespace: c.Namespace, Name: c.Name, UID: string(c.UID),
		Copied: resource.IsCopiedCluster(c), Protected: c.Spec.DeletionProtection, RetainedVolumes: s.UnusedVolumes,
		StartWith: c.Annotations[v1alpha2.AnnotationStartWith], Bootstrap: bootstrapKind(c),
	}
	if chosen := resource.InitialDataOf(c); chosen != nil {
		o.StartWith = plan.StartDecision(o.UID, chosen.Restore != nil)
	}
	if resource.HasBootstrapStarted(c) {
		from := resource.RestoreOf(c)
		o.StartedFromVolumes = from != nil && from.Volumes != nil
		return o
	}
	if _, err := resource.ParseInitialData(c); err != nil {
		o.StartWithError = err.Error()
	}
	for _, object := range s.Objects {
		o.Orphaned = o.Orphaned || resource.IsLeftBehind(object, c.Name, c.UID)
	}
	for _, schedule := range s.schedules {
		if schedule.Spec.Continuous == nil {
			continue
		}
		if uri := task.URI(task.FolderOf(schedule.Spec.Destination)); !slices.Contains(o.Archives, uri) {
			o.Archives = append(o.Archives, uri)
		}
	}
	return o
}

func bootstrapKind(c *v1alpha2.EtcdCluster) plan.BootstrapKind {
	switch from := resource.BootstrapOf(c); {
	case from == nil:
		return plan.BootstrapNothing
	case c.Spec.Standby:
		return plan.BootstrapStandby
	case from.Until != nil && *from.Until == v1alpha2.ArchiveTarget{}:
		return plan.BootstrapArchiveEnd
	}
	return plan.BootstrapFixedPoint
}
