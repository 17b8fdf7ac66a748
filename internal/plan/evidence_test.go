package plan

import "testing"

func TestWhichFindingCounts(t *testing.T) {
	diverged, full := Finding{Reason: "DataDiverged"}, Finding{Reason: "DiskFull"}
	deleted, unheard := Finding{Reason: "VolumeTerminating"}, Finding{Reason: "Unreachable", Unheard: true}
	stuck := Finding{Reason: "NotServing"}
	for name, tc := range map[string]struct {
		member   Member
		findings Findings
		want     string
		lost     bool
	}{
		"a comparison wins over all others": {Member{}, Findings{diverged, full, deleted, unheard, stuck}, "DataDiverged", true},
		"a recorded failure comes next":     {Member{}, Findings{Record: full, Volume: deleted, Leader: unheard}, "DiskFull", false},
		"then the volume":                   {Member{}, Findings{Volume: deleted, Leader: unheard}, "VolumeTerminating", true},
		"then the leader":                   {Member{}, Findings{Leader: unheard}, "Unreachable", true},
		"then measurements":                 {Member{Health: Answers}, Findings{Rounds: stuck}, "NotServing", false},
		"an answer ends a failure":          {Member{Health: Answers}, Findings{Record: full}, "", false},
		"so does a rejected login":          {Member{Access: LoginRejected}, Findings{Leader: unheard}, "", false},
		"wrong data stays wrong":            {Member{Health: Leads}, Findings{Comparison: diverged}, "DataDiverged", true},
		"a removed member has no failure":   {Member{Removal: RemovalConfirmed}, Findings{Comparison: diverged}, "", false},
	} {
		if got := tc.member.WithFindings(tc.findings); got.LossReason != tc.want || got.Lost != tc.lost {
			t.Errorf("%s: got %+v", name, got.Failure)
		}
	}
}
