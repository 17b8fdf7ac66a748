package lifecycle

import (
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// A healthy member leaves before its replacement has started only if that makes room for the new Pod. Leaving does not help against a
// ResourceQuota for volumes, because the volume of a replaced member is kept for a while and still counts.
func TestMemberLeavesEarlyToMakeRoomForAPodButNotForAVolume(t *testing.T) {
	leaving := model.Member{Name: "a", Role: model.Voter, Health: model.Serves, ReplacementRequested: true}
	c := model.Cluster{Members: []model.Member{
		leaving, {Name: "b", Role: model.Voter, Health: model.Serves}, {Name: "c", Role: model.Voter, Health: model.Serves},
	}}
	joiner := model.Member{Name: "d", Role: model.Learner, LacksCapacity: true, PodRefusedFor: model.LastingFailureTimeout}
	if !mustMakeRoom(c, joiner, leaving) {
		t.Error("the member stays, although its leaving would make room for the new Pod")
	}
	joiner.LacksVolumeQuota = true
	if mustMakeRoom(c, joiner, leaving) {
		t.Error("the member leaves, although the quota has no room for the new volume afterwards")
	}
}
