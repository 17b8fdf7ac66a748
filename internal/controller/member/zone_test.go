package member

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

// No node is in the zone, location or region "y", but new nodes may appear there. The last two labels are Hetzner's and DigitalOcean's.
func TestAZoneWithoutNodesCountsAsOffAfterTheGracePeriod(t *testing.T) {
	for _, label := range []string{"topology.example/zone", "csi.hetzner.cloud/location", "region"} {
		w := newScheduledMember(t, onNodes(label, corev1.NodeSelectorOpIn, "y"), nil)
		w.removeObject(w.pod())
		w.settle()
		for range 2 { // with and without a preference for the last node
			w.rejectPod("volume affinity")
		}
		for _, off := range []bool{false, true} {
			w.settle()
			if f := w.member().Status.Failure; w.failure() != v1alpha2.FailureNodeLost || f.NodeOff != off {
				t.Fatalf("%s: got %+v, want NodeLost with nodeOff %t", label, f, off)
			}
			if result, err := w.reconcileOnce(); err != nil || !off && result.RequeueAfter == 0 {
				t.Errorf("%s: no pass would notice the end of the grace period: %v", label, err)
			}
			w.now = w.now.Add(5 * time.Minute)
		}
		edit(w, w.node("n2"), func(n *corev1.Node) { n.Labels[label] = "y" })
		w.settle()
		if f := w.member().Status.Failure; w.failure() != v1alpha2.FailureUnschedulable || f.NodeOff {
			t.Errorf("%s: the zone has a node again, but the failure is %+v", label, f)
		}
	}
}

func TestAZoneIsNotOffWhileTheNodeOfTheMemberMayRun(t *testing.T) {
	w := newScheduledMember(t, onNodes(corev1.LabelTopologyZone, corev1.NodeSelectorOpIn, "z"), nil)
	w.setNode("n1", downNode)
	w.setNode("n2", shutDownNode)
	w.settle()
	w.now = w.now.Add(time.Hour)
	w.settle()
	if f := w.member().Status.Failure; w.failure() != v1alpha2.FailureNodeLost || f.NodeOff {
		t.Errorf("got %+v", f)
	}
}
