package plan

import (
	"strings"
	"testing"
)

// checkObstacle checks that the obstacle agrees with the message. The plugin accepts another restore only if the obstacle says so.
func checkObstacle(t *testing.T, c Cluster, d Decision) {
	t.Helper()
	v, got := Recovering(c, d)
	for obstacle, words := range map[RecoveryObstacle]string{
		hasNoEffect: NoEffectPrefix, noUsableData: "restore demo --in-place",
	} {
		if v.Holds && !d.Advances() && (got == obstacle) != strings.Contains(v.Message, words) {
			t.Errorf("the obstacle is %q, but the message says: %s", got, v.Message)
		}
	}
}
