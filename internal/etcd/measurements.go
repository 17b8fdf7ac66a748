package etcd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/cozystack/etcd-operator/internal/runtime/hang"
)

// The metrics that Measure reads.
const (
	startTimeMetric     = "process_start_time_seconds"
	revisionMetric      = "etcd_debugging_mvcc_current_revision"
	compactedMetric     = "etcd_debugging_mvcc_compact_revision"
	compactedAtMetric   = "etcd_debugging_mvcc_db_compaction_last"
	putBytesMetric      = "etcd_debugging_mvcc_total_put_size_in_bytes"
	raftSnapshotsMetric = "etcd_snap_fsync_duration_seconds"
)

// Measurements are what a member reports about its clock, its history and its writes.
type Measurements struct {
	Started   time.Time
	Clock     time.Time // time of the member's machine, in whole seconds
	History   int64     // revisions since the last compaction
	Compacted time.Time // time of the last compaction; before Started if this process has made none
	Keys      int64

	// These count since Started.
	Puts, PutBytes int64
	Compactions    int64
	RaftSnapshots  int64
}

// Measure reads the measurements of a member.
func (m *Metrics) Measure(ctx context.Context, port Target) (measured Measurements, err error) {
	err = m.read(ctx, port, func(response *http.Response) error {
		measured, err = parseMeasurements(response.Body)
		measured.Clock, _ = http.ParseTime(response.Header.Get("Date")) // stays zero if it is missing
		return err
	})
	return measured, err
}

// ReadText returns the metrics of a member as text.
func (m *Metrics) ReadText(ctx context.Context, port Target) (text []byte, err error) {
	err = m.read(ctx, port, func(response *http.Response) error {
		text, err = io.ReadAll(response.Body)
		return err
	})
	return text, err
}

// read requests the metrics of a member.
func (m *Metrics) read(ctx context.Context, port Target, parse func(*http.Response) error) error {
	defer hang.Watch(ctx)()
	ctx, cancel := context.WithTimeout(ctx, time.Minute) // only a safeguard: the caller's context should end earlier
	defer cancel()
	response, err := m.adapter.get(ctx, port, "/metrics")
	if err != nil {
		return fmt.Errorf("read metrics: %w", err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("read metrics: %w: status %d", ErrNoMetrics, response.StatusCode)
	}
	response.Body = http.MaxBytesReader(nil, response.Body, maxMetricsBytes)
	if err = parse(response); errors.As(err, new(*http.MaxBytesError)) {
		return fmt.Errorf("read metrics: %w: the page has more than %d MiB", ErrNoMetrics, maxMetricsBytes>>20)
	}
	return err
}

func parseMeasurements(body io.Reader) (Measurements, error) {
	families, err := parseFamilies(body, startTimeMetric, revisionMetric, compactedMetric, compactedAtMetric,
		keysMetric, putsMetric, putBytesMetric, dbCompactionsMetric, raftSnapshotsMetric)
	if err != nil {
		return Measurements{}, err
	}
	measured := Measurements{
		Started:   time.Unix(int64(sum(families[startTimeMetric])), 0),
		History:   int64(sum(families[revisionMetric]) - max(sum(families[compactedMetric]), 0)), // etcd reports -1 for never
		Compacted: time.Unix(int64(sum(families[compactedAtMetric])), 0),
		Keys:      int64(sum(families[keysMetric])),

		Puts:          int64(sum(families[putsMetric])),
		PutBytes:      int64(sum(families[putBytesMetric])),
		Compactions:   observationsOf(families[dbCompactionsMetric]),
		RaftSnapshots: observationsOf(families[raftSnapshotsMetric]),
	}
	return measured, nil
}

// parseFamilies parses the named metrics of a member. Every member reports leaderMetric, so a response without it is not from etcd.
func parseFamilies(body io.Reader, names ...string) (map[string]*dto.MetricFamily, error) {
	wanted, err := filterMetrics(body, append(names, leaderMetric)...)
	if err != nil {
		return nil, fmt.Errorf("parse metrics: %w: %w", ErrNoMetrics, err)
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(wanted)
	if err != nil {
		return nil, fmt.Errorf("parse metrics: %w: %w", ErrNoMetrics, err)
	}
	if families[leaderMetric] == nil {
		return nil, fmt.Errorf("parse metrics: %w: %s is missing", ErrNoMetrics, leaderMetric)
	}
	return families, nil
}

// sum returns the sum of all counters and gauges in a family.
func sum(family *dto.MetricFamily) (total float64) {
	for _, metric := range family.GetMetric() {
		total += metric.GetCounter().GetValue() + metric.GetGauge().GetValue()
	}
	return total
}
