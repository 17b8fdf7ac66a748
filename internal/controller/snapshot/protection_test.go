package snapshot

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestProtectedClusterListsWhatItsBackupsAndClientsNeed(t *testing.T) {
	named := func(name string) *corev1.LocalObjectReference { return &corev1.LocalObjectReference{Name: name} }
	w := worldWithStoredSnapshot(t, nil)
	for _, cluster := range []string{"demo", "other"} {
		schedule := &v1alpha2.EtcdSnapshotSchedule{Namespace: "ns", Name: cluster}
		schedule.Spec.ClusterRef.Name = cluster
		schedule.Spec.Destination.PVC = &v1alpha2.PVCLocation{ClaimName: cluster}
		schedule.Spec.Destination.EncryptionSecretRef = named(cluster + "-keys")
		kubetest.Must(t, w.store.Create(t.Context(), schedule))
	}
	all := []string{
		"persistentvolumeclaims/demo", "secrets/app", "secrets/creds", "secrets/demo-ca", "secrets/demo-keys", "secrets/demo-operator-root",
		"secrets/peers",
	}
	r := &LastSnapshotReconciler{Client: w.store, APIReader: w.store, Metrics: w.Metrics}
	for _, want := range [][]string{all, nil} {
		c, key := &v1alpha2.EtcdCluster{}, clusterKey(w.snapshot())
		w.change(c, "demo", func() {
			kubetest.Must(t, yaml.Unmarshal([]byte(`{tls: {client: {auto: {}}, peer: {secretRef: {name: peers}}},
  auth: {users: [{name: app, passwordSecretRef: {name: app}}, {name: certified}]}}`), &c.Spec))
			c.Spec.DeletionProtection = want != nil
		})
		_, err := r.Reconcile(t.Context(), reconcile.Request{NamespacedName: key})
		kubetest.Must(t, err)
		kubetest.Must(t, w.store.Get(t.Context(), key, c))
		if got := c.Status.ProtectedObjects; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
