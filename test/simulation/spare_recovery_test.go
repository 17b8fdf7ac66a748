package simulation

import (
	"slices"
	"testing"
	"time"
)

// recoverWith agrees to the recovery that the status offers, and requires that it keeps these writes.
func (x *mixed) recoverWith(acked []string) {
	x.t.Helper()
	x.waitFor("a recovery is offered", x.acceptLoss)
	x.requireRecovered(acked)
	if data := x.status().Recovery.Data; data.WrittenAt == nil {
		x.t.Errorf("the status does not say how new the data is: %+v", data)
	}
}

func (x *mixed) requireRecovered(acked []string) {
	x.t.Helper()
	x.waitFor("the cluster serves again", func() bool {
		r := x.cluster().Status.Recovery
		return r != nil && r.ServingSince != nil
	})
	data := x.cluster().Status.Recovery.Data
	if n := x.countMissing(acked); n > 0 {
		x.t.Errorf("%d of %d writes are lost with %+v", n, len(acked), data)
	}
}

func TestRecoveryPrefersTheSpareToAVoterThatLags(t *testing.T) {
	x := newSequence(t, zonalFirstConsumer)
	x.startThree()
	x.addSpare()
	away := x.follower()
	x.kubelet.stoppedMember = away
	x.stopPod(away)
	x.runFor(20 * time.Second)
	acked := slices.Clone(x.writer.acked)
	for _, m := range x.stayingVoters() {
		if m != away {
			x.loseVolumeOf(m)
		}
	}
	x.runTurns(20)
	x.kubelet.stoppedMember = ""
	x.runTurns(40)
	x.recoverWith(acked)
}

func TestRecoveryPrefersASpareInMemoryToASnapshot(t *testing.T) {
	x := newSequence(t, zonalFirstConsumer)
	x.startThree(inMemory)
	x.addSpare()
	x.requestSnapshot("saved")
	x.runFor(20 * time.Second)
	acked := slices.Clone(x.writer.acked)
	for _, m := range x.stayingVoters() {
		x.stopPod(m)
	}
	x.recoverWith(acked)
}

func TestRecoveryDoesWithoutASpareWhoseNodeIsDown(t *testing.T) {
	x := newSequence(t, zonalFirstConsumer)
	x.startThree()
	x.addSpare()
	acked := slices.Clone(x.writer.acked)
	x.powerOffNodeOf(x.cluster().Status.Spare.Name)
	for _, m := range x.stayingVoters()[:2] {
		x.loseVolumeOf(m)
	}
	x.recoverWith(acked)
}

func TestRecoveryNeedsNoOtherDiskThanThatOfTheSpare(t *testing.T) {
	x := newSequence(t, localDisks)
	x.startThree()
	x.addNode("node-d", "zone-d")
	x.addSpare()
	acked := slices.Clone(x.writer.acked)
	x.destroyNodes("node", "node-b", "node-c")
	x.recoverWith(acked)
}
