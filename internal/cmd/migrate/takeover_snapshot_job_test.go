package migrate

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// A service mesh adds a proxy to the Pod, so the Job never ends.
func TestBackupEndsAlthoughAProxyStillRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		message, err := task.Report{Succeeded: true}.Encode()
		if err != nil {
			t.Fatal(err)
		}
		job := &batchv1.Job{Name: "save", Status: batchv1.JobStatus{Active: 1}}
		pod := &corev1.Pod{Name: "save-x", Labels: map[string]string{batchv1.JobNameLabel: "save"}}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{
			{Name: resource.AgentContainer, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Message: string(message)}}},
			{Name: "proxy", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
		}
		ctx, end := context.WithTimeout(t.Context(), time.Minute)
		defer end()
		c := &command{api: apiClient{Client: kubetest.NewClient(job, pod)}}
		if report, err := c.awaitReport(ctx, job); err != nil || !report.Succeeded {
			t.Errorf("got %+v, %v", report, err)
		}
	})
}

func TestBackupRunsLikeAMemberButIsNotSelectedAsOne(t *testing.T) {
	w := newWorld(t, nil)
	w.etcd.change = func(s *etcd.Status) { s.DBSize = 1 << 30 }
	s := w.plan().source
	set, dedicated := &s.StatefulSet.Spec, corev1.Toleration{Key: "dedicated", Operator: corev1.TolerationOpExists}
	set.Template.Spec.Tolerations = []corev1.Toleration{dedicated}
	set.Selector.MatchLabels, set.Template.Labels = map[string]string{"app": "etcd"}, map[string]string{"app": "etcd", "team": "shop"}
	job, err := agentJob(s, v1alpha2.SnapshotLocation{PVC: &v1alpha2.PVCLocation{ClaimName: "backups"}}, "save", "operator:dev", nil)
	kubetest.Must(t, err)
	pod := job.Spec.Template
	if !slices.Contains(pod.Spec.Tolerations, dedicated) || pod.Labels["team"] != "shop" || pod.Labels["app"] != "" {
		t.Errorf("the Pod has the labels %v and tolerates %v", pod.Labels, pod.Spec.Tolerations)
	}
	if room := pod.Spec.Containers[0].Resources.Requests.StorageEphemeral(); room.Value() <= 1<<30 {
		t.Errorf("the Pod requests %s of its node's disk", room)
	}
}
