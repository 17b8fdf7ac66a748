package simulation

import (
	"testing"

	"github.com/cozystack/etcd-operator/internal/resource"
	"github.com/cozystack/etcd-operator/test/features"
)

func TestAdvisedPauseGivesTheOperatorAccessToReplaceALostVoter(t *testing.T) {
	t.Parallel()
	r := newRandomHistory(t, 1, features.Set{features.New, features.TLS})
	r.begin(features.New, 3, nil)
	r.loseSecret(resource.AuthorityName(demo.Name, resource.ClientPlane))
	r.loseSecret(resource.OperatorClientName(demo.Name))
	r.deleteVolumeAndPod(&r.members()[0])
	r.expectWithin(repairBound, "the status gives the advice", r.asksForOutage)
	r.checkRepair(repairBound)
	r.awaitSpec()
}

func TestCrashingMemberIsRolledBackWithoutItsCertificateAndCA(t *testing.T) {
	t.Parallel()
	r := newRandomHistory(t, 1, features.Set{features.New, features.TLS})
	r.begin(features.New, 3, nil)
	r.crashVersion(nil)
	r.expectWithin(repairBound, "a member crashes", func() bool { return r.countAtVersion(crashingVersion) == 1 })
	r.runTurns(20)
	r.loseSecret(resource.AuthorityName(demo.Name, resource.PeerPlane))
	r.runTurns(60)
	for name, serves := range r.servingVoters() {
		if !serves {
			r.loseSecret(resource.LeafName(name, resource.PeerPlane))
		}
	}
	r.checkRepair(repairBound)
}
