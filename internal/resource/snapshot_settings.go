package resource

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// chooseResources returns spec.resources of the EtcdSnapshot, or else resources within the same quotas as the members. If the cluster no
// longer exists, they are copied from an earlier agent of this snapshot.
func chooseResources(s *v1alpha2.EtcdSnapshot, in AgentIntent) corev1.ResourceRequirements {
	switch own := s.Spec.Resources; {
	case len(own.Requests) > 0 || len(own.Limits) > 0:
		return own
	case in.Members != nil:
		return agentResources(in.Members.Resources, in.Kind)
	case in.Earlier != nil:
		earlier := *in.Earlier.Containers[0].Resources.DeepCopy()
		delete(earlier.Requests, corev1.ResourceEphemeralStorage) // it depends on the task
		delete(earlier.Limits, corev1.ResourceEphemeralStorage)
		return earlier
	}
	return agentResources(corev1.ResourceRequirements{}, in.Kind)
}

// agentScratchBytes returns how much data an agent keeps on its node, 0 if it keeps none or the size is unknown.
func agentScratchBytes(s *v1alpha2.EtcdSnapshot, in AgentIntent) int64 {
	switch {
	case in.Kind == task.Save:
		return in.Source.DatabaseBytes
	case in.Kind == task.Verify && s.Status.Artifact != nil && in.Archive != nil:
		return 4 * s.Status.Artifact.SizeBytes // also the previous snapshot, which may be larger
	case in.Kind == task.Verify && s.Status.Artifact != nil:
		return 2 * s.Status.Artifact.SizeBytes // the snapshot, and the database that is restored from it
	}
	return 0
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
