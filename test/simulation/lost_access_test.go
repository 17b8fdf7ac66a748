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
