package refusal_test

import (
	"context"
	"errors"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/runtime/refusal"
)

func TestOnlyALastingRefusalOfARealWriteWarnsOnce(t *testing.T) {
	g, now, recorder := NewWithT(t), time.Now(), events.NewFakeRecorder(10)
	member := &v1alpha2.EtcdMember{Name: "demo-a", Spec: v1alpha2.EtcdMemberSpec{ClusterName: "demo"}}
	cache := kubetest.NewClientBuilder().WithObjects(member).Build()
	writer := refusal.Watch(kubetest.Intercept(cache, func(kubetest.Request, func() error) error {
		return apierrors.NewForbidden(schema.GroupResource{Resource: "pods"}, "demo-a", errors.New("no"))
	}))
	tracker := &refusal.Tracker{Cache: cache, Recorder: recorder, Now: func() time.Time { return now }}
	after := func(d time.Duration, options ...client.CreateOption) string {
		now = now.Add(d)
		kind := &v1alpha2.EtcdMember{}
		_, err := tracker.Wrap("member", kind, reconcile.Func(func(ctx context.Context, _ reconcile.Request) (reconcile.Result, error) {
			_ = writer.Create(ctx, &corev1.Pod{ObjectMeta: member.ObjectMeta}, options...) // controllers may go on without it
			return reconcile.Result{}, nil
		})).Reconcile(t.Context(), reconcile.Request{NamespacedName: client.ObjectKeyFromObject(member)})
		g.Expect(err).To(Succeed())
		return tracker.Of(client.ObjectKey{Name: "demo"})
	}
	g.Expect(after(0) + after(5*time.Second)).To(BeEmpty())
	g.Expect(after(time.Minute)).To(ContainSubstring("create Pod demo-a"))
	g.Expect(after(time.Minute)).NotTo(BeEmpty())
	g.Expect(recorder.Events).To(Receive(HavePrefix("Warning WriteRefused")))
	g.Expect(after(time.Minute, client.DryRunAll)).To(BeEmpty())
	g.Expect(recorder.Events).To(BeEmpty())
}
