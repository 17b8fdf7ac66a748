package plan

import (
	"fmt"
	"testing"
	"time"
)

// parseAttempt takes the step, the member, how long ago it was, and further words. Sizes are those of "database-fragmented".
func parseAttempt(values []string) Attempt {
	a := Attempt{Step: RemediationStep(values[0]), Member: values[1], Times: 1, Before: 1, Outcome: OutcomePending}
	a.Ago, _ = time.ParseDuration(values[2])
	if a.Step == defragRemediation {
		a.Before, a.BytesInUse = 2000<<20, 100<<20
	}
	if a.Step == compactionRemediation {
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
			a.Outcome = Outcome(word)
		}
	}
	return a
}

func describeRemedies(c Cluster) (text string) {
	for _, a := range c.Remediations {
		text += fmt.Sprintf("%s: %s\n", a.Step, a.Outcome)
	}
	if c.lastAttempt(defragRemediation).HasFailed() {
		text += Available(c).Message + "\n"
	}
	return text
}

func TestRepeatedCallOfACompactionKeepsItsOutcome(t *testing.T) {
	c := Cluster{Remediations: []Attempt{{Step: compactionRemediation, Ago: time.Minute, Outcome: Helped}}}
	for planned, want := range map[time.Duration]bool{2 * time.Minute: false, 30 * time.Second: true} {
		c.History.Since = planned
		if _, got := WithAttempt(c, Compact{}, time.Time{}); got != want {
			t.Errorf("a compaction that was planned %s ago is a new attempt: %t", planned, got)
		}
	}
}
