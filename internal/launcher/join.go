package launcher

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// A joining member is stuck if joinChecks checks in a row, with joinInterval between them, find it in the same state.
const (
	joinInterval = 100 * time.Millisecond
	joinChecks   = 4
)

// Join runs etcd as a joining member without data, until etcd exits or ctx is canceled. It returns true if it stopped etcd because etcd was
// stuck. Then etcd must be started again.
//
// A starting member publishes its name as an entry of the Raft log, and serves only after it has applied this entry itself. If it
// receives its data as a snapshot that already includes the entry, it never applies the entry, and is stuck until it publishes its name
// again 7 s later (publishV3). A restart with the received data takes less than a second.
func Join(ctx context.Context, command []string, metrics string, extraDelay time.Duration) (bool, error) {
	return runUntil(ctx, command, extraDelay, func(ctx context.Context) bool { return isStuckJoining(ctx, metrics) })
}

// isStuckJoining watches a joining member. It returns false when the member has published its name, and true when it has applied all data
// and still waits for the entry that publishes its name.
func isStuckJoining(ctx context.Context, metrics string) bool {
	tick := time.NewTicker(joinInterval)
	defer tick.Stop()
	for found := 0; found < joinChecks; {
		select {
		case <-ctx.Done():
			return false
		case <-tick.C:
		}
		switch p, err := readProgress(ctx, metrics); {
		case err != nil || p.applied == 0 || p.applied < p.committed || p.applying > 0:
			found = 0
		case p.pending == 0:
			return false
		default:
			found++
		}
	}
	return true
}

// joinProgress contains metrics of a joining member: the numbers of committed and applied entries, of snapshots that are being applied, and
// of requests that wait to be applied. Before the member serves, the only such request publishes its own name.
type joinProgress struct{ committed, applied, applying, pending float64 }

func readProgress(ctx context.Context, url string) (joinProgress, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return joinProgress{}, fmt.Errorf("read etcd's metrics: %w", err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return joinProgress{}, fmt.Errorf("read etcd's metrics: %w", err)
	}
	defer response.Body.Close()
	var p joinProgress
	values := map[string]*float64{
		"etcd_server_proposals_committed_total":        &p.committed,
		"etcd_server_proposals_applied_total":          &p.applied,
		"etcd_server_snapshot_apply_in_progress_total": &p.applying,
		"etcd_server_proposals_pending":                &p.pending,
	}
	lines := bufio.NewScanner(response.Body)
	for lines.Scan() {
		name, value, _ := strings.Cut(lines.Text(), " ")
		if v, wanted := values[name]; wanted {
			if *v, err = strconv.ParseFloat(value, 64); err != nil {
				return joinProgress{}, fmt.Errorf("parse etcd's metric %s: %w", name, err)
			}
			delete(values, name)
		}
	}
	if len(values) > 0 {
		return joinProgress{}, fmt.Errorf("read etcd's metrics: %w", errors.Join(lines.Err(), errIncomplete))
	}
	return p, nil
}

var errIncomplete = errors.New("some metrics are missing")
