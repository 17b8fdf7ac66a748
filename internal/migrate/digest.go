package migrate

import (
	"context"
	"errors"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

var errNoKeys = errors.New("this connection cannot read all keys")

// digest reads all keys at a revision, or the present ones if it is 0.
func digest(ctx context.Context, from etcd.Client, revision int64) (etcd.KeyDigest, error) {
	reader, able := etcd.SaverOf(from)
	if !able {
		return etcd.KeyDigest{}, errNoKeys
	}
	return etcd.DigestKeys(ctx, reader, revision)
}

// wasWritten reports whether clients have written to etcd since a revision, at which its keys had the digest before.
// The expiry of a key with a lease does not count as a write.
func wasWritten(ctx context.Context, from etcd.Client, before etcd.KeyDigest, revision int64) (bool, error) {
	reader, able := etcd.SaverOf(from)
	if !able {
		return false, errNoKeys
	}
	present := &writeRecorder{Saver: reader}
	now, err := etcd.DigestKeys(ctx, present, 0)
	return now != before || present.last > revision, err
}

// writeRecorder finds the last write among the keys that are read through it. That includes keys with a lease, which a digest leaves out.
//
// etcd can search for later writes itself, but then it loads all keys into its memory at once.
type writeRecorder struct {
	etcd.Saver
	last int64 // highest ModRevision so far
}

// ReadKeys implements etcd.Saver.
func (r *writeRecorder) ReadKeys(ctx context.Context, revision int64, visit func(etcd.KeyValue)) error {
	return r.Saver.ReadKeys(ctx, revision, func(kv etcd.KeyValue) {
		r.last = max(r.last, kv.ModRevision)
		visit(kv)
	})
}
