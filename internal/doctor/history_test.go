package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/etcd"
)

func TestHistoryIsReportedOnlyIfNothingCompactsIt(t *testing.T) {
	old, recent := now.Add(-day), now.Add(-10*time.Minute)
	for name, c := range map[string]struct {
		retention string
		measured  etcd.Measurements
		reported  bool
	}{
		"never compacted":          {"", etcd.Measurements{History: 5000, Started: old}, true},
		"compacted once, long ago": {"", etcd.Measurements{History: 5000, Started: old, Compacted: old.Add(time.Hour)}, true},
		"turned off":               {"0s", etcd.Measurements{History: 5000, Started: old}, true},
		"a long retention":         {"72h", etcd.Measurements{History: 5000, Started: old}, false},
		"a client compacts":        {"", etcd.Measurements{History: 5000, Started: old, Compacted: recent}, false},
		"just started":             {"", etcd.Measurements{History: 5000, Started: recent}, false},
		"few writes":               {"", etcd.Measurements{History: 50, Started: old}, false},
	} {
		s := healthy()
		s.Cluster.Spec.Options = &v1alpha2.EtcdOptions{AutoCompactionRetention: c.retention}
		s.Measurements["b"] = c.measured
		if got := noCompaction(s); (got != "") != c.reported {
			t.Errorf("%s: the finding is %q", name, got)
		}
	}
}

func TestAnInheritedRetentionCounts(t *testing.T) {
	s := healthy()
	s.measure(func(m *etcd.Measurements) { m.History = 5000 })
	s.Cluster.Status.TakeOver = &v1alpha2.TakeOverStatus{Options: &v1alpha2.EtcdOptions{AutoCompactionRetention: "72h"}}
	if got := noCompaction(s); got != "" {
		t.Error(got)
	}
}

// overwriteKeys sets a retention, and lets member b rewrite a few keys for a day: 1 GiB in all, which is half of its quota.
func (s *Subject) overwriteKeys(mode v1alpha2.CompactionMode, retention string) *Subject {
	s.Cluster.Spec.Options = &v1alpha2.EtcdOptions{AutoCompactionMode: mode, AutoCompactionRetention: retention}
	s.measure(func(m *etcd.Measurements) { m.Keys, m.Puts, m.PutBytes = 50, 1<<16, 1<<30 })
	return s
}

func TestARetentionIsReportedUntilItsHistoryFits(t *testing.T) {
	type measured = etcd.Measurements
	for name, tc := range map[string]struct {
		mode            v1alpha2.CompactionMode
		retention, want string
		change          func(*measured)
	}{
		"hours":                    {"", "1000", "1000 hours (41 days) needs about 42 GiB, but the quota is 2 GiB", nil},
		"as many revisions":        {"revision", "1000", "", nil},
		"too many revisions":       {"revision", "1000000", "1000000 revisions needs about 15 GiB", nil},
		"it fits":                  {"", "24h", "", nil},
		"no retention":             {"", "", "", nil},
		"full between compactions": {"revision", "1", "1 revision needs", func(m *measured) { m.Started = now.Add(-140 * time.Second) }},
		"compacted only when full": {"", "1000", "41 days", func(m *measured) { m.PutBytes, m.Compactions = 5<<30, 2 }},
		"a client compacts":        {"", "1000", "", func(m *measured) { m.Compactions = 288 }},
		"an import":                {"", "1000", "", func(m *measured) { m.Keys = m.Puts }},
		"a burst after the start":  {"", "1000", "", func(m *measured) { m.PutBytes, m.Started = 20<<20, now }},
	} {
		s := healthy().overwriteKeys(tc.mode, tc.retention)
		if tc.change != nil {
			s.measure(tc.change)
		}
		got := evidenceOf(Examine(s), "RetentionTooLong")
		if !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
		if got == "" {
			continue
		}
		_, advised, _ := strings.Cut(got, "the quota holds ")
		s.Cluster.Spec.Options = &v1alpha2.EtcdOptions{AutoCompactionRetention: advised}
		if left := Examine(s); advised == "" || len(left) > 0 {
			t.Errorf("%s, with the advised %q: %v", name, advised, left)
		}
	}
}
