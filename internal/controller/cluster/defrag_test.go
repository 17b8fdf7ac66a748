package cluster

import (
	"context"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

type defragCounter struct {
	etcd.Client
	calls int
}

func (d *defragCounter) Defragment(context.Context) error {
	d.calls++
	return nil
}

// The etcd behind the API server becomes full after 0 to 3 writes of the operator. The API server then answers reads, but refuses all
// writes. A defragmentation needs 3 writes: two before the call to etcd, and one that records the call. Even if that last write fails,
// the member must be defragmented only once.
func TestMemberIsNotDefragmentedAgainAndAgainWhileNothingCanBeRecorded(t *testing.T) {
	for allowed := range 4 {
		member := &v1alpha2.EtcdMember{
			Namespace: demo.Namespace, Name: "demo-a", Annotations: map[string]string{v1alpha2.AnnotationDefrag: "tidy/uid"},
		}
		b := newTestReconciler(t, nil, []client.Object{member})
		writes := 0
		b.Client = kubetest.RefuseIf(b.live, func(r kubetest.Request) error {
			if !r.IsWrite {
				return nil
			}
			if writes++; writes > allowed {
				return apierrors.NewInternalError(etcd.ErrAmbiguous)
			}
			return nil
		})
		counter, last := &defragCounter{}, &v1alpha2.MemberDefragmentation{}
		for n := 0; n < 10 && last.StartedAt == nil; n++ {
			m := &observe.Member{Object: &v1alpha2.EtcdMember{}, Probe: observe.ProbeResult{Client: counter, Status: &etcd.Status{DBSize: 1 << 30}}}
			if err := b.live.Get(t.Context(), client.ObjectKeyFromObject(member), m.Object); err != nil {
				t.Fatal(err)
			}
			s := &observe.State{Members: []*observe.Member{m}}
			_ = b.applyStep(t.Context(), s, model.Cluster{}, model.DefragmentOnRequest{Member: model.Ref{Name: "demo-a"}})
			if err := b.live.Get(t.Context(), client.ObjectKeyFromObject(member), member); err != nil {
				t.Fatal(err)
			}
			if member.Status.Defragmentation != nil {
				last = member.Status.Defragmentation
			}
		}
		if counter.calls > 1 || allowed == 3 && (last.StartedAt == nil || last.Message != "") {
			t.Errorf("%d writes allowed: the member was defragmented %d times, and the record is %+v", allowed, counter.calls, last)
		}
	}
}
