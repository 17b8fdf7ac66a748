package observe

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// A new EtcdCluster may replace one that had data, for example after a Velero restore of its namespace. Starting empty would look like
// data loss. So the planner blocks the bootstrap until the user chooses the initial data with the annotation start-with. This file collects
// the input for that decision.

// readPreviousSchedules reads the backup schedules if a previous cluster of this name may have had data. The planner only uses them to
// suggest an archive to restore from, so a missing RBAC permission is ignored.
func (s *State) readPreviousSchedules(ctx context.Context, from client.Reader) error {
	hasPredecessor := identity.IsCopiedCluster(s.Cluster) || len(s.CopiedVolumes)+len(s.RetainedVolumes) > 0
	if intent.HasBootstrapStarted(s.Cluster) || !hasPredecessor {
		return nil
	}
	if err := s.ReadSnapshots(ctx, from); !apierrors.IsForbidden(err) {
		return err
	}
	return nil
}

// buildOrigin collects the signs that a previous cluster of this name had data, and the user's choice of initial data.
func (s *State) buildOrigin() model.PreviousClusterSigns {
	c := s.Cluster
	o := model.PreviousClusterSigns{
		Namespace: c.Namespace, Name: c.Name, UID: string(c.UID),
		Copied: identity.IsCopiedCluster(c), RetainedVolumes: s.RetainedVolumeNames(), ChosenVolumes: s.chosenVolumes(),
		Choice: c.Annotations[v1alpha2.AnnotationStartWith], Bootstrap: bootstrapKind(c),
	}
	if chosen := intent.InitialDataOf(c); chosen != nil { // normalize the choice: it may be JSON, or be recorded only in the status
		o.Choice = model.InitialDataChoice(o.UID, chosen.Restore != nil)
	}
	if intent.HasBootstrapStarted(c) {
		o.RestoredVolumes = s.restoredVolumes()
		if restored := c.Status.RestoredVolumes; restored != nil {
			o.ChosenVolumes = s.retainedAmong(restored.Names)
		}
		return o
	}
	for _, v := range storage.GroupByCluster(s.RetainedVolumes) {
		o.PreviousClusters = append(o.PreviousClusters, model.PreviousCluster{
			Created: v.Created.UTC().Format(time.RFC3339), Volumes: v.Newest, OfLastMembers: v.OfLastMembers,
		})
	}
	if _, err := intent.ParseInitialData(c); err != nil {
		o.ChoiceError = err.Error()
	}
	for _, object := range s.Objects {
		o.HasOwnerlessObjects = o.HasOwnerlessObjects || identity.IsPreviousOrphan(object, c.Name, c.UID)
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

// RetainedVolumeNames returns the names of the PVCs that previous clusters with this name have retained.
func (s *State) RetainedVolumeNames() (names []string) {
	for _, pvc := range s.RetainedVolumes {
		names = append(names, pvc.Name)
	}
	return names
}

// FindRetainedVolume returns a PVC that a previous cluster with this name has retained, or nil.
func (s *State) FindRetainedVolume(name string) *corev1.PersistentVolumeClaim {
	return findNamed(s.RetainedVolumes, name)
}

// VolumesOfCopiedCluster returns the chosen PVCs of the cluster whose data the first member copies. A manifest may also name those of
// another cluster, which must not expire.
func (s *State) VolumesOfCopiedCluster(source string) []string {
	copied := s.FindRetainedVolume(source)
	return slices.DeleteFunc(s.chosenVolumes(), func(name string) bool {
		return copied == nil || s.FindRetainedVolume(name).Labels[v1alpha2.LabelClusterUID] != copied.Labels[v1alpha2.LabelClusterUID]
	})
}

// chosenVolumes returns the retained PVCs that are the initial data of the cluster.
func (s *State) chosenVolumes() []string { return s.retainedAmong(intent.ChosenVolumes(s.Cluster)) }

func (s *State) retainedAmong(names []string) []string {
	return slices.DeleteFunc(s.RetainedVolumeNames(), func(name string) bool { return !slices.Contains(names, name) })
}

// restoredVolumes returns the PVCs of status.restoredVolumes that the cluster has not set aside yet. They stay the newest data of their
// name until a PVC of this cluster is marked as a voter's.
func (s *State) restoredVolumes() []string {
	restored := s.Cluster.Status.RestoredVolumes
	hasServed := func(m *Member) bool { return m.PVC != nil && m.PVC.Annotations[v1alpha2.AnnotationMemberID] != "" }
	if restored == nil || !slices.ContainsFunc(s.Members, hasServed) {
		return nil
	}
	return s.retainedAmong(restored.Names)
}

// bootstrapKind classifies spec.bootstrap: none, a standby, the latest point of an archive, or fixed data such as one snapshot.
func bootstrapKind(c *v1alpha2.EtcdCluster) model.BootstrapKind {
	switch from := intent.BootstrapOf(c); {
	case from == nil:
		return model.BootstrapNothing
	case c.Spec.Standby:
		return model.BootstrapStandby
	case from.Until != nil && *from.Until == v1alpha2.ArchiveTarget{}: // an empty target means the latest point
		return model.BootstrapArchiveEnd
	}
	return model.BootstrapPointInTime
}
