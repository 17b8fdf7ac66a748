package etcd

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// keysPerPage is how many keys are read at once, if the response is not too large.
const keysPerPage = 1000

// KeyValue is a key with its value and metadata, as etcd stores it.
type KeyValue struct {
	Key, Value           []byte
	ModRevision, Version int64
	Lease                int64 // 0 if it has none
}

// ReadKeys implements Saver.
func (c *client) ReadKeys(ctx context.Context, revision int64, visit func(KeyValue)) error {
	return c.readRange(ctx, "\x00", "\x00", revision, visit) // in etcd, the range from "\x00" to "\x00" means all keys
}

// KeyCopier is a connection to a member that can also read and write keys, to copy them from one cluster to another.
type KeyCopier interface {
	Client
	// ReadPrefix reads the keys that begin with a prefix, and calls visit for each, in their order.
	ReadPrefix(ctx context.Context, prefix string, visit func(KeyValue)) error
	// WriteKey writes a key, without its lease. Unless overwrite is set, a key that exists stays as it is, and written is false.
	WriteKey(ctx context.Context, kv KeyValue, overwrite bool) (written bool, err error)
}

// KeyCopierOf returns c as a KeyCopier, also if c comes from a Pool. It returns false if c cannot copy keys.
func KeyCopierOf(c Client) (KeyCopier, bool) {
	if l, ok := c.(*poolHandle); ok {
		c = l.Client
	}
	k, ok := c.(KeyCopier)
	return k, ok
}

// ReadPrefix implements KeyCopier.
func (c *client) ReadPrefix(ctx context.Context, prefix string, visit func(KeyValue)) error {
	if prefix == "" {
		return c.ReadKeys(ctx, 0, visit)
	}
	return c.readRange(ctx, prefix, clientv3.GetPrefixRangeEnd(prefix), 0, visit)
}

// WriteKey implements KeyCopier.
func (c *client) WriteKey(ctx context.Context, kv KeyValue, overwrite bool) (written bool, err error) {
	key := string(kv.Key)
	err = c.change(ctx, func(ctx context.Context, etcd *services) error {
		write := etcd.Txn(ctx)
		if !overwrite {
			write = write.If(clientv3.Compare(clientv3.CreateRevision(key), "=", 0))
		}
		response, err := write.Then(clientv3.OpPut(key, string(kv.Value))).Commit()
		if err == nil {
			written = response.Succeeded
		}
		return err
	})
	return written, err
}

// readRange reads the keys from next up to, but not including, end. It reads them in pages, all at one revision; 0 means the latest.
func (c *client) readRange(ctx context.Context, next, end string, revision int64, visit func(KeyValue)) error {
	limit := int64(keysPerPage)
	for {
		var page *clientv3.GetResponse
		err := c.read(ctx, func(ctx context.Context, etcd *services) (err error) {
			page, err = etcd.Get(ctx, next, clientv3.WithRange(end), clientv3.WithRev(revision), clientv3.WithLimit(limit))
			return err
		})
		if errors.Is(err, errOversized) && limit > 1 {
			limit /= 2
			continue
		}
		if err != nil {
			return fmt.Errorf("read keys: %w", err)
		}
		if revision == 0 {
			revision = page.Header.GetRevision() // read the later pages at the revision of the first page
		}
		for _, kv := range page.Kvs {
			next = string(kv.Key) + "\x00"
			visit(KeyValue{kv.Key, kv.Value, kv.ModRevision, kv.Version, kv.Lease})
		}
		if !page.More || len(page.Kvs) == 0 {
			return nil
		}
	}
}

// KeyDigest identifies the keys of a cluster at one revision, with their values and versions. Unlike a HashKV, it is the same in a cluster
// that was restored from a snapshot, whatever the version of etcd. Keys with a lease are left out, because they may expire at any time.
type KeyDigest struct {
	Keys int64
	Sum  [sha256.Size]byte
}

// DigestKeys reads all keys at a revision, and returns their digest. Revision 0 means the latest.
func DigestKeys(ctx context.Context, from Saver, revision int64) (digest KeyDigest, err error) {
	sum := sha256.New()
	err = from.ReadKeys(ctx, revision, func(kv KeyValue) {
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
	return digest, err
}
