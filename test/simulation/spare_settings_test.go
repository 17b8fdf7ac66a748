package simulation

import (
	"errors"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/kubetest"
)

func TestNewSpareFollowsTheGrowthOfVolumes(t *testing.T) {
	x := newSequence(t, zonalFirstConsumer)
	x.startThree(growing)
	x.addSpare()
	old := x.cluster().Status.Spare.Name
	x.database = 430 << 20 // more than 80 % of the voters' quota, and too little for their restart
	x.expectWithin(5*time.Minute, "a new spare is ready", func() bool { return x.hasReadySpare() && x.cluster().Status.Spare.Name != old })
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
	x.expectWithin(10*time.Minute, "all have the new settings", x.hasReadySpare)
	if n := len(x.watchdog.memberUIDs) - 3; n != 2 {
		t.Errorf("there were %d spares, want 2", n)
	}
}

// withRefusedSettings returns a cluster with a spare whose new settings need new members, and were rolled back because of a quota.
func withRefusedSettings(t *testing.T) *mixed {
	t.Helper()
	x := newSequence(t, zonalFirstConsumer)
	x.startThree(func(s *clusterSpec) { s.Storage.Medium = v1alpha2.StorageMediumMemory })
	x.addSpare()
	x.validate = limitMemory("2Gi")
	x.sizes.refuse = func(p *corev1.Pod) error { return x.validate(p) }
	x.sizes.setMemory("8Gi", "")
	x.setPullSecret("new")
	x.expectWithin(4*time.Minute, "the settings have failed", func() bool { return x.reason() == "RolloutFailed" && x.hasSpareCondition() })
	return x
}

func TestSpareStaysWhileKubernetesRefusesSettingsThatNeedNewMembers(t *testing.T) {
	x := withRefusedSettings(t)
	spare := x.cluster().Status.Spare.Name
	if _, isGone := x.within(12*time.Minute, func() bool { return !x.hasSpareCondition() }); isGone {
		t.Fatalf("a retry has dropped %s: %s", spare, x.summary())
	}
	x.validate = func(client.Object) error { return nil }
	x.expectWithin(10*time.Minute, "all have the new settings", func() bool { return x.hasReadySpare() && x.countAsking("8Gi") == 4 })
}

func TestSpareVotesAlthoughTheDryRunBeforeARetryFails(t *testing.T) {
	t.Parallel()
	x := withRefusedSettings(t)
	spare := x.cluster().Status.Spare.Name
	x.validate = func(o client.Object) error {
		if _, isPod := o.(*corev1.Pod); isPod {
			return apierrors.NewInternalError(errors.New(`failed calling webhook "policy": connection refused`))
		}
		return nil
	}
	x.jump(6 * time.Minute)
	x.stopPod(x.follower())
	x.expectWithin(time.Minute, "the spare votes", func() bool { return slices.Contains(x.stayingVoters(), spare) })
}

func TestRefusedSettingsAreRetriedIfOnlyTheSpareFillsTheQuota(t *testing.T) {
	t.Parallel()
	x := withRefusedSettings(t)
	x.validate = func(o client.Object) error {
		if _, isPod := o.(*corev1.Pod); isPod && x.countPods() >= 4 {
			return kubetest.Forbidden("pods", "exceeded quota: tenant, requested: pods=1, used: pods=4, limited: pods=4")
		}
		return nil
	}
	x.expectWithin(10*time.Minute, "the rollout goes on", func() bool { return x.countAsking("8Gi") >= 2 })
}
