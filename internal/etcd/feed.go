package etcd

import (
	"context"
	"errors"
	"fmt"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
)

var (
	// ErrOtherCluster: an etcd with another cluster ID responds at the member's address.
	ErrOtherCluster = errors.New("the response is from another cluster")
	// ErrTooLarge: a watch response is larger than the caller accepts.
	ErrTooLarge = errors.New("the changes do not fit into one message")
)

// Feed is the archiver's connection to a member. The methods that it adds to Saver verify the cluster ID of each response.
type Feed interface {
	Saver
	// Revision reads the revision linearizably, so no write that was acknowledged before the call has a later one.
	Revision(ctx context.Context) (int64, error)
	// Watch calls visit for each revision, beginning with from, or with the next one for 0, until an error occurs. The first revision is
	// incomplete if etcd has compacted at it. Watch never reconnects, and never authenticates: call Revision first. maxBytes limits a message.
	Watch(ctx context.Context, from int64, maxBytes int, visit func([]Event) error) error
	// Leases lists the IDs of the leases that the member knows.
	Leases(ctx context.Context) ([]int64, error)
	// GrantedTTL returns the seconds for which a lease was granted, or 0 if it has expired or was revoked.
	GrantedTTL(ctx context.Context, lease int64) (int64, error)
	// AuthVersion reads the auth revision. It writes an entry to the Raft log, so do not use it for polling.
	AuthVersion(ctx context.Context) (AuthVersion, error)
}

// Event is the change of one key. A deletion has only Key and ModRevision.
type Event struct {
	Deleted                                     bool
	Key, Value                                  []byte
	CreateRevision, ModRevision, Version, Lease int64
}

// AuthVersion changes with users, roles and authentication. Turning authentication on does not change Revision.
type AuthVersion struct {
	Revision uint64
	Enabled  bool
}

type feed struct {
	*client
	clusterID uint64
}

// DialFeed connects to a member of the cluster with this ID.
func (a Adapter) DialFeed(t Target, clusterID uint64) (Feed, error) {
	c, err := a.dial(t)
	if err != nil {
		return nil, err
	}
	return feed{c, clusterID}, nil
}

// FeedOf returns c as a Feed of the cluster with this ID, also if c comes from a Pool. It returns false if c cannot watch.
func FeedOf(c Client, clusterID uint64) (Feed, bool) {
	saver, _ := SaverOf(c)
	if plain, ok := saver.(*client); ok {
		return feed{plain, clusterID}, true
	}
	f, ok := saver.(Feed)
	return f, ok
}

// checkResponse returns the error of a call, or ErrOtherCluster.
func (f feed) checkResponse(header *etcdserverpb.ResponseHeader, err error) error {
	if err == nil && header.GetClusterId() != f.clusterID {
		return fmt.Errorf("%w: its ID is %x instead of %x", ErrOtherCluster, header.GetClusterId(), f.clusterID)
	}
	return err
}

// Revision implements Feed.
func (f feed) Revision(ctx context.Context) (revision int64, err error) {
	err = f.read(clientv3.WithRequireLeader(ctx), func(ctx context.Context, _ *services) error {
		response, err := etcdserverpb.NewKVClient(f.conn).Range(ctx, &etcdserverpb.RangeRequest{Key: []byte(ProbeKey), CountOnly: true})
		revision = response.GetHeader().GetRevision()
		return f.checkResponse(response.GetHeader(), err)
	})
	return revision, err
}

// Leases implements Feed.
func (f feed) Leases(ctx context.Context) (ids []int64, err error) {
	err = f.read(ctx, func(ctx context.Context, _ *services) error {
		response, err := etcdserverpb.NewLeaseClient(f.conn).LeaseLeases(ctx, &etcdserverpb.LeaseLeasesRequest{})
		for _, l := range response.GetLeases() {
			ids = append(ids, l.GetID())
		}
		return f.checkResponse(response.GetHeader(), err)
	})
	return ids, err
}

// GrantedTTL implements Feed.
func (f feed) GrantedTTL(ctx context.Context, id int64) (seconds int64, err error) {
	err = f.read(ctx, func(ctx context.Context, _ *services) error {
		response, err := etcdserverpb.NewLeaseClient(f.conn).LeaseTimeToLive(ctx, &etcdserverpb.LeaseTimeToLiveRequest{ID: id})
		seconds = response.GetGrantedTTL()
		return f.checkResponse(response.GetHeader(), err)
	})
	return seconds, err
}

// AuthVersion implements Feed.
func (f feed) AuthVersion(ctx context.Context) (version AuthVersion, err error) {
	err = f.read(ctx, func(ctx context.Context, _ *services) error {
		response, err := etcdserverpb.NewAuthClient(f.conn).AuthStatus(ctx, &etcdserverpb.AuthStatusRequest{})
		version = AuthVersion{Revision: response.GetAuthRevision(), Enabled: response.GetEnabled()}
		return f.checkResponse(response.GetHeader(), err)
	})
	return version, err
}

// Watch implements Feed. It avoids clientv3's watcher, which reconnects silently, even to a cluster that was restored meanwhile.
func (f feed) Watch(ctx context.Context, from int64, maxBytes int, visit func([]Event) error) error {
	ctx, cancel := context.WithCancel(withToken(clientv3.WithRequireLeader(ctx), f.session.token()))
	defer cancel()
	return f.read(ctx, func(ctx context.Context, _ *services) error {
		codec := newCountingCodec(maxWatchEvents)
		stream, err := etcdserverpb.NewWatchClient(f.conn).Watch(ctx, grpc.MaxCallRecvMsgSize(maxBytes), grpc.ForceCodecV2(codec))
		if err != nil {
			return err
		}
		// No fragments: etcd would measure the message again for each event that it adds, which takes minutes for a large delete.
		all := &etcdserverpb.WatchCreateRequest{Key: []byte{0}, RangeEnd: []byte{0}, StartRevision: from}
		request := &etcdserverpb.WatchRequest{RequestUnion: &etcdserverpb.WatchRequest_CreateRequest{CreateRequest: all}}
		_ = stream.Send(request) // if this fails, Recv has the reason
		for err == nil {
			err = f.receive(stream, visit)
		}
		if codec.exceeded {
			return fmt.Errorf("%w: it has more than %d events", ErrTooLarge, maxWatchEvents)
		}
		return err
	})
}

// maxWatchEvents limits the events in a watch response. A deletion takes 20 bytes on the wire, but 500 once decoded.
const maxWatchEvents = 200_000

// receive reads one watch response, and calls visit for each revision. Without fragments, a response has only whole revisions.
func (f feed) receive(stream etcdserverpb.Watch_WatchClient, visit func([]Event) error) error {
	response, err := stream.Recv()
	switch err = f.checkResponse(response.GetHeader(), err); {
	case codeOf(err) == codes.ResourceExhausted:
		return fmt.Errorf("%w: %w", ErrTooLarge, err)
	case err != nil:
		return err
	case response.CompactRevision != 0:
		return fmt.Errorf("%w: the history begins at %d", ErrCompacted, response.CompactRevision)
	case response.Canceled:
		return fmt.Errorf("the member has canceled the watch: %s", response.CancelReason)
	}
	var events []Event
	for i, e := range response.Events {
		kv := e.GetKv()
		events = append(events, Event{
			Deleted: e.GetType() == mvccpb.Event_DELETE, Key: kv.GetKey(), Value: kv.GetValue(),
			CreateRevision: kv.GetCreateRevision(), ModRevision: kv.GetModRevision(), Version: kv.GetVersion(), Lease: kv.GetLease(),
		})
		if i+1 < len(response.Events) && response.Events[i+1].GetKv().GetModRevision() == kv.GetModRevision() {
			continue
		}
		if err := visit(events); err != nil {
			return err
		}
		events = nil
	}
	return nil
}
