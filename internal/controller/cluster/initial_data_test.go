package cluster

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
)

// orphans is what --cascade=orphan leaves of a cluster, and a new cluster that is to start from its volume.
type orphans struct {
	cluster *v1alpha2.EtcdCluster
	member  *v1alpha2.EtcdMember
	others  []client.Object
}

func newOrphans() *orphans {
	old := etcdCluster(func(c *v1alpha2.EtcdCluster) { c.UID = "u0" })
	o := &orphans{cluster: etcdCluster(unchanged), member: resource.Member(old, resource.MemberIntent{Ordinal: 1})}
	o.member.Status = v1alpha2.EtcdMemberStatus{MemberID: "a1", IsVoter: true}
	o.others = []client.Object{resource.PVC(o.member), resource.ClientService(old)}
	o.others[0].GetAnnotations()[v1alpha2.AnnotationMemberID] = "a1"
	for _, object := range append(o.others, o.member) {
		object.SetOwnerReferences(nil)
	}
	from := &v1alpha2.RestoreSpec{Volumes: &[]string{identity.PVCNameOf(o.member)}}
	o.cluster.Annotations = map[string]string{v1alpha2.AnnotationStartWith: intent.InitialDataRequest(o.cluster, from, "")}
	return o
}

// run takes all steps. admit can change or refuse each request.
func (o *orphans) run(t *testing.T, admit func(kubetest.Request) error) client.Client {
	t.Helper()
	b := newTestReconciler(t, nil, append([]client.Object{o.cluster}, o.others...))
	b.Observer.Cached = b.live
	b.Client = kubetest.RefuseIf(b.live, admit)
	for range 12 {
		_, _ = b.Reconcile(t.Context(), reconcile.Request{NamespacedName: demo}) // Ready has the error
	}
	kubetest.Must(t, b.live.Get(t.Context(), demo, o.cluster))
	return b.live
}

func (o *orphans) expectMessage(t *testing.T, want string) {
	t.Helper()
	if ready := meta.FindStatusCondition(o.cluster.Status.Conditions, v1alpha2.ConditionReady); !strings.Contains(ready.Message, want) {
		t.Errorf("Ready says %q, want %q", ready.Message, want)
	}
}

func admitAll(kubetest.Request) error { return nil }

func TestNoRestoreBeginsIfTheCRDPrunesTheChosenData(t *testing.T) {
	for _, prunes := range []bool{false, true} {
		o := newOrphans()
		o.run(t, func(r kubetest.Request) error {
			if c, ok := r.Object.(*v1alpha2.EtcdCluster); ok && prunes {
				c.Status.FirstData = nil
			}
			return nil
		})
		if intent.IsInitialRestore(o.cluster) == prunes {
			t.Errorf("the CRD prunes: %t, and status.recovery is %+v", prunes, o.cluster.Status.Recovery)
		}
		if prunes {
			o.expectMessage(t, "upgrade the CRDs")
		}
	}
}

func TestClusterBesideOrphansAsksAgainIfAToolRemovesTheChoice(t *testing.T) {
	o := newOrphans()
	o.cluster.Spec.Replicas = new(int32(0))
	live := o.run(t, admitAll)
	for _, object := range o.others {
		kubetest.Must(t, live.Get(t.Context(), client.ObjectKeyFromObject(object), object))
	}
	o.cluster.Annotations = nil
	o.cluster.Spec.Replicas = new(int32(3))
	o.run(t, admitAll)
	o.expectMessage(t, "--from volumes")
}
