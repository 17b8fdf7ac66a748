package etcd

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
)

// haltingStream is a stream that sends a number of messages and then nothing.
type haltingStream struct {
	etcdserverpb.Maintenance_SnapshotClient
	ctx  context.Context
	left int
}

func (h *haltingStream) Recv() (*etcdserverpb.SnapshotResponse, error) {
	if h.left == 0 {
		<-h.ctx.Done()
		return nil, h.ctx.Err()
	}
	h.left--
	return &etcdserverpb.SnapshotResponse{Blob: []byte("page"), RemainingBytes: 1 << 20}, nil
}

func TestAStreamThatStopsSendingTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		s := &Snapshot{stream: &haltingStream{ctx: ctx, left: 3}, stop: stop, call: new(callState)}
		began, page := time.Now(), make([]byte, 4)
		for range 3 {
			time.Sleep(time.Hour) // the time that the reader takes does not count towards the timeout
			if _, err := io.ReadFull(s, page); err != nil {
				t.Fatal(err)
			}
		}
		_, err := s.Read(page)
		if waited := time.Since(began) - 3*time.Hour; !errors.Is(err, errStalled) || waited != messageTimeout {
			t.Errorf("after %s: %v", waited, err)
		}
	})
}
