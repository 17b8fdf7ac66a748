package etcd

import (
	"context"
	"errors"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// LeaseRevoker is a connection to a member that can find and revoke leaked leases. All its methods work during NOSPACE.
type LeaseRevoker interface {
	// AllLeases returns the sorted IDs of all leases. etcd has no pages for them, so millions take much memory on both sides. Only commands
	// may call it, never the operator.
	AllLeases(ctx context.Context) ([]int64, error)
	// LeaseUse reads from the leader how a lease is used. It returns ErrLeaseNotFound if the lease is gone.
	LeaseUse(ctx context.Context, id int64) (LeaseUse, error)
	// RevokeLease revokes a lease, and deletes its keys. It succeeds if the lease is gone.
	RevokeLease(ctx context.Context, id int64) error
}

// LeaseUse says whether clients use a lease.
type LeaseUse struct {
	HasKeys bool
	Idle    time.Duration // since it was granted or renewed; a new leader renews all leases
}

// LeaseRevokerOf returns c as a LeaseRevoker, also if c comes from a Pool. It returns false if c cannot revoke leases.
func LeaseRevokerOf(c Client) (LeaseRevoker, bool) {
	if l, ok := c.(*poolHandle); ok {
		c = l.Client
	}
	r, ok := c.(LeaseRevoker)
	return r, ok
}

// allLeasesRequest has its own responseLimit.
type allLeasesRequest struct {
	*etcdserverpb.LeaseLeasesRequest
}

// AllLeases implements LeaseRevoker.
func (c *client) AllLeases(ctx context.Context) (ids []int64, err error) {
	var response etcdserverpb.LeaseLeasesResponse
	err = c.read(ctx, func(ctx context.Context, _ *services) error {
		request := allLeasesRequest{&etcdserverpb.LeaseLeasesRequest{}}
		return c.conn.Invoke(ctx, etcdserverpb.Lease_LeaseLeases_FullMethodName, request, &response)
	})
	for _, l := range response.Leases {
		ids = append(ids, l.GetID())
	}
	slices.Sort(ids)
	return ids, err
}

// LeaseUse implements LeaseRevoker.
func (c *client) LeaseUse(ctx context.Context, id int64) (LeaseUse, error) {
	var response *etcdserverpb.LeaseTimeToLiveResponse
	err := c.read(ctx, func(ctx context.Context, _ *services) (err error) {
		response, err = etcdserverpb.NewLeaseClient(c.conn).LeaseTimeToLive(ctx, &etcdserverpb.LeaseTimeToLiveRequest{ID: id, Keys: true})
		return err
	})
	switch {
	case errors.Is(err, errOversized): // only keys make the response large
		return LeaseUse{HasKeys: true}, nil
	case err != nil:
		return LeaseUse{}, err
	case response.GrantedTTL == 0:
		return LeaseUse{}, ErrLeaseNotFound
	}
	return LeaseUse{HasKeys: len(response.Keys) > 0, Idle: time.Duration(max(response.GrantedTTL-response.TTL, 0)) * time.Second}, nil
}

// RevokeLease implements LeaseRevoker.
func (c *client) RevokeLease(ctx context.Context, id int64) error {
	return c.change(ctx, func(ctx context.Context, _ *services) error {
		_, err := etcdserverpb.NewLeaseClient(c.conn).LeaseRevoke(ctx, &etcdserverpb.LeaseRevokeRequest{ID: id})
		if errorText(err) == errorText(rpctypes.ErrGRPCLeaseNotFound) {
			return nil
		}
		return err
	})
}
