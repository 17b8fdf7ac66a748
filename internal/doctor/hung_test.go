package doctor

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/observe"
	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func TestAMemberThatHangsDoesNotPassForStarting(t *testing.T) {
	for upFor, isDown := range map[time.Duration]bool{5 * time.Second: false, time.Hour: true} {
		m := model.Member{Name: "a", Role: model.Voter, Starting: true, UpFor: upFor, UnreadyFor: 5 * time.Second}
		s := &Subject{Cluster: healthy().Cluster, State: &observe.State{}, PlannerInput: model.Cluster{Want: 1, Members: []model.Member{m}}}
		if got := memberDown(s); (got != "") != isDown {
			t.Errorf("after %s: got %q", upFor, got)
		}
	}
}
