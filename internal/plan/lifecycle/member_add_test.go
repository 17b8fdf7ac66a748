package lifecycle

import "testing"

// A learner has caught up if it is at most 1000 entries, and at most a tenth of the log, behind the leader.
func TestLearnerIsCaughtUpWithNearlyWholeLog(t *testing.T) {
	for name, tc := range map[string]struct {
		learner, leader uint64 // the index that the learner has applied, and the last index of the leader
		want            bool
	}{
		"equal":                       {5000, 5000, true},
		"999 entries of 20000 behind": {19001, 20000, true},
		"1001 entries behind":         {18999, 20000, false},
		"less than a tenth behind in a short log": {91, 100, true},
		"more than a tenth behind in a short log": {89, 100, false},
		"nothing applied yet":                     {0, 12, false},
	} {
		t.Run(name, func(t *testing.T) {
			got := IsCaughtUp(tc.learner, tc.leader)
			if got != tc.want {
				t.Errorf("got %v", got)
			}
		})
	}
}
