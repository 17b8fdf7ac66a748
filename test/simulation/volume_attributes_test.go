package simulation

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/storage"
)

// The simulated storage never modifies a volume, as if the class did not exist.
func TestVolumeAttributesClassReachesEveryVolumeAndBlocksNothing(t *testing.T) {
	t.Parallel()
	x := newSequence(t, zonalFirstConsumer)
	x.startThree()
	requestedBy := func(want int, class string) func() bool {
		return func() bool {
			n := 0
			for _, pvc := range x.claims() {
				if storage.AttributesClassOf(&pvc) == class && !storage.IsSetAside(&pvc) {
					n++
				}
			}
			return n >= want
		}
	}
	pods := x.livePods()
	x.change(func(s *clusterSpec) { s.Storage.VolumeAttributesClassName = "fast" })
	x.expectWithin(time.Minute, "all PVCs request the class", requestedBy(3, "fast"))
	x.expectWithin(15*time.Minute, "the cluster reports the driver", func() bool {
		c := x.conditionOf(v1alpha2.ConditionVolumeGrowthBlocked)
		return c != nil && c.Reason == v1alpha2.ReasonVolumeNotModified && x.ready()
	})
	for _, pod := range pods {
		if x.podByUID(pod.UID).UID != pod.UID {
			t.Errorf("%s was restarted", pod.Name)
		}
	}

	acked := x.loseMajority()
	x.runTurns(20)
	x.change(func(s *clusterSpec) { s.Storage.VolumeAttributesClassName = "faster" })
	x.expectWithin(time.Minute, "the class changes without a quorum", requestedBy(1, "faster"))
	x.recoverWith(acked)
	x.change(func(s *clusterSpec) { s.MemberReplacement.Spare = true })
	x.expectWithin(10*time.Minute, "the new members and the spare request the class", requestedBy(4, "faster"))
}
