//go:build e2e

package e2e

import (
	"context"
	"slices"
	"testing"

	"github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// TestSpareTakesThePlaceOfALostVoter is not parallel, because it stops nodes. Two clusters have their spares on different nodes, so each
// power loss hits a voter of one cluster and the spare of the other.
func TestSpareTakesThePlaceOfALostVoter(t *testing.T) {
	testbed.UseFourNodes(t)
	a, b := newClusterWithSpareOn(t, "node4"), newClusterWithSpareOn(t, "node3")

	t.Log("one node is lost, and returns")
	lost, spare := a.memberOn("node3"), a.awaitSpare()
	restore := killNode(t, "node3")
	a.awaitReplaced(lost, v1alpha2.FailureNodeLost+"|"+v1alpha2.FailureUnreachable)
	a.awaitReady(3)
	a.Expect(a.member(spare).Status.IsVoter).To(gomega.BeTrue())
	b.awaitSpareDown()
	b.awaitReady(3)
	restore()
	a.Expect(a.pod(a.awaitSpare()).Spec.NodeName).To(gomega.Equal("node3"))
	b.awaitSpare()

	for _, order := range [][]string{{"node3", "node4"}, {"node4", "node3"}} {
		t.Log("the nodes of a voter and of the spare are lost:", order)
		first, second := killNode(t, order[0]), killNode(t, order[1])
		b.awaitSpareDown()
		b.await("the leader has lost the voter", func() {
			b.Expect(b.get().Status.Members).To(gomega.ContainElement(gomega.HaveField("MissedSince", gomega.Not(gomega.BeNil()))))
		})
		a.awaitAcks(a.load, 50)
		b.awaitAcks(b.load, 50)
		b.Expect(b.replacements()).To(gomega.BeEmpty())
		restores := map[string]func(){order[0]: first, order[1]: second}
		restores["node4"]()
		a.awaitReady(3)
		b.awaitReady(3)
		restores["node3"]()
		a.awaitSpare()
		b.awaitSpare()
	}

	t.Log("the spare dies between the removal and its promotion; in the other cluster, just after it")
	lost, release := b.memberOn("node4"), b.forbidEnlisting()
	restore = killNode(t, "node4")
	b.awaitReplaced(lost, v1alpha2.FailureNodeLost+"|"+v1alpha2.FailureUnreachable)
	restoreSpare := killNode(t, "node3")
	release()
	a.awaitAcks(a.load, 50)
	b.awaitReady(3)
	restore()
	restoreSpare()
	for _, w := range []*busyCluster{a, b} {
		w.awaitSpare()
		w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.MemberReplacement.Spare = false })
		w.await("only the voters are left", func() { w.Expect(w.pods()).To(gomega.HaveLen(3)) })
		w.awaitReady(3)
		w.stopAndVerify(w.load)
	}
}

func newClusterWithSpareOn(t *testing.T, node string) *busyCluster {
	t.Helper()
	open := cordonNodes(t, node)
	w := newBusyCluster(t, 3, func(c *v1alpha2.EtcdCluster) {
		c.Spec.MemberReplacement = v1alpha2.MemberReplacement{Spare: true, SpareGracePeriodSeconds: new(int32(10))}
	})
	w.await("the spare waits for a node", func() {
		w.Expect(condition(w.get(), v1alpha2.ConditionSpareReady)).To(gomega.ContainSubstring("a node without a voter"))
	})
	w.awaitReady(3)
	open()
	w.Expect(w.pod(w.awaitSpare()).Spec.NodeName).To(gomega.Equal(node))
	return w
}

// awaitSpare waits for a ready spare, and returns its name.
func (c *cluster) awaitSpare() (name string) {
	c.t.Helper()
	c.await("the spare is ready", func() {
		o := c.get()
		c.Expect(condition(o, v1alpha2.ConditionSpareReady)).To(gomega.HavePrefix("True"))
		name = o.Status.Spare.Name
	})
	return name
}

func (c *cluster) awaitSpareDown() {
	c.t.Helper()
	c.await("the spare is down", func() { c.Expect(condition(c.get(), v1alpha2.ConditionSpareReady)).To(gomega.HavePrefix("False")) })
}

// forbidEnlisting lets the API server refuse the write that comes between the removal of a voter and the promotion of the spare.
func (c *cluster) forbidEnlisting() (release func()) {
	c.t.Helper()
	spare, name := c.awaitSpare(), metav1.ObjectMeta{Name: c.namespace}
	objects := []client.Object{
		&admissionv1.ValidatingAdmissionPolicy{ObjectMeta: name, Spec: admissionv1.ValidatingAdmissionPolicySpec{
			MatchConstraints: &admissionv1.MatchResources{ResourceRules: []admissionv1.NamedRuleWithOperations{{
				ResourceNames: []string{spare},
				Operations:    []admissionv1.OperationType{admissionv1.Update},
				APIGroups:     []string{"*"}, APIVersions: []string{"*"}, Resources: []string{"etcdmembers"},
			}}},
			Validations: []admissionv1.Validation{{
				Expression: "has(object.spec.spare) && !has(object.metadata.labels.probe)", Message: "held by the test",
			}},
		}},
		&admissionv1.ValidatingAdmissionPolicyBinding{ObjectMeta: name, Spec: admissionv1.ValidatingAdmissionPolicyBindingSpec{
			PolicyName: name.Name, ValidationActions: []admissionv1.ValidationAction{admissionv1.Deny},
		}},
	}
	release = func() {
		for _, o := range slices.Backward(objects) {
			c.Expect(client.IgnoreNotFound(testbed.Delete(context.Background(), o))).To(gomega.Succeed())
		}
	}
	c.t.Cleanup(release)
	for _, o := range objects {
		c.Expect(testbed.Create(c.ctx, o)).To(gomega.Succeed())
	}
	c.await("the policy is in force", func() {
		m := c.member(spare)
		m.Labels["probe"] = "" // the chart's policy refuses a change of the spec too, and only one refusal is reported
		c.Expect(testbed.Update(c.ctx, m, client.DryRunAll)).To(gomega.MatchError(gomega.ContainSubstring("held by the test")))
	})
	return release
}

// TestClusterIsRecoveredFromItsSpare lets all voters lose their data, so that the spare has the only copy.
func TestClusterIsRecoveredFromItsSpare(t *testing.T) {
	testbed.UseFourNodes(t)
	withSpare := func(c *v1alpha2.EtcdCluster) { c.Spec.MemberReplacement.Spare = true }
	inMemory := func(c *v1alpha2.EtcdCluster) { c.Spec.Storage.Medium = v1alpha2.StorageMediumMemory }
	t.Run("on volumes", func(t *testing.T) { newBusyCluster(t, 3, withSpare).recoverFromSpare() })
	t.Run("in memory", func(t *testing.T) { newBusyCluster(t, 3, withSpare, inMemory, autoTLS).recoverFromSpare() })
}

func (w *busyCluster) recoverFromSpare() {
	w.t.Helper()
	spare := w.awaitSpare()
	w.await("the status says when the spare had every write", func() { w.Expect(w.get().Status.Spare.CurrentAt).NotTo(gomega.BeNil()) })
	harm := map[string]func(string) error{}
	c := w.get()
	for _, m := range c.Status.Members {
		if c.Spec.Storage.Medium == v1alpha2.StorageMediumMemory {
			w.Expect(testbed.Delete(w.ctx, w.pod(m.Name))).To(gomega.Succeed())
		} else {
			harm[m.Name] = bed.Wipe
		}
	}
	w.breakVolumes(harm)
	w.await("only the spare has data", func() {
		loss := w.get().Status.QuorumLoss
		w.Expect(loss).NotTo(gomega.BeNil())
		w.Expect(loss.Members).To(gomega.HaveEach(gomega.HaveField("State", v1alpha2.MemberLost)))
	})
	w.Expect(w.awaitQuorumLoss().Data.Name).To(gomega.HaveSuffix(spare))
	w.change(func(c *v1alpha2.EtcdCluster) { c.Spec.MemberReplacement.Spare = false }) // a new one would refuse the check of the keys
	w.recover(3)
}
