package intent

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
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
	if at := RecoveryRequestTime(c, asked.Add(time.Hour)); !at.Equal(asked) {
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
			if s.Status.Artifact = (&v1alpha2.SnapshotArtifact{ClusterID: tc.id, Revision: tc.revision}); IsAncestor(c, s) != tc.want {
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
		if got := RecoveryDataOf(r); !reflect.DeepEqual(got, tc.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, tc.want)
		}
	}
}
