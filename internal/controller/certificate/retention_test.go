package certificate

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/internal/storage"
)

func TestCAsStayAsLongAsTheVolumes(t *testing.T) {
	t.Parallel()
	for name, keepsVolume := range map[string]bool{"volume retained": true, "volume deleted": false} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, autoTLS(90*day, 900*day))
			w.settle()
			ca := identity.CASecretName(demo.Name, identity.ClientPlane)
			if storage.OutlivesCluster(w.secret(ca)) {
				t.Error("the CA would outlive a cluster without volumes")
			}
			first := w.cluster()
			pvc := resource.PVC(resource.Member(first, resource.MemberIntent{Ordinal: 1}))
			storage.ApplyRetention(first, pvc)
			kubetest.MustCreate(t, w.store, pvc)
			w.settle()
			before := w.secret(ca)
			if !storage.OutlivesCluster(before) {
				t.Fatal("the CA would be deleted with the cluster")
			}

			w.deleteWithOwnedSecrets(first)
			if !keepsVolume {
				kubetest.Must(t, w.store.Delete(t.Context(), pvc))
			}
			named := metav1.ObjectMeta{Namespace: demo.Namespace, Name: demo.Name, UID: "u2"}
			kubetest.MustCreate(t, w.store, &v1alpha2.EtcdCluster{ObjectMeta: named, Spec: first.Spec})
			w.settle()
			after := w.secret(ca)
			isSame := string(after.Data[corev1.TLSPrivateKeyKey]) == string(before.Data[corev1.TLSPrivateKeyKey])
			if isSame != keepsVolume || storage.OutlivesCluster(after) != keepsVolume {
				t.Errorf("the next cluster has the same CA: %t, with the owners %v", isSame, after.OwnerReferences)
			}
		})
	}
}

func (w *world) deleteWithOwnedSecrets(c *v1alpha2.EtcdCluster) {
	w.t.Helper()
	var secrets corev1.SecretList
	kubetest.Must(w.t, w.store.List(w.t.Context(), &secrets))
	for i := range secrets.Items {
		if secret := &secrets.Items[i]; identity.HasOwner(secret, c.UID) {
			kubetest.Must(w.t, w.store.Delete(w.t.Context(), secret))
		}
	}
	kubetest.Must(w.t, w.store.DeleteAllOf(w.t.Context(), &corev1.ConfigMap{}))
	kubetest.Must(w.t, w.store.Delete(w.t.Context(), c))
}
