package simulation

import (
	"testing"
	"time"
)

func TestNewSpareFollowsTheGrowthOfVolumes(t *testing.T) {
	x := newSequence(t, zonalFirstConsumer)
	x.startThree(growing)
	x.addSpare()
	old := x.cluster().Status.Spare.Name
	x.database = 430 << 20 // more than 80 % of the voters' quota, and too little for their restart
	x.mustReach("a new spare is ready", 5*time.Minute, func() bool { return x.hasReadySpare() && x.cluster().Status.Spare.Name != old })
}
