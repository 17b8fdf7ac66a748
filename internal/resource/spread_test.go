package resource_test

import (
	"reflect"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/resource"
)

func TestANodeAffinityKeepsTheDefaultSpreadingOnlyInNewClusters(t *testing.T) {
	nodes := &corev1.NodeAffinity{PreferredDuringSchedulingIgnoredDuringExecution: []corev1.PreferredSchedulingTerm{{Weight: 7}}}
	for name, tc := range map[string]struct {
		own          *corev1.Affinity
		constraints  []corev1.TopologySpreadConstraint
		inOld, inNew bool // whether members are spread by default
	}{
		"nothing":                   {inOld: true, inNew: true},
		"an empty affinity":         {own: &corev1.Affinity{}, inNew: true},
		"a node affinity":           {own: &corev1.Affinity{NodeAffinity: nodes}, inNew: true},
		"an affinity between Pods":  {own: &corev1.Affinity{NodeAffinity: nodes, PodAffinity: &corev1.PodAffinity{}}},
		"an empty anti-affinity":    {own: &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{}}},
		"a constraint on spreading": {own: &corev1.Affinity{NodeAffinity: nodes}, constraints: make([]corev1.TopologySpreadConstraint, 1)},
	} {
		hashes := map[string]bool{}
		for isNew, spread := range map[bool]bool{false: tc.inOld, true: tc.inNew} {
			c := fullCluster()
			c.Spec.Affinity, c.Spec.TopologySpreadConstraints, c.Status.SpreadWithNodeAffinity = tc.own, tc.constraints, isNew
			m := resource.Member(c, resource.MemberIntent{Ordinal: 1})
			hashes[intent.TemplateHash(intent.TemplateOf(m))] = true
			got := resource.Pod(m, resource.PodIntent{}).Spec.Affinity
			switch {
			case !spread && !reflect.DeepEqual(got, tc.own):
				t.Errorf("%s, new %t: the affinity has changed to %v", name, isNew, got)
			case spread && (got.PodAntiAffinity == nil || tc.own != nil && !reflect.DeepEqual(got.NodeAffinity, tc.own.NodeAffinity)):
				t.Errorf("%s, new %t: the affinity is %v", name, isNew, got)
			}
		}
		if len(hashes) != 1 {
			t.Errorf("%s: the hash of the template depends on the age of the cluster", name)
		}
	}
}
