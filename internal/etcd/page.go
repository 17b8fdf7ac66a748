package etcd

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/cozystack/etcd-operator/internal/paging"
)

// PageHash is a hash of the keys of a page, with their values, revisions and leases. It does not depend on compactions.
type PageHash struct {
	Hash uint32
	paging.Result
}

// HashPage implements Reader.
func (c *client) HashPage(ctx context.Context, p paging.Page) (hash PageHash, err error) {
	var head []byte
	add := func(kv *mvccpb.KeyValue) {
		head = head[:0]
		for _, n := range []int64{int64(len(kv.Key)), int64(len(kv.Value)), kv.CreateRevision, kv.ModRevision, kv.Version, kv.Lease} {
			head = binary.AppendVarint(head, n)
		}
		for _, part := range [][]byte{head, kv.Key, kv.Value} {
			hash.Hash = crc32.Update(hash.Hash, crc32.IEEETable, part)
		}
	}
	err = outlastAuthChanges(ctx, func() (err error) {
		hash.Hash = 0
		hash.Result, err = c.readPage(ctx, p, add)
		return err
	})
	return hash, err
}

// readPage visits the keys of a page, from the member's own state. After an error, the result has the keys that were visited.
func (c *client) readPage(ctx context.Context, p paging.Page, visit func(*mvccpb.KeyValue)) (r paging.Result, err error) {
	request := &etcdserverpb.RangeRequest{
		Key: []byte(cmp.Or(p.From, openEnd)), RangeEnd: []byte(cmp.Or(p.To, openEnd)), Limit: p.Limit, Revision: p.Revision, Serializable: true,
	}
	var before int64 // keys of an earlier request
	take := func(response *etcdserverpb.RangeResponse) error {
		if r.Keys+int64(len(response.GetKvs())) > p.Limit {
			return fmt.Errorf("%w: it has more keys than were requested", ErrBadResponse)
		}
		for _, kv := range response.GetKvs() {
			r.Add(kv.Key, len(kv.Value))
			visit(kv)
		}
		r.Left = max(0, before+response.GetCount()-r.Keys) // only the last chunk of a stream has a count
		return nil
	}
	if p.Stream {
		err = c.streamRange(ctx, request, take)
		if r.Keys == 0 && isStreamRetryable(err) {
			err = c.retryStream(ctx, request, take)
		}
		r.Streamed = codeOf(err) != codes.Unimplemented && !errors.Is(err, ErrLearnerRefuses)
	}
	if !r.Streamed {
		request.Limit = p.LimitAtOnce()
		err = c.plainRange(ctx, request, take)
	}
	if !r.Streamed && err == nil && r.Left > 0 && r.Keys < p.Limit { // the page was meant for a stream
		before = r.Keys
		request.Key = []byte(r.Last + "\x00")
		request.Limit = p.Limit - r.Keys
		err = c.plainRange(ctx, request, take)
	}
	return r, err
}

func (c *client) plainRange(ctx context.Context, request *etcdserverpb.RangeRequest, take func(*etcdserverpb.RangeResponse) error) error {
	return c.read(ctx, func(ctx context.Context, _ *services) error {
		response, err := etcdserverpb.NewKVClient(c.conn).Range(ctx, request)
		if err != nil {
			return err
		}
		return take(response)
	})
}

func isStreamRetryable(err error) bool {
	for _, kind := range []error{ErrAuthRequired, ErrAuthChanged, ErrPermission, ErrUserNotFound, ErrUnreachable} {
		if errors.Is(err, kind) {
			return true
		}
	}
	return false
}

// retryStream makes a unary call first, because only those authenticate and wait for a connection.
func (c *client) retryStream(ctx context.Context, request *etcdserverpb.RangeRequest, take func(*etcdserverpb.RangeResponse) error) error {
	if _, err := c.revisionAt(ctx, &etcdserverpb.RangeRequest{Key: request.Key, Serializable: true}); err != nil {
		return err
	}
	return c.streamRange(ctx, request, take)
}

func (c *client) streamRange(ctx context.Context, request *etcdserverpb.RangeRequest, take func(*etcdserverpb.RangeResponse) error) error {
	ctx, cancel := context.WithCancel(withToken(ctx, c.session.token()))
	defer cancel()
	return c.read(ctx, func(ctx context.Context, _ *services) error {
		limit := limitOf(request)
		codec := newCountingCodec(limit.entries)
		codec.isWrapped = true
		stream, err := etcdserverpb.NewKVClient(c.conn).RangeStream(ctx, request, grpc.ForceCodecV2(codec))
		for chunks := int64(0); err == nil; chunks++ {
			var chunk *etcdserverpb.RangeStreamResponse
			chunk, err = stream.Recv()
			switch {
			case errors.Is(err, io.EOF):
				return nil
			case err != nil:
			case chunks > request.Limit:
				err = fmt.Errorf("%w: it has more chunks than keys", ErrBadResponse)
			default:
				err = take(chunk.GetRangeResponse())
			}
		}
		return limit.explain(err, codec)
	})
}

// revisionAt counts the key of a request, and returns the member's revision. Reading that key needs no other permission than reading on.
func (c *client) revisionAt(ctx context.Context, request *etcdserverpb.RangeRequest) (revision int64, err error) {
	request.CountOnly = true
	err = outlastAuthChanges(ctx, func() error {
		return c.plainRange(ctx, request, func(response *etcdserverpb.RangeResponse) error {
			revision = response.GetHeader().GetRevision()
			return nil
		})
	})
	return revision, err
}
