package lifecycle

import (
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

func TestRepeatedCallOfACompactionKeepsItsOutcome(t *testing.T) {
	c := model.Cluster{Remediations: []model.Attempt{{Step: model.CompactionRemediation, Ago: time.Minute, Outcome: model.Helped}}}
	for planned, want := range map[time.Duration]bool{2 * time.Minute: false, 30 * time.Second: true} {
		c.History.Since = planned
		if _, got := WithAttempt(c, model.Compact{}, time.Time{}); got != want {
			t.Errorf("a compaction that was planned %s ago is a new attempt: %t", planned, got)
		}
	}
}
