package observe

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/revision"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func nightlySnapshot() *v1alpha2.EtcdSnapshot {
	return &v1alpha2.EtcdSnapshot{
		Namespace: "n", Name: "nightly",
		Spec: v1alpha2.EtcdSnapshotSpec{
			Destination: v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "backups", SubPath: "db"}},
			Compression: v1alpha2.CompressionZstd,
		},
		Status: v1alpha2.EtcdSnapshotStatus{
			Phase: v1alpha2.SnapshotComplete, Artifact: &v1alpha2.SnapshotArtifact{Checksum: "sha256:ab", SizeBytes: 7, EtcdVersion: "3.6.16"},
		},
	}
}

// restoringState is a new cluster that starts from the EtcdSnapshot nightly.
func restoringState() *State {
	c := &v1alpha2.EtcdCluster{Namespace: "n", Name: "c"}
	c.Spec.Version = "3.6.16"
	c.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{SnapshotRef: &corev1.LocalObjectReference{Name: "nightly"}}}
	return &State{Cluster: c}
}

func (s *State) mustFindSnapshot(t *testing.T, objects ...client.Object) {
	t.Helper()
	from := kubetest.NewClient(objects...)
	if err := (&Observer{Now: func() time.Time { return noon }}).findRestoreSource(t.Context(), from, s); err != nil {
		t.Fatal(err)
	}
}

// Each case describes the EtcdSnapshot from which a new cluster of etcd 3.6.16 is to start.
func TestClusterStartsOnlyFromUsableSnapshot(t *testing.T) {
	for name, tc := range map[string]struct {
		change       func(*v1alpha2.EtcdSnapshot)
		reason, word string // why the cluster cannot start, and a part of the message; both empty if it can start
	}{
		"complete":            {func(*v1alpha2.EtcdSnapshot) {}, "", ""},
		"from an older minor": {func(s *v1alpha2.EtcdSnapshot) { s.Status.Artifact.EtcdVersion = "3.5.35" }, "", ""},
		"from a newer patch":  {func(s *v1alpha2.EtcdSnapshot) { s.Status.Artifact.EtcdVersion = "3.6.99" }, "", ""},
		"from an unknown version, which is checked later": {func(s *v1alpha2.EtcdSnapshot) { s.Status.Artifact.EtcdVersion = "" }, "", ""},
		"taken by version 0.5 of the operator": {func(s *v1alpha2.EtcdSnapshot) {
			s.Status.Artifact = &v1alpha2.SnapshotArtifact{URI: "file:///snapshot/data/db/nightly.db", Checksum: "sha256:ab", SizeBytes: 7}
			s.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionReady, Status: metav1.ConditionTrue, Reason: "SnapshotStored"}}
		}, "", ""},
		"from a newer minor": {func(s *v1alpha2.EtcdSnapshot) {
			s.Status.Artifact.EtcdVersion = "3.7.3"
		}, v1alpha2.FailureSnapshotTooNew, "spec.version"},
		"still being taken": {func(s *v1alpha2.EtcdSnapshot) {
			s.Status.Phase, s.Status.Artifact = v1alpha2.SnapshotStarted, nil
			s.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionReady, Message: "12 MiB"}}
		}, v1alpha2.ReasonRestoring, "12 MiB"},
		"without any status": {func(s *v1alpha2.EtcdSnapshot) {
			s.Status = v1alpha2.EtcdSnapshotStatus{}
		}, v1alpha2.ReasonRestoring, "is complete"},
		"failed": {func(s *v1alpha2.EtcdSnapshot) {
			s.Status.Phase, s.Status.Artifact = v1alpha2.SnapshotFailed, nil
		}, v1alpha2.FailureRestore, "has failed"},
		"verification found other data": {func(s *v1alpha2.EtcdSnapshot) {
			s.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionVerified, Status: metav1.ConditionFalse, Message: "other keys"}}
			s.Status.Verification = &v1alpha2.SnapshotVerification{Outcome: v1alpha2.VerificationInconclusive} // does not clear the failure
		}, v1alpha2.FailureRestore, "other keys"},
		"verification was not possible": {func(s *v1alpha2.EtcdSnapshot) {
			s.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionVerified, Status: metav1.ConditionUnknown}}
		}, "", ""},
		"being deleted": {func(s *v1alpha2.EtcdSnapshot) {
			s.DeletionTimestamp, s.Finalizers = &metav1.Time{Time: time.Unix(1, 0)}, []string{v1alpha2.FinalizerSnapshot}
		}, v1alpha2.ReasonRestoring, "being deleted"},
		"being deleted, but kept while it is in use": {func(s *v1alpha2.EtcdSnapshot) {
			s.DeletionTimestamp, s.Finalizers = &metav1.Time{Time: time.Unix(1, 0)}, []string{v1alpha2.FinalizerSnapshot}
			s.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionReady, Reason: v1alpha2.ReasonInUse}}
		}, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			snapshot, s := nightlySnapshot(), restoringState()
			tc.change(snapshot)
			s.mustFindSnapshot(t, snapshot)
			got := s.restoreSource
			if !got.Wanted || got.Reason != tc.reason || !strings.Contains(got.Obstacle, tc.word) || (got.Obstacle == "") != (tc.reason == "") {
				t.Errorf("got %+v", got)
			}
			if (s.Restore != nil) != (tc.reason == "") {
				t.Errorf("the restore is %+v", s.Restore)
			}
		})
	}
}

func TestRestoreCarriesSnapshotDetails(t *testing.T) {
	s := restoringState()
	s.mustFindSnapshot(t, nightlySnapshot())
	r := s.Restore
	if task.URI(r.Source) != "pvc://backups/db/nightly.db.zst" || r.Artifact.Checksum != "sha256:ab" || r.Snapshot != "nightly" ||
		r.RevisionBump != defaultRevisionBump {
		t.Errorf("got %+v", r)
	}
	s = restoringState()
	s.Cluster.Spec.Bootstrap.Restore = &v1alpha2.RestoreSpec{
		Source:       &v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Bucket: "b", Key: "k"}},
		RevisionBump: new(int64),
	}
	s.mustFindSnapshot(t)
	if r := s.Restore; task.URI(r.Source) != "s3://b/k" || r.Artifact != nil || r.RevisionBump != 0 || s.restoreSource.Obstacle != "" {
		t.Errorf("got %+v", r)
	}
}

func TestSnapshotIsLookedUpOnlyUntilTheFirstMemberExists(t *testing.T) {
	s := restoringState()
	s.mustFindSnapshot(t)
	got := s.restoreSource
	if got.Reason != v1alpha2.ReasonRestoring || s.Restore != nil || !strings.Contains(got.Obstacle, "does not exist") {
		t.Errorf("the snapshot is missing: %+v", got)
	}
	s = restoringState()
	s.Members = []*Member{{Object: &v1alpha2.EtcdMember{}}}
	s.mustFindSnapshot(t)
	if s.restoreSource.Obstacle != "" || !s.restoreSource.Wanted {
		t.Errorf("a member exists: %+v", s.restoreSource)
	}
	s = restoringState()
	s.Cluster.Status.ClusterID = "c1"
	s.mustFindSnapshot(t, nightlySnapshot())
	if s.restoreSource.Obstacle != "" || s.Restore != nil {
		t.Errorf("the cluster has formed: %+v, %+v", s.restoreSource, s.Restore)
	}
	s = restoringState()
	s.Cluster.Spec.Bootstrap = nil
	s.mustFindSnapshot(t)
	if s.restoreSource.Wanted {
		t.Error("a restore is reported although the spec asks for none")
	}
}

// A member that was restored from a PersistentVolumeClaim still mounts that claim. Only a new Pod releases it.
func TestMemberRestartsToReleaseSnapshotVolume(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*State, *v1alpha2.EtcdMember)
		want   bool
	}{
		"after the cluster has formed":      {func(*State, *v1alpha2.EtcdMember) {}, true},
		"not before the cluster has formed": {func(s *State, _ *v1alpha2.EtcdMember) { s.Cluster.Status.ClusterID = "" }, false},
		"not in memory, where a restart deletes the data": {func(_ *State, m *v1alpha2.EtcdMember) {
			m.Spec.Storage.Medium = v1alpha2.StorageMediumMemory
		}, false},
		"not if it mounts no snapshot volume": {func(_ *State, m *v1alpha2.EtcdMember) { m.Spec.Restore = nil }, false},
	} {
		t.Run(name, func(t *testing.T) {
			s, m := restoringState(), &v1alpha2.EtcdMember{Namespace: "n", Name: "c-a"}
			s.Cluster.Status.ClusterID = "c1"
			m.Spec.Bootstrap = true
			m.Spec.Restore = &v1alpha2.MemberRestore{Source: v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "backups"}}}
			tc.change(s, m)
			member := &Member{Object: m, Pod: resource.Pod(m, resource.PodIntent{MayFormCluster: true})}
			if pending := observeMember(s, member).RestartChanges; strings.Contains(pending, "snapshot volume") != tc.want {
				t.Errorf("it needs a restart for %q", pending)
			}
			m.Spec.Start++ // asks for a new Pod
			if pending := observeMember(s, member).RestartChanges; strings.Contains(pending, "snapshot volume") {
				t.Errorf("it needs a restart for %q although its Pod is about to be replaced", pending)
			}
		})
	}
}

func TestOnlyTheDefaultBumpGetsAFloorFromTheClock(t *testing.T) {
	floor, taken := revision.Floor(noon), noon.Add(-time.Minute)
	recent := nightlySnapshot() // of a cluster that is not below the floor
	recent.Name, recent.CreationTimestamp, recent.Status.Artifact.Revision = "recent", metav1.NewTime(taken), revision.Floor(taken)
	restored := recent.DeepCopy() // of a cluster that was just restored
	restored.Name, restored.Status.Artifact.Revision = "restored", revision.Floor(taken.Add(-time.Minute))
	nightly := &corev1.LocalObjectReference{Name: "nightly"}
	for spec, want := range map[*v1alpha2.RestoreSpec]int64{
		{SnapshotRef: &corev1.LocalObjectReference{Name: "restored"}}: floor,
		{SnapshotRef: nightly}: floor,
		{SnapshotRef: nightly, RevisionBump: new(int64(defaultRevisionBump))}: floor,
		{SnapshotRef: nightly, RevisionBump: new(int64(0))}:                   0,
		{SnapshotRef: nightly, RevisionBump: new(int64(5))}:                   0,
		{SnapshotRef: &corev1.LocalObjectReference{Name: "recent"}}:           floor + defaultRevisionBump,
		{Upload: &v1alpha2.SnapshotUpload{}}:                                  floor,
		{Source: &recent.Spec.Destination}:                                    floor,
	} {
		s := restoringState()
		s.Cluster.Spec.Bootstrap.Restore = spec
		if s.mustFindSnapshot(t, nightlySnapshot(), recent, restored); s.Restore.MinRevision != want {
			t.Errorf("got %+v, want the minimum %d", s.Restore, want)
		}
	}
}
