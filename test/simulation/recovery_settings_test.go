package simulation

import (
	"slices"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/identity"
	"github.com/cozystack/etcd-operator/internal/intent"
	"github.com/cozystack/etcd-operator/test/features"
)

// loseMajority destroys the volumes of two of three voters, and returns the writes that the third one has.
func (x *mixed) loseMajority() []string {
	acked := slices.Clone(x.writer.acked)
	for _, m := range x.stayingVoters()[:2] {
		x.loseVolumeOf(m)
	}
	return acked
}

func TestRecoveryEndsAlthoughAQuotaRefusesTheSpec(t *testing.T) {
	t.Parallel()
	x := newSequence(t, zonalFirstConsumer)
	x.startThree()
	acked := x.loseMajority()
	x.change(func(s *clusterSpec) { s.PriorityClassName = priorityWithoutQuota })
	x.recoverWith(acked)
}

func TestRecoveryEndsAlthoughACAIsLostWithTheQuorum(t *testing.T) {
	t.Parallel()
	for _, plane := range planes {
		t.Run(string(plane), func(t *testing.T) {
			x := newSequence(t, zonalFirstConsumer)
			x.allowTLS()
			x.startThree(autoTLS)
			acked := x.loseMajority()
			x.user.deleteSecret(identity.CASecretName(demo.Name, plane))
			x.recoverWith(acked)
			x.expectWithin(repairBound, "the cluster is ready", func() bool { return x.ready() && x.isSettled() })
		})
	}
}

// The nodes have one disk each, so the members of the recovery take over three of the four old volumes.
func TestMembersSpreadOverZonesOnTheVolumesOfPreviousOnes(t *testing.T) {
	t.Parallel()
	for _, zone := range []string{"zone-a", "zone-b", "zone-c"} {
		t.Run("spare in "+zone, func(t *testing.T) {
			x := withSpareIn(t, zone, localDisks)
			x.restorePresent(nil)
			x.expectWithin(repairBound, "the recovery ends", func() bool {
				r := x.cluster().Status.Recovery
				return r != nil && r.ServingSince != nil && x.threeServe() && len(x.stayingVoters()) == 3
			})
			if zones := x.voterZones(); len(slices.Compact(zones)) != 3 {
				t.Errorf("the voters are in %v", x.voterZones())
			}
		})
	}
}

func TestMoveTakesOverNoVolumeInTheZoneThatItLeaves(t *testing.T) {
	t.Parallel()
	x := newSequence(t, localDisks)
	x.cordon("node-c", true)
	x.addNode("node-d", "zone-a")
	x.startThree()
	x.addNode("node-e", "zone-a")
	x.addSpare()
	x.restorePresent(nil)
	x.expectWithin(repairBound, "the recovery ends", func() bool {
		r := x.cluster().Status.Recovery
		return r != nil && r.ServingSince != nil && x.threeServe()
	})
	x.change(func(s *clusterSpec) { s.MemberReplacement.Spare = false })
	x.within(time.Minute, never)
	x.cordon("node-c", false)
	x.expectWithin(toleranceBound, "each zone has a voter", x.hasVoterInEachZone)
}

// Without a quorum, etcd checks no password. The operator still has to find out which survivor is ahead.
func TestRecoveryTakesTheNewerSurvivorInMemoryWithAuthentication(t *testing.T) {
	t.Parallel()
	for lagging := range 2 {
		r := newRandomHistory(t, 1, features.Set{features.TLS, features.Auth, features.InMemory})
		r.begin(features.New, 5, nil)
		voters := slices.DeleteFunc(r.members(), func(m v1alpha2.EtcdMember) bool { return m.Name == r.status().Leader })
		r.isolate(&voters[lagging])
		for range 10 {
			r.writer.write(r.world)
		}
		acked := slices.Clone(r.writer.acked)
		for _, name := range []string{r.status().Leader, voters[2].Name, voters[3].Name} {
			r.stopPod(name)
		}
		r.recoverWith(acked)
	}
}

func TestSuccessorKeepsItsSettingsWhileItStartsAgain(t *testing.T) {
	t.Parallel()
	x := newSequence(t, networkDisks)
	x.startThree()
	x.restorePresent(nil)
	x.waitFor("the successor is a member", func() bool { return intent.IsRebootstrapping(x.cluster()) && len(x.members()) == 1 })
	x.kubelet.startDelay, x.kubelet.crashingVersion = 20*time.Second, crashingVersion
	x.stopPod(x.members()[0].Name)
	x.setVersion(crashingVersion)
	x.expectWithin(repairBound, "the cluster serves", func() bool { return x.countServing() > 0 })
}
