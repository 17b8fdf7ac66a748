package backuplife

import (
	"cmp"
	"context"
	"io"
	"iter"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cozystack/etcd-operator/api/v1alpha2"
	"github.com/cozystack/etcd-operator/internal/snapshot/store"
	"github.com/cozystack/etcd-operator/internal/snapshot/store/storetest"
	"github.com/cozystack/etcd-operator/internal/snapshot/task"
)

// pageSize is the number of objects in one answer of S3.
const pageSize = 1000

// stores has a bucket for each endpoint.
type stores struct {
	isLocked bool
	buckets  map[string]*storetest.Memory
	// accepted says for each Secret whether the store accepts the credentials in it.
	accepted             sync.Map
	isDown, losesAnswers atomic.Bool
}

func (s *stores) bucket(at v1alpha2.SnapshotLocation) *storetest.Memory {
	host := task.HostOf(at)
	if s.buckets[host] == nil {
		s.buckets[host] = &storetest.Memory{Locked: s.isLocked, Now: time.Now}
	}
	return s.buckets[host]
}

// connection is the access of one Pod to a bucket. It counts the requests.
type connection struct {
	*storetest.Memory
	stores          *stores
	secret          string
	isKilled        atomic.Bool
	uploads, others atomic.Int64
}

func (s *stores) connect(at v1alpha2.SnapshotLocation) *connection {
	return &connection{Memory: s.bucket(at), stores: s, secret: at.S3.CredentialsSecretRef.Name}
}

func (c *connection) refusal() error {
	switch accepted, _ := c.stores.accepted.Load(c.secret); {
	case c.stores.isDown.Load(), c.isKilled.Load():
		return store.ErrUnreachable
	case accepted != true:
		return store.ErrDenied
	}
	return nil
}

func (c *connection) Put(ctx context.Context, name string, data []byte) error {
	if err := c.refusal(); err != nil {
		return err
	}
	err := c.Memory.Put(ctx, name, data)
	if c.uploads.Add(1)%3 == 0 && c.stores.losesAnswers.Load() {
		return store.ErrUnreachable
	}
	return err
}

func (c *connection) Get(ctx context.Context, o store.Object) (io.ReadCloser, error) {
	if err := c.refusal(); err != nil {
		return nil, err
	}
	c.others.Add(1)
	return c.Memory.Get(ctx, o)
}

func (c *connection) Delete(ctx context.Context, name string) error {
	if err := c.refusal(); err != nil {
		return err
	}
	return c.Memory.Delete(ctx, name)
}

func (c *connection) List(ctx context.Context, l store.Listing) iter.Seq2[store.Object, error] {
	return func(yield func(store.Object, error) bool) {
		if err := c.refusal(); err != nil {
			yield(store.Object{}, err)
			return
		}
		listed := 0
		defer func() { c.others.Add(int64(listed/cmp.Or(l.PageSize, pageSize) + 1)) }()
		for o, err := range c.Memory.List(ctx, l) {
			listed++
			if !yield(o, err) {
				return
			}
		}
	}
}
