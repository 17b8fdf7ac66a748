package migrate

import (
	"context"
	"errors"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

var errNoKeys = errors.New("the etcd client of this program cannot list keys")

// digest returns the number and a checksum of the keys without a lease at a revision. Revision 0 means the current one.
func digest(ctx context.Context, from etcd.Client, revision int64) (etcd.KeyDigest, error) {
	reader, ok := etcd.SaverOf(from)
	if !ok {
		return etcd.KeyDigest{}, errNoKeys
	}
	return etcd.DigestKeys(ctx, reader, revision)
}

// wasWritten reports whether clients have written to etcd since revision. before is the digest of the keys at that revision.
// The expiry of a key with a lease does not count as a write.
func wasWritten(ctx context.Context, from etcd.Client, before etcd.KeyDigest, revision int64) (bool, error) {
	reader, ok := etcd.SaverOf(from)
	if !ok {
		return false, errNoKeys
	}
	recorder := &writeRecorder{Saver: reader}
	now, err := etcd.DigestKeys(ctx, recorder, 0)
	return now != before || recorder.last > revision, err
}

// writeRecorder finds the last write among the keys that are read through it. That includes keys with a lease, which a digest leaves out.
//
// Asking etcd to filter keys by revision would be simpler, but etcd then loads all keys into its memory at once.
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
