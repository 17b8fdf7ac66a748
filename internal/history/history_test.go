package history

import (
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
)

var noon = time.Date(2027, 1, 8, 12, 0, 0, 0, time.UTC)

// reconcile returns the entries that would cause an Event.
func reconcile(c *v1alpha2.EtcdCluster, now time.Time) []v1alpha2.HistoryEntry {
	before := c.Status.DeepCopy()
	c.Status.History = Next(before, c, now)
	return Changed(before.History, c.Status.History)
}

func TestAFullHistoryKeepsTheNewestEntriesAndStaysUnchanged(t *testing.T) {
	c := &v1alpha2.EtcdCluster{Annotations: map[string]string{v1alpha2.AnnotationRestoredKeys: RestoredKeys(noon, "5 keys")}}
	for i := range 30 {
		at := noon.Add(time.Duration(i) * time.Minute)
		c.Status.Replacements = append(c.Status.Replacements, v1alpha2.ReplacementRecord{Member: fmt.Sprint("m", i), Time: metav1.NewTime(at)})
		reconcile(c, at)
	}
	if h := c.Status.History; len(h) != maxEntries || h[0].ID != "m10" || h[maxEntries-1].ID != "m29" {
		t.Errorf("the history is %+v", h)
	}
	if changed := reconcile(c, noon.Add(time.Hour)); len(changed) > 0 {
		t.Errorf("entries that were dropped came back: %+v", changed)
	}
}

func TestRetriesOfAMoveShareOneEntry(t *testing.T) {
	c := &v1alpha2.EtcdCluster{Status: v1alpha2.EtcdClusterStatus{Members: []v1alpha2.MemberSummary{{Name: "a"}}}}
	for i := range 3 {
		at := noon.Add(time.Duration(i) * 5 * time.Minute)
		c.Status.Replacements = append(c.Status.Replacements, v1alpha2.ReplacementRecord{Member: "a", Time: metav1.NewTime(at)})
		reconcile(c, at)
		c.Status.Replacements[i].GivenUp = "no node"
		reconcile(c, at.Add(time.Minute))
	}
	if h := c.Status.History; len(h) != 1 || h[0].Result != "given up: no node" {
		t.Errorf("the history is %+v", h)
	}
}

func TestRestoredKeysAreRecordedOnceAndOnlyForThisCluster(t *testing.T) {
	for value, want := range map[string]int{
		RestoredKeys(noon, "5 keys"):                                1,
		RestoredKeys(noon.Add(time.Hour), "from a clock ahead"):     1,
		RestoredKeys(noon, "") + strings.Repeat("long\n", 100_000):  1,
		RestoredKeys(noon.Add(-time.Hour), "in a previous cluster"): 0,
		"yesterday": 0,
	} {
		c := &v1alpha2.EtcdCluster{CreationTimestamp: metav1.NewTime(noon.Add(-time.Minute))}
		c.Annotations = map[string]string{v1alpha2.AnnotationRestoredKeys: value}
		changed := append(reconcile(c, noon), reconcile(c, noon.Add(time.Minute))...)
		if len(changed) != want || (want > 0 && len(changed[0].Message) > 2*maxText) {
			t.Errorf("%.60s causes %d Events", value, len(changed))
		}
	}
}

func TestEntriesOfOneSecondDoNotDisplaceEachOtherForever(t *testing.T) {
	c := &v1alpha2.EtcdCluster{}
	for i := range maxEntries + 1 {
		at := noon.Add(time.Duration(max(i, 1)) * time.Minute)
		c.Status.Replacements = append(c.Status.Replacements, v1alpha2.ReplacementRecord{Member: fmt.Sprint("m", i), Time: metav1.NewTime(at)})
		reconcile(c, at)
	}
	if changed := reconcile(c, noon.Add(time.Hour)); len(changed) > 0 {
		t.Errorf("entries that were dropped came back: %+v", changed)
	}
}

func TestARecoveryThatFailsAtOnceHasAnEntry(t *testing.T) {
	for age, want := range map[time.Duration]int{time.Second: 1, 48 * time.Hour: 0} {
		c := &v1alpha2.EtcdCluster{}
		c.Status.Recovery = &v1alpha2.RecoveryStatus{Phase: v1alpha2.RecoveryFailed, StartedAt: metav1.NewTime(noon.Add(-age))}
		if changed := reconcile(c, noon); len(changed) != want {
			t.Errorf("after %s, the history has %+v", age, changed)
		}
	}
}

func TestDeletedEtcdMembersAreNoPermanentLossAtOnce(t *testing.T) {
	c := &v1alpha2.EtcdCluster{Status: v1alpha2.EtcdClusterStatus{
		QuorumLoss: &v1alpha2.QuorumLossStatus{Since: metav1.NewTime(noon), Permanent: true},
		Conditions: []metav1.Condition{{Type: v1alpha2.ConditionAvailable, Status: metav1.ConditionFalse, Reason: v1alpha2.ReasonQuorumLost}},
	}}
	for i, want := range []v1alpha2.HistoryKind{v1alpha2.HistoryOutage, v1alpha2.HistoryQuorumGone} {
		if changed := reconcile(c, noon.Add(time.Duration(i)*time.Minute)); len(changed) != 1 || changed[0].Kind != want {
			t.Errorf("after %d minutes, want only %s, got %+v", i, want, changed)
		}
	}
}
