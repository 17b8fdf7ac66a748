package plan

import (
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/internal/plan/compaction"
	"github.com/cozystack/etcd-operator/internal/plan/model"
	"github.com/cozystack/etcd-operator/internal/plan/space"
)

func TestAdviceForAFullDatabaseFollowsItsContents(t *testing.T) {
	type metrics = compaction.Metrics
	const usage = `; raise options.quotaBackendBytes, or find keys or leases to remove with "kubectl etcd -n prod usage shop"`
	for name, tc := range map[string]struct {
		metrics        metrics
		status, defrag string
	}{
		"leaked leases":        {metrics{Revision: 9, Keys: 8, Leases: 100_000}, `-n prod revoke-leases shop";`, "revoke-leases"},
		"a lease for each key": {metrics{Revision: 9, CompactRevision: 9, Keys: 50_000, Leases: 50_000}, usage, "usage shop"},
		"a long retention":     {metrics{Revision: 900, Keys: 30}, "Retention from 1000 hours (41 days)", `compact shop", then`},
		"all keys are deleted": {metrics{Revision: 9, CompactRevision: 8}, "the operator compacts it", `compact shop", then`},
		"keys or history":      {metrics{Revision: 900, Keys: 800}, "compacts the history first", "only after a compaction"},
		"no metrics":           {metrics{}, usage, "only after a compaction"},
	} {
		t.Run(name, func(t *testing.T) {
			m := model.Member{Name: "a", DBSize: 8 << 20, DBInUse: 8 << 20, Quota: 8 << 20}
			c := model.Cluster{Want: 1, ClusterID: 1, HasMemberList: true, Alarms: []model.Alarm{{ID: 1}}, Members: []model.Member{m}}
			c.Origin = model.PreviousClusterSigns{Namespace: "prod", Name: "shop"}
			words["well"](&c.Members[0])
			restarted := tc.metrics
			restarted.Leases = 0
			tracker := compaction.Tracker{}.Next(compaction.Round{Members: []compaction.Member{{Metrics: &tc.metrics}, {Metrics: &restarted}}})
			tracker = tracker.Next(compaction.Round{Members: []compaction.Member{{Name: "its metrics cannot be read"}}})
			c.History = model.KeyHistory{Retention: compaction.Retention{Period: 1000 * time.Hour}, Findings: tracker.Findings}
			if got := Available(c).Message; !strings.Contains(got, tc.status) || strings.Contains(got, "delete keys") {
				t.Errorf("the status says %q", got)
			}
			c.Alarms = nil
			if got := space.LargestDatabase(c).DefragAdvice(); !strings.Contains(got, tc.defrag) {
				t.Errorf("a defragmentation says %q", got)
			}
		})
	}
}
