package observe

import (
	"encoding/json"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/safety"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// The volume a ends at term 2 and index 9. Each case describes the volume b.
func TestNewestRetainedVolumeIsChosenOnceNoneCanChange(t *testing.T) {
	for name, tc := range map[string]struct {
		data      task.MemberData
		readInUse bool
		want      string
	}{
		"a shorter WAL":                  {task.MemberData{Term: 2, Index: 8, Revision: 4}, false, "a/data"},
		"a later term":                   {task.MemberData{Term: 3, Index: 8, Revision: 4}, false, "b/member-4/data"},
		"read before its member stopped": {task.MemberData{Term: 2, Index: 8, Revision: 4}, true, ""},
		"locked by an unknown etcd":      {task.MemberData{Term: 2, Index: 8}, false, ""},
		"larger than the quota":          {task.MemberData{Term: 3, Index: 8, Revision: 4, Bytes: 1 << 40}, false, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := restoringState()
			s.Cluster.Spec.Bootstrap.Restore = &v1alpha2.RestoreSpec{Volumes: &[]string{"a", "b"}}
			s.Cluster.Status.Recovery = &v1alpha2.RecoveryStatus{Phase: v1alpha2.RecoveryChecking}
			s.Cluster.Status.Recovery.Request.Token = intent.RecoveryToken(intent.InitialToken, s.Cluster.UID, 0)
			s.recovery.recoveryPods = []*corev1.Pod{
				finishedReader(t, resource.InspectionPodName(s.Cluster, "a", false), task.MemberData{Term: 2, Index: 9, Revision: 5}),
				finishedReader(t, resource.InspectionPodName(s.Cluster, "b", tc.readInUse), tc.data),
			}
			live := kubetest.NewClient(
				&corev1.PersistentVolumeClaim{Namespace: "n", Name: "a"},
				&corev1.PersistentVolumeClaim{Namespace: "n", Name: "b", Annotations: map[string]string{v1alpha2.AnnotationSubdirectory: "member-4"}})
			kubetest.Must(t, s.readChosenVolumes(t.Context(), live, []string{"a", "b"}))
			kubetest.Must(t, s.readRecoverySources(t.Context(), live))
			got := ""
			if r := s.Recovery(); r.Sources[1].State == model.Read {
				newest, _ := safety.NewestData(r.buildRecovery(noon))
				at := r.FindRecoverySource(newest.Name).Restore.Source.PVC
				got = at.ClaimName + "/" + at.SubPath
			}
			if got != tc.want {
				t.Errorf("the cluster starts from %q, want %q", got, tc.want)
			}
		})
	}
}

func finishedReader(t *testing.T, name string, found task.MemberData) *corev1.Pod {
	t.Helper()
	report, err := json.Marshal(task.Report{Succeeded: true, Member: &found})
	if err != nil {
		t.Fatal(err)
	}
	agent := corev1.ContainerStatus{Name: resource.AgentContainer}
	agent.State.Terminated = &corev1.ContainerStateTerminated{Message: string(report)}
	return &corev1.Pod{
		Name:   name,
		Status: corev1.PodStatus{Phase: corev1.PodSucceeded, ContainerStatuses: []corev1.ContainerStatus{agent}},
	}
}
