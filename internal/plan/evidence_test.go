package plan

import "testing"

func TestWhichFindingCounts(t *testing.T) {
	diverged, full := Finding{Reason: "DataDiverged"}, Finding{Reason: "DiskFull"}
	deleted, unheard := Finding{Reason: "VolumeTerminating"}, Finding{Reason: "Unreachable", Unheard: true}
	stuck := Finding{Reason: "NotServing"}
	all := Findings{Comparison: diverged, Record: full, Volume: deleted, Leader: unheard, Rounds: stuck}
	for name, tc := range map[string]struct {
		member   Member
		findings Findings
		want     string
		lost     bool
	}{
		"a comparison wins over all others": {Member{}, all, "DataDiverged", true},
		"a recorded failure comes next":     {Member{}, Findings{Record: full, Volume: deleted, Leader: unheard}, "DiskFull", false},
		"then the volume":                   {Member{}, Findings{Volume: deleted, Leader: unheard}, "VolumeTerminating", true},
		"then the leader":                   {Member{}, Findings{Leader: unheard}, "Unreachable", true},
		"then measurements":                 {Member{Health: Responds}, Findings{Rounds: stuck}, "NotServing", false},
		"an answer ends a failure":          {Member{Health: Responds}, Findings{Record: full}, "", false},
		"so does a rejected login":          {Member{Access: AuthRejected}, Findings{Leader: unheard}, "", false},
		"wrong data stays wrong":            {Member{Health: Leads}, Findings{Comparison: diverged}, "DataDiverged", true},
		"a removed member has no failure":   {Member{Removal: RemovalConfirmed}, Findings{Comparison: diverged}, "", false},
	} {
		if got := tc.member.withFindings(tc.findings); got.LossReason != tc.want || got.Lost != tc.lost {
			t.Errorf("%s: got %+v", name, got.Failure)
		}
	}
}

func TestAssessJudgesMembersAndSparesWithoutChangingTheFacts(t *testing.T) {
	observed := []Member{{Findings: &Findings{Record: Finding{Reason: "DataLost"}, ProbeProblem: "timeout", PodUnready: true}}}
	c := Assess(Facts{Members: observed, Spare: Spare{Members: observed}})
	for _, m := range []Member{c.Members[0], c.Spare.Members[0]} {
		if !m.Lost || m.Problem != "DataLost" || m.Starting {
			t.Errorf("got %+v", m)
		}
	}
	if observed[0].Lost {
		t.Error("Assess has changed its input")
	}
}
