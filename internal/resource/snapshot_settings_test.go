package resource_test

import (
	"fmt"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// amounts returns requests or limits for CPU and memory, such as "50m" and "64Mi". It leaves out a resource whose amount is empty.
func amounts(cpu, memory string) corev1.ResourceList {
	all := corev1.ResourceList{}
	for name, amount := range map[corev1.ResourceName]string{corev1.ResourceCPU: cpu, corev1.ResourceMemory: memory} {
		if amount != "" {
			all[name] = apiresource.MustParse(amount)
		}
	}
	return all
}

// An agent is the process in a Job that saves, verifies or deletes a snapshot. It requests 100m CPU and 64Mi, or less if members
// request less or its limits are lower. It gets the limits of the members, because a ResourceQuota may require limits.
func TestAgentsFitIntoTheQuotaOfMembers(t *testing.T) {
	for name, tc := range map[string]struct {
		kind         task.Kind
		members, own corev1.ResourceRequirements // spec.resources of the EtcdCluster, and of the EtcdSnapshot
		want         string                      // the requests for CPU and memory, then their limits; 0 if not set
	}{
		"no limits if members have none": {kind: task.Save, want: "100m 64Mi, 0 0"},
		"limits if members have them": {
			kind: task.Save, members: corev1.ResourceRequirements{Limits: amounts("500m", "1Gi")}, want: "100m 64Mi, 500m 1Gi",
		},
		"the memory limit is at least 128Mi, although members have less": {
			kind: task.Delete, members: corev1.ResourceRequirements{Limits: amounts("50m", "32Mi")}, want: "50m 64Mi, 50m 128Mi",
		},
		"a verification gets 128Mi more than a member, because it also runs etcd": {
			kind: task.Verify, members: corev1.ResourceRequirements{Limits: amounts("", "1Gi")}, want: "100m 64Mi, 0 1152Mi",
		},
		"no larger requests than members": {
			kind: task.Save, members: corev1.ResourceRequirements{Requests: amounts("20m", "50Mi")}, want: "20m 50Mi, 0 0",
		},
		"the resources of the EtcdSnapshot take precedence": {
			kind: task.Save, members: corev1.ResourceRequirements{Limits: amounts("500m", "1Gi")},
			own: corev1.ResourceRequirements{Requests: amounts("1", "")}, want: "1 0, 0 0",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := storedInS3()
			s.Spec.Resources = tc.own
			job := agentJob(t, s, resource.AgentIntent{Kind: tc.kind, Number: 1, Members: &v1alpha2.EtcdClusterSpec{Resources: tc.members}})
			for _, c := range append(job.Spec.Template.Spec.Containers, job.Spec.Template.Spec.InitContainers...) {
				r := c.Resources
				got := fmt.Sprintf("%s %s, %s %s", r.Requests.Cpu(), r.Requests.Memory(), r.Limits.Cpu(), r.Limits.Memory())
				if got != tc.want {
					t.Errorf("%s has %s, want %s", c.Name, got, tc.want)
				}
			}
		})
	}
}

func TestAgentsRunOnTheNodesOfMembers(t *testing.T) {
	fast := corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{
		{Key: "disk", Operator: corev1.NodeSelectorOpIn, Values: []string{"fast"}},
	}}
	dedicated := corev1.Toleration{Key: "dedicated", Operator: corev1.TolerationOpExists}
	members := &v1alpha2.EtcdClusterSpec{Tolerations: []corev1.Toleration{dedicated}, PriorityClassName: "high", Affinity: &corev1.Affinity{
		NodeAffinity: &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{
			NodeSelectorTerms: []corev1.NodeSelectorTerm{fast},
		}},
		PodAntiAffinity: &corev1.PodAntiAffinity{},
	}}
	in := resource.AgentIntent{Kind: task.Save, Number: 1, Members: members}
	pod := agentJob(t, storedInS3(), in).Spec.Template.Spec
	a := pod.Affinity
	if a == nil || a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution == nil || a.PodAntiAffinity != nil {
		t.Errorf("with S3 the affinity is %+v", a)
	}
	nodes := agentJob(t, storedOnVolume(), in).Spec.Template.Spec.Affinity.NodeAffinity
	if nodes.RequiredDuringSchedulingIgnoredDuringExecution != nil || len(nodes.PreferredDuringSchedulingIgnoredDuringExecution) != 1 {
		t.Errorf("with a claim, whose volume may be on another node, the affinity is %+v", nodes)
	}
	// If the cluster no longer exists, an agent takes its placement from the Pod of an earlier Job.
	later := agentJob(t, storedInS3(), resource.AgentIntent{Kind: task.Delete, Number: 1, Earlier: &pod}).Spec.Template.Spec
	for name, spec := range map[string]corev1.PodSpec{"an agent": pod, "without the cluster, the next agent": later} {
		if spec.Affinity == nil || spec.PriorityClassName != "high" || !slices.Contains(spec.Tolerations, dedicated) {
			t.Errorf("%s has %v, %s and %v", name, spec.Affinity, spec.PriorityClassName, spec.Tolerations)
		}
	}
}

// TestPodsOfAgentsDoNotCountAsMembers has members with an anti-affinity to the label app=db. The Pod of an agent must not get it.
func TestPodsOfAgentsDoNotCountAsMembers(t *testing.T) {
	members := plainCluster().Spec
	members.AdditionalMetadata = &v1alpha2.AdditionalMetadata{Labels: map[string]string{"app": "db", "team": "storage"}}
	members.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{
			TopologyKey: corev1.LabelHostname, LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": "db"}},
		}},
	}}
	job := agentJob(t, storedInS3(), resource.AgentIntent{Kind: task.Save, Number: 1, Members: &members})
	for _, key := range []string{"app.kubernetes.io/instance", "app", v1alpha2.LabelCluster, v1alpha2.LabelClusterUID} {
		if value, has := job.Spec.Template.Labels[key]; has {
			t.Errorf("the Pod has the label %s=%s", key, value)
		}
	}
	if job.Spec.Template.Labels["team"] != "storage" {
		t.Errorf("the Pod has the labels %v", job.Spec.Template.Labels)
	}
}

func TestAgentsRequestRoomOnTheNodeForTheDatabase(t *testing.T) {
	save := resource.AgentIntent{Kind: task.Save, Source: resource.AgentSource{DatabaseBytes: 4 << 30}}
	earlier := &agentJob(t, storedInS3(), save).Spec.Template.Spec
	for name, tc := range map[string]struct {
		in   resource.AgentIntent
		own  corev1.ResourceList // requests of the EtcdSnapshot
		want string              // request and limit
	}{
		"one copy to save":             {save, nil, "5376Mi 5376Mi"},
		"two copies to verify":         {resource.AgentIntent{Kind: task.Verify, Earlier: earlier}, nil, "10Gi 10496Mi"},
		"nothing to delete":            {resource.AgentIntent{Kind: task.Delete, Earlier: earlier}, nil, "0 0"},
		"no limit for an unknown size": {resource.AgentIntent{Kind: task.Save}, nil, "0 0"},
		"beside other requests":        {save, amounts("1", ""), "5376Mi 5376Mi"},
		"the user's amount counts":     {save, corev1.ResourceList{corev1.ResourceEphemeralStorage: apiresource.MustParse("1Gi")}, "1Gi 0"},
	} {
		s := storedInS3()
		s.Spec.Resources.Requests, s.Status.Artifact = tc.own, &v1alpha2.SnapshotArtifact{SizeBytes: 4 << 30}
		r := agentJob(t, s, tc.in).Spec.Template.Spec.Containers[0].Resources
		if got := fmt.Sprint(r.Requests.StorageEphemeral(), r.Limits.StorageEphemeral()); got != tc.want {
			t.Errorf("%s: got %s, want %s", name, got, tc.want)
		}
	}
}
