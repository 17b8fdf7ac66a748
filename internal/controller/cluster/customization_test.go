package cluster

import (
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestAClusterWithoutPermissionFormsWithoutItsImageAndSaysSo(t *testing.T) {
	for allowed, want := range map[bool]string{false: "", true: "own"} {
		c := etcdCluster(func(c *v1alpha2.EtcdCluster) {
			c.Spec.ImageRepository, c.Spec.TLS = "own", &v1alpha2.EtcdClusterTLS{PlaintextPeers: true}
		})
		b := newTestReconciler(t, nil, []client.Object{c})
		b.Observer.Cached, b.Observer.AllowCustomization = b.live, allowed
		for range 12 {
			b.reconcileOnce(t)
		}
		var members v1alpha2.EtcdMemberList
		kubetest.Must(t, b.live.List(t.Context(), &members))
		if len(members.Items) == 0 || members.Items[0].Spec.ImageRepository != want {
			t.Errorf("allowed: %t, but the members are %+v", allowed, members.Items)
		}
		kubetest.Must(t, b.live.Get(t.Context(), demo, c))
		if meta.IsStatusConditionTrue(c.Status.Conditions, v1alpha2.ConditionCustomizationIgnored) == allowed || c.Spec.ImageRepository != "own" {
			t.Errorf("allowed: %t, but the cluster has %q and %v", allowed, c.Spec.ImageRepository, c.Status.Conditions)
		}
	}
}
