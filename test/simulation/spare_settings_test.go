package simulation

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

func TestNewSpareFollowsTheGrowthOfVolumes(t *testing.T) {
	x := newSequence(t, zonalFirstConsumer)
	x.startThree(growing)
	x.addSpare()
	old := x.cluster().Status.Spare.Name
	x.database = 430 << 20 // more than 80 % of the voters' quota, and too little for their restart
	x.mustReach("a new spare is ready", 5*time.Minute, func() bool { return x.hasReadySpare() && x.cluster().Status.Spare.Name != old })
}

func TestSpareStaysWhileKubernetesRefusesNewSettings(t *testing.T) {
	x := newSequence(t, zonalFirstConsumer)
	x.startThree()
	x.addSpare()
	x.validate = limitMemory("2Gi")
	x.sizes.refuse = func(p *corev1.Pod) error { return x.validate(p) }
	x.sizes.setMemory("8Gi", "")
	x.within(7*time.Minute, never) // long enough for a retry
	if n := len(x.watchdog.memberUIDs) - 4; n > 0 {
		t.Errorf("%d new spares: %s", n, x.summary())
	}
}

func TestSpareComesWhileARolloutWaitsAndIsRenewedOnce(t *testing.T) {
	x := newSequence(t, zonalFirstConsumer)
	x.startThree()
	x.fleetBusy = true
	x.setPullSecret("new")
	x.askForSpare()
	x.runTurns(60)
	x.fleetBusy = false
	x.mustReach("all have the new settings", 10*time.Minute, x.hasReadySpare)
	if n := len(x.watchdog.memberUIDs) - 3; n != 2 {
		t.Errorf("there were %d spares, want 2", n)
	}
}
