package plan

import (
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/model"
)

// parseAttempt takes the step, the member, how long ago it was, and further words. Sizes are those of "database-fragmented".
func parseAttempt(values []string) model.Attempt {
	a := model.Attempt{Step: model.RemediationStep(values[0]), Member: values[1], Times: 1, Before: 1, Outcome: model.OutcomePending}
	a.Ago, _ = time.ParseDuration(values[2])
	if a.Step == model.DefragRemediation {
		a.Before, a.BytesInUse = 2000<<20, 100<<20
	}
	if a.Step == model.CompactionRemediation {
		a.Before, a.BytesInUse = testQuota/100*70, testQuota/100*70
	}
	for _, word := range values[3:] {
		switch word {
		case "thrice":
			a.Times = 3
		case "five-times":
			a.Times = 5
		case "with-twice-the-data":
			a.BytesInUse *= 2
		case "with-more-data":
			a.BytesInUse = 300 << 20
		default:
			a.Outcome = model.Outcome(word)
		}
	}
	return a
}

func describeRemedies(c model.Cluster) (text string) {
	for _, a := range c.Remediations {
		text += fmt.Sprintf("%s: %s\n", a.Step, a.Outcome)
	}
	if c.LastAttempt(model.DefragRemediation).HasFailed() {
		text += Available(c).Message + "\n"
	}
	return text
}
