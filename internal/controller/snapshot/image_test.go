package snapshot

import (
	"maps"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcdversion"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/backup"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestAVerificationPrefersAListedPatchAndFollowsTheList(t *testing.T) {
	s := &snapshotState{snapshot: worldWithStoredSnapshot(t, nil).snapshot()}
	var previous map[string]bool
	for want, images := range map[string]etcdversion.Images{
		"same:v3.6.16":  {"3.6.16": "same:v3.6.16", "3.6.17": "newer:v3.6.17"},
		"newer:v3.6.17": {"3.6.17": "newer:v3.6.17"},
		"etcd:v3.6.16":  {"3.7.4": "other:v3.7.4"},
	} {
		r := &Reconciler{EtcdRepository: "etcd", EtcdImages: images}
		job, err := r.buildJob(s, backup.RunAgent{Kind: backup.AgentKind(task.Verify)})
		kubetest.Must(t, err)
		if got := job.Spec.Template.Spec.Containers[0].Image; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		if maps.Equal(previous, resource.JobDependencies(job)) {
			t.Errorf("a waiting Job is not replaced for %s", want)
		}
		previous = resource.JobDependencies(job)
	}
}

func TestAVerificationUsesTheCheckedImageOfItsCluster(t *testing.T) {
	const checked = "checked:v3.6.16"
	s := &snapshotState{snapshot: worldWithStoredSnapshot(t, nil).snapshot()}
	s.prerequisites.cluster = &v1alpha2.EtcdCluster{Status: v1alpha2.EtcdClusterStatus{Image: checked}}
	r := &Reconciler{EtcdImages: etcdversion.Images{"3.6.16": "wrong:v3.6.16"}}
	job, err := r.buildJob(s, backup.RunAgent{Kind: backup.AgentKind(task.Verify)})
	kubetest.Must(t, err)
	if got := job.Spec.Template.Spec.Containers[0].Image; got != checked {
		t.Errorf("got %s, want %s", got, checked)
	}
}
