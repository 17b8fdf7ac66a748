package snapshot

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func (w *world) setServiceAccount(name string) *v1alpha2.EtcdCluster {
	c := &v1alpha2.EtcdCluster{}
	w.change(c, "demo", func() { c.Spec.ServiceAccountName = name })
	return c
}

func TestDataIsDeletedWithTheServiceAccountOfADeletedCluster(t *testing.T) {
	w := newWorld(t, withDeletePolicy)
	c := w.setServiceAccount("etcd")
	w.settle()
	w.endAgent("now-1", successReport())
	w.settle()
	kubetest.Must(t, w.store.Delete(t.Context(), c))
	kubetest.Must(t, w.store.Delete(t.Context(), w.job("now-1")))
	kubetest.Must(t, w.store.Delete(t.Context(), w.snapshot()))
	w.settle()
	if got := w.job("now-delete-1").Spec.Template.Spec.ServiceAccountName; got != "etcd" {
		t.Errorf("the Job runs as %q", got)
	}
}

func TestWaitingJobIsReplacedWhenTheServiceAccountIsCorrected(t *testing.T) {
	w := newWorld(t, nil)
	w.setServiceAccount("mistyped")
	w.settle()
	w.pod("now-1", waitingAgent("ContainerCreating", ""))
	w.advance(time.Minute)
	w.expectJobs("now-1")
	w.setServiceAccount("etcd")
	w.advance(2 * time.Second)
	w.advance(5 * time.Second)
	w.expectJobs("now-2")
}
