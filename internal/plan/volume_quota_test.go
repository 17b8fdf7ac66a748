package plan

import "testing"

// A healthy member leaves before its replacement has started only if that makes room for the new Pod. Leaving does not help against a
// ResourceQuota for volumes, because the volume of a replaced member is kept for a while and still counts.
func TestMemberLeavesEarlyToMakeRoomForAPodButNotForAVolume(t *testing.T) {
	leaving := Member{Name: "a", Role: Voter, Health: Serves, ReplacementRequested: true}
	c := Cluster{Members: []Member{leaving, {Name: "b", Role: Voter, Health: Serves}, {Name: "c", Role: Voter, Health: Serves}}}
	joiner := Member{Name: "d", Role: Learner, LacksCapacity: true, PodRefusedFor: lastingFailureTimeout}
	if !mustMakeRoom(c, joiner, leaving) {
		t.Error("the member stays, although its leaving would make room for the new Pod")
	}
	joiner.LacksVolumeQuota = true
	if mustMakeRoom(c, joiner, leaving) {
		t.Error("the member leaves, although the quota has no room for the new volume afterwards")
	}
}
