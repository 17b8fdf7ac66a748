package consistency

import (
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
	"github.com/cozystack/etcd-operator/internal/plan/upgrade"
)

// TestNoComparisonIsMadeForAnUpgradeThatWaitsForAMember: an upgrade needs a comparison of all voters, which is impossible while one is
// down. Each useless attempt would delay the writes on the other members.
func TestNoComparisonIsMadeForAnUpgradeThatWaitsForAMember(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.etcd.Process(clientURL("c")).Stop()
	w.compareWhenDue()
	w.Period = 0 // no regular comparisons
	w.clock.Step(consistency.CompareRetry)
	for _, healthy := range []bool{false, true} {
		w.changeCluster(func(c *v1alpha2.EtcdCluster) {
			c.Status.Rollout = &v1alpha2.RolloutStatus{Checks: []v1alpha2.RolloutCheck{
				{Name: upgrade.MembersHealthy, OK: healthy}, {Name: upgrade.DataAgree},
			}}
		})
		w.hashCalls = nil
		if w.reconcileOnce(); (len(w.hashCalls) > 0) != healthy {
			t.Errorf("all members are healthy: %t, hash requests to %v", healthy, w.hashCalls)
		}
	}
}

// etcd has raised CORRUPT, and one member is down. The other two have been compared, so a second comparison of them would show nothing new.
func TestAComparisonAfterAnAlarmIsRepeatedOnlyWhenTheMissingMemberReturns(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.Period = 0 // no regular comparisons
	setHealthy := func(names ...string) {
		w.changeCluster(func(c *v1alpha2.EtcdCluster) {
			for i := range c.Status.Members {
				c.Status.Members[i].Healthy = slices.Contains(names, c.Status.Members[i].Name)
			}
		})
	}
	w.changeCluster(func(c *v1alpha2.EtcdCluster) { c.Status.CorruptSince = new(metav1.NewTime(w.clock.Now())) })
	w.etcd.Process(clientURL("c")).Stop()
	setHealthy("a", "b")
	w.compareWhenDue()
	for _, tc := range []struct {
		name          string
		healthy       []string
		wantHashCalls int
	}{{"c is still down", []string{"a", "b"}, 0}, {"c has returned", []string{"a", "b", "c"}, 3}} {
		if len(tc.healthy) == 3 {
			w.start("c")
		}
		setHealthy(tc.healthy...)
		w.clock.Step(consistency.CompareRetry)
		w.hashCalls = nil
		if w.reconcileOnce(); len(w.hashCalls) != tc.wantHashCalls {
			t.Errorf("%s: hash requests to %v", tc.name, w.hashCalls)
		}
	}
}

// TestASlowComparisonIsFollowedByAPause uses a comparison that takes longer than CompareRetry. The next one must not begin at once.
func TestASlowComparisonIsFollowedByAPause(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.Period = 0 // no regular comparisons
	w.changeCluster(func(c *v1alpha2.EtcdCluster) {
		c.Status.Rollout = &v1alpha2.RolloutStatus{Checks: []v1alpha2.RolloutCheck{{Name: upgrade.DataAgree}}}
	})
	w.fault = func(c etcdfake.Call) (f etcdfake.Fault) {
		if c.Method == "HashKV" {
			w.clock.Step(consistency.CompareRetry)
		}
		return f
	}
	w.compareWhenDue()
	w.hashCalls = nil
	if result := w.reconcileOnce(); len(w.hashCalls) > 0 || result.RequeueAfter < consistency.CompareRetry {
		t.Errorf("hash requests to %v, next pass after %s", w.hashCalls, result.RequeueAfter)
	}
}

// A member has diverged if its data differs from that of the majority. A comparison that cannot include it must not clear that verdict.
func TestADivergedMemberThatIsDownStaysDiverged(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.etcd.Corrupt("c")
	w.compareWhenDue()
	w.etcd.Process(clientURL("c")).Stop()
	check := w.compareWhenDue()
	if check.Verdict != v1alpha2.ConsistencyDiverged || !slices.Equal(check.Diverged, []string{w.id("c")}) ||
		!slices.Equal(check.Compared, w.ids([]string{"a", "b"})) {
		t.Errorf("got %+v", check)
	}
}

func TestMetricsShowTheRecordedVerdict(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.etcd.Corrupt("c")
	w.compareWhenDue()
	w.measured = "" // the operator has restarted
	if w.reconcileOnce(); w.measured != consistency.Diverged {
		t.Errorf("after a restart, the metrics show %q", w.measured)
	}
	if err := w.store.Delete(t.Context(), w.cluster()); err != nil {
		t.Fatal(err)
	}
	if w.reconcileOnce(); w.measured != "" {
		t.Errorf("the metrics show %q of a deleted cluster", w.measured)
	}
}

// A member with different data is removed from the cluster. The verdict must not stay Diverged until the next regular comparison.
func TestTheRemovalOfADivergedMemberTriggersOneComparison(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.etcd.Corrupt("c")
	w.compareWhenDue()
	w.Period = 0 // no regular comparisons
	w.clock.Step(consistency.CompareRetry)
	w.hashCalls = nil
	if w.reconcileOnce(); len(w.hashCalls) > 0 {
		t.Errorf("hash requests to %v, although the member is still there", w.hashCalls)
	}
	w.removeC()
	for range 3 {
		w.reconcileOnce()
		w.clock.Step(consistency.CompareRetry)
	}
	check := w.cluster().Status.Consistency
	if check.Verdict != v1alpha2.ConsistencyAgreed || w.measured != consistency.Agreed || len(w.hashCalls) != 2 {
		t.Errorf("got %+v after hash requests to %v, and the metrics show %q", check, w.hashCalls, w.measured)
	}
}

func (w *world) removeC() {
	c, err := w.etcd.Dialer().Dial(etcd.Target{Endpoint: clientURL("a")})
	if err != nil {
		w.t.Fatal(err)
	}
	if err := c.Remove(w.t.Context(), etcd.InitialMemberID("token", peerURL("c"))); err != nil {
		w.t.Fatal(err)
	}
	w.changeCluster(func(c *v1alpha2.EtcdCluster) { c.Status.Members = c.Status.Members[:2] })
}
