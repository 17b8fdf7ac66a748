package consistency

import (
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/etcd/etcdfake"
	"github.com/cozystack/etcd-operator/internal/plan/consistency"
	"github.com/cozystack/etcd-operator/internal/plan/progress"
	"github.com/cozystack/etcd-operator/internal/plan/upgrade"
)

// A member counts as diverged only if a majority of the voters agrees on other data. A difference without such a majority is Unclear.
func TestTheDataOfAllVotersIsCompared(t *testing.T) {
	for _, tc := range []struct {
		name           string
		initialMembers []string // a, b and c if nil
		change         func(*world)
		want           v1alpha2.ConsistencyVerdict
		compared       []string
		diverged       []string
		event          string
	}{
		{name: "members with equal data agree", want: v1alpha2.ConsistencyAgreed, compared: []string{"a", "b", "c"}},
		{name: "one of three differs", change: func(w *world) { w.etcd.Corrupt("b") }, want: v1alpha2.ConsistencyDiverged,
			compared: []string{"a", "b", "c"}, diverged: []string{"b"}, event: "Warning DataDiverged"},
		{name: "one of two differs, but not clear which", initialMembers: []string{"a", "b"}, change: func(w *world) { w.etcd.Corrupt("b") },
			want: v1alpha2.ConsistencyUnclear, compared: []string{"a", "b"}, event: "Warning DataUnclear"},
		{name: "all three differ", change: func(w *world) { w.etcd.Corrupt("a"); w.etcd.Corrupt("b") }, want: v1alpha2.ConsistencyUnclear,
			compared: []string{"a", "b", "c"}, event: "Warning DataUnclear"},
		{name: "one is down, the others agree", change: func(w *world) { w.etcd.Process(clientURL("c")).Stop() },
			want: v1alpha2.ConsistencyAgreed, compared: []string{"a", "b"}},
		{name: "one is down, and the others differ", change: func(w *world) { w.etcd.Process(clientURL("c")).Stop(); w.etcd.Corrupt("b") },
			want: v1alpha2.ConsistencyUnclear, compared: []string{"a", "b"}, event: "Warning DataUnclear"},
		{name: "a lagging member is compared at its own revision", change: (*world).stallC, want: v1alpha2.ConsistencyAgreed,
			compared: []string{"a", "b", "c"}},
		{name: "a learner is left out, also while c is down", change: func(w *world) { w.addLearner(); w.etcd.Process(clientURL("c")).Stop() },
			want: v1alpha2.ConsistencyAgreed, compared: []string{"a", "b"}},
		{name: "a compaction between two hashes causes no difference", change: (*world).compactOnce, want: v1alpha2.ConsistencyAgreed,
			compared: []string{"a", "b", "c"}},
		{name: "a member on an unexpected volume is left out", change: (*world).swapVolumeOfC, want: v1alpha2.ConsistencyAgreed,
			compared: []string{"a", "b"}},
		{name: "a member whose hash request fails is left out", change: func(w *world) {
			w.fault = func(c etcdfake.Call) (f etcdfake.Fault) {
				if c.Method == "HashKV" && c.Endpoint == clientURL("c") {
					f.Err = etcd.ErrUnreachable
				}
				return f
			}
		}, want: v1alpha2.ConsistencyAgreed, compared: []string{"a", "b"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if tc.initialMembers == nil {
				tc.initialMembers = []string{"a", "b", "c"}
			}
			w := newWorld(t, tc.initialMembers...)
			if tc.change != nil {
				tc.change(w)
			}
			check := w.compareWhenDue()
			if check == nil || check.Verdict != tc.want || !slices.Equal(check.Compared, w.ids(tc.compared)) ||
				!slices.Equal(check.Diverged, w.ids(tc.diverged)) || !check.CheckedAt.Time.Equal(w.clock.Now()) {
				t.Errorf("got %+v", check)
			}
			if e := w.event(); !strings.HasPrefix(e, tc.event) || (e == "") != (tc.event == "") {
				t.Errorf("the event is %q, want %q", e, tc.event)
			}
			measured := consistency.Diverged // with or without a majority
			if tc.want == v1alpha2.ConsistencyAgreed {
				measured = consistency.Agreed
			}
			if w.reconcileOnce(); w.writes != 1 || w.measured != measured {
				t.Errorf("wrote %d times, measured %q", w.writes, w.measured)
			}
		})
	}
}

// ids returns the member IDs of these members, in numerical order.
func (w *world) ids(names []string) (ids []string) {
	for _, name := range names {
		ids = append(ids, w.id(name))
	}
	slices.SortFunc(ids, func(a, b string) int { return len(a) - len(b) })
	slices.SortStableFunc(ids, func(a, b string) int {
		if len(a) != len(b) {
			return len(a) - len(b)
		}
		return strings.Compare(a, b)
	})
	return ids
}

// stallC makes c a follower that answers but has missed two writes.
func (w *world) stallC() {
	w.etcd.Stall(peerURL("c"), true)
	w.put(2)
}

func (w *world) addLearner() {
	c, err := w.etcd.Dialer().Dial(etcd.Target{Endpoint: clientURL("a")})
	if err != nil {
		w.t.Fatal(err)
	}
	w.clock.Step(time.Minute)
	added, err := c.AddLearner(w.t.Context(), peerURL("d"))
	if err != nil {
		w.t.Fatal(err)
	}
	w.run("d", "a="+peerURL("a")+",b="+peerURL("b")+",c="+peerURL("c")+",d="+peerURL("d"), true)
	w.createMember("d", added.ID)
}

// compactOnce compacts between the first two hashes of a comparison.
func (w *world) compactOnce() {
	hashes := 0
	w.fault = func(c etcdfake.Call) etcdfake.Fault {
		if c.Method == "HashKV" {
			if hashes++; hashes == 2 {
				w.compact(4)
			}
		}
		return etcdfake.Fault{}
	}
}

func (w *world) compact(revision int64) {
	if err := w.etcd.Process(clientURL("a")).Compact(revision); err != nil {
		w.t.Fatal(err)
	}
}

// swapVolumeOfC makes c answer with different data, from another volume than its EtcdMember records.
func (w *world) swapVolumeOfC() {
	var m v1alpha2.EtcdMember
	if err := w.store.Get(w.t.Context(), client.ObjectKey{Namespace: demo.Namespace, Name: "c"}, &m); err != nil {
		w.t.Fatal(err)
	}
	m.Status.Incarnation.VolumeUID = "another"
	if err := w.store.Status().Update(w.t.Context(), &m); err != nil {
		w.t.Fatal(err)
	}
	w.etcd.Corrupt("c")
}

func TestAMemberCountsAsDivergedOnlyIfTwoRoundsOfHashesAgree(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	hashes := 0
	w.etcd.Corrupt("b")
	w.fault = func(c etcdfake.Call) etcdfake.Fault {
		if c.Method == "HashKV" {
			if hashes++; hashes == 4 {
				w.etcd.Corrupt("c") // the second round begins, and now all three differ
			}
		}
		return etcdfake.Fault{}
	}
	if check := w.compareWhenDue(); check.Verdict != v1alpha2.ConsistencyUnclear || check.Diverged != nil {
		t.Errorf("got %+v", check)
	}
}

func TestADisabledPausedOrUnformedClusterIsNotCompared(t *testing.T) {
	for claim, change := range map[string]func(*v1alpha2.EtcdCluster){
		"disabled": func(c *v1alpha2.EtcdCluster) {
			c.Annotations = map[string]string{v1alpha2.AnnotationReconcile: v1alpha2.ReconcileDisabled}
		},
		"paused":     func(c *v1alpha2.EtcdCluster) { c.Spec.Replicas = new(int32(0)) },
		"not formed": func(c *v1alpha2.EtcdCluster) { c.Status.ClusterID = "" },
	} {
		t.Run(claim, func(t *testing.T) {
			w := newWorld(t, "a", "b", "c")
			w.changeCluster(change)
			if check := w.compareWhenDue(); check != nil || len(w.hashCalls) > 0 || w.writes > 0 {
				t.Errorf("got %+v after hash requests to %v", check, w.hashCalls)
			}
		})
	}
}

func TestWithoutAQuorumNothingIsWritten(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.etcd.Process(clientURL("a")).Stop()
	w.etcd.Process(clientURL("b")).Stop()
	w.clock.Step(2 * time.Hour)
	if result := w.reconcileOnce(); result.RequeueAfter != consistency.CompareRetry || w.writes > 0 {
		t.Errorf("wrote %d times, next pass after %s", w.writes, result.RequeueAfter)
	}
}

func TestMembersAreHashedOncePerPeriod(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.compareWhenDue()
	w.hashCalls = nil
	result := w.reconcileOnce()
	if len(w.hashCalls) > 0 || w.writes != 1 || result.RequeueAfter <= 0 || result.RequeueAfter > time.Hour {
		t.Errorf("hash requests to %v, wrote %d times, next pass after %s", w.hashCalls, w.writes, result.RequeueAfter)
	}
	w.Period = 0
	w.clock.Step(100 * time.Hour)
	if result := w.reconcileOnce(); len(w.hashCalls) > 0 || result.RequeueAfter != 0 {
		t.Errorf("without a period: hash requests to %v, next pass after %s", w.hashCalls, result.RequeueAfter)
	}
}

// TestARegularComparisonRunsOnce runs a comparison as soon as it is due, which may be in the middle of a second. The status records only
// full seconds, so the recorded time may be before the due time. That must not cause a second comparison.
func TestARegularComparisonRunsOnce(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.clock.Step(w.reconcileOnce().RequeueAfter)
	for range 20 {
		w.reconcileOnce()
		w.clock.Step(100 * time.Millisecond)
	}
	if w.writes != 1 {
		t.Errorf("compared %d times", w.writes)
	}
}

// The status records only full seconds. A comparison in the same second as the sign would not show which of the two came first.
func TestASignOfCorruptionTriggersOneComparisonInTheNextSecond(t *testing.T) {
	for claim, suspect := range map[string]func(*world){
		"the alarm CORRUPT": func(w *world) {
			w.changeCluster(func(c *v1alpha2.EtcdCluster) { c.Status.CorruptSince = new(metav1.NewTime(w.clock.Now())) })
		},
		"a member refuses to start because its data differs": func(w *world) {
			var m v1alpha2.EtcdMember
			if err := w.store.Get(w.t.Context(), client.ObjectKey{Namespace: demo.Namespace, Name: "b"}, &m); err != nil {
				w.t.Fatal(err)
			}
			m.Status.Failure = &v1alpha2.MemberFailure{Reason: v1alpha2.FailureDataInconsistent, Since: new(metav1.NewTime(w.clock.Now()))}
			if err := w.store.Status().Update(w.t.Context(), &m); err != nil {
				w.t.Fatal(err)
			}
		},
	} {
		t.Run(claim, func(t *testing.T) {
			w := newWorld(t, "a", "b", "c")
			w.compareWhenDue()
			w.clock.Step(time.Minute)
			suspect(w)
			w.hashCalls = nil
			if result := w.reconcileOnce(); result.RequeueAfter != time.Second {
				t.Fatalf("next pass after %s, want the next second", result.RequeueAfter)
			}
			w.clock.Step(time.Second)
			w.reconcileOnce()
			if at := w.cluster().Status.Consistency.CheckedAt; !at.Time.Equal(w.clock.Now()) || len(w.hashCalls) != 3 {
				t.Errorf("last compared at %s, hash requests to %v", at, w.hashCalls)
			}
			w.clock.Step(time.Minute)
			w.hashCalls = nil
			w.reconcileOnce()
			if len(w.hashCalls) > 0 {
				t.Errorf("hash requests to %v, although nothing has changed", w.hashCalls)
			}
		})
	}
}

func TestAComparisonIsMadeWhenAMinorUpgradeWaitsForIt(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.compareWhenDue()
	w.clock.Step(consistency.CompareRetry)
	for _, waits := range []bool{false, true} {
		w.changeCluster(func(c *v1alpha2.EtcdCluster) {
			c.Status.Rollout = &v1alpha2.RolloutStatus{Checks: []v1alpha2.RolloutCheck{{Name: upgrade.DataAgree, OK: !waits}}}
		})
		w.hashCalls = nil
		if w.reconcileOnce(); (len(w.hashCalls) > 0) != waits {
			t.Errorf("upgrade waits: %t, hash requests to %v", waits, w.hashCalls)
		}
	}
}

func TestAComparisonIsMadeWhenTheDeletionOfAnEmptyVolumeWaitsForIt(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.compareWhenDue()
	w.clock.Step(consistency.CompareRetry)
	for _, reason := range []string{"LearnerStarting", "AwaitingComparison"} {
		w.changeCluster(func(c *v1alpha2.EtcdCluster) {
			c.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionReady, Status: metav1.ConditionFalse, Reason: reason}}
		})
		w.hashCalls = nil
		if w.reconcileOnce(); (len(w.hashCalls) > 0) != (reason == "AwaitingComparison") {
			t.Errorf("%s: hash requests to %v", reason, w.hashCalls)
		}
	}
}

func TestUpgradeAwaitsAComparisonOnlyInItsTurn(t *testing.T) {
	c := &v1alpha2.EtcdCluster{}
	c.Status.Rollout = &v1alpha2.RolloutStatus{Checks: []v1alpha2.RolloutCheck{{Name: upgrade.DataAgree}}}
	for reason, want := range map[string]bool{"PreflightFailed": true, "AwaitingTurn": false} {
		if c.Status.Conditions = []metav1.Condition{{Type: v1alpha2.ConditionReady, Reason: reason}}; isAwaited(c) != want {
			t.Errorf("%s: a comparison is awaited: want %t", reason, want)
		}
	}
}

func TestStatusWrittenByOthersIsPreserved(t *testing.T) {
	w := newWorld(t, "a", "b", "c")
	w.conflicts = 2 // another writer increments LastOrdinal just before each of the next two patches
	if check := w.compareWhenDue(); check == nil || check.Verdict != v1alpha2.ConsistencyAgreed {
		t.Fatalf("got %+v", check)
	}
	if c := w.cluster(); c.Status.LastOrdinal != 2 || len(c.Status.Members) != 3 {
		t.Errorf("the status of other writers is lost: %+v", c.Status)
	}
	w.conflicts = 1000 // every attempt fails, so the result is left to a later reconcile
	before := w.cluster().Status.Consistency.CheckedAt
	w.clock.Step(2 * time.Hour)
	if result := w.reconcileOnce(); result.RequeueAfter != progress.CacheDelay || !w.cluster().Status.Consistency.CheckedAt.Equal(&before) {
		t.Errorf("next pass after %s", result.RequeueAfter)
	}
}
