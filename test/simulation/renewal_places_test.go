package simulation

import (
	"slices"
	"testing"
)

func TestVotersKeepThreeZonesWhileTheyMoveFromMemoryToVolumes(t *testing.T) {
	for name, kind := range map[string]storageKind{"network disks": networkDisks, "zonal disks": zonalFirstConsumer} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			x := newSequence(t, kind)
			x.startThree(inMemory)
			old := x.stayingVoters()
			x.change(func(s *clusterSpec) { s.Storage.Medium = "" })
			x.waitFor("all members are new", func() bool {
				if len(slices.Compact(x.voterZones())) < 3 {
					t.Fatalf("the voters are in %v: %s", x.voterZones(), x.summary())
				}
				return x.ready() && !slices.ContainsFunc(x.stayingVoters(), func(m string) bool { return slices.Contains(old, m) })
			})
			x.verify()
		})
	}
}
