//go:build e2e

package e2e

import (
	"context"
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/rand"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// nodeSet is a set of labelled nodes for the members of one test. Unlike a cordon, it does not affect other tests.
type nodeSet struct {
	t     *testing.T
	label string
}

func newNodeSet(t *testing.T) *nodeSet {
	return &nodeSet{t, "e2e.test/" + rand.String(8)}
}

// require makes members run only on nodes of the set.
func (p *nodeSet) require(o *v1alpha2.EtcdCluster) {
	o.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
			MatchExpressions: []corev1.NodeSelectorRequirement{{Key: p.label, Operator: corev1.NodeSelectorOpExists}},
		}}},
	}}
}

// requireSpread makes members run only on nodes of the set, and each on a different one.
func (p *nodeSet) requireSpread(o *v1alpha2.EtcdCluster) {
	p.require(o)
	o.Spec.Affinity.PodAntiAffinity = &corev1.PodAntiAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{
			LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{v1alpha2.LabelCluster: o.Name}},
			TopologyKey:   corev1.LabelHostname,
		}},
	}
}

func (p *nodeSet) add(nodes ...string) {
	p.t.Helper()
	for _, name := range nodes {
		if err := p.patchNode(p.t.Context(), name, `{"metadata":{"labels":{"`+p.label+`":""}}}`); err != nil {
			p.t.Fatalf("add %s to the set of nodes: %v", name, err)
		}
		p.t.Cleanup(func() {
			if err := p.patchNode(context.Background(), name, `{"metadata":{"labels":{"`+p.label+`":null}}}`); err != nil {
				p.t.Errorf("remove %s from the set of nodes: %v", name, err)
			}
		})
	}
}

func (p *nodeSet) patchNode(ctx context.Context, node, patch string) error {
	n := &corev1.Node{Name: node}
	return testbed.Patch(ctx, n, client.RawPatch("application/merge-patch+json", []byte(patch)))
}

func TestUnschedulableMemberDoesNotBlockOthers(t *testing.T) {
	parallel(t, 3)
	nodes := newNodeSet(t)
	nodes.add("node1", "node2")
	c := newCluster(t, nodes.requireSpread)

	o := c.awaitCondition(v1alpha2.ConditionAvailable, "True QuorumAvailable")
	c.Expect(condition(o, v1alpha2.ConditionReady)).To(gomega.HavePrefix("False"))
	c.put("before", "the third") // the client Service must exist as soon as the cluster is Available
	c.await("status reports which member waits for a node, and why", func() {
		var waiting string
		for _, p := range c.pods() {
			if isUnschedulable(&p) {
				waiting = p.Name
			}
		}
		c.Expect(waiting).NotTo(gomega.BeEmpty())
		o := c.get()
		c.Expect(condition(o, v1alpha2.ConditionReady)).To(gomega.And(gomega.ContainSubstring(waiting), gomega.ContainSubstring("Unschedulable")))
		c.Expect(condition(o, v1alpha2.ConditionStalled)).To(gomega.BeEmpty(), "a node may be added at any time")
		c.Expect(c.member(waiting).Status.Failure).To(gomega.HaveField("Reason", v1alpha2.FailureUnschedulable))
		c.Expect(o.Status.ReadyMembers).To(gomega.BeEquivalentTo(2))
	})

	nodes.add("node3")
	c.awaitReady(3)
	c.Expect(c.value("before")).To(gomega.Equal("the third"))
}
