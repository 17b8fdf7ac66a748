package migrate

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// listBackups reads the cluster's EtcdBackups or EtcdBackupSchedules, which are kinds of the source operator.
// A missing CRD is no error, because only some versions of etcd.aenix.io have these kinds.
func (api apiClient) listBackups(ctx context.Context, s *Source, kind string, into *[]unstructured.Unstructured) error {
	var list unstructured.UnstructuredList
	list.SetGroupVersionKind(s.operator().kind.GroupVersion().WithKind(kind))
	err := api.List(ctx, &list, client.InNamespace(s.namespace()))
	if meta.IsNoMatchError(err) || apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("list objects of the kind %s: %w", kind, err)
	}
	for _, o := range list.Items {
		if name, _, _ := unstructured.NestedString(o.Object, "spec", "clusterRef", "name"); name == s.name() {
			o.SetManagedFields(nil)
			*into = append(*into, o)
		}
	}
	return nil
}

// sourceBackup has the fields of an EtcdBackup or an EtcdBackupSchedule.
type sourceBackup struct {
	Spec struct {
		Schedule    string                    `json:"schedule"`
		Destination v1alpha2.SnapshotLocation `json:"destination"` // both operators describe it in the same way
	} `json:"spec"`
	Status struct {
		Conditions []metav1.Condition `json:"conditions"`
		Snapshot   struct {
			URI       string `json:"uri"`
			SizeBytes int64  `json:"sizeBytes"`
			Checksum  string `json:"checksum"`
		} `json:"snapshot"`
	} `json:"status"`
}

// translateBackups adds an EtcdSnapshot for each complete EtcdBackup, and an EtcdSnapshotSchedule for each
// EtcdBackupSchedule. An object that cannot be translated gets a note in the plan instead.
func (t *Target) translateBackups(s *Source) {
	for _, o := range s.Backups {
		snapshot, err := translateBackup(s, &o)
		if err != nil {
			t.Notes = append(t.Notes, fmt.Sprintf("EtcdBackup %s is not converted to an EtcdSnapshot: %v", o.GetName(), err))
			continue
		}
		t.Snapshots = append(t.Snapshots, snapshot)
	}
	for _, o := range s.Schedules {
		var before sourceBackup
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &before); err != nil {
			t.Notes = append(t.Notes, fmt.Sprintf("EtcdBackupSchedule %s is not converted to an EtcdSnapshotSchedule: %v", o.GetName(), err))
			continue
		}
		schedule := &v1alpha2.EtcdSnapshotSchedule{Namespace: s.namespace(), Name: o.GetName()}
		schedule.Spec.Schedule = before.Spec.Schedule
		schedule.Spec.Destination = before.Spec.Destination
		schedule.Spec.ClusterRef.Name = s.name()
		t.Schedules = append(t.Schedules, schedule)
	}
}

// sourceBackupMount is where the Jobs of the source operator mounted the backup volume.
const sourceBackupMount = "file:///backup/data/"

var errIncomplete = errors.New("the backup is not complete")

// translateBackup returns an EtcdSnapshot for the file that an EtcdBackup has stored. An EtcdSnapshot keeps its data in
// NAME.db, so it is named after the file: s3://backup/prod/nightly-7.db becomes nightly-7.
func translateBackup(s *Source, o *unstructured.Unstructured) (*v1alpha2.EtcdSnapshot, error) {
	var before sourceBackup
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &before); err != nil {
		return nil, err
	}
	complete := meta.FindStatusCondition(before.Status.Conditions, "Complete")
	if complete == nil || complete.Status != metav1.ConditionTrue {
		return nil, errIncomplete
	}
	file := before.Status.Snapshot
	at := before.Spec.Destination
	if file.URI == "" {
		return nil, fmt.Errorf("the earlier operator did not record its file; to restore the backup, look for the file in %s", task.URI(at))
	}
	if onVolume, found := strings.CutPrefix(file.URI, sourceBackupMount); found && at.PVC != nil {
		file.URI = task.URI(v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: at.PVC.ClaimName, SubPath: onVolume}})
	}
	_, location, _ := strings.Cut(file.URI, "://")
	_, stored, _ := strings.Cut(location, "/")
	switch {
	case at.S3 != nil:
		at.S3.Key = strings.TrimSuffix(path.Dir(stored), ".")
	case at.PVC != nil:
		at.PVC.SubPath = strings.TrimSuffix(path.Dir(stored), ".")
	}
	name := strings.TrimSuffix(path.Base(stored), ".db")
	if len(validation.IsDNS1123Subdomain(name)) > 0 || task.URI(task.StoredAt(name, at, v1alpha2.CompressionNone)) != file.URI {
		return nil, fmt.Errorf("no EtcdSnapshot can refer to a file with this name or path; to restore the backup, use %s directly", file.URI)
	}
	snapshot := &v1alpha2.EtcdSnapshot{Namespace: s.namespace(), Name: name}
	snapshot.Spec.ClusterRef.Name = s.name()
	snapshot.Spec.Destination = at
	snapshot.Status = v1alpha2.EtcdSnapshotStatus{
		Phase: v1alpha2.SnapshotComplete, CompletedAt: &complete.LastTransitionTime,
		Artifact: &v1alpha2.SnapshotArtifact{URI: file.URI, SizeBytes: file.SizeBytes, Checksum: file.Checksum},
	}
	return snapshot, nil
}

// createSnapshots creates the EtcdSnapshots for existing backups, and marks them as complete. It runs before the new
// EtcdCluster exists. Otherwise the operator could start to take a new snapshot between these two writes.
func (m *migration) createSnapshots(ctx context.Context) error {
	for _, desired := range m.target.Snapshots {
		snapshot := desired.DeepCopy()
		if err := m.Create(ctx, snapshot); apierrors.IsInvalid(err) {
			fmt.Fprintf(m.out, "  skipping the backup %s: the API server refuses an EtcdSnapshot for it: %v\n", desired.Status.Artifact.URI, err)
			continue
		} else if err != nil && !apierrors.IsAlreadyExists(err) {
			return fmt.Errorf("create EtcdSnapshot %s: %w", snapshot.Name, err)
		}
		err := m.patchStatus(ctx, snapshot, func() {
			if snapshot.Status.Artifact == nil && snapshot.Spec.ClusterRef == desired.Spec.ClusterRef {
				snapshot.Status = desired.Status
			}
		})
		if err != nil {
			return err
		}
		if of := snapshot.Spec.ClusterRef.Name; of != m.source.name() {
			fmt.Fprintf(m.out, "  skipping the backup %s, because cluster %s already has an EtcdSnapshot named %s\n",
				desired.Status.Artifact.URI, of, snapshot.Name)
		}
	}
	return nil
}

// replaceSchedules creates the EtcdSnapshotSchedules, and deletes the source schedules together with their CronJobs.
func (m *migration) replaceSchedules(ctx context.Context) error {
	for _, schedule := range m.target.Schedules {
		if err := m.Create(ctx, schedule.DeepCopy()); err != nil && !apierrors.IsAlreadyExists(err) {
			return fmt.Errorf("create EtcdSnapshotSchedule %s: %w", schedule.Name, err)
		}
	}
	for _, o := range m.source.Schedules {
		if err := client.IgnoreNotFound(m.Delete(ctx, o.DeepCopy(), client.PropagationPolicy(metav1.DeletePropagationBackground))); err != nil {
			return fmt.Errorf("delete EtcdBackupSchedule %s: %w", o.GetName(), err)
		}
	}
	return nil
}

// restoreSchedules reverses replaceSchedules and createSnapshots. The stored files stay.
func (m *migration) restoreSchedules(ctx context.Context) error {
	for _, o := range m.source.Schedules {
		earlier := o.DeepCopy()
		clearServerFields(earlier)
		if err := m.recreate(ctx, earlier); err != nil {
			return fmt.Errorf("create EtcdBackupSchedule %s: %w", o.GetName(), err)
		}
	}
	for _, schedule := range m.target.Schedules {
		current := schedule.DeepCopy()
		if err := m.deleteKeepingFiles(ctx, current, &current.Spec.ClusterRef, &current.Spec.DeletionPolicy); err != nil {
			return fmt.Errorf("delete EtcdSnapshotSchedule %s: %w", schedule.Name, err)
		}
	}
	for _, snapshot := range m.target.Snapshots {
		current := snapshot.DeepCopy()
		if err := m.deleteKeepingFiles(ctx, current, &current.Spec.ClusterRef, &current.Spec.DeletionPolicy); err != nil {
			return fmt.Errorf("delete EtcdSnapshot %s: %w", snapshot.Name, err)
		}
	}
	return nil
}

// deleteKeepingFiles deletes o, but none of its stored files. It leaves an object that refers to another cluster, which may use the name by
// now. clusterRef and policy must point into o.
func (m *migration) deleteKeepingFiles(
	ctx context.Context, o client.Object, clusterRef *corev1.LocalObjectReference, policy *v1alpha2.SnapshotDeletionPolicy,
) error {
	if err := m.Get(ctx, client.ObjectKeyFromObject(o), o); err != nil || clusterRef.Name != m.source.name() {
		return client.IgnoreNotFound(err)
	}
	if err := patchObject(ctx, m, o, func(client.Object) { *policy = v1alpha2.SnapshotRetain }); err != nil {
		return client.IgnoreNotFound(err)
	}
	return client.IgnoreNotFound(m.Delete(ctx, o))
}
