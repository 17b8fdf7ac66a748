package resource_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	podresource "k8s.io/component-helpers/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/memberpod"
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

// helperPods returns each kind of helper Pod for a placedCluster. A key begins with the name of the function that builds the Pod.
func helperPods(t *testing.T) map[string]*corev1.Pod { return helperPodsOf(t, recoveringCluster()) }

func helperPodsOf(t *testing.T, c *v1alpha2.EtcdCluster) map[string]*corev1.Pod {
	return buildHelperPods(t, c, true)
}

func buildHelperPods(t *testing.T, c *v1alpha2.EtcdCluster, platformIDs bool) map[string]*corev1.Pod {
	idle := c.DeepCopy()
	idle.Status.Recovery = nil
	in := resource.AgentIntent{PlatformUserIDs: platformIDs}
	schedule := &v1alpha2.EtcdSnapshotSchedule{}
	schedule.Spec.Destination = storedInS3().Spec.Destination
	snapshot := &v1alpha2.MemberRestore{Source: storedOnVolume().Spec.Destination}
	all := map[string]*corev1.Pod{
		"StartupCheck":                        resource.StartupCheck(c, resource.StartupCheckIntent{PlatformUserIDs: platformIDs}),
		"InspectionPod":                       resource.InspectionPod(idle, "db-read", memberData, in),
		"SenderPod":                           resource.SenderPod(idle, "db-send", memberData, in),
		"InspectionPod that sends a volume":   resource.InspectionPod(c, "db-read", memberData, in),
		"InspectionPod that sends a snapshot": resource.InspectionPod(c, "db-read", snapshot, in),
		"CleanupPod":                          resource.CleanupPod(c, "data-db-a", "data", in),
		"SuccessorPod":                        successorPod(c, resource.PodIntent{PlatformUserIDs: platformIDs}),
		"Archiver":                            resource.Archiver(schedule, c, in),
		"Pruner":                              resource.Pruner(schedule, c, task.ArchiveSettings{}, in),
		"FinalRevisionPod":                    resource.FinalRevisionPod(schedule, c, member(c), in),
		"SplitBrainDetector":                  resource.SplitBrainDetector(c, schedule.Spec.Destination, in),
	}
	in.Members, in.Source.DatabaseBytes = &c.Spec, databaseBytes
	for store, s := range map[string]*v1alpha2.EtcdSnapshot{" in S3": storedInS3(), " on a volume": storedOnVolume()} {
		s.Spec.Resources, s.Status.Artifact = corev1.ResourceRequirements{}, &v1alpha2.SnapshotArtifact{SizeBytes: databaseBytes}
		for _, kind := range []task.Kind{task.Save, task.Verify, task.Delete} {
			in.Kind = kind
			template := agentJob(t, s, in).Spec.Template
			all["AgentJob to "+string(kind)+store] = &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
		}
	}
	return all
}

func TestHelperPodsHasEveryBuilder(t *testing.T) {
	listed := map[string]bool{"Pod": true} // builds the member Pod
	for name := range helperPods(t) {
		listed[strings.Fields(name)[0]] = true
	}
	paths, _ := filepath.Glob("*.go")
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, declaration := range file.Decls {
			f, isFunc := declaration.(*ast.FuncDecl)
			if !isFunc || !f.Name.IsExported() || !hasPodOrJob(f.Type.Results) || hasPodOrJob(f.Type.Params) {
				continue
			}
			if !listed[f.Name.Name] {
				t.Errorf("%s builds a Pod, but buildHelperPods does not list it", f.Name)
			}
			delete(listed, f.Name.Name)
		}
	}
	if len(listed) > 0 {
		t.Errorf("buildHelperPods lists unknown builders: %v", slices.Sorted(maps.Keys(listed)))
	}
}

func hasPodOrJob(fields *ast.FieldList) bool {
	return fields != nil && slices.ContainsFunc(fields.List, func(f *ast.Field) bool {
		return slices.Contains([]string{"*corev1.Pod", "*batchv1.Job"}, types.ExprString(f.Type))
	})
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
		if resource.MountsSnapshotPVC(pod) { // that volume may be on any node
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

func TestReadersRunWhereTheRecordedOrTheWantedSettingsLetThem(t *testing.T) {
	c := recoveringCluster()
	recorded := c.Spec.DeepCopy()
	c.Status.Template = new(intent.Template(c))
	c.Spec.Tolerations = []corev1.Toleration{{Key: "other"}}
	c.Spec.ImagePullSecrets = []corev1.LocalObjectReference{{Name: "other"}}
	c.Spec.SchedulerName = "mistyped"
	spec := resource.InspectionPod(c, "db-read", memberData, resource.AgentIntent{}).Spec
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
	c.Status.Template = new(intent.Template(c))
	c.Spec.PriorityClassName = "refused"
	c.Status.Rollout = &v1alpha2.RolloutStatus{Failed: &v1alpha2.FailedRollout{Template: intent.TemplateHash(intent.Template(c))}}
	schedule := &v1alpha2.EtcdSnapshotSchedule{}
	schedule.Spec.Destination = storedInS3().Spec.Destination
	if got := resource.Archiver(schedule, c, resource.AgentIntent{}).Spec.PriorityClassName; got != c.Status.Template.PriorityClassName {
		t.Errorf("the archiver has the priority %s", got)
	}
}

// Some platforms evict a Pod that uses more of its node's disk than it has requested.
func TestHelperPodsRequestSpaceForTheDataInAnEmptyDir(t *testing.T) {
	for name, pod := range helperPods(t) {
		if resource.IsArchiver(pod) || resource.IsPruner(pod) {
			continue // they never store a database
		}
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
	fetch := slices.IndexFunc(pod.Spec.InitContainers, func(c corev1.Container) bool { return c.Name == memberpod.FetchContainer })
	if args := strings.Join(pod.Spec.InitContainers[fetch].Args, " "); !strings.Contains(args, `"removedUsers":["dropped"]`) {
		t.Errorf("got %s", args)
	}
}
