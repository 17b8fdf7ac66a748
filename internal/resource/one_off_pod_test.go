package resource_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	podresource "k8s.io/component-helpers/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

const databaseBytes = 4 << 30

var memberData = resource.RestoreMemberData("data-db-a", "data")

func recoveringCluster() *v1alpha2.EtcdCluster {
	c := placedCluster()
	c.Spec.Storage = plainCluster().Spec.Storage
	c.Status.Recovery = &v1alpha2.RecoveryStatus{
		Phase: v1alpha2.RecoveryChecking, Request: v1alpha2.RecoverySpec{Token: "token"}, Successor: &v1alpha2.RecoverySuccessor{Ordinal: 4},
	}
	return c
}

func successorPod(c *v1alpha2.EtcdCluster, in resource.PodIntent) *corev1.Pod {
	spec := resource.SuccessorMember(c, nil).Spec
	spec.Restore = memberData.DeepCopy()
	spec.Restore.Prepared, in.MayFormCluster = true, false
	return resource.SuccessorPod(c, resource.SuccessorPlan{Member: spec},
		resource.SuccessorIntent{PodIntent: in, Bytes: databaseBytes, CopyBytes: databaseBytes})
}

// helperPods returns each kind of Pod that the operator creates beside the members of a placedCluster. The platform chooses the user IDs.
func helperPods(t *testing.T) map[string]*corev1.Pod { return helperPodsOf(t, recoveringCluster()) }

func helperPodsOf(t *testing.T, c *v1alpha2.EtcdCluster) map[string]*corev1.Pod {
	idle := c.DeepCopy()
	idle.Status.Recovery = nil
	in := resource.AgentIntent{PlatformUserIDs: true}
	all := map[string]*corev1.Pod{
		"startup check":        resource.StartupCheck(c, resource.StartupCheckIntent{PlatformUserIDs: true}),
		"reader":               resource.Reader(idle, "db-read", memberData, in),
		"sender of a volume":   resource.Reader(c, "db-read", memberData, in),
		"sender of a snapshot": resource.Reader(c, "db-read", &v1alpha2.MemberRestore{Source: storedOnVolume().Spec.Destination}, in),
		"sweeper":              resource.Sweeper(c, "data-db-a", "data", in),
		"successor":            successorPod(c, resource.PodIntent{PlatformUserIDs: true}),
	}
	in.Members, in.Source.DatabaseBytes = &c.Spec, databaseBytes
	for place, s := range map[string]*v1alpha2.EtcdSnapshot{" in S3": storedInS3(), " on a volume": storedOnVolume()} {
		s.Spec.Resources, s.Status.Artifact = corev1.ResourceRequirements{}, &v1alpha2.SnapshotArtifact{SizeBytes: databaseBytes}
		for _, in.Kind = range []task.Kind{task.Save, task.Verify, task.Delete} {
			template := agentJob(t, s, in).Spec.Template
			all[string(in.Kind)+place] = &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
		}
	}
	return all
}

func TestAllHelperPodsInheritThePlacementAndSettingsOfMembers(t *testing.T) {
	members := placedCluster().Spec
	required := members.Affinity.NodeAffinity
	preferred := &corev1.NodeAffinity{PreferredDuringSchedulingIgnoredDuringExecution: []corev1.PreferredSchedulingTerm{
		{Weight: 100, Preference: required.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms[0]},
	}}
	isUnlimited := func(c corev1.Container) bool { return c.Resources.Limits.Memory().IsZero() }
	for name, pod := range helperPods(t) {
		spec, nodes := pod.Spec, required
		if resource.HoldsSource(pod) { // that volume may be on any node
			nodes = preferred
		}
		for setting, has := range map[string]bool{
			"node affinity": spec.Affinity != nil && reflect.DeepEqual(spec.Affinity.NodeAffinity, nodes),
			"tolerations":   slices.Contains(spec.Tolerations, members.Tolerations[0]),
			"priority":      spec.PriorityClassName == members.PriorityClassName,
			"pull Secrets":  slices.Equal(spec.ImagePullSecrets, members.ImagePullSecrets),
			"labels":        pod.Labels["team"] == "storage",
			"annotations":   pod.Annotations["contact"] == "storage@example.org",
			"limits":        !slices.ContainsFunc(slices.Concat(spec.InitContainers, spec.Containers), isUnlimited),
			"user IDs":      spec.SecurityContext.RunAsUser == nil && *spec.SecurityContext.RunAsNonRoot,
		} {
			if !has {
				t.Errorf("%s lacks the %s of the members", name, setting)
			}
		}
	}
}

// Some platforms evict a Pod that uses more of its node's disk than it has requested.
func TestReadersRunWhereTheRecordedOrTheWantedSettingsLetThem(t *testing.T) {
	c := recoveringCluster()
	recorded := c.Spec.DeepCopy()
	c.Status.Template = new(resource.Template(c))
	c.Spec.Tolerations = []corev1.Toleration{{Key: "other"}}
	c.Spec.ImagePullSecrets = []corev1.LocalObjectReference{{Name: "other"}}
	c.Spec.SchedulerName = "mistyped"
	spec := resource.Reader(c, "db-read", memberData, resource.AgentIntent{}).Spec
	for _, wanted := range []*v1alpha2.EtcdClusterSpec{recorded, &c.Spec} {
		if !slices.Contains(spec.Tolerations, wanted.Tolerations[0]) || !slices.Contains(spec.ImagePullSecrets, wanted.ImagePullSecrets[0]) {
			t.Errorf("the reader has only %v and %v", spec.Tolerations, spec.ImagePullSecrets)
		}
	}
	if spec.SchedulerName != "" {
		t.Errorf("the reader waits for the scheduler %s", spec.SchedulerName)
	}
}

func TestArchiversDoWithoutSettingsThatWereRolledBack(t *testing.T) {
	c := placedCluster()
	c.Status.Template = new(resource.Template(c))
	c.Spec.PriorityClassName = "refused"
	c.Status.Rollout = &v1alpha2.RolloutStatus{Failed: &v1alpha2.FailedRollout{Template: resource.TemplateHash(resource.Template(c))}}
	schedule := &v1alpha2.EtcdSnapshotSchedule{}
	schedule.Spec.Destination = storedInS3().Spec.Destination
	if got := resource.Archiver(schedule, c, resource.AgentIntent{}).Spec.PriorityClassName; got != c.Status.Template.PriorityClassName {
		t.Errorf("the archiver has the priority %s", got)
	}
}

func TestHelperPodsRequestRoomForTheDataInAnEmptyDir(t *testing.T) {
	for name, pod := range helperPods(t) {
		hasEmptyDir := slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.EmptyDir != nil })
		keepsData := hasEmptyDir && !resource.IsStartupCheck(pod) && pod.Labels[v1alpha2.LabelSnapshotTask] != string(task.Delete)
		requests := podresource.PodRequests(pod, podresource.PodResourcesOptions{})
		if room := requests.StorageEphemeral(); keepsData != (room.Value() > databaseBytes) {
			t.Errorf("%s requests %s; it keeps data on its node: %t", name, room, keepsData)
		}
	}
}

func TestASuccessorDeletesOnlyUsersThatTheSpecHasDropped(t *testing.T) {
	c := recoveringCluster()
	c.Spec.Auth = &v1alpha2.AuthSpec{Enabled: true, Users: []v1alpha2.AuthUser{{Name: "kept"}}}
	c.Status.AuthHistory = &v1alpha2.AuthHistory{Users: []string{"dropped", "kept"}}
	pod := successorPod(c, resource.PodIntent{})
	fetch := slices.IndexFunc(pod.Spec.InitContainers, func(c corev1.Container) bool { return c.Name == resource.FetchContainer })
	if args := strings.Join(pod.Spec.InitContainers[fetch].Args, " "); !strings.Contains(args, `"removedUsers":["dropped"]`) {
		t.Errorf("got %s", args)
	}
}
