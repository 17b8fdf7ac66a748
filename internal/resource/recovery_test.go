package resource

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/storage"
)

func TestManagedFieldsShowWhenARecoveryWasRequested(t *testing.T) {
	const object = `{"spec": {"recovery": {"token": "t"}}, "metadata": {"managedFields": [
		{"manager": "helm", "time": "2026-01-01T00:00:00Z", "fieldsV1": {"f:spec": {"f:replicas": {}}}},
		{"manager": "kubectl-etcd", "time": "2026-01-03T00:00:00Z", "fieldsV1": {"f:spec": {"f:recovery": {".": {}, "f:token": {}}}}},
		{"manager": "etcd-operator", "time": "2026-01-02T00:00:00Z", "subresource": "status",
			"fieldsV1": {"f:status": {"f:quorumLoss": {"f:token": {}}}}}]}}`
	asked := time.Date(2026, 1, 3, 0, 0, 0, 0, time.UTC)
	c := &v1alpha2.EtcdCluster{}
	if err := json.Unmarshal([]byte(object), c); err != nil {
		t.Fatal(err)
	}
	if at := intent.RecoveryRequestTime(c, asked.Add(time.Hour)); !at.Equal(asked) {
		t.Errorf("got %v, want %v", at, asked)
	}
}

func TestSnapshotsWithDiscardedWritesAreNoAncestors(t *testing.T) {
	origin := &v1alpha2.RecoveryData{Kind: v1alpha2.DataInSnapshot, ClusterID: "old", Revision: 50}
	for _, last := range []*v1alpha2.RecoveryStatus{
		{Phase: v1alpha2.RecoveryComplete, Data: origin},
		{Phase: v1alpha2.RecoveryFailed, Origin: origin, Data: &v1alpha2.RecoveryData{ClusterID: "other", Revision: 50}},
	} {
		c, s := &v1alpha2.EtcdCluster{}, &v1alpha2.EtcdSnapshot{}
		c.Status.ClusterID, c.Status.Recovery, s.Status.CompletedAt = "new", last, &metav1.Time{}
		for _, tc := range []struct {
			id       string
			revision int64
			want     bool
		}{{"new", 900, true}, {"old", 50, true}, {"old", 51, false}, {"other", 1, false}} {
			if s.Status.Artifact = (&v1alpha2.SnapshotArtifact{ClusterID: tc.id, Revision: tc.revision}); intent.IsAncestor(c, s) != tc.want {
				t.Errorf("phase %s: wrong result for %+v", last.Phase, tc)
			}
		}
	}
}

func TestRecoveryDataWithoutAKindIsCompleted(t *testing.T) {
	named := v1alpha2.RecoverySpec{Volumes: []string{"data-b"}}
	for name, tc := range map[string]struct {
		phase   v1alpha2.RecoveryPhase
		request v1alpha2.RecoverySpec
		kind    v1alpha2.RecoveryDataKind
		want    *v1alpha2.RecoveryData
	}{
		"the newest source":        {phase: v1alpha2.RecoveryStopping, want: &v1alpha2.RecoveryData{Name: "a", ClusterID: "old"}},
		"not the requested source": {phase: v1alpha2.RecoveryStopping, request: named},
		"the source that was used": {phase: v1alpha2.RecoveryComplete, request: named, want: &v1alpha2.RecoveryData{Name: "a", ClusterID: "old"}},
		"with a kind": {
			phase: v1alpha2.RecoveryStopping, request: named, kind: v1alpha2.DataInSnapshot,
			want: &v1alpha2.RecoveryData{Name: "a", Kind: v1alpha2.DataInSnapshot},
		},
	} {
		r := &v1alpha2.RecoveryStatus{Phase: tc.phase, Request: tc.request, PreviousClusterID: "old"}
		r.Data = &v1alpha2.RecoveryData{Name: "a", Kind: tc.kind}
		if got := intent.RecoveryDataOf(r); !reflect.DeepEqual(got, tc.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, tc.want)
		}
	}
}

func TestAVolumeThatIsTakenOverKeepsItsPreviousData(t *testing.T) {
	aside := func(name, token, at string) corev1.PersistentVolumeClaim {
		return corev1.PersistentVolumeClaim{
			Name: name, Labels: map[string]string{v1alpha2.LabelSetAside: v1alpha2.SetAsideRecovered},
			Annotations: map[string]string{
				v1alpha2.AnnotationSetAsideAt: at, v1alpha2.AnnotationClusterToken: token, v1alpha2.AnnotationMemberID: "a1",
			}}
	}
	pvcs := []corev1.PersistentVolumeClaim{
		aside("a", "second", "2026-01-02T00:00:00Z"), aside("b", "second", "2026-01-02T00:00:05Z"), aside("c", "first", "2026-01-01T00:00:00Z"),
	}
	m, shared := &v1alpha2.EtcdMember{}, &pvcs[0]
	m.Name, m.Spec.Subdirectory = "n", storage.Subdirectory(4)
	storage.SetUnusedData(shared, []storage.UnusedData{{Directory: storage.SharedDirectory(4)}})
	ReassignPVC(m, shared)
	if unused := storage.UnusedDataOf(shared); len(unused) != 1 || storage.DirectoryOf(shared) != "member-4/data" ||
		storage.IsSetAside(shared) {
		t.Errorf("got %+v", shared.ObjectMeta)
	}
	if names, _ := storage.PreviousData(pvcs); !slices.Equal(names, []string{"a/data", "b"}) {
		t.Errorf("the previous data is %v", names)
	}
	if storage.SetUnusedData(shared, []storage.UnusedData{{Directory: "member-4/data/"}}); len(storage.UnusedDataOf(shared)) > 0 {
		t.Error("the data of the member counts as unused")
	}
}
