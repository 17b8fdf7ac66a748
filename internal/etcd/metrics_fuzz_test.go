package etcd

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func FuzzAPageOfMetricsIsReadOrRefused(f *testing.F) {
	for _, lines := range []string{
		"", receivedMetric + `{From="a1"} NaN`, receivedMetric + `{From="-"} 1`,
		"# TYPE " + logSyncMetric + " histogram\n" + logSyncMetric + " 1",
		"# TYPE " + commitMetric + " histogram\n" + commitMetric + `_bucket{le="+Inf"} -1e300`,
	} {
		f.Add(leaderMetric + " 1\n" + lines + "\n")
	}
	f.Fuzz(func(t *testing.T, page string) {
		_, received := parseReceived(strings.NewReader(page))
		_, measured := parseMeasurements(strings.NewReader(page))
		_, counted := parseCounters(strings.NewReader(page), time.Time{})
		for _, err := range []error{received, measured, counted} {
			if err != nil && !errors.Is(err, ErrNoMetrics) {
				t.Error(err)
			}
		}
	})
}
