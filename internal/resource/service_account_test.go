package resource_test

import (
	"cmp"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestPodsUseTheServiceAccountOfTheirStoreOrElseOfTheirCluster(t *testing.T) {
	c := recoveringCluster()
	c.Spec.ServiceAccountName = "etcd"
	secret := &corev1.LocalObjectReference{Name: "store"}
	for _, at := range []v1alpha2.SnapshotLocation{
		{S3: &v1alpha2.S3Location{}},
		{S3: &v1alpha2.S3Location{CredentialsSecretRef: secret}},
		{S3: &v1alpha2.S3Location{ServiceAccountName: "backup"}},
		{Azure: &v1alpha2.AzureLocation{CredentialsSecretRef: secret}},
		{GCS: &v1alpha2.GCSLocation{WorkloadIdentity: &v1alpha2.GoogleIdentity{ServiceAccountName: "backup"}}},
	} {
		snapshot := storedInS3()
		snapshot.Spec.Destination = at
		schedule := &v1alpha2.EtcdSnapshotSchedule{}
		schedule.Spec.Destination = at
		in := resource.AgentIntent{Kind: task.Save, Members: &c.Spec}
		m := resource.Member(c, resource.MemberIntent{Ordinal: 1, InitialMember: true, Restore: &v1alpha2.MemberRestore{Source: at}})
		for name, pod := range map[string]corev1.PodSpec{
			"snapshot":  agentJob(t, snapshot, in).Spec.Template.Spec,
			"archiver":  resource.Archiver(schedule, c, in).Spec,
			"pruner":    resource.Pruner(schedule, c, task.ArchiveSettings{}, in).Spec,
			"detector":  resource.SplitBrainDetector(c, at, in).Spec,
			"restore":   resource.Pod(m, resource.PodIntent{Grant: memberpod.GrantEmpty, MayFormCluster: true}).Spec,
			"successor": resource.SuccessorPod(c, resource.SuccessorPlan{Member: m.Spec}, resource.SuccessorIntent{}).Spec,
		} {
			want := cmp.Or(task.ServiceAccountOf(at), "etcd")
			if pod.ServiceAccountName != want || *pod.AutomountServiceAccountToken {
				t.Errorf("%s, %s: runs as %q, want %s without a token", task.URI(at), name, pod.ServiceAccountName, want)
			}
		}
	}
}

func TestBackupsKeepTheirServiceAccountWhileTheNewOneIsRefused(t *testing.T) {
	c := plainCluster()
	c.Spec.ServiceAccountName = "old"
	c.Status.Template = new(intent.Template(c))
	c.Spec.ServiceAccountName = "new"
	schedule := &v1alpha2.EtcdSnapshotSchedule{}
	schedule.Spec.Destination.S3 = &v1alpha2.S3Location{}
	for result, want := range map[v1alpha2.RehearsalResult]string{v1alpha2.RehearsalPrevented: "old", v1alpha2.RehearsalPassed: "new"} {
		c.Status.Rollout = &v1alpha2.RolloutStatus{Rehearsal: &v1alpha2.RehearsalStatus{Result: result}}
		if got := resource.Archiver(schedule, c, resource.AgentIntent{}).Spec.ServiceAccountName; got != want {
			t.Errorf("the startup check is %s, and the archiver runs as %s", result, got)
		}
	}
}
