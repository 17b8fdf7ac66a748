package cluster

import (
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// The spec names a snapshot, but the observed state has no Restore that says where it is. A member created now would start empty.
func TestAClusterThatStartsFromASnapshotIsNeverFormedWithoutIt(t *testing.T) {
	c := &v1alpha2.EtcdCluster{}
	c.Spec.Bootstrap = &v1alpha2.BootstrapSpec{Restore: &v1alpha2.RestoreSpec{SnapshotRef: &corev1.LocalObjectReference{Name: "now"}}}
	c.Status.InitialMembers = []string{"a"}
	err := (&Reconciler{}).createInitialMember(t.Context(), &observe.State{Cluster: c}, model.Cluster{}, "a")
	if !errors.Is(err, errNoSnapshot) {
		t.Errorf("got %v, want errNoSnapshot", err)
	}
}
