//go:build e2e

package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/test/e2e/bed"
)

// awaitPrepared returns the Pod that has restored the data before any request.
func (c *cluster) awaitPrepared() *corev1.Pod {
	c.t.Helper()
	c.await("the recovery is prepared", func() {
		p := intent.PreparationOf(&c.get().Status)
		if p.State == v1alpha2.PreparationFailed {
			c.t.Fatalf("the preparation has failed: %s", p.Message)
		}
		c.Expect(p.State).To(gomega.Equal(v1alpha2.PreparationComplete), p.Message)
	})
	return c.pod(intent.SuccessorName(c.get()))
}

func (c *cluster) expectStartedFrom(prepared *corev1.Pod) {
	c.t.Helper()
	c.Expect(c.get().Status.InitialMembers).To(gomega.ConsistOf(prepared.Name))
}

// TestPreparationEndsWhenTheQuorumReturns takes the data of one of two members away, puts it back, and then destroys it.
func TestPreparationEndsWhenTheQuorumReturns(t *testing.T) {
	parallel(t, 3)
	w := newBusyCluster(t, 2, func(o *v1alpha2.EtcdCluster) { o.Spec.MemberReplacement.Mode = v1alpha2.ReplacementManual })
	victim := w.memberNames()[0]
	data, hidden := filepath.Join(w.volumeDir(victim), "data", "member"), filepath.Join(w.volumeDir(victim), "hidden")
	w.breakVolumes(map[string]func(string) error{victim: func(string) error { return os.Rename(data, hidden) }})
	first := w.awaitPrepared()

	w.Expect(errors.Join(os.RemoveAll(data), os.Rename(hidden, data))).To(gomega.Succeed())
	w.awaitAcks(w.load, 20)
	isNotFound := gomega.MatchError(apierrors.IsNotFound, "IsNotFound")
	w.await("the prepared Pod and its PVC are gone", func() {
		for name, o := range map[string]client.Object{first.Name: &corev1.Pod{}, identity.PVCName(first.Name): &corev1.PersistentVolumeClaim{}} {
			w.Expect(testbed.Get(w.ctx, client.ObjectKey{Namespace: w.namespace, Name: name}, o)).To(isNotFound)
		}
	})
	w.awaitReady(2)

	w.breakVolumes(map[string]func(string) error{victim: bed.Wipe})
	second := w.awaitPrepared()
	w.recover(2)
	w.expectStartedFrom(second)
	w.Expect(w.get().Status.Recovery.Data.Complete).To(gomega.BeTrue())
}
