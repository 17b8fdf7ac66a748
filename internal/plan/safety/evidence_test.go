package safety

import (
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func TestWhichFindingCounts(t *testing.T) {
	diverged, full := model.Finding{Reason: "DataDiverged"}, model.Finding{Reason: "DiskFull"}
	deleted, unheard := model.Finding{Reason: "VolumeTerminating"}, model.Finding{Reason: "Unreachable", Unheard: true}
	stuck := model.Finding{Reason: "NotServing"}
	all := model.Findings{Comparison: diverged, Record: full, Volume: deleted, Leader: unheard, Rounds: stuck}
	for name, tc := range map[string]struct {
		member   model.Member
		findings model.Findings
		want     string
		lost     bool
	}{
		"a comparison wins over all others": {model.Member{}, all, "DataDiverged", true},
		"a recorded failure comes next":     {model.Member{}, model.Findings{Record: full, Volume: deleted, Leader: unheard}, "DiskFull", false},
		"then the volume":                   {model.Member{}, model.Findings{Volume: deleted, Leader: unheard}, "VolumeTerminating", true},
		"then the leader":                   {model.Member{}, model.Findings{Leader: unheard}, "Unreachable", true},
		"then measurements":                 {model.Member{Health: model.Responds}, model.Findings{Rounds: stuck}, "NotServing", false},
		"an answer ends a failure":          {model.Member{Health: model.Responds}, model.Findings{Record: full}, "", false},
		"so does a rejected login":          {model.Member{Access: model.AuthRejected}, model.Findings{Leader: unheard}, "", false},
		"wrong data stays wrong":            {model.Member{Health: model.Leads}, model.Findings{Comparison: diverged}, "DataDiverged", true},
		"a removed member has no failure":   {model.Member{Removal: model.RemovalConfirmed}, model.Findings{Comparison: diverged}, "", false},
	} {
		if got := WithFindings(tc.member, tc.findings); got.LossReason != tc.want || got.Lost != tc.lost {
			t.Errorf("%s: got %+v", name, got.Failure)
		}
	}
}
