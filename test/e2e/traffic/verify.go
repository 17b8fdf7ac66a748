package traffic

import (
	"context"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Verdict is a final error: data is lost or differs. Every other error means that a member did not answer, and a retry may
// succeed.
type Verdict string

func (v Verdict) Error() string { return string(v) }

// callLimit is the timeout for reading all data once.
const callLimit = 30 * time.Second

// Verify reads all keys below the prefix from one member with a linearizable read, and checks them against the journal. Traffic
// may continue.
func (l *Load) Verify(ctx context.Context, endpoint string) error {
	return l.VerifyKeys(ctx, endpoint, l.Journal.Acked())
}

// VerifyKeys is Verify for some of the acknowledged keys.
func (l *Load) VerifyKeys(ctx context.Context, endpoint string, acked []string) error {
	client, err := l.dial(endpoint)
	if err != nil {
		return err
	}
	defer client.Close()
	stored, err := read(ctx, client, l.prefix)
	if err != nil {
		return err
	}
	return l.Journal.Check(acked, stored)
}

func read(ctx context.Context, client *clientv3.Client, prefix string) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	got, err := client.Get(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", prefix, err)
	}
	stored := make(map[string]string, len(got.Kvs))
	for _, kv := range got.Kvs {
		stored[string(kv.Key)] = string(kv.Value)
	}
	return stored, nil
}

// SameData verifies that all members have the same data. It compares the hashes of all keys and revisions up to one revision.
func SameData(ctx context.Context, dial Dialer, endpoints []string) error {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	client, err := dial(endpoints...)
	if err != nil {
		return err
	}
	defer client.Close()
	// Read from each member first; the key does not matter. After a linearizable read, a member has at least the revision of the
	// first answer, which is hashed below.
	var revision int64
	for _, e := range endpoints {
		one, err := dial(e)
		if err != nil {
			return err
		}
		got, err := one.Get(ctx, "at-rest")
		one.Close()
		if err != nil {
			return fmt.Errorf("read from %s: %w", e, err)
		}
		if revision == 0 {
			revision = got.Header.Revision
		}
	}
	var first *clientv3.HashKVResponse
	for _, e := range endpoints {
		got, err := client.HashKV(ctx, e, revision)
		if err != nil {
			return fmt.Errorf("hash %s: %w", e, err)
		}
		if first == nil {
			first = got
		}
		if got.CompactRevision != first.CompactRevision {
			return fmt.Errorf("compare %s with %s: only one of them has compacted up to revision %d so far",
				e, endpoints[0], max(got.CompactRevision, first.CompactRevision))
		}
		if got.Hash != first.Hash {
			return Verdict(fmt.Sprintf("%s has different data than %s at revision %d: hash %x instead of %x",
				e, endpoints[0], revision, got.Hash, first.Hash))
		}
	}
	return nil
}
