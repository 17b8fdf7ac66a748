package resource_test

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/memberpod"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// builtPod is a Pod that platformRules apply to.
type builtPod struct {
	*corev1.Pod
	name         string // begins with the function that builds it
	platformIDs  bool
	member       *v1alpha2.EtcdMember // nil for a helper Pod
	scratchBytes int64                // the data that it keeps on its node
}

func (p builtPod) nodeAffinity() *corev1.NodeAffinity {
	if a := p.Spec.Affinity; a != nil && a.NodeAffinity != nil {
		return a.NodeAffinity
	}
	return &corev1.NodeAffinity{}
}

// allPods returns every kind of Pod. TestHelperPodsHasEveryBuilder and TestOnlyThisPackageBuildsPods keep it complete.
func allPods(t *testing.T) []builtPod {
	all := installedPods(t)
	for _, platformIDs := range []bool{false, true} {
		for _, pod := range slices.Concat(memberVariants(platformIDs), helperVariants(t, platformIDs)) {
			pod.platformIDs = platformIDs
			all = append(all, pod)
		}
	}
	return all
}

func memberVariants(platformIDs bool) (all []builtPod) {
	c := plainCluster()
	c.Spec.Options = &v1alpha2.EtcdOptions{QuotaBackendBytes: new(int64(8 << 30))}
	avoiding := func(spare bool, avoid v1alpha2.AvoidedPlaces) *v1alpha2.EtcdMember {
		avoid.Zones = []string{"a"}
		return resource.Member(c, resource.MemberIntent{Ordinal: 4, Spare: spare, Avoid: &avoid})
	}
	restoring := func(from v1alpha2.MemberRestore) *v1alpha2.EtcdMember {
		return resource.Member(c, resource.MemberIntent{Ordinal: 1, InitialMember: true, Restore: &from})
	}
	withAuth := member(c)
	withAuth.Spec.InitialAuth = v1alpha2.RootWithPassword
	bucket := storedInS3().Spec.Destination
	artifact := &v1alpha2.SnapshotArtifact{SizeBytes: databaseBytes}
	for name, m := range map[string]*v1alpha2.EtcdMember{
		"Pod":                          member(c),
		"Pod in memory":                member(fullCluster()),
		"Pod with authentication":      withAuth,
		"Pod with inherited TLS":       inheritedMember(inheritedClusters()["secured"]),
		"Pod of a spare on Karpenter":  avoiding(true, v1alpha2.AvoidedPlaces{Strict: true}),
		"Pod that excludes nodes":      avoiding(false, v1alpha2.AvoidedPlaces{Nodes: []string{"n1"}, Strict: true}),
		"Pod that prefers other nodes": avoiding(false, v1alpha2.AvoidedPlaces{Nodes: []string{"n1"}}),
		"Pod from an EtcdSnapshot":     restoring(v1alpha2.MemberRestore{Source: volumeLocation(), Artifact: artifact}),
		"Pod from a bucket":            restoring(v1alpha2.MemberRestore{Source: bucket}),
		"Pod from an upload":           restoring(v1alpha2.MemberRestore{Upload: "now.db"}),
		"Pod from a retained volume":   restoring(*memberData),
		"Pod from an archive":          restoring(v1alpha2.MemberRestore{Source: bucket, Until: &v1alpha2.ArchiveTarget{}}),
		"Pod of a standby":             restoring(v1alpha2.MemberRestore{Source: bucket, Until: &v1alpha2.ArchiveTarget{}, Standby: true}),
	} {
		first := builtPod{name: name, member: m,
			Pod: resource.Pod(m, resource.PodIntent{PlatformUserIDs: platformIDs, Grant: memberpod.GrantEmpty, MayFormCluster: true})}
		if m.Spec.Restore != nil {
			first.scratchBytes = databaseBytes
		}
		later := resource.Pod(m, resource.PodIntent{PlatformUserIDs: platformIDs})
		all = append(all, first, builtPod{Pod: later, name: name + ", restarted", member: m})
	}
	returning := resource.Pod(member(c), resource.PodIntent{PlatformUserIDs: platformIDs})
	resource.PreferNode(returning, "n1")
	return append(all, builtPod{Pod: returning, name: "Pod that prefers its last node", member: member(c)})
}

func helperVariants(t *testing.T, platformIDs bool) (all []builtPod) {
	c := plainCluster()
	c.Status = recoveringCluster().Status
	pods := buildHelperPods(t, c, platformIDs)

	user := pods["CleanupPod"].DeepCopy()
	user.Spec.NodeName = "n1"
	following := pods["CleanupPod"].DeepCopy()
	resource.FollowVolume(following, []*corev1.Pod{user})
	pods["CleanupPod that follows a disk"] = following

	s := storedInS3()
	s.Spec.Resources = corev1.ResourceRequirements{}
	s.Status.Artifact = &v1alpha2.SnapshotArtifact{SizeBytes: databaseBytes / 2} // it keeps four copies instead of two
	in := resource.AgentIntent{Kind: task.Verify, Archive: &task.ArchiveSettings{}, Members: &c.Spec, PlatformUserIDs: platformIDs}
	template := agentJob(t, s, in).Spec.Template
	pods["AgentJob to "+string(task.Verify)+" an archive"] = &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}

	copies := map[string]int64{string(task.Save): 1, string(task.Verify): 2}
	for name, pod := range pods {
		built := builtPod{Pod: pod, name: name, scratchBytes: copies[pod.Labels[v1alpha2.LabelSnapshotTask]] * databaseBytes}
		if identity.IsSuccessor(pod) {
			built.scratchBytes = databaseBytes
		}
		all = append(all, built)
	}
	return all
}

// installedPods returns the Pods of the operator's chart, with its default values.
func installedPods(t *testing.T) (all []builtPod) {
	manifest, err := os.ReadFile("../../dist/install.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for document := range strings.SplitSeq(string(manifest), "\n---\n") {
		if !strings.Contains(document, "\n      containers:\n") {
			continue
		}
		var d appsv1.Deployment
		if err := yaml.Unmarshal([]byte(document), &d); err != nil {
			t.Fatal(err)
		}
		pod := &corev1.Pod{ObjectMeta: d.Spec.Template.ObjectMeta, Spec: d.Spec.Template.Spec}
		pod.OwnerReferences = []metav1.OwnerReference{{Kind: "ReplicaSet", Controller: new(true)}}
		all = append(all, builtPod{Pod: pod, name: d.Kind + " " + d.Name})
	}
	if len(all) == 0 {
		t.Fatal("install.yaml has no Pod template")
	}
	return all
}

// A container that a controller or a command builds itself would escape platformRules.
func TestOnlyThisPackageBuildsPods(t *testing.T) {
	container := regexp.MustCompile(`v1\.(Ephemeral)?Container\{(\n|\{|\w+:)`)
	// Of the two files, one only parses flags, and the other redacts a Pod for a support bundle.
	skipped := regexp.MustCompile(`^(resource|kubetest)/|_test\.go$|^cmd/(migrate/settings|plugin/diagnose/redact)\.go$`)
	internal := os.DirFS("..")
	err := fs.WalkDir(internal, ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || skipped.MatchString(path) {
			return err
		}
		source, err := fs.ReadFile(internal, path)
		if container.Match(source) {
			t.Errorf("internal/%s builds a container: move that to internal/resource", path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
