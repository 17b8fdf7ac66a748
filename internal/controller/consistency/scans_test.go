package consistency

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/kubetest"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
)

const day = 24 * time.Hour

func newLargeWorld(t *testing.T) *world {
	t.Helper()
	w := newWorld(t, "a", "b", "c")
	w.changeCluster(func(c *v1alpha2.EtcdCluster) {
		for i, m := range c.Status.Members {
			c.Status.Members[i].DBSizeInUse = new(resource.MustParse("1Gi"))
			w.etcd.Process(clientURL(m.Name)).SetDBSize(1<<30, 1<<30)
		}
	})
	w.clock.Step(day)
	return w
}

// scan runs passes until no page is left, and counts them.
func (w *world) scan() (check *v1alpha2.ConsistencyCheck, passes int) {
	for passes = 1; w.reconcileOnce().RequeueAfter == scanPause && passes < 100; passes++ {
		w.clock.Step(scanPause)
	}
	return w.cluster().Status.Consistency, passes
}

// onPagesOfC calls f before each page that c is asked for.
func (w *world) onPagesOfC(f func(page int) error) {
	page := 0
	w.fault = func(c etcdfake.Call) (fault etcdfake.Fault) {
		if c.Method == "HashPage" && c.Endpoint == clientURL("c") {
			page++
			fault.Err = f(page)
		}
		return fault
	}
}

func TestALargeDatabaseIsComparedInPages(t *testing.T) {
	for claim, disturb := range map[string]func(*world) error{
		"a slow page ends the pass":  func(w *world) error { w.clock.Step(scanSlice); return nil },
		"a failed page is repeated":  func(*world) error { return etcd.ErrBadResponse },
		"a compaction loses nothing": func(w *world) error { w.put(3); w.compact(109); return nil },
	} {
		t.Run(claim, func(t *testing.T) {
			w := newLargeWorld(t)
			for i := range 100 {
				kubetest.Must(t, w.etcd.Process(clientURL("a")).Put(fmt.Sprint("more-", i)))
			}
			w.etcd.Corrupt("b")
			w.onPagesOfC(func(page int) error {
				if page == 3 {
					return disturb(w)
				}
				return nil
			})
			check, passes := w.scan()
			if !slices.Equal(check.Diverged, []string{w.id("b")}) || len(check.Compared) != 3 || passes != 2 || len(w.hashCalls) > 0 {
				t.Errorf("got %+v after %d passes and hash requests to %v", check, passes, w.hashCalls)
			}
		})
	}
}

func TestAMemberWhosePagesFailIsLeftOut(t *testing.T) {
	w := newLargeWorld(t)
	w.onPagesOfC(func(int) error { return etcd.ErrUnreachable })
	if check, _ := w.scan(); check.Verdict != v1alpha2.ConsistencyAgreed || !slices.Equal(check.Compared, w.ids([]string{"a", "b"})) {
		t.Errorf("got %+v", check)
	}
}

func TestALargeDatabaseIsComparedOnceADay(t *testing.T) {
	w := newLargeWorld(t)
	for range 1 + 48 {
		w.scan()
		w.clock.Step(time.Hour)
	}
	if w.writes != 3 {
		t.Errorf("compared %d times", w.writes)
	}
}

func TestAfterAnAlarmDamageIsAlsoFoundInTheHistory(t *testing.T) {
	for _, overwritten := range []int{0, 1} {
		w := newLargeWorld(t)
		w.etcd.Corrupt("b")
		w.put(overwritten)
		kubetest.Must(t, w.etcd.Process(clientURL("b")).RaiseAlarm(etcd.AlarmCorrupt))
		if check, _ := w.scan(); check.Verdict != v1alpha2.ConsistencyDiverged || (len(w.hashCalls) > 0) != (overwritten > 0) {
			t.Errorf("%d values overwritten: got %+v after hash requests to %v", overwritten, check, w.hashCalls)
		}
	}
}

func TestAResultExpiresWhileOtherClustersAreScannedButAnAlarmDoesNotWait(t *testing.T) {
	w := newLargeWorld(t)
	first, _ := w.scan()
	for _, want := range []v1alpha2.ConsistencyVerdict{v1alpha2.ConsistencyAgreed, v1alpha2.ConsistencyUnclear} {
		w.clock.Step(2 * day)
		for i := range maxRegularScans {
			w.scans.admit(types.NamespacedName{Name: fmt.Sprint(i)}, consistency.Comparisons{Now: w.clock.Now()})
		}
		if check, _ := w.scan(); check.Verdict != want || !check.CheckedAt.Equal(&first.CheckedAt) {
			t.Errorf("got %+v, want %s", check, want)
		}
	}
	if e := w.event(); !strings.HasPrefix(e, "Warning DataUnclear the members' data has not been compared since 2026-01-02") {
		t.Errorf("the event is %q", e)
	}
	w.changeCluster(func(c *v1alpha2.EtcdCluster) { c.Status.CorruptSince = new(metav1.NewTime(w.clock.Now())) })
	if check, _ := w.scan(); check.Verdict != v1alpha2.ConsistencyAgreed {
		t.Errorf("after an alarm: got %+v", check)
	}
}

func TestTheSuccessorOfADivergedMemberIsComparedWithoutALongPause(t *testing.T) {
	w := newLargeWorld(t)
	w.onPagesOfC(func(int) error { w.clock.Step(scanSlice); return nil })
	w.scan()
	w.changeCluster(func(c *v1alpha2.EtcdCluster) {
		check := c.Status.Consistency
		check.Verdict, check.Diverged = v1alpha2.ConsistencyDiverged, []string{"dead"}
		check.Compared = []string{w.id("a"), w.id("b"), "dead"}
		c.Status.Members[2].Healthy = true
	})
	w.clock.Step(consistency.CompareRetry)
	if check, _ := w.scan(); check.Verdict != v1alpha2.ConsistencyAgreed {
		t.Errorf("got %s, and the next comparison in %s", check.Verdict, w.reconcileOnce().RequeueAfter)
	}
}

func TestADisputeLastsWhileACopyHasTheDataOfAFormerMember(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	for origins, want := range map[string]string{"": "[[c]]", "dead": "[[a] [c]]", w.id("c"): "[[a c]]", "dead " + w.id("c"): "[[c]]"} {
		w.changeCluster(func(c *v1alpha2.EtcdCluster) {
			c.Status.Consistency = &v1alpha2.ConsistencyCheck{Groups: [][]string{{"dead"}, {w.id("c")}}}
			c.Status.CopiedFrom = map[string][]string{w.id("a"): strings.Fields(origins)}
		})
		state, observed, err := w.Observer.Observe(t.Context(), demo)
		kubetest.Must(t, err)
		state.Close()
		if got := fmt.Sprint(observed.Consistency.Groups); got != want {
			t.Errorf("a is a copy of %q: got the groups %s, want %s", origins, got, want)
		}
	}
}
