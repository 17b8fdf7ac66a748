package plan

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func TestAssessJudgesMembersAndSparesWithoutChangingTheFacts(t *testing.T) {
	observed := []model.Member{{Findings: &model.Findings{
		Record: model.Finding{Reason: "DataLost"}, ProbeProblem: "timeout", PodUnready: true,
	}}}
	c := Assess(Facts{Members: observed, Spare: model.Spare{Members: observed}})
	for _, m := range []model.Member{c.Members[0], c.Spare.Members[0]} {
		if !m.Lost || m.Problem != "DataLost" || m.Starting {
			t.Errorf("got %+v", m)
		}
	}
	if observed[0].Lost {
		t.Error("Assess has changed its input")
	}
}

// The conditions and the plugin read the result of Assess, so Next must not judge a member again.
func TestAssessJudgesStuckMembers(t *testing.T) {
	for stuckFor, wantLost := range map[time.Duration]bool{time.Second: false, time.Hour: true} {
		c := clusterOf(t, "a well leader", "b well", "c voter")
		c.NodeLossGrace = time.Minute
		m := &c.Members[2]
		m.Stuck, m.StuckNow, m.StuckFor, m.UpFor = "Silent", true, stuckFor, time.Hour
		m.Lost = !wantLost
		if got := Assess(Facts(c)).Members[2].Lost; got != wantLost {
			t.Errorf("after %s, the member is lost: %t", stuckFor, got)
		}
	}
}
