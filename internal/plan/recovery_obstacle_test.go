package plan

import (
	"strings"
	"testing"
)

// checkObstacle checks that the field says the same as the words that earlier plugins look for.
func checkObstacle(t *testing.T, c Cluster, d Decision) {
	t.Helper()
	v, got := Recovering(c, d)
	for obstacle, words := range map[RecoveryObstacle]string{
		hasNoEffect: "spec.recovery has no effect: ", noUsableData: "restore demo --in-place",
	} {
		if v.Holds && !d.Advances() && (got == obstacle) != strings.Contains(v.Message, words) {
			t.Errorf("the obstacle is %q, but the message says: %s", got, v.Message)
		}
	}
}
