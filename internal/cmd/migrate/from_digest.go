package migrate

import (
	"context"
	"errors"
	"fmt"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

var errNoKeys = errors.New("the etcd client of this program cannot list keys")

// keysPerReport is how often a long read reports its progress, unless a tenth of the keys is more.
const keysPerReport = 50_000

// digest returns the number and a checksum of the keys without a lease at a revision, and the last write to any key. Revision 0 means the
// current one.
func digest(ctx context.Context, from etcd.Client, revision int64, report func(string)) (_ etcd.KeyDigest, lastWrite int64, _ error) {
	reader, ok := etcd.SaverOf(from)
	if !ok {
		return etcd.KeyDigest{}, 0, errNoKeys
	}
	var reported int64
	return etcd.DigestKeys(ctx, reader, etcd.KeyQuery{Revision: revision, Progress: func(keys, total int64) {
		if keys-reported >= max(keysPerReport, total/10) {
			reported = keys
			report(fmt.Sprintf("reading keys: %d of %d", keys, total))
		}
	}})
}

// wasWritten reports whether clients have written to etcd since revision. before is the digest of the keys at that revision.
// The expiry of a key with a lease does not count as a write.
func wasWritten(ctx context.Context, from etcd.Client, before etcd.KeyDigest, revision int64, report func(string)) (bool, error) {
	now, lastWrite, err := digest(ctx, from, 0, report)
	return now != before || lastWrite > revision, err
}
