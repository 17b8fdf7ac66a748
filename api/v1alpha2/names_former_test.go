package v1alpha2_test

import (
	"os"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// TestProgramsForVersion05Compile uses the API as programs for version 0.5 of the operator do: with the former names of types
// and constants.
func TestProgramsForVersion05Compile(t *testing.T) {
	var mode v1alpha2.AutoCompactionMode = v1alpha2.AutoCompactionModePeriodic //nolint:staticcheck // with its type, as programs have it
	cluster := v1alpha2.EtcdCluster{
		Spec:   v1alpha2.EtcdClusterSpec{Options: &v1alpha2.EtcdOptions{AutoCompactionMode: mode}},
		Status: v1alpha2.EtcdClusterStatus{ReadyMembers: 3, Observed: &v1alpha2.ObservedClusterSpec{Replicas: 3, Version: "3.6.11"}},
	}
	if cluster.Spec.Options.AutoCompactionMode == v1alpha2.AutoCompactionModeRevision ||
		cluster.Status.ReadyMembers != cluster.Status.Observed.Replicas {
		t.Errorf("the cluster is %+v", cluster)
	}

	snapshot := v1alpha2.EtcdSnapshot{
		Spec: v1alpha2.EtcdSnapshotSpec{
			ClusterRef:  corev1.LocalObjectReference{Name: "demo"},
			Destination: v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCSnapshotLocation{ClaimName: "backups", SubPath: "demo"}},
		},
		Status: v1alpha2.EtcdSnapshotStatus{
			Phase:      v1alpha2.EtcdSnapshotStatusPhaseComplete,
			Conditions: []metav1.Condition{{Type: v1alpha2.SnapshotReady, Status: metav1.ConditionTrue}},
		},
	}
	if s3 := (&v1alpha2.S3SnapshotLocation{Endpoint: "https://s3.example.com", Bucket: "backups"}); snapshot.Spec.Destination.S3 == s3 {
		t.Errorf("the snapshot is in %v", s3)
	}
	for _, running := range []v1alpha2.EtcdSnapshotStatusPhase{
		v1alpha2.EtcdSnapshotStatusPhasePending, v1alpha2.EtcdSnapshotStatusPhaseStarted, v1alpha2.EtcdSnapshotStatusPhaseFailed,
	} {
		if snapshot.Status.Phase == running || !meta.IsStatusConditionTrue(snapshot.Status.Conditions, "Ready") {
			t.Errorf("the snapshot is %+v", snapshot.Status)
		}
	}

	member := v1alpha2.EtcdMember{}
	for _, kind := range []string{v1alpha2.MemberReady, v1alpha2.MemberJoined, v1alpha2.MemberVersionDrifted} {
		if meta.FindStatusCondition(member.Status.Conditions, kind) != nil {
			t.Errorf("the member has the condition %s", kind)
		}
	}
}

// Programs for version 0.5 of the operator look for these texts in the errors of the API server.
func TestFormerMessagesAreThoseOfTheAPI(t *testing.T) {
	crd, err := os.ReadFile("../../charts/etcd-operator/templates/crds/etcdclusters.yaml")
	if err != nil {
		t.Fatal(err)
	}
	text := strings.Join(strings.Fields(string(crd)), " ")
	for _, message := range []string{v1alpha2.MsgAuthRequiresClientTLS, v1alpha2.MsgAuthRequiresCredentialsRef} {
		if !strings.Contains(text, message) {
			t.Errorf("no rule has the message %q", message)
		}
	}
	for _, message := range []string{v1alpha2.MsgAuthAddRemove, v1alpha2.MsgAuthImmutable} {
		if strings.Contains(text, message) {
			t.Errorf("a rule has the message %q", message)
		}
	}
}
