package plan

import (
	"strings"
	"testing"

	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/recovery"
)

// checkObstacle checks that the obstacle agrees with the message. The plugin accepts another restore only if the obstacle says so.
func checkObstacle(t *testing.T, c model.Cluster, d model.Decision) {
	t.Helper()
	v, got := recovery.Recovering(c, d)
	for obstacle, words := range map[model.RecoveryObstacle]string{
		model.RecoveryHasNoEffect: model.NoEffectPrefix, model.NoUsableData: "restore demo --in-place",
	} {
		if v.Holds && !d.Advances() && (got == obstacle) != strings.Contains(v.Message, words) {
			t.Errorf("the obstacle is %q, but the message says: %s", got, v.Message)
		}
	}
}
