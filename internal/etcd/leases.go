package etcd

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// LeaseRevoker is a connection to a member that can find and revoke leaked leases. Only EnsureLease and EditKeys fail during NOSPACE.
type LeaseRevoker interface {
	// AllLeases returns the sorted IDs of all leases. etcd has no pages for them, so millions take much memory on both sides. Only commands
	// may call it, never the operator.
	AllLeases(ctx context.Context) ([]int64, error)
	// LeaseUse reads from the leader how a lease is used. It returns ErrLeaseNotFound if the lease is gone.
	LeaseUse(ctx context.Context, id int64) (LeaseUse, error)
	// RevokeLease revokes a lease, and deletes its keys. It returns the revision afterwards, or 0 if the lease was gone already.
	RevokeLease(ctx context.Context, id int64) (revision int64, err error)
	// MarkHistory reads the revision linearizably. LeaseUse alone is not linearizable, but sees all writes before an earlier mark.
	MarkHistory(ctx context.Context) (HistoryMark, error)
	// DeletedSince returns the keys that were written with one of the leases since a mark, then deleted, and not written again.
	DeletedSince(ctx context.Context, since HistoryMark, leases []int64) ([]DeletedKey, error)
	// EnsureLease and EditKeys are those of KeyEditor. They put deleted keys back.
	EnsureLease(ctx context.Context, id, seconds int64) error
	EditKeys(ctx context.Context, edits []Edit) error
}

// DeletedKey is the last put of a key, with the revision that has deleted it.
type DeletedKey struct {
	Event
	DeletedAt int64
}

// HistoryMark is a revision of a cluster.
type HistoryMark struct {
	clusterID uint64
	revision  int64
}

// LeaseUse says whether clients use a lease.
type LeaseUse struct {
	HasKeys bool
	Idle    time.Duration // since it was granted or renewed; a new leader renews all leases
	TTL     time.Duration // as granted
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
	idle := time.Duration(max(response.GrantedTTL-response.TTL, 0)) * time.Second
	return LeaseUse{HasKeys: len(response.Keys) > 0, Idle: idle, TTL: time.Duration(response.GrantedTTL) * time.Second}, nil
}

// RevokeLease implements LeaseRevoker.
func (c *client) RevokeLease(ctx context.Context, id int64) (revision int64, err error) {
	err = c.change(ctx, func(ctx context.Context, _ *services) error {
		response, err := etcdserverpb.NewLeaseClient(c.conn).LeaseRevoke(ctx, &etcdserverpb.LeaseRevokeRequest{ID: id})
		revision = response.GetHeader().GetRevision()
		if errorText(err) == errorText(rpctypes.ErrGRPCLeaseNotFound) {
			return nil
		}
		return err
	})
	return revision, err
}

// MarkHistory implements LeaseRevoker.
func (c *client) MarkHistory(ctx context.Context) (mark HistoryMark, err error) {
	err = c.read(ctx, func(ctx context.Context, _ *services) error {
		response, err := etcdserverpb.NewKVClient(c.conn).Range(ctx, &etcdserverpb.RangeRequest{Key: []byte(ProbeKey), CountOnly: true})
		mark = HistoryMark{response.GetHeader().GetClusterId(), response.GetHeader().GetRevision()}
		return err
	})
	return mark, err
}

var errCaughtUp = errors.New("the watch has reached its last revision")

// DeletedSince implements LeaseRevoker.
func (c *client) DeletedSince(ctx context.Context, since HistoryMark, leases []int64) ([]DeletedKey, error) {
	history := feed{c, since.clusterID}
	last, err := history.Revision(ctx)
	if err != nil || last == since.revision {
		return nil, err
	}
	puts := map[string]DeletedKey{}
	err = history.Watch(ctx, since.revision+1, 256<<20, func(events []Event) error {
		for _, e := range events {
			switch put, found := puts[string(e.Key)]; {
			case slices.Contains(leases, e.Lease):
				puts[string(e.Key)] = DeletedKey{Event: e}
			case !e.Deleted:
				delete(puts, string(e.Key))
			case found:
				puts[string(e.Key)] = DeletedKey{put.Event, e.ModRevision}
			}
		}
		if events[0].ModRevision >= last {
			return errCaughtUp
		}
		return nil
	})
	if errors.Is(err, errCaughtUp) {
		err = nil
	}
	maps.DeleteFunc(puts, func(_ string, k DeletedKey) bool { return k.DeletedAt == 0 })
	return slices.Collect(maps.Values(puts)), err
}
