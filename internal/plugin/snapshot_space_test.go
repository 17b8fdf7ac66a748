package plugin

import (
	"context"
	"io"
	"path/filepath"
	"sync/atomic"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// growingDialer connects to members whose database grows by 1 GiB with each request.
type growingDialer struct {
	stateDialer
	requests *atomic.Int64
}

func (g growingDialer) Dial(t etcd.Target) (etcd.Client, error) {
	c, err := g.stateDialer.Dial(t)
	return growingClient{c, g.requests}, err
}

type growingClient struct {
	etcd.Client
	requests *atomic.Int64
}

func (c growingClient) Status(ctx context.Context) (etcd.Status, error) {
	st, err := c.Client.Status(ctx)
	st.DBSize += c.requests.Add(1) << 30
	return st, err
}

// stalledReader is a connection that transfers no data.
type stalledReader struct{ context.Context }

func (s stalledReader) Read([]byte) (int, error) {
	<-s.Done()
	return 0, s.Err()
}

// The database of a member can grow quickly while the member streams a snapshot. "snapshot save" gives up before the database reaches its
// quota, 8 GiB here, at which etcd rejects writes.
func TestASlowStreamStopsBeforeTheDatabaseIsFull(t *testing.T) {
	out, err := testEnv{
		state: demoState(1), dialer: growingDialer{stateDialer{State: demoState(1)}, &atomic.Int64{}}, operator: func(client.Client) {},
		stream: func(ctx context.Context, _ etcd.Client) (io.Reader, int64, error) {
			return stalledReader{ctx}, 1 << 30, nil
		},
	}.run(t, "snapshot", "save", "demo", filepath.Join(t.TempDir(), "demo.db"))
	if err == nil {
		t.Fatalf("the command does not stop: %s", out)
	}
	contains(t, err.Error(), "this connection is too slow", "GiB meanwhile. At 8 GiB, etcd would stop",
		"kubectl etcd -n default snapshot create")
}

// The room is the space left below the quota. Here the quota is 100, and the room was 90 when the stream began, so saving stops when less
// than 45 is left. In the last check, the database was 4 above its quota from the beginning.
func TestSavingStopsAtHalfOfTheRoomUnlessTheDatabaseWasFullBefore(t *testing.T) {
	for size, stops := range map[int64]bool{40: false, 60: true} {
		if got := hasTooLittleSpace(etcd.Status{DBSize: size}, 100, 90); got != stops {
			t.Errorf("grown from 10 to %d of 100: stops %t", size, got)
		}
	}
	if hasTooLittleSpace(etcd.Status{DBSize: 104}, 100, -4) {
		t.Error("a database above its quota cannot be saved")
	}
}
