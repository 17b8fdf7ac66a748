package etcd

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/sourcegraph/conc"
	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/cozystack/etcd-operator/internal/paging"
)

// KeyValue is a key with its value and metadata, as etcd stores it.
type KeyValue struct {
	Key, Value           []byte
	ModRevision, Version int64
	Lease                int64 // 0 if it has none
}

// KeyQuery selects the keys with a prefix.
type KeyQuery struct {
	Prefix   string
	Revision int64 // 0 means the latest
	// OutlastsCompaction lets a read continue at the latest revision. Otherwise a compaction ends it with ErrCompacted.
	OutlastsCompaction bool
	// Progress is called after each page, unless it is nil.
	Progress func(keys, total int64)
}

// KeyReader reads any number of keys of any size. Package paging says how it protects the member.
type KeyReader interface {
	// ReadKeys visits keys in their order, and returns the revision at which it has read them. It needs a quorum only to begin.
	ReadKeys(ctx context.Context, q KeyQuery, visit func(KeyValue)) (revision int64, err error)
}

// ReadKeys implements KeyReader.
func (c *client) ReadKeys(ctx context.Context, q KeyQuery, visit func(KeyValue)) (int64, error) {
	pager := paging.New(q.Prefix, c.session.target.Limits)
	err := c.pin(ctx, pager, q.Revision)
	var read, total int64
	for err == nil && !pager.Done {
		err = outlastAuthChanges(ctx, func() error {
			r, err := c.readPage(ctx, pager.Page, func(kv *mvccpb.KeyValue) {
				visit(KeyValue{kv.Key, kv.Value, kv.ModRevision, kv.Version, kv.Lease})
			})
			read += r.Keys
			total = max(total, read+r.Left)
			return c.turnPage(ctx, pager, q, r, err)
		})
		if q.Progress != nil {
			q.Progress(read, total)
		}
	}
	if err != nil && errors.Is(ctx.Err(), context.Canceled) {
		return 0, context.Cause(ctx)
	}
	if err != nil {
		return 0, fmt.Errorf("read keys: %w", err)
	}
	return pager.Page.Revision, nil
}

// pin waits until the member has all acknowledged writes, and sets the revision of the next pages.
func (c *client) pin(ctx context.Context, pager *paging.Pager, revision int64) error {
	var status Status
	var asking conc.WaitGroup
	asking.Go(func() { status, _ = c.Status(ctx) }) // some versions tell only root the size; the pages then stay small
	latest, err := c.revisionAt(ctx, &etcdserverpb.RangeRequest{Key: []byte(cmp.Or(pager.Page.From, openEnd))})
	asking.Wait()
	revision = cmp.Or(revision, latest)
	if status.Revision != 0 && status.Revision < revision { // the size lacks writes that the member has applied since
		status, _ = c.Status(ctx)
	}
	pager.Pin(revision, status.DBSizeInUse)
	return err
}

// turnPage moves the pager past the keys in r. It returns the error of the page, unless the read can go on.
func (c *client) turnPage(ctx context.Context, pager *paging.Pager, q KeyQuery, r paging.Result, err error) error {
	if err == nil && pager.Page.LeadsOn(r) {
		pager.Advance(r)
		return nil
	}
	if r.Keys > 0 {
		pager.Page.From = r.Last + "\x00"
	}
	switch {
	case err == nil:
		return fmt.Errorf("%w: its keys are out of order", ErrBadResponse)
	case errors.Is(err, errOversized) && pager.Shrink():
		return nil
	case errors.Is(err, ErrCompacted) && q.OutlastsCompaction:
		return c.pin(ctx, pager, 0)
	}
	return err
}

// KeyDigest identifies the keys of a cluster at one revision, with their values and versions. Unlike a HashKV, it is the same in a cluster
// that was restored from a snapshot, whatever the version of etcd. Keys with a lease are left out, because they may expire at any time.
type KeyDigest struct {
	Keys int64
	Sum  [sha256.Size]byte
}

// DigestKeys returns the digest of keys, and the revision of the last write to any of them, also one with a lease.
//
// Asking etcd to filter keys by revision would be simpler, but etcd then loads all keys into its memory at once.
func DigestKeys(ctx context.Context, from KeyReader, q KeyQuery) (digest KeyDigest, lastWrite int64, err error) {
	sum := sha256.New()
	_, err = from.ReadKeys(ctx, q, func(kv KeyValue) {
		lastWrite = max(lastWrite, kv.ModRevision)
		if kv.Lease != 0 {
			return
		}
		digest.Keys++
		for _, part := range [][]byte{kv.Key, kv.Value} {
			sum.Write(binary.BigEndian.AppendUint64(nil, uint64(len(part))))
			sum.Write(part)
		}
		sum.Write(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(kv.ModRevision)), uint64(kv.Version)))
	})
	sum.Sum(digest.Sum[:0])
	return digest, lastWrite, err
}
