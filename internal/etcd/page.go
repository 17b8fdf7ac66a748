package etcd

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Page selects the first Limit keys of a range at one revision.
type Page struct {
	From, To string // To is exclusive; empty means unbounded
	Limit    int64  // in keys; etcd has no limit in bytes
	Revision int64
}

// PageHash is a hash of the keys of a Page, with their values, revisions and leases. It does not depend on compactions.
type PageHash struct {
	Hash  uint32
	Bytes int64
	Left  int64  // number of keys in the range after this page
	Next  string // From of the next page
}

// HashPage implements Reader.
func (c *client) HashPage(ctx context.Context, p Page) (PageHash, error) {
	var response *clientv3.GetResponse
	err := c.read(ctx, func(ctx context.Context, etcd *services) (err error) {
		response, err = etcd.Get(ctx, cmp.Or(p.From, "\x00"), clientv3.WithRange(cmp.Or(p.To, "\x00")),
			clientv3.WithLimit(p.Limit), clientv3.WithRev(p.Revision), clientv3.WithSerializable())
		return err
	})
	if err != nil {
		return PageHash{}, err
	}
	page := PageHash{Left: response.Count - int64(len(response.Kvs))}
	for _, kv := range response.Kvs {
		head := fmt.Appendln(nil, len(kv.Key), len(kv.Value), kv.CreateRevision, kv.ModRevision, kv.Version, kv.Lease)
		for _, part := range [][]byte{head, kv.Key, kv.Value} {
			page.Hash = crc32.Update(page.Hash, crc32.IEEETable, part)
		}
		page.Bytes += int64(len(kv.Key) + len(kv.Value))
		page.Next = string(kv.Key) + "\x00"
	}
	return page, nil
}
