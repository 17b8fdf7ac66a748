//go:build e2e

package e2e

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/onsi/gomega"
	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

const operatorNamespace = "etcd-operator-system"

// installDefinitionsOfVersion05 stops the operator and installs the CustomResourceDefinitions of its version 0.5. A later call of deploy
// restores the current operator and its definitions.
func installDefinitionsOfVersion05(t *testing.T) {
	t.Helper()
	t.Cleanup(func() {
		if t.Failed() {
			deploy(t) // other tests need the operator of this tree
		}
	})
	g := gomega.NewWithT(t)
	for _, command := range [][]string{
		{"scale", "deployment/etcd-operator", "--namespace=" + operatorNamespace, "--replicas=0"},
		{"wait", "pod", "--namespace=" + operatorNamespace, "--selector=app.kubernetes.io/name=etcd-operator", "--for=delete", "--timeout=2m"},
		{"apply", "--server-side", "--force-conflicts", "--field-manager=etcd-operator-deploy", "-f", "testdata/crds-of-version-0.5.yaml"},
	} {
		_, err := testbed.Kubectl(t, command...)
		g.Expect(err).NotTo(gomega.HaveOccurred())
	}
}

// holdLeaseOfVersion05 simulates a running operator of version 0.5: it takes that version's leader election Lease, and renews it until the
// returned function is called.
func holdLeaseOfVersion05(t *testing.T) (release func()) {
	t.Helper()
	g := gomega.NewWithT(t)
	lease := &coordinationv1.Lease{Namespace: operatorNamespace, Name: "aa20b3a9.etcd-operator.cozystack.io"}
	g.Expect(client.IgnoreNotFound(testbed.Delete(t.Context(), lease))).To(gomega.Succeed())
	now := func() *metav1.MicroTime { return new(metav1.NowMicro()) }
	lease.Spec = coordinationv1.LeaseSpec{
		HolderIdentity: new("version-0.5"), LeaseDurationSeconds: new(int32(15)), AcquireTime: now(), RenewTime: now(),
	}
	g.Expect(testbed.Create(t.Context(), lease)).To(gomega.Succeed())
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(2 * time.Second) {
			lease.Spec.RenewTime = now()
			if err := testbed.Update(t.Context(), lease); apierrors.IsConflict(err) {
				t.Errorf("somebody else took the Lease of version 0.5: %v", err)
				return
			}
		}
	})
	return func() {
		cancel()
		running.Wait()
		lease.Spec.HolderIdentity = new("")
		g.Expect(testbed.Update(t.Context(), lease)).To(gomega.Succeed())
	}
}

// expectNoTakeOver verifies that the new operator does nothing while version 0.5 holds its Lease.
func expectNoTakeOver(t *testing.T) {
	t.Helper()
	gomega.NewWithT(t).Consistently(func(g gomega.Gomega) {
		var all v1alpha2.EtcdClusterList
		g.Expect(testbed.List(t.Context(), &all)).To(gomega.Succeed())
		for _, o := range all.Items {
			g.Expect(o.Status.TakeOver).To(gomega.BeNil(), o.Namespace)
		}
	}, "10s", "500ms").Should(gomega.Succeed())
}
