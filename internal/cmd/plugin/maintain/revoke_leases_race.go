package maintain

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

// revokeRecorder remembers the revocations that were sent and not denied. One that has timed out may take effect too.
type revokeRecorder struct {
	etcd.LeaseRevoker
	mu   sync.Mutex
	sent map[int64]revocation // by lease ID
}

type revocation struct {
	ttl      time.Duration
	revision int64 // at which it has deleted the lease's keys, if there were any; 0 if unknown
}

func (r *revokeRecorder) revoke(ctx context.Context, id int64, ttl time.Duration) error {
	revision, err := r.RevokeLease(ctx, id)
	r.mu.Lock()
	defer r.mu.Unlock()
	if !errors.Is(err, etcd.ErrPermission) {
		r.sent[id] = revocation{ttl, revision}
	}
	return err
}

// lostKeys returns the keys that the revocations have deleted. It leaves out those that a client has deleted at another revision.
func (r *revokeRecorder) lostKeys(ctx context.Context, start etcd.HistoryMark) (lost []etcd.DeletedKey, err error) {
	err = retryLeaseStep(ctx, func(ctx context.Context) (err error) {
		lost, err = r.DeletedSince(ctx, start, slices.Collect(maps.Keys(r.sent)))
		return err
	})
	return slices.DeleteFunc(lost, func(k etcd.DeletedKey) bool {
		revokedAt := r.sent[k.Lease].revision
		return revokedAt != 0 && revokedAt != k.DeletedAt
	}), err
}

// putBack grants the lease of a key again, and writes the key unless it exists.
func (r *revokeRecorder) putBack(ctx context.Context, k etcd.DeletedKey) error {
	return retryLeaseStep(ctx, func(ctx context.Context) error {
		if err := r.EnsureLease(ctx, k.Lease, int64(r.sent[k.Lease].ttl/time.Second)); err != nil {
			return fmt.Errorf("grant the lease again: %w", err)
		}
		if err := r.EditKeys(ctx, []etcd.Edit{{Key: k.Key, Value: k.Value, Lease: k.Lease}}); !errors.Is(err, etcd.ErrKeyChanged) {
			return err
		}
		return nil
	})
}

// putKeysBack restores the keys that clients have attached between the check and the revocation of a lease. It returns an error unless
// the history shows that there are none. The details are printed, because Ctrl-C or --timeout may replace the text of the error.
func (m *revokeOptions) putKeysBack(ctx context.Context, member *revokeRecorder, start etcd.HistoryMark) error {
	if len(member.sent) == 0 {
		return nil
	}
	lost, err := member.lostKeys(ctx, start)
	for _, k := range lost {
		outcome := "It exists again, but watchers have seen the deletion"
		if err := member.putBack(ctx, k); err != nil {
			outcome = fmt.Sprintf("It cannot be put back: %v. Until the next compaction, etcdctl get --rev %d reads its value", err, k.ModRevision)
		}
		_, _ = fmt.Fprintf(m.ErrOut, "Warning: the key %q was deleted with lease %x. %s.\n", k.Key, k.Lease, outcome)
	}
	switch {
	case err != nil:
		_, _ = fmt.Fprintf(m.ErrOut, "Warning: it is unknown whether the last %d revocations have deleted keys.\n", len(member.sent))
		return fmt.Errorf("read the history: %w", err)
	case len(lost) > 0:
		return errors.New("a client still attaches keys to idle leases: stop it, or raise --idle")
	}
	return nil
}
