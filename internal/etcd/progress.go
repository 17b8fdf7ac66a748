package etcd

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
)

// idMetric has the ID of the member as its only label.
const idMetric = "etcd_server_id"

// Progress is a member's replication progress.
type Progress struct {
	MemberID         uint64
	HasLeader        bool
	RaftAppliedIndex uint64
}

// Progress implements PeerReader.
func (m *Metrics) Progress(ctx context.Context, port Target) (p Progress, err error) {
	err = m.read(ctx, port, func(response *http.Response) error {
		families, err := parseFamilies(response.Body, idMetric, appliedMetric)
		if err != nil {
			return err
		}
		var id string
		for _, metric := range families[idMetric].GetMetric() {
			id = labelOf(metric, "server_id")
		}
		if p.MemberID, err = strconv.ParseUint(id, 16, 64); err != nil {
			return fmt.Errorf("parse %s: %w: %w", idMetric, ErrNoMetrics, err)
		}
		p.HasLeader = sum(families[leaderMetric]) > 0
		p.RaftAppliedIndex = uint64(sum(families[appliedMetric]))
		return nil
	})
	return p, err
}
