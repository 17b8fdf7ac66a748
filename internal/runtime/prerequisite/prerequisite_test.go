package prerequisite

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// A schedule may want to delete an expired snapshot while an existing cluster is being restored from it. In the phase Growing,
// the cluster has formed from the snapshot and only adds members, so it no longer needs the snapshot.
func TestASnapshotIsNeededUntilTheClusterHasFormedAgain(t *testing.T) {
	for phase, want := range map[v1alpha2.RecoveryPhase]bool{
		v1alpha2.RecoveryChecking: true, v1alpha2.RecoveryForming: true, v1alpha2.RecoveryGrowing: false,
	} {
		s := &v1alpha2.EtcdSnapshot{}
		s.Name = "nightly"
		c := &v1alpha2.EtcdCluster{}
		c.Status.ClusterID = "c1"
		c.Status.Recovery = &v1alpha2.RecoveryStatus{
			Phase: phase, Request: v1alpha2.RecoverySpec{SnapshotRef: &corev1.LocalObjectReference{Name: "nightly"}},
		}
		if RestoresFrom(c, s) != want {
			t.Errorf("%s: RestoresFrom is %t, want %t", phase, !want, want)
		}
	}
}
