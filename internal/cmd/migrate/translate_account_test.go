package migrate

import (
	"testing"

	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestATakeoverKeepsTheServiceAccountAndTheVolumeAttributesClass(t *testing.T) {
	w := newOfficialWorld(t)
	s, _, err := (apiClient{w.Client, w.etcd}).readCluster(t.Context(), shop)
	kubetest.Must(t, err)
	s.StatefulSet.Spec.Template.Spec.ServiceAccountName = "etcd"
	s.PVCs[0].Spec.VolumeAttributesClassName = new("fast")
	got := translate(s)
	if got.Cluster.Spec.ServiceAccountName != "etcd" || got.Members[0].Spec.ServiceAccountName != "etcd" {
		t.Error("the ServiceAccount is lost")
	}
	if got.Cluster.Spec.Storage.VolumeAttributesClassName != "fast" {
		t.Error("the VolumeAttributesClass is lost")
	}
}
