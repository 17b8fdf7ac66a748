package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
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
	Force       bool // ignore ModRevision
}

// ChangedError is an ErrKeyChanged that says which edits have caused it.
type ChangedError struct{ Changed, Others []Edit }

func (*ChangedError) Error() string { return ErrKeyChanged.Error() }
func (*ChangedError) Unwrap() error { return ErrKeyChanged }

// KeyEditor is a connection to a member that can change keys while clients use them.
type KeyEditor interface {
	Client
	KeyReader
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

// EditKeys implements KeyEditor. It bypasses clientv3, which sends at most 2 MiB, whatever the cluster allows.
//
// The writes are not in a nested transaction each, because older patches check neither the quota nor NOSPACE for those
// (etcd 3.5.21: costTxnReq). Only the conditions are repeated like that, to find out which have failed.
func (c *client) EditKeys(ctx context.Context, edits []Edit) error {
	request := &etcdserverpb.TxnRequest{}
	for _, e := range edits {
		request.Success = append(request.Success, e.operation())
		request.Compare = append(request.Compare, e.conditions()...)
		if len(edits) > 1 {
			check := &etcdserverpb.RequestOp_RequestTxn{RequestTxn: &etcdserverpb.TxnRequest{Compare: e.conditions()}}
			request.Failure = append(request.Failure, &etcdserverpb.RequestOp{Request: check})
		}
	}
	var refused error
	commit := func(ctx context.Context, _ *services) error {
		response, err := etcdserverpb.NewKVClient(c.conn).Txn(ctx, request)
		refused = editRefusal(err)
		if err == nil && !response.Succeeded {
			refused = changedAmong(edits, response.Responses)
		}
		return err
	}
	err := outlastAuthChanges(ctx, func() error { return c.change(ctx, commit) })
	return cmp.Or(refused, err)
}

func changedAmong(edits []Edit, checks []*etcdserverpb.ResponseOp) error {
	refusal := &ChangedError{}
	for i, e := range edits {
		if i < len(checks) && checks[i].GetResponseTxn().GetSucceeded() {
			refusal.Others = append(refusal.Others, e)
		} else {
			refusal.Changed = append(refusal.Changed, e)
		}
	}
	if len(refusal.Changed) == 0 {
		return fmt.Errorf("%w: a transaction has failed although its conditions hold", ErrBadResponse)
	}
	return refusal
}

func (e Edit) conditions() []*etcdserverpb.Compare {
	if e.Force {
		return nil
	}
	return []*etcdserverpb.Compare{{
		Key: e.Key, Target: etcdserverpb.Compare_MOD, Result: etcdserverpb.Compare_EQUAL,
		TargetUnion: &etcdserverpb.Compare_ModRevision{ModRevision: e.ModRevision},
	}}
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
