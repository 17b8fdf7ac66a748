package integration_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// formerLease is the only Lease that version 0.5 of the operator uses for leader election. This version holds it in addition to its own,
// so that both versions never lead at the same time.
const formerLease = "aa20b3a9.etcd-operator.cozystack.io"

// leaseHolder returns the holder of a Lease in the operator's namespace, or "" if nobody holds it.
func leaseHolder(t *testing.T, name string) string {
	t.Helper()
	var lease coordinationv1.Lease
	if err := kube.Get(t.Context(), client.ObjectKey{Namespace: operatorNamespace, Name: name}, &lease); err != nil {
		if client.IgnoreNotFound(err) != nil {
			t.Fatal(err)
		}
		return ""
	}
	return *lease.Spec.HolderIdentity
}

// formerOperator stands in for version 0.5 of the operator in leader election. Like that version, it keeps its Lease when it stops.
type formerOperator struct {
	leads  atomic.Bool
	leader atomic.Value // the identity of the last leader that it has observed
	stop   func()
}

func startFormerOperator(t *testing.T, identity string) *formerOperator {
	t.Helper()
	o := &formerOperator{}
	elector, err := leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Lock: &resourcelock.LeaseLock{
			LeaseMeta:  metav1.ObjectMeta{Namespace: operatorNamespace, Name: formerLease},
			Client:     kubernetes.NewForConfigOrDie(admin).CoordinationV1(),
			LockConfig: resourcelock.ResourceLockConfig{Identity: identity},
		},
		LeaseDuration: 15 * time.Second, RenewDeadline: 10 * time.Second, RetryPeriod: 2 * time.Second,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(context.Context) { o.leads.Store(true) },
			OnStoppedLeading: func() { o.leads.Store(false) },
			OnNewLeader:      func(identity string) { o.leader.Store(identity) },
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { elector.Run(ctx); close(ended) }()
	o.stop = func() { cancel(); <-ended }
	t.Cleanup(o.stop)
	return o
}

// checkWaiting requires that the manager leads only after the operator of version 0.5 has stopped. Until then an Event names the holder.
func checkWaiting(t *testing.T, before *formerOperator) {
	t.Helper()
	g := NewWithT(t)
	g.SetDefaultEventuallyTimeout(patience)
	g.Eventually(func(g Gomega) {
		var events corev1.EventList
		g.Expect(kube.List(t.Context(), &events, client.InNamespace(operatorNamespace))).To(Succeed())
		g.Expect(events.Items).To(ContainElement(HaveField("Message", ContainSubstring("waits for before"))))
	}).Should(Succeed())
	g.Expect(before.leads.Load()).To(BeTrue())
	g.Expect(leaseHolder(t, formerLease)).To(Equal("before"))

	before.stop()
	g.Eventually(func() string { return leaseHolder(t, formerLease) }).ShouldNot(Equal("before"))
	g.Expect(leaseHolder(t, "etcd-operator.cozystack.io")).To(Equal(leaseHolder(t, formerLease)))
}

// checkWayBack requires that an operator of version 0.5 leads after the manager has stopped, and not before.
func checkWayBack(t *testing.T, stop func()) {
	t.Helper()
	g := NewWithT(t)
	g.SetDefaultEventuallyTimeout(patience)
	after := startFormerOperator(t, "after")
	g.Eventually(after.leader.Load).Should(Equal(leaseHolder(t, formerLease)))
	g.Expect(after.leads.Load()).To(BeFalse(), "both versions lead")
	stop()
	g.Eventually(after.leads.Load).Should(BeTrue())
}
