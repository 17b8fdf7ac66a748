package resource_test

import (
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// storedInS3 returns an EtcdSnapshot whose destination is a bucket.
func storedInS3() *v1alpha2.EtcdSnapshot {
	return &v1alpha2.EtcdSnapshot{
		Namespace: "prod", Name: "nightly", UID: "snapshot-uid",
		Spec: v1alpha2.EtcdSnapshotSpec{
			ClusterRef: corev1.LocalObjectReference{Name: "db"}, Compression: v1alpha2.CompressionZstd,
			Destination: v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{
				Endpoint: "https://s3.example.org", Bucket: "backup", Key: "db", Region: "eu", ServiceAccountName: "backup",
				CredentialsSecretRef: &corev1.LocalObjectReference{Name: "store"}, CASecretRef: &corev1.LocalObjectReference{Name: "store-ca"},
			}},
		},
	}
}

func storedOnVolume() *v1alpha2.EtcdSnapshot {
	s := storedInS3()
	s.Spec.Destination = v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "disk", SubPath: "db"}}
	s.Status.Artifact = &v1alpha2.SnapshotArtifact{URI: "pvc://disk/db/nightly.db.zst", SizeBytes: 20480, Checksum: "sha256:abc", Revision: 7}
	return s
}

// saveIntent returns the input for a Job that saves a snapshot. Some of its additional labels collide with those of the operator.
func saveIntent() resource.AgentIntent {
	return resource.AgentIntent{
		Kind: task.Save, Number: 1, Deadline: 3600, OperatorImage: "operator:dev",
		Members: &v1alpha2.EtcdClusterSpec{
			ImagePullSecrets: []corev1.LocalObjectReference{{Name: "registry"}},
			AdditionalMetadata: &v1alpha2.AdditionalMetadata{
				Labels: map[string]string{
					"team": "storage", v1alpha2.LabelCluster: "db", v1alpha2.LabelClusterUID: "stolen", "app.kubernetes.io/name": "etcd",
				},
				Annotations: map[string]string{"contact": "storage@example.org"},
			},
		},
		Source: resource.AgentSource{
			Endpoints: []task.Endpoint{{Member: "db-a", URL: "https://db-a.db.prod.svc:2379"}},
			Trust:     "db-client-trust-c1", Client: "db-operator-tls", Root: "db-operator-root", PasswordKey: "password",
		},
	}
}

func verificationIntent() resource.AgentIntent {
	return resource.AgentIntent{
		Kind: task.Verify, Number: 1, Request: "2026-01-02T12:00:00Z", Deadline: 3600, OperatorImage: "operator:dev",
		EtcdRepository: "registry.example/etcd", EtcdVersion: "3.6.16",
	}
}

// agentJob returns the Job of an agent: the process that saves, verifies or deletes a snapshot.
func agentJob(t *testing.T, s *v1alpha2.EtcdSnapshot, in resource.AgentIntent) *batchv1.Job {
	t.Helper()
	job, err := resource.AgentJob(s, in)
	if err != nil {
		t.Fatal(err)
	}
	return job
}

func TestLongSnapshotNamesGiveDistinctJobNames(t *testing.T) {
	long := strings.Repeat("long.", 40)
	names := map[string]string{}
	for _, snapshot := range []string{"now", long + "a", long + "b", strings.Repeat("x", 53) + ".-" + strings.Repeat("y", 60)} {
		for _, kind := range []task.Kind{task.Save, task.Delete, task.Verify} {
			for _, number := range []int{1, 100} {
				name := resource.AgentJobName(snapshot, kind, number, "request")
				if other, exists := names[name]; exists {
					t.Errorf("%s is the Job name for both %s and %s", name, snapshot, other)
				}
				names[name] = snapshot
				if wrong := append(validation.IsDNS1123Subdomain(name), validation.IsValidLabelValue(name)...); len(name) > 63 || wrong != nil {
					t.Errorf("%s (%d): %v", name, len(name), wrong)
				}
			}
		}
		if label := resource.SnapshotLabel(snapshot); validation.IsValidLabelValue(label) != nil {
			t.Errorf("%s is not a valid label value", label)
		}
	}
}

func TestKarpenterWaitsForASnapshotUnlessUsersSayOtherwise(t *testing.T) {
	const key = "karpenter.sh/do-not-disrupt"
	for want, given := range map[string]map[string]string{"true": nil, "false": {key: "false"}} {
		members := &v1alpha2.EtcdClusterSpec{AdditionalMetadata: &v1alpha2.AdditionalMetadata{Annotations: given}}
		job := agentJob(t, storedInS3(), resource.AgentIntent{Kind: task.Save, Members: members})
		if got := job.Spec.Template.Annotations[key]; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// An adopted snapshot has its version from the bucket, or from an annotation.
func TestASnapshotChoosesOnlyTheVersionOfItsImage(t *testing.T) {
	c := &v1alpha2.EtcdCluster{Spec: v1alpha2.EtcdClusterSpec{Version: "3.6.16"}}
	for stored, want := range map[string]string{"3.5.35": "3.5.35", "3.5.35-other@sha256:0123": "3.6.16"} {
		s := &v1alpha2.EtcdSnapshot{Status: v1alpha2.EtcdSnapshotStatus{Artifact: &v1alpha2.SnapshotArtifact{EtcdVersion: stored}}}
		if got := intent.VerificationVersion(s, c); got != want {
			t.Errorf("%s: %s", stored, got)
		}
	}
}
