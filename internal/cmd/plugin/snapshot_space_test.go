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

// resizedMember reports another size of its database once it streams a snapshot.
type resizedMember struct {
	etcd.Client
	sizes chan int64 // nil until the stream begins
}

func (m *resizedMember) Status(ctx context.Context) (st etcd.Status, err error) {
	if st, err = m.Client.Status(ctx); m.sizes != nil {
		st.DBSize = <-m.sizes
	}
	return st, err
}

// The room is the space left below the quota of 8 GiB. A database of 2 GiB has 6 GiB of room, so saving stops above 5 GiB.
func TestSavingStopsAtHalfOfTheRoomUnlessTheDatabaseWasFullBefore(t *testing.T) {
	for _, c := range []struct {
		before, during int64
		says           string
	}{
		{2 << 30, 5 << 30, "checksum verified"}, {2 << 30, 5<<30 + 1, "stopped to protect"}, {9 << 30, 9 << 30, "checksum verified"},
	} {
		s, data := demoState(1), snapshotData(1024)
		s.Members[0].Probe.Status.DBSize = c.before
		member := &resizedMember{Client: stateClient{state: s, member: s.Members[0]}}
		env := testEnv{state: s, operator: func(client.Client) {}}
		env.dialer = dialFunc(func(etcd.Target) (etcd.Client, error) { return member, nil })
		env.stream = func(ctx context.Context, _ etcd.Client) (io.Reader, int64, error) {
			member.sizes = make(chan int64)
			reader, writer := io.Pipe()
			go func() {
				for range 2 { // the command asks again only if it has accepted the first answer
					select {
					case member.sizes <- c.during:
					case <-ctx.Done():
					}
				}
				close(member.sizes)
				_, err := writer.Write(data)
				writer.CloseWithError(err)
			}()
			return reader, int64(len(data)), nil
		}
		contains(t, env.transcript(t, "snapshot save demo "+filepath.Join(t.TempDir(), "demo.db")), c.says)
	}
}
