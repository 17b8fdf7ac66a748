package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
)

// Errors of EditKeys. After any of them, nothing was changed.
var (
	ErrKeyChanged    = errors.New("a client has changed the key meanwhile")
	ErrLeaseNotFound = errors.New("the lease has expired or was revoked")
	ErrEditTooLarge  = errors.New("the request exceeds a limit of etcd")
)

// Edit is a compare-and-swap: it writes or deletes a key only if the key is still at ModRevision.
type Edit struct {
	Key, Value []byte
	Lease      int64
	Delete     bool
	// ModRevision is the revision at which the key must have been written last. With 0, it must not exist.
	ModRevision int64
}

// KeyEditor is a connection to a member that can change keys while clients use them.
type KeyEditor interface {
	Client
	// ReadCurrent visits the current keys with a prefix in key order, and returns the revision at which it has read them.
	ReadCurrent(ctx context.Context, prefix string, visit func(KeyValue)) (revision int64, err error)
	// EditKeys makes all edits in one transaction, or none.
	EditKeys(ctx context.Context, edits []Edit) error
	// ActiveLeases returns the IDs of all leases.
	ActiveLeases(ctx context.Context) (map[int64]bool, error)
	// EnsureLease grants a lease with this ID, unless it exists.
	EnsureLease(ctx context.Context, id, seconds int64) error
}

// KeyEditorOf returns c as a KeyEditor, also if c comes from a Pool. It returns false if c cannot edit keys.
func KeyEditorOf(c Client) (KeyEditor, bool) {
	if l, ok := c.(*poolHandle); ok {
		c = l.Client
	}
	k, ok := c.(KeyEditor)
	return k, ok
}

// ReadCurrent implements KeyEditor.
func (c *client) ReadCurrent(ctx context.Context, prefix string, visit func(KeyValue)) (revision int64, err error) {
	first := cmp.Or(prefix, "\x00")
	err = c.read(ctx, func(ctx context.Context, etcd *services) error {
		response, err := etcd.Get(ctx, first, clientv3.WithCountOnly())
		if err == nil {
			revision = response.Header.GetRevision()
		}
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("read the revision: %w", err)
	}
	return revision, c.readRange(ctx, first, clientv3.GetPrefixRangeEnd(prefix), revision, visit)
}

// EditKeys implements KeyEditor. It bypasses clientv3, which sends at most 2 MiB, whatever the cluster allows.
func (c *client) EditKeys(ctx context.Context, edits []Edit) error {
	request := &etcdserverpb.TxnRequest{}
	for _, e := range edits {
		request.Success = append(request.Success, e.operation())
		request.Compare = append(request.Compare, &etcdserverpb.Compare{
			Key: e.Key, Target: etcdserverpb.Compare_MOD, Result: etcdserverpb.Compare_EQUAL,
			TargetUnion: &etcdserverpb.Compare_ModRevision{ModRevision: e.ModRevision},
		})
	}
	var refused error
	err := c.change(ctx, func(ctx context.Context, _ *services) error {
		response, err := etcdserverpb.NewKVClient(c.conn).Txn(ctx, request)
		refused = editRefusal(err)
		if err == nil && !response.Succeeded {
			refused = ErrKeyChanged
		}
		return err
	})
	return cmp.Or(refused, err)
}

func (e Edit) operation() *etcdserverpb.RequestOp {
	if e.Delete {
		request := &etcdserverpb.DeleteRangeRequest{Key: e.Key}
		return &etcdserverpb.RequestOp{Request: &etcdserverpb.RequestOp_RequestDeleteRange{RequestDeleteRange: request}}
	}
	request := &etcdserverpb.PutRequest{Key: e.Key, Value: e.Value, Lease: e.Lease}
	return &etcdserverpb.RequestOp{Request: &etcdserverpb.RequestOp_RequestPut{RequestPut: request}}
}

func editRefusal(err error) error {
	switch text := errorText(err); {
	case text == errorText(rpctypes.ErrGRPCLeaseNotFound):
		return ErrLeaseNotFound
	case text == errorText(rpctypes.ErrGRPCTooManyOps), text == errorText(rpctypes.ErrGRPCRequestTooLarge),
		codeOf(err) == codes.ResourceExhausted && strings.Contains(text, "larger than max"): // from gRPC; a full database has this code too
		return ErrEditTooLarge
	}
	return nil
}

// ActiveLeases implements KeyEditor.
func (c *client) ActiveLeases(ctx context.Context) (map[int64]bool, error) {
	active := map[int64]bool{}
	return active, c.read(ctx, func(ctx context.Context, _ *services) error {
		response, err := etcdserverpb.NewLeaseClient(c.conn).LeaseLeases(ctx, &etcdserverpb.LeaseLeasesRequest{})
		if err != nil {
			return err
		}
		for _, l := range response.Leases {
			active[l.ID] = true
		}
		return nil
	})
}

// EnsureLease implements KeyEditor.
func (c *client) EnsureLease(ctx context.Context, id, seconds int64) error {
	return c.change(ctx, func(ctx context.Context, _ *services) error {
		_, err := etcdserverpb.NewLeaseClient(c.conn).LeaseGrant(ctx, &etcdserverpb.LeaseGrantRequest{ID: id, TTL: seconds})
		if errorText(err) == errorText(rpctypes.ErrGRPCLeaseExist) {
			return nil
		}
		return err
	})
}
