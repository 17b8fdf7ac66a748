package resource_test

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// Pods of two versions of the operator share volumes, so the level of a namespace must never change.
func TestSELinuxLevelDependsOnlyOnTheNamespace(t *testing.T) {
	for namespace, want := range map[string]string{"default": "s0:c267,c423,c929", "tenant": "s0:c191,c415,c824"} {
		c := plainCluster()
		c.Namespace = namespace
		later := recoveringCluster()
		later.Namespace = namespace
		later.UID = "other"
		later.Name = "other"
		for _, pod := range []*corev1.Pod{
			resource.Pod(member(c), resource.PodIntent{}), resource.InspectionPod(later, "read", memberData, resource.AgentIntent{}),
		} {
			NewWithT(t).Expect(pod.Spec.SecurityContext.SELinuxOptions).To(Equal(&corev1.SELinuxOptions{Level: want}), pod.Name)
		}
	}
}

func TestPodFollowsTheSELinuxLevelOfItsVolume(t *testing.T) {
	ofPod := &corev1.SELinuxOptions{Level: "s0:c1,c2"}
	ofContainer := &corev1.SELinuxOptions{Level: "s0:c3,c4", Type: "container_t"}
	inContainer := func(options *corev1.SELinuxOptions) func(*corev1.Pod) {
		return func(p *corev1.Pod) { p.Spec.Containers[0].SecurityContext.SELinuxOptions = options }
	}
	for name, tc := range map[string]struct {
		change func(*corev1.Pod)
		want   *corev1.SELinuxOptions
		lacks  bool
	}{
		"level of the Pod":               {change: func(*corev1.Pod) {}, want: ofPod},
		"level of the container":         {change: inContainer(ofContainer), want: ofContainer},
		"empty options of the container": {change: inContainer(&corev1.SELinuxOptions{}), lacks: true},
		"no security context":            {change: func(p *corev1.Pod) { p.Spec.SecurityContext = nil }, lacks: true},
		"no PVC":                         {change: func(p *corev1.Pod) { p.Spec.Volumes = nil }},
		"evicted":                        {change: func(p *corev1.Pod) { p.Status.Phase = corev1.PodFailed }},
	} {
		t.Run(name, func(t *testing.T) {
			g := NewWithT(t)
			c := plainCluster()
			running := resource.Pod(member(c), resource.PodIntent{})
			running.Spec.SecurityContext = &corev1.PodSecurityContext{SELinuxOptions: ofPod}
			tc.change(running)
			g.Expect(resource.LacksSELinuxLevel(running, nil)).To(Equal(tc.lacks))

			elsewhere := resource.CleanupPod(c, "other", "data", resource.AgentIntent{})
			pod := resource.CleanupPod(c, identity.PVCNameOf(member(c)), "data", resource.AgentIntent{})
			want := pod.Spec.SecurityContext.DeepCopy()
			if tc.want != nil {
				want.SELinuxOptions = tc.want
				want.SELinuxChangePolicy = nil
			}
			g.Expect(resource.FollowSELinuxLevel(pod, []*corev1.Pod{elsewhere, running})).To(Equal(tc.want != nil))
			g.Expect(pod.Spec.SecurityContext).To(Equal(want))
		})
	}
}

func TestUnknownSystemsMayHaveSELinux(t *testing.T) {
	pod := resource.Pod(member(plainCluster()), resource.PodIntent{PlatformUserIDs: true})
	for system, want := range map[string]bool{
		"": true, "Bottlerocket OS 1.40.0 (aws-k8s-1.33)": true, "Ubuntu 24.04.2 LTS": false, "Container-Optimized OS from Google": false,
	} {
		node := &corev1.Node{Status: corev1.NodeStatus{NodeInfo: corev1.NodeSystemInfo{OSImage: system}}}
		NewWithT(t).Expect(resource.LacksSELinuxLevel(pod, node)).To(Equal(want), system)
	}
}
