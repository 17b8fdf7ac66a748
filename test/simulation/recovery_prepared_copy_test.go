package simulation

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/test/features"
)

// prepare loses the majority, and waits until the data of the survivor is restored.
func (w *world) prepare() (survivor string) {
	w.t.Helper()
	loseMajority(w)
	w.awaitPreparation(v1alpha2.PreparationComplete)
	return strings.TrimPrefix(w.status().QuorumLoss.Data.Name, "data-")
}

// insistOnRecovery accepts each offer until the cluster is recovered.
func (w *world) insistOnRecovery() {
	w.t.Helper()
	w.waitFor("the cluster is recovered", func() bool { return !w.acceptLoss() && isRecovered(w) })
	w.verify()
}

func TestLastCopyOutlivesAnAbortedRecovery(t *testing.T) {
	for _, phase := range []v1alpha2.RecoveryPhase{v1alpha2.RecoveryChecking, v1alpha2.RecoveryStopping} {
		t.Run(fmt.Sprint("the original is lost in ", phase), func(t *testing.T) {
			w := runningOn(t, networkDisks)
			survivor := w.prepare()
			w.acceptLoss()
			w.awaitPhase(phase)
			w.loseVolumeOf(survivor)
			w.insistOnRecovery()
		})
	}
}

func TestPreparedRecoveryOfEachOrigin(t *testing.T) {
	for _, origin := range []features.Name{features.Joined, features.Standby} {
		t.Run(string(origin), func(t *testing.T) {
			r := newRandomHistory(t, 1, features.Set{origin})
			r.begin(origin, 3, func([]event) {})
			r.prepare()
			r.verifyPreparedRecovery()
		})
	}
}
