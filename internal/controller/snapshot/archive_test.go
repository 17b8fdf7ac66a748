package snapshot

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestBaseRecordsTheSpecAndOutlastsAFailedProof(t *testing.T) {
	w := worldWithStoredSnapshot(t, func(s *v1alpha2.EtcdSnapshot) {
		s.Annotations = map[string]string{v1alpha2.AnnotationArchiveBase: "true"}
		s.Spec.Destination = v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Endpoint: "https://s3.example.org", Bucket: "etcd"}}
	})
	if _, saving := w.taskOf("now-1"); saving.Archive == nil || !strings.Contains(string(saving.Archive.Spec), `"version"`) {
		t.Errorf("the agent that saves got %+v", saving.Archive)
	}
	s := &v1alpha2.EtcdSnapshot{}
	w.change(s, "now", func() { metav1.SetMetaDataAnnotation(&s.ObjectMeta, v1alpha2.AnnotationVerify, "r1") })
	w.settle()
	job := w.jobs()[1]
	if _, verifying := w.taskOf(job); verifying.Archive == nil {
		t.Error("the verification does not prove the archive")
	}
	w.endAgent(job, &task.Report{Succeeded: true, Proof: &task.ArchiveProof{Broken: true, Message: "a segment is missing"}})
	w.settle()
	if v := w.snapshot().Status.Verification; v.Outcome != v1alpha2.VerificationVerified || v.Proof.Outcome != v1alpha2.VerificationFailed {
		t.Errorf("the verification is %+v, and the proof %+v", v, v.Proof)
	}
}

func TestASnapshotByHandIsABaseBesideAnArchive(t *testing.T) {
	at := func(host string) v1alpha2.SnapshotLocation {
		return v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Endpoint: "https://" + host, Bucket: "etcd"}}
	}
	for host, isBase := range map[string]bool{"s3.example.org:443": true, "other.example.org": false, "s3.example.org": false} {
		w := newWorld(t, func(s *v1alpha2.EtcdSnapshot) { s.Spec.Destination = at("s3.example.org") })
		schedule := &v1alpha2.EtcdSnapshotSchedule{Namespace: w.snapshot().Namespace, Name: "nightly"}
		schedule.Spec.ClusterRef, schedule.Spec.Destination = w.snapshot().Spec.ClusterRef, at(host)
		schedule.Spec.Continuous = &v1alpha2.ContinuousBackup{}
		schedule.Spec.Suspend = host == "s3.example.org"
		kubetest.Must(t, w.store.Create(t.Context(), schedule))
		w.settle()
		if _, saving := w.taskOf("now-1"); (saving.Archive != nil) != isBase {
			t.Errorf("beside a schedule at %s, the agent got %+v", host, saving.Archive)
		}
	}
}
