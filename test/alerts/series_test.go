package alerts_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/histogram"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/tsdb/chunkenc"
	"github.com/prometheus/prometheus/tsdb/chunks"
	"github.com/prometheus/prometheus/util/annotations"
)

// step is the time between two samples.
const step = time.Minute

// series are the metrics that Prometheus has read.
type series []storage.Series

// labelsOf expands $cluster to the labels that the operator's metrics have, and $member to the labels that etcd's metrics have.
var labelsOf = strings.NewReplacer(
	"$cluster", `namespace="a", cluster="demo", etcd_cluster="demo"`,
	"$member", `namespace="a", job="etcd", etcd_cluster="demo", instance="demo-x"`)

// parseSeries reads one metric a line in the notation of Prometheus' own tests: "up{$member} 3x60" is 61 times the value 3, and
// "requests_total 0+5x60" grows by 5 with each sample.
func parseSeries(t *testing.T, text string) (all series) {
	t.Helper()
	for line := range strings.Lines(text) {
		if strings.TrimSpace(line) == "" {
			continue
		}
		name, values, err := parser.NewParser(parser.Options{}).ParseSeriesDesc(labelsOf.Replace(strings.TrimSpace(line)))
		if err != nil {
			t.Fatalf("parse %s: %v", line, err)
		}
		var samples []chunks.Sample
		for i, v := range values {
			if !v.Omitted {
				samples = append(samples, sample{time.Duration(i) * step, v.Value})
			}
		}
		all = append(all, storage.NewListSeries(name, samples))
	}
	return all
}

// Querier implements storage.Queryable. It selects series by their labels and ignores the time range, because there are few samples.
func (all series) Querier(int64, int64) (storage.Querier, error) {
	return &storage.MockQuerier{SelectMockFunction: func(_ bool, _ *storage.SelectHints, want ...*labels.Matcher) storage.SeriesSet {
		return &results{left: slices.DeleteFunc(slices.Clone(all), func(s storage.Series) bool {
			return slices.ContainsFunc(want, func(m *labels.Matcher) bool { return !m.Matches(s.Labels().Get(m.Name)) })
		})}
	}}, nil
}

type results struct {
	current storage.Series
	left    series
}

func (r *results) Next() bool {
	if len(r.left) == 0 {
		return false
	}
	r.current, r.left = r.left[0], r.left[1:]
	return true
}

func (r *results) At() storage.Series              { return r.current }
func (*results) Err() error                        { return nil }
func (*results) Warnings() annotations.Annotations { return nil }

type sample struct {
	at    time.Duration
	value float64
}

func (s sample) T() int64                    { return s.at.Milliseconds() }
func (sample) ST() int64                     { return 0 }
func (s sample) F() float64                  { return s.value }
func (sample) H() *histogram.Histogram       { return nil }
func (sample) FH() *histogram.FloatHistogram { return nil }
func (sample) Type() chunkenc.ValueType      { return chunkenc.ValFloat }
func (s sample) Copy() chunks.Sample         { return s }
