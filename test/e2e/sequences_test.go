//go:build e2e

package e2e

import (
	"testing"
	"time"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

func withMemoryRequest(amount string) option {
	return func(o *v1alpha2.EtcdCluster) {
		o.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(amount)}
	}
}

// setQuota creates a ResourceQuota in the cluster's namespace, and waits until it is in effect.
func (c *cluster) setQuota(hard corev1.ResourceList) {
	c.t.Helper()
	q := &corev1.ResourceQuota{
		Namespace: c.namespace, Name: "tenant", Spec: corev1.ResourceQuotaSpec{Hard: hard},
	}
	if testbed.Update(c.ctx, q) != nil {
		c.Expect(testbed.Create(c.ctx, q)).To(gomega.Succeed())
	}
	c.await("the quota is in effect", func() {
		c.Expect(testbed.Get(c.ctx, client.ObjectKeyFromObject(q), q)).To(gomega.Succeed())
		c.Expect(q.Status.Used).To(gomega.HaveLen(len(hard)))
	})
}

// TestSettingsForbiddenByAQuotaStopNoMember changes a cluster of one member, whose quota allows exactly one Pod. If the quota
// forbids the new settings, the old Pod must keep running.
func TestSettingsForbiddenByAQuotaStopNoMember(t *testing.T) {
	parallel(t, 1)
	w := newBusyCluster(t, 1, withMemoryRequest("64Mi"))
	w.setQuota(corev1.ResourceList{
		corev1.ResourcePods: resource.MustParse("1"), corev1.ResourceRequestsMemory: resource.MustParse("100Mi"),
	})
	before := w.podUIDs()
	w.change(withMemoryRequest("8Gi"))
	o := w.awaitCondition(v1alpha2.ConditionReady, "False RolloutFailed")
	w.Expect(condition(o, v1alpha2.ConditionReady)).To(gomega.ContainSubstring("exceeded quota: tenant"))
	w.Expect(w.podUIDs()).To(gomega.Equal(before), "the Pod was recreated")
	w.awaitAcks(w.load, 20)
	w.change(func(o *v1alpha2.EtcdCluster) {
		withMemoryRequest("80Mi")(o) // more than the quota allows for a second Pod, but not for a new Pod after the old one is gone
		o.Spec.Tolerations = []corev1.Toleration{{Key: "needs-a-new-pod", Operator: corev1.TolerationOpExists}}
	})
	w.awaitReady(1)
	w.Expect(w.podUIDs()).NotTo(gomega.Equal(before))
	w.stopAndVerify(w.load)
}

func TestLostMemberIsReplacedBeforeARequestedReplacement(t *testing.T) {
	parallel(t, 4)
	w := newBusyCluster(t, 3)
	asked, before := w.leader(), w.identity()
	lost := follower(w.cluster)
	w.requestReplacement(asked)
	w.await("the requested replacement is recorded", func() {
		w.Expect(w.replacements()).To(gomega.ContainElement(asked + " " + v1alpha2.FailureRequested))
	})
	w.harmVolume(lost, bed.Wipe)
	w.awaitReplaced(lost, v1alpha2.FailureDataLost)
	w.awaitReplaced(asked, v1alpha2.FailureRequested)
	w.awaitReady(3)
	w.expectSurvivors(before, asked, lost)
	w.stopAndVerify(w.load)
}

// This test is not parallel: it deletes all Node objects for some seconds, as a misconfigured cloud controller might. All
// processes keep running.
func TestRecreatedNodeObjectsCauseNoReplacement(t *testing.T) {
	onVolumes, inMemory := newBusyCluster(t, 3), newBusyCluster(t, 3, memory)
	volumes, ram := onVolumes.podUIDs(), inMemory.podUIDs()
	var nodes corev1.NodeList
	onVolumes.Expect(testbed.List(t.Context(), &nodes)).To(gomega.Succeed())
	for i := range nodes.Items {
		onVolumes.Expect(testbed.Delete(t.Context(), &nodes.Items[i])).To(gomega.Succeed())
	}
	onVolumes.awaitAcks(onVolumes.load, 20)
	for i := range nodes.Items {
		again := &corev1.Node{
			Name: nodes.Items[i].Name, Labels: nodes.Items[i].Labels, Annotations: nodes.Items[i].Annotations, Spec: nodes.Items[i].Spec,
		}
		onVolumes.Expect(testbed.Create(t.Context(), again)).To(gomega.Succeed())
	}
	for w, before := range map[*busyCluster]any{onVolumes: volumes, inMemory: ram} {
		w.expectNoReplacement(3*time.Second, w.namesOnly(), nil)
		w.awaitReady(3)
		w.Expect(w.podUIDs()).To(gomega.Equal(before), "a Pod was recreated")
		w.stopAndVerify(w.load)
	}
}

// TestReplacementWithinAFullQuotaNeedsOneNewMember replaces a member while the quota allows no additional Pod. So the old member is
// removed before the new one starts. The new member must then start with the current member list, or it would have to be replaced
// too.
func TestReplacementWithinAFullQuotaNeedsOneNewMember(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 3)
	w.setQuota(corev1.ResourceList{corev1.ResourcePods: resource.MustParse("3")})
	victim := follower(w.cluster)
	w.requestReplacement(victim)
	w.awaitGone(victim)
	w.awaitReady(3)
	w.Expect(w.replacements()).To(gomega.HaveLen(1), "the new member was also replaced")
	w.stopAndVerify(w.load)
}
