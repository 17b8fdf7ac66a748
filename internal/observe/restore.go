package observe

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/inventory"
	"github.com/cozystack/etcd-operator/internal/plan/bootstrap"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/revision"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// defaultRevisionBump is the API's default, for stored objects without revisionBump. A custom bump is used as it is.
// With the default, the restore starts at a revision that is derived from the clock. The default must not change: spec.bootstrap is
// immutable, so reapplying an existing manifest would fail.
const defaultRevisionBump = 1_000_000_000

// RevisionsOfRestore returns what a restore or a recovery adds to the revision of its data, and the lowest revision that it starts at.
// A custom bump applies only to the first data of a cluster.
func RevisionsOfRestore(c *v1alpha2.EtcdCluster, isFirstData bool, now time.Time) (bump, floor int64) {
	if spec := intent.RestoreOf(c); isFirstData && spec != nil && ptr.Deref(spec.RevisionBump, defaultRevisionBump) != defaultRevisionBump {
		return *spec.RevisionBump, 0
	}
	floor = revision.Floor(now)
	if highest := c.Status.HighestRevision; highest >= floor { // the cluster may have had more writes since, but not a billion
		floor = highest + defaultRevisionBump
	}
	return defaultRevisionBump, floor
}

// findRestoreSource finds the snapshot, archive, upload or volumes that the cluster bootstraps from. Once the first EtcdMember
// exists, its spec records the source, and nothing is read again.
func (o *Observer) findRestoreSource(ctx context.Context, from client.Reader, s *State) error {
	if intent.IsRebootstrapping(s.Cluster) {
		s.restoreSource.Wanted = true
		s.restoreSource.Name = s.Cluster.Status.Recovery.Data.Name
		return nil
	}
	spec := intent.RestoreOf(s.Cluster)
	if !intent.IsRestored(s.Cluster) {
		return nil
	}
	s.restoreSource.Wanted = true
	s.restoreSource.Name = sourceName(spec)
	if s.Cluster.Status.ClusterID != "" || len(s.Members) > 0 {
		return nil
	}
	if spec.Volumes != nil {
		return s.readChosenVolumes(ctx, o.APIReader, *spec.Volumes)
	}
	found := &v1alpha2.MemberRestore{}
	found.RevisionBump, found.MinRevision = RevisionsOfRestore(s.Cluster, true, o.Now())
	if up := spec.Upload; up != nil {
		found.Upload = up.File
		found.Artifact = &v1alpha2.SnapshotArtifact{Checksum: up.Checksum, StoredBytes: up.SizeBytes}
		s.Restore = found
		return nil
	}
	if spec.Source != nil {
		found.Source = task.Source(*spec.Source)
		found.Until = spec.Until
		found.Standby = intent.IsStandby(s.Cluster)
		found.OrEmpty = spec.OrEmpty
		s.Restore = found
		return avoidBadBases(ctx, from, s.Cluster.Namespace, found)
	}
	return s.readSnapshot(ctx, from, spec.SnapshotRef.Name, found)
}

// sourceName names the initial data in messages. It is empty for a snapshot.
func sourceName(spec *v1alpha2.RestoreSpec) string {
	switch {
	case spec.Until != nil: // only an archive has a restore target
		return "the archive"
	case spec.Volumes != nil:
		return "the retained volume"
	}
	return ""
}

// readSnapshot reads the EtcdSnapshot that the cluster starts from.
func (s *State) readSnapshot(ctx context.Context, from client.Reader, name string, found *v1alpha2.MemberRestore) (err error) {
	if s.restoreSource, err = s.findUsableSnapshot(ctx, from, name, found); err == nil && s.restoreSource.Obstacle == "" {
		s.Restore = found
	}
	return err
}

// findUsableSnapshot reads an EtcdSnapshot and, if the cluster can use it, sets where its data is. A missing one is not an error but an
// obstacle: callers would mistake a "not found" error for a missing cluster.
func (s *State) findUsableSnapshot(
	ctx context.Context, from client.Reader, name string, found *v1alpha2.MemberRestore,
) (model.Restore, error) {
	var snapshot v1alpha2.EtcdSnapshot
	err := from.Get(ctx, types.NamespacedName{Namespace: s.Cluster.Namespace, Name: name}, &snapshot)
	if client.IgnoreNotFound(err) != nil {
		return model.Restore{}, fmt.Errorf("get EtcdSnapshot %s: %w", name, err)
	}
	source := bootstrap.Source{Name: name}
	if err == nil {
		source = snapshotSource(&snapshot)
	}
	quota := intent.Quota(intent.OptionsOf(s.Cluster), intent.NewVolumeSize(s.Cluster))
	usable := source.Usable(s.Cluster.Spec.Version, quota)
	if usable.Obstacle == "" {
		found.Snapshot = name
		found.Source = task.LocationOf(&snapshot)
		found.Artifact = snapshot.Status.Artifact.DeepCopy()
		taken := snapshot.CreationTimestamp
		if found.MinRevision > 0 && !taken.IsZero() && revision.IsAhead(found.Artifact.Revision, taken.Time) {
			found.MinRevision += revision.Lead(found.Artifact.Revision+found.RevisionBump, taken.Time)
		}
	}
	return usable, nil
}

func snapshotSource(s *v1alpha2.EtcdSnapshot) bootstrap.Source {
	source := bootstrap.Source{
		Name: s.Name, Found: true, Leaving: !s.DeletionTimestamp.IsZero(), Failed: s.Status.Phase == v1alpha2.SnapshotFailed,
		Complete: s.Status.Phase == v1alpha2.SnapshotComplete && s.Status.Artifact != nil,
	}
	if inventory.IsOutOfReach(s) {
		source.OutOfReach = inventory.Unavailable(s).Message
	}
	if s.Status.Artifact != nil {
		source.EtcdVersion = s.Status.Artifact.EtcdVersion
		source.SizeBytes = s.Status.Artifact.SizeBytes
	}
	if c := meta.FindStatusCondition(s.Status.Conditions, v1alpha2.ConditionVerified); c != nil {
		source.VerificationFailed = c.Status == metav1.ConditionFalse
		source.Finding = c.Message
	}
	if c := meta.FindStatusCondition(s.Status.Conditions, v1alpha2.ConditionReady); c != nil {
		source.Message = c.Message
		source.Leaving = source.Leaving && c.Reason != v1alpha2.ReasonInUse // else the snapshot's deletion and the cluster wait for each other
	}
	return source
}

// holdsSnapshotVolume reports whether the Pod of m still mounts the volume with the snapshot, and a new Pod would not.
// In-memory members do not count, because a restart would delete their data.
func holdsSnapshotVolume(cluster *v1alpha2.EtcdCluster, m *Member) bool {
	return cluster.Status.ClusterID != "" && m.Pod != nil && resource.MountsSnapshotPVC(m.Pod) &&
		m.Object.Spec.Storage.Medium != v1alpha2.StorageMediumMemory
}

// SnapshotObstacle returns why a recovery of c cannot use a snapshot, or an empty string.
func SnapshotObstacle(c *v1alpha2.EtcdCluster, snapshot *v1alpha2.EtcdSnapshot) string {
	c = intent.WithoutFailedSettings(c)
	quota := intent.Quota(intent.OptionsOf(c), intent.NewVolumeSize(c))
	return snapshotSource(snapshot).RecoveryObstacle(intent.WantedVersion(c), quota)
}
