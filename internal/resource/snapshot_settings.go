package resource

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// followMembers lets an agent (the Pod that saves, verifies or deletes a snapshot) run where the members of its cluster run, and
// within the same quotas. If the cluster no longer exists, the agent gets the settings of an earlier agent of this snapshot.
// spec.resources of the EtcdSnapshot overrides the resources in any case.
func followMembers(pod *corev1.PodSpec, s *v1alpha2.EtcdSnapshot, in AgentIntent) {
	resources := &pod.Containers[0].Resources
	switch {
	case in.Members != nil:
		pod.ImagePullSecrets, pod.PriorityClassName = in.Members.ImagePullSecrets, in.Members.PriorityClassName
		pod.Affinity = agentAffinity(in.Members.Affinity, s.Spec.Destination)
		*resources = agentResources(in.Members.Resources, in.Kind)
	case in.Earlier != nil:
		pod.ImagePullSecrets, pod.PriorityClassName = in.Earlier.ImagePullSecrets, in.Earlier.PriorityClassName
		pod.Affinity, pod.Tolerations = in.Earlier.Affinity, in.Earlier.Tolerations
		*resources = *in.Earlier.Containers[0].Resources.DeepCopy()
		delete(resources.Requests, corev1.ResourceEphemeralStorage) // it depends on the task
		delete(resources.Limits, corev1.ResourceEphemeralStorage)
	default:
		*resources = agentResources(corev1.ResourceRequirements{}, in.Kind)
	}
	if own := s.Spec.Resources; len(own.Requests) > 0 || len(own.Limits) > 0 {
		*resources = own
	}
	*resources = WithScratch(*resources, agentScratchBytes(s, in))
}

// agentScratchBytes returns how much data an agent keeps on its node, 0 if it keeps none or the size is unknown.
func agentScratchBytes(s *v1alpha2.EtcdSnapshot, in AgentIntent) int64 {
	switch {
	case in.Kind == task.Save:
		return in.Source.DatabaseBytes
	case in.Kind == task.Verify && s.Status.Artifact != nil:
		return 2 * s.Status.Artifact.SizeBytes // the snapshot, and the database that is restored from it
	}
	return 0
}

// agentAffinity returns the node affinity of the members for an agent. If the snapshot is stored on a claim, required terms become
// preferred ones, because the volume of that claim may be tied to another node.
func agentAffinity(members *corev1.Affinity, at v1alpha2.SnapshotLocation) *corev1.Affinity {
	nodes := nodeAffinity(members).DeepCopy()
	if nodes == nil {
		return nil
	}
	if required := nodes.RequiredDuringSchedulingIgnoredDuringExecution; required != nil && at.PVC != nil {
		const weight = 100 // the largest
		nodes.RequiredDuringSchedulingIgnoredDuringExecution = nil
		for _, term := range required.NodeSelectorTerms {
			nodes.PreferredDuringSchedulingIgnoredDuringExecution = append(nodes.PreferredDuringSchedulingIgnoredDuringExecution,
				corev1.PreferredSchedulingTerm{Weight: weight, Preference: term})
		}
	}
	return &corev1.Affinity{NodeAffinity: nodes}
}

// agentMemory is enough for an agent, whatever the size of the database. A verification also runs etcd, so it gets this much on top of
// a member's limit.
var agentMemory = resource.MustParse("128Mi")

// agentResources returns small requests, and limits if members have them, because a quota may require limits. An agent never requests more
// than a member, because the default limits of the namespace may be small.
func agentResources(members corev1.ResourceRequirements, kind task.Kind) corev1.ResourceRequirements {
	all := corev1.ResourceRequirements{Requests: corev1.ResourceList{
		corev1.ResourceCPU:    resource.MustParse("100m"),
		corev1.ResourceMemory: resource.MustParse("64Mi"),
	}}
	for name := range all.Requests {
		limit, limited := members.Limits[name]
		if !limited {
			continue
		}
		if all.Limits == nil {
			all.Limits = corev1.ResourceList{}
		}
		if name == corev1.ResourceMemory && kind == task.Verify {
			limit = limit.DeepCopy()
			limit.Add(agentMemory)
		} else if name == corev1.ResourceMemory && limit.Cmp(agentMemory) < 0 {
			limit = agentMemory
		}
		all.Limits[name] = limit
	}
	for name, request := range all.Requests {
		for _, most := range []corev1.ResourceList{members.Requests, all.Limits} {
			if bound, set := most[name]; set && bound.Cmp(request) < 0 {
				request = bound
			}
		}
		all.Requests[name] = request
	}
	return all
}
