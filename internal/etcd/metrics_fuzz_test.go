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
		"# TYPE " + walFsyncMetric + " histogram\n" + walFsyncMetric + " 1",
		"# TYPE " + commitMetric + " histogram\n" + commitMetric + `_bucket{le="+Inf"} -1e300`,
		"# TYPE " + roundTripMetric + " histogram\n" + roundTripMetric + `_sum{To="-"} NaN`, startedRPCsMetric + `{grpc_method="Hash"} +Inf`,
	} {
		f.Add(leaderMetric + " 1\n" + lines + "\n")
	}
	f.Fuzz(func(t *testing.T, page string) {
		_, received := parseReceived(strings.NewReader(page))
		_, measured := parseMeasurements(strings.NewReader(page))
		_, counted := parseCounters(strings.NewReader(page), time.Time{})
		_, sampled := parseSample(strings.NewReader(page))
		for _, err := range []error{received, measured, counted, sampled} {
			if err != nil && !errors.Is(err, ErrNoMetrics) {
				t.Error(err)
			}
		}
	})
}
