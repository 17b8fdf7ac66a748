package operator

import (
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kube"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestAWriteWaitsForTheCacheButSucceedsWithoutIt(t *testing.T) {
	m, old, staleReads := &v1alpha2.EtcdMember{}, &v1alpha2.EtcdMember{}, 0
	m.Name = "demo"
	api := kubetest.NewClientBuilder().WithStatusSubresource(m).Build()
	c := waitingClient{kubetest.Intercept(api, func(r kubetest.Request, send func() error) error {
		if r.IsWrite || staleReads == 0 {
			return send()
		}
		staleReads--
		old.DeepCopyInto(r.Object.(*v1alpha2.EtcdMember))
		return nil
	}), 10 * time.Minute}
	for i, write := range []func() error{
		func() error { return c.Create(t.Context(), m) },
		func() error { m.Spec.Dormant = true; return c.Patch(t.Context(), m, client.MergeFrom(old)) },
		func() error { m.Status.IsVoter = true; return kube.PatchStatus(t.Context(), c, old, m) },
	} {
		old, staleReads = m.DeepCopy(), 3
		if kubetest.Must(t, write()); staleReads > 0 {
			t.Errorf("write %d has returned before the cache shows it", i)
		}
	}
	old, staleReads, c.timeout = m.DeepCopy(), -1, time.Millisecond // the cache never catches up
	m.Spec.Dormant = false
	kubetest.Must(t, c.Patch(t.Context(), m, client.MergeFrom(old)))
}
