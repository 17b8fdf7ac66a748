package etcd

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// A batch stays within etcd's default limits, and delays other clients only briefly. Its conditions count as one more operation.
	batchKeys  = 127
	batchBytes = 512 << 10
	// batchesInFlight and grantsInFlight hide the round trips to a distant member.
	batchesInFlight = 4
	grantsInFlight  = 16
	batchTimeout    = 30 * time.Second
)

// KeyWriter makes any number of edits in batches, while clients use the cluster. Between two calls of Flush, each key may have only one
// edit, and their order is undefined.
type KeyWriter struct {
	Editor KeyEditor
	// MissingLeases has the TTLs of the leases to grant before their first key, in seconds, by their IDs. The writer changes it.
	MissingLeases map[int64]int64
	// Report gets each edit once, with nil, ErrKeyChanged, ErrLeaseNotFound or ErrEditTooLarge. Its calls do not overlap.
	Report func(e Edit, refusal error)

	batch     []Edit
	bytes     int
	sends     errgroup.Group
	limitOnce sync.Once

	mu     sync.Mutex
	failed error
}

// Add queues an edit. It returns the error of an earlier batch, if any. Call Flush in either case.
func (w *KeyWriter) Add(ctx context.Context, e Edit) error {
	size := 3*len(e.Key) + len(e.Value) // the key is also in two conditions
	if len(w.batch) == batchKeys || w.bytes+size > batchBytes {
		w.sendBatch(ctx)
	}
	w.batch = append(w.batch, e)
	w.bytes += size
	return w.failure()
}

// Flush returns when no edit is pending. After an error, the edits that were not reported may have been made or not.
func (w *KeyWriter) Flush(ctx context.Context) error {
	w.sendBatch(ctx)
	return w.sends.Wait()
}

func (w *KeyWriter) failure() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.failed
}

func (w *KeyWriter) sendBatch(ctx context.Context) {
	batch := w.batch
	w.batch = nil
	w.bytes = 0
	w.limitOnce.Do(func() { w.sends.SetLimit(batchesInFlight) })
	w.sends.Go(func() error {
		err := w.failure()
		if err == nil {
			err = w.write(ctx, batch)
		}
		if err != nil {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.failed = err
		}
		return err
	})
}

// write leaves out the keys that have changed. After any other refusal, it bisects the batch until that fits, or the cause is isolated.
func (w *KeyWriter) write(ctx context.Context, batch []Edit) error {
	if len(batch) == 0 {
		return nil
	}
	err := w.send(ctx, batch)
	if changed, ok := errors.AsType[*ChangedError](err); ok {
		w.report(changed.Changed, ErrKeyChanged)
		return w.write(ctx, changed.Others)
	}
	switch isRefused := errors.Is(err, ErrLeaseNotFound) || errors.Is(err, ErrEditTooLarge); {
	case err == nil, isRefused && len(batch) == 1:
		w.report(batch, err)
		return nil
	case !isRefused:
		return fmt.Errorf("write the keys from %q to %q: %w", batch[0].Key, batch[len(batch)-1].Key, err)
	}
	if err := w.write(ctx, batch[:len(batch)/2]); err != nil {
		return err
	}
	return w.write(ctx, batch[len(batch)/2:])
}

func (w *KeyWriter) report(edits []Edit, refusal error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, e := range edits {
		w.Report(e, refusal)
	}
}

// send commits one batch. It grants missing leases under their old IDs, so that a rerun finds their keys unchanged.
func (w *KeyWriter) send(ctx context.Context, batch []Edit) error {
	ctx, stop := context.WithTimeout(ctx, batchTimeout)
	defer stop()
	var grants errgroup.Group
	grants.SetLimit(grantsInFlight)
	for id, ttl := range w.missingLeasesOf(batch) {
		grants.Go(func() error { return w.grant(ctx, id, ttl) })
	}
	if err := grants.Wait(); err != nil {
		return err
	}
	return w.Editor.EditKeys(ctx, batch)
}

func (w *KeyWriter) missingLeasesOf(batch []Edit) map[int64]int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	missing := map[int64]int64{}
	for _, e := range batch {
		if ttl, isMissing := w.MissingLeases[e.Lease]; isMissing {
			missing[e.Lease] = ttl
		}
	}
	return missing
}

func (w *KeyWriter) grant(ctx context.Context, id, ttl int64) error {
	if err := w.Editor.EnsureLease(ctx, id, ttl); err != nil {
		return fmt.Errorf("grant lease %x: %w", id, err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.MissingLeases, id)
	return nil
}
