package etcd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

// Saver is a connection to a member from which snapshots can be downloaded.
type Saver interface {
	Client
	KeyReader
	// Snapshot begins to stream the member's database. The context limits the duration of the whole stream.
	Snapshot(ctx context.Context) (*Snapshot, error)
	// CountKeys counts the keys that the member itself has at a revision. It returns ErrCompacted if the revision was compacted.
	CountKeys(ctx context.Context, revision int64) (int64, error)
}

// Snapshot is a stream of a member's database: the bytes of the file, followed by their sha256 (32 bytes). The caller has to check the sum.
type Snapshot struct {
	// Bytes is the size of the whole stream, including the checksum, as announced by the member.
	Bytes int64

	stream  etcdserverpb.Maintenance_SnapshotClient
	stop    context.CancelFunc // ends the stream
	current []byte             // the part of the last message that was not read yet
	left    uint64             // bytes that follow the last message
	err     error
	call    *callState
}

// checksumBytes is the size of the sha256 at the end of a stream.
const checksumBytes = 32

const (
	// readBuffer is how much is read from the connection at a time. gRPC's default is two of its frames.
	readBuffer = 256 << 10
	// messageTimeout is how long a member may take to send the next message. It runs only while a message is awaited, because storing the
	// previous one may take long.
	messageTimeout = time.Minute
)

// DialSaver connects to a member as Dial does, with a buffer that suits snapshots.
func (a Adapter) DialSaver(t Target) (Saver, error) {
	return a.dial(t, grpc.WithReadBufferSize(readBuffer))
}

// SaverOf returns c as a Saver, also if c comes from a Pool. It returns false if c cannot download snapshots.
func SaverOf(c Client) (Saver, bool) {
	if l, ok := c.(*poolHandle); ok {
		c = l.Client
	}
	s, ok := c.(Saver)
	return s, ok
}

// Snapshot implements Saver.
func (c *client) Snapshot(ctx context.Context) (*Snapshot, error) {
	ctx, state := c.begin(ctx)
	s, err := c.session.stream(ctx, c.conn)
	if err != nil {
		return nil, readError(err, state)
	}
	s.call = state
	return s, nil
}

// stream opens a snapshot stream. If the member demands authentication instead of sending the first message, stream authenticates
// and tries once more, as intercept does for unary calls.
func (s *session) stream(ctx context.Context, conn *grpc.ClientConn) (*Snapshot, error) {
	token, state := s.token(), callOf(ctx)
	snapshot, err := openStream(withToken(ctx, token), conn)
	if s.target.Username == "" || !needsLogin(err, token) {
		return snapshot, err
	}
	token, failure := s.login(ctx, conn)
	if failure != nil {
		state.authErr = loginError(failure)
		return nil, err
	}
	s.storeToken(token)
	return openStream(withToken(ctx, token), conn)
}

// openStream opens a stream and waits for its first message.
func openStream(ctx context.Context, conn *grpc.ClientConn) (*Snapshot, error) {
	ctx, stop := context.WithCancel(ctx)
	stream, err := etcdserverpb.NewMaintenanceClient(conn).Snapshot(ctx, &etcdserverpb.SnapshotRequest{})
	if err != nil {
		stop()
		return nil, normalizeError(err)
	}
	s := &Snapshot{stream: stream, stop: stop}
	if err := s.nextMessage(); err != nil {
		return nil, normalizeError(err)
	}
	s.Bytes = int64(len(s.current)) + int64(s.left) + checksumBytes
	return s, nil
}

// Read implements io.Reader. It returns io.EOF at the end of the stream, even if a part is missing: the checksum shows that.
func (s *Snapshot) Read(p []byte) (int, error) {
	for len(s.current) == 0 && s.err == nil {
		s.err = s.nextMessage()
	}
	if len(s.current) > 0 {
		n := copy(p, s.current)
		s.current = s.current[n:]
		return n, nil
	}
	if errors.Is(s.err, io.EOF) {
		return 0, io.EOF
	}
	return 0, fmt.Errorf("receive the snapshot: %w", readError(s.err, s.call))
}

var (
	// errNoData: etcd sends empty messages for ever if it cannot read its own file.
	errNoData = errors.New("the member sends empty messages although data is missing")
	// errStalled: the connection is open, but no message arrives.
	errStalled = fmt.Errorf("the member has sent nothing for %s", messageTimeout)
)

// nextMessage waits for the next message. After an error the stream has ended.
func (s *Snapshot) nextMessage() error {
	late := time.AfterFunc(messageTimeout, s.stop)
	message, err := s.stream.Recv()
	inTime := late.Stop()
	if err == nil {
		s.current = message.Blob
		s.left = message.RemainingBytes
		if len(s.current) > 0 || s.left == 0 {
			return nil
		}
		err = errNoData
	}
	s.stop()
	if !inTime && !errors.Is(err, io.EOF) {
		return errStalled
	}
	return err
}

// CountKeys implements Saver.
func (c *client) CountKeys(ctx context.Context, revision int64) (int64, error) {
	var count int64
	err := c.read(ctx, func(ctx context.Context, etcd *services) error {
		response, err := etcd.Get(ctx, "\x00", clientv3.WithFromKey(), clientv3.WithCountOnly(), clientv3.WithSerializable(),
			clientv3.WithRev(revision))
		if err == nil {
			count = response.Count
		}
		return err
	})
	return count, err
}
