package agent

import (
	"context"
	"fmt"
	"io"
	"strconv"

	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// survivor is a member that still runs after quorum loss. etcd serves snapshots without quorum. It implements source.
type survivor struct{ memberSource }

// URI implements source.
func (s survivor) URI() string { return "the member " + s.Member }

// Read implements source.
func (s survivor) Read(ctx context.Context) (io.ReadCloser, error) {
	stream, err := s.saver.Snapshot(ctx)
	if err != nil {
		return nil, withReason(reasonOfEtcd(err), fmt.Errorf("read the database of %s: %w", s.Member, err))
	}
	return io.NopCloser(streamReader{stream}), nil
}

// fetchFromSurvivor fetches the database of the member that the task names.
func (a *Agent) fetchFromSurvivor(ctx context.Context, t task.Task) error {
	if hasData(t.DataDir) {
		return nil
	}
	trust, err := readTLS(a.Roots.EtcdTLS, t.ServerName)
	if err != nil {
		return withReason(task.BadTask, err)
	}
	got := a.readStatuses(ctx, t, trust)[0]
	if got.saver != nil {
		defer closeAll([]memberSource{got.memberSource})
	}
	switch {
	case got.err != nil:
		return withReason(reasonOfEtcd(got.err), fmt.Errorf("query %s: %w", got.Member, got.err))
	case strconv.FormatUint(got.status.ClusterID, 16) != t.ClusterID:
		return withReason(task.NoHealthyMember, fmt.Errorf("%w: another etcd cluster responds at the address of %s", errNoSource, got.Member))
	}
	_, err = a.fetch(ctx, t, survivor{got.memberSource})
	return err
}
