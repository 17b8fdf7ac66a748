package etcd

import (
	"context"
	"io"
	"maps"
	"net/http"
	"slices"
	"time"

	dto "github.com/prometheus/client_model/go"
)

// The metrics that only ReadCounters reads.
const (
	requestsMetric    = "grpc_server_handled_total"
	appliedMetric     = "etcd_server_proposals_applied_total"
	slowAppliesMetric = "etcd_server_slow_apply_total"
	watchersMetric    = "etcd_debugging_mvcc_watcher_total"
)

// Counters are a member's cumulative metrics. Since computes the Load between two readings.
type Counters struct {
	at                      time.Time
	requests, applied, slow float64
	watchers, cpuSeconds    float64
	trips, tripSeconds      float64
	walFsync, commit        map[float64]float64 // histograms: upper bound in seconds -> cumulative number of operations
}

// Load is the work of a member between two readings of its Counters. The durations are 0 without operations.
type Load struct {
	Requests   float64 // of clients, per second
	Writes     float64 // changes that were applied, per second
	SlowWrites int     // changes that took more than 100 ms to apply
	Watchers   int
	CPU        float64       // in cores
	LogSync    time.Duration // 99th percentile of WAL fsync latency
	Commit     time.Duration // 99th percentile of backend commit latency
	RoundTrip  time.Duration // mean of etcd's probes of the other members
}

// ReadCounters reads the counters of a member.
func (m *Metrics) ReadCounters(ctx context.Context, port Target) (c Counters, err error) {
	err = m.read(ctx, port, func(response *http.Response) error {
		c, err = parseCounters(response.Body, m.now())
		return err
	})
	return c, err
}

func parseCounters(body io.Reader, now time.Time) (Counters, error) {
	families, err := parseFamilies(body, requestsMetric, appliedMetric, slowAppliesMetric, watchersMetric,
		walFsyncMetric, walFsyncMetric+"_bucket", commitMetric, commitMetric+"_bucket", roundTripMetric, cpuMetric)
	if err != nil {
		return Counters{}, err
	}
	c := Counters{
		at: now, requests: sum(families[requestsMetric]), applied: sum(families[appliedMetric]), slow: sum(families[slowAppliesMetric]),
		watchers: sum(families[watchersMetric]), walFsync: buckets(families[walFsyncMetric]), commit: buckets(families[commitMetric]),
		cpuSeconds: sum(families[cpuMetric]),
	}
	for _, metric := range families[roundTripMetric].GetMetric() {
		c.trips += float64(metric.GetHistogram().GetSampleCount())
		c.tripSeconds += metric.GetHistogram().GetSampleSum()
	}
	return c, nil
}

// buckets merges the histograms of a metric family. It returns the cumulative count for each upper bound.
func buckets(family *dto.MetricFamily) map[float64]float64 {
	all := map[float64]float64{}
	for _, metric := range family.GetMetric() {
		for _, bucket := range metric.GetHistogram().GetBucket() {
			all[bucket.GetUpperBound()] += float64(bucket.GetCumulativeCount())
		}
	}
	return all
}

// Since returns the load since an earlier reading. If the member has restarted in between, the earlier counts are taken as 0.
func (c Counters) Since(before Counters) Load {
	if c.applied < before.applied || c.requests < before.requests || c.cpuSeconds < before.cpuSeconds {
		before = Counters{at: before.at}
	}
	seconds := max(c.at.Sub(before.at).Seconds(), 0.001)
	return Load{
		Requests: (c.requests - before.requests) / seconds, Writes: (c.applied - before.applied) / seconds,
		SlowWrites: int(c.slow - before.slow), Watchers: int(c.watchers),
		LogSync: percentile99(c.walFsync, before.walFsync), Commit: percentile99(c.commit, before.commit),
		RoundTrip: time.Duration((c.tripSeconds - before.tripSeconds) / max(c.trips-before.trips, 1) * float64(time.Second)),
		CPU:       (c.cpuSeconds - before.cpuSeconds) / seconds,
	}
}

// percentile99 returns the 99th percentile of the operations between two readings of a histogram.
func percentile99(now, before map[float64]float64) time.Duration {
	limits := slices.Sorted(maps.Keys(now))
	if len(limits) == 0 {
		return 0
	}
	last := limits[len(limits)-1]
	total := now[last] - before[last]
	for _, limit := range limits[:len(limits)-1] {
		if done := now[limit] - before[limit]; total > 0 && done >= 0.99*total {
			return time.Duration(limit * float64(time.Second))
		}
	}
	if total > 0 { // the percentile is in the bucket +Inf, so return the highest finite bound
		return time.Duration(limits[max(0, len(limits)-2)] * float64(time.Second))
	}
	return 0
}
