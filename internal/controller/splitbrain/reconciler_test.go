package splitbrain

import (
	"context"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/metrics"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

func TestAPromotedClusterReportsItsFormerPrimary(t *testing.T) {
	g, ctx, promotedAt := NewWithT(t), t.Context(), time.Unix(1_800_000_000, 0)
	c := &v1alpha2.EtcdCluster{Namespace: "ns", Name: "demo", UID: "uid"}
	c.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{
		Source: &v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Bucket: "etcd", Key: "old"}}, Until: &v1alpha2.ArchiveTarget{},
	}}
	c.Status.ClusterID, c.Status.RestoredFrom = "b", &v1alpha2.ArchivePoint{Timeline: "a", Revision: 7}
	c.Status.Promotion = &v1alpha2.PromotionStatus{Time: metav1.NewTime(promotedAt)}
	kube := kubetest.NewClientBuilder().WithObjects(c).WithStatusSubresource(c).Build()
	var state task.SplitBrainDetectorState
	r := &Reconciler{
		Client: kube, Recorder: &events.FakeRecorder{}, Metrics: metrics.New(prometheus.NewRegistry()),
		Now: func() time.Time { return promotedAt },
		Query: func(context.Context, string) (task.FetchState, error) {
			return task.FetchState{SplitBrainDetector: &state}, nil
		},
	}
	pass := func() string {
		g.Expect(r.Reconcile(ctx, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(c)})).Error().To(Succeed())
		g.Expect(kube.Get(ctx, client.ObjectKeyFromObject(c), c)).To(Succeed())
		if found := meta.FindStatusCondition(c.Status.Conditions, v1alpha2.ConditionTwoPrimaries); found != nil {
			return string(found.Status) + ": " + found.Message
		}
		return ""
	}
	end := func(revision int64, after time.Duration) *v1alpha2.ArchivePoint {
		return &v1alpha2.ArchivePoint{Timeline: "a", Revision: revision, Time: metav1.NewTime(promotedAt.Add(after))}
	}

	g.Expect(pass()).To(HavePrefix("Unknown"))
	pod, key := &corev1.Pod{}, client.ObjectKey{Namespace: "ns", Name: "demo-lookout"}
	g.Expect(kube.Get(ctx, key, pod)).To(Succeed())
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Message: "no node fits"}}
	g.Expect(kube.Status().Update(ctx, pod)).To(Succeed())
	g.Expect(pass()).To(And(HavePrefix("Unknown"), ContainSubstring("no node fits")))
	pod.Status = corev1.PodStatus{PodIP: "192.0.2.1"}
	g.Expect(kube.Status().Update(ctx, pod)).To(Succeed())
	for want, answer := range map[string]task.SplitBrainDetectorState{
		"False: no other cluster writes to s3://etcd/old/":           {End: end(7, -time.Minute)},
		"Unknown: s3://etcd/old/ received writes until":              {End: end(7, -time.Minute), Writing: true},
		"True: split brain: another cluster is still writing":        {End: end(7, time.Minute), Writing: true},
		"False: s3://etcd/old/ has writes up to revision 9":          {End: end(9, time.Minute)},
		"Unknown: cannot tell whether s3://etcd/old/ still receives": {Problem: "access is denied"},
	} {
		state = answer
		g.Expect(pass()).To(HavePrefix(want))
	}

	pod.Spec.NodeName = kubetest.DeadNode
	g.Expect(kube.Update(ctx, pod)).To(Succeed())
	r.Client = kubetest.EvictFromDeadNode(kube, promotedAt.Add(-time.Minute))
	g.Expect(pass()).To(HavePrefix("Unknown"))
	pass()
	g.Expect(kubetest.MustGet[corev1.Pod](t, kube, key).Spec.NodeName).To(BeEmpty(), "a new Pod replaces the one on the dead node")

	c.Spec.Bootstrap = nil
	g.Expect(kube.Update(ctx, c)).To(Succeed())
	g.Expect(pass()).To(BeEmpty())
	g.Expect(kube.Get(ctx, key, pod)).To(MatchError(ContainSubstring("not found")))
}

func TestDetectorOfADeletedClusterOnADeadNodeIsReplaced(t *testing.T) {
	g, now := NewWithT(t), time.Unix(1_800_000_000, 0)
	c := &v1alpha2.EtcdCluster{Namespace: "ns", Name: "demo", UID: "deleted"}
	at := v1alpha2.SnapshotLocation{S3: &v1alpha2.S3Location{Bucket: "etcd", Key: "old"}}
	c.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{Source: &at, Until: &v1alpha2.ArchiveTarget{}}}
	c.Status.Promotion = &v1alpha2.PromotionStatus{}
	old := resource.SplitBrainDetector(c, at, resource.AgentIntent{})
	old.Spec.NodeName = kubetest.DeadNode
	c.UID = "recreated"
	kube := kubetest.NewClient(old)
	r := &Reconciler{Client: kubetest.EvictFromDeadNode(kube, now.Add(-time.Minute)), Now: func() time.Time { return now }}
	for range 2 {
		g.Expect(r.ensurePod(t.Context(), c)).Error().To(Succeed())
	}
	g.Expect(metav1.IsControlledBy(kubetest.MustGet[corev1.Pod](t, kube, client.ObjectKeyFromObject(old)), c)).To(BeTrue())
}
