package archive

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cozystack/etcd-operator/internal/etcd"
)

const (
	// A batch stays within etcd's default limits, and delays other clients only briefly.
	batchKeys    = 128
	batchBytes   = 512 << 10
	writeTimeout = 30 * time.Second
)

// keyWriter applies edits to a running cluster, in batched transactions.
type keyWriter struct {
	editor     etcd.KeyEditor
	liveLeases map[int64]bool
	ttls       map[int64]int64 // in seconds, by lease ID
	onProgress func(done int)

	written int
	refused groups
}

func (w *keyWriter) writeAll(ctx context.Context, edits []etcd.Edit) error {
	for done := 0; done < len(edits); {
		batch := firstBatch(edits[done:])
		if err := w.write(ctx, batch); err != nil {
			return err
		}
		done += len(batch)
		w.onProgress(done)
	}
	return nil
}

func firstBatch(edits []etcd.Edit) []etcd.Edit {
	size := 0
	for i, e := range edits {
		size += 2*len(e.Key) + len(e.Value) // the key is in the comparison and in the operation
		exceedsBytes := i > 0 && size > batchBytes
		if i == batchKeys || exceedsBytes {
			return edits[:i]
		}
	}
	return edits
}

// write bisects a rejected batch until it fits the cluster's limits, or the offending key is isolated.
func (w *keyWriter) write(ctx context.Context, batch []etcd.Edit) error {
	var f outcome
	switch err := w.send(ctx, batch); {
	case err == nil:
		w.written += len(batch)
		return nil
	case errors.Is(err, etcd.ErrKeyChanged):
		f = changedSince
	case errors.Is(err, etcd.ErrLeaseNotFound):
		f = leaseGone
	case errors.Is(err, etcd.ErrEditTooLarge):
		f = tooLarge
	default:
		return err
	}
	if len(batch) == 1 {
		w.refused[f] = append(w.refused[f], batch[0])
		return nil
	}
	if err := w.write(ctx, batch[:len(batch)/2]); err != nil {
		return err
	}
	return w.write(ctx, batch[len(batch)/2:])
}

// send commits one batch. It regrants missing leases under their old IDs, so that a rerun finds their keys unchanged.
func (w *keyWriter) send(ctx context.Context, batch []etcd.Edit) error {
	ctx, stop := context.WithTimeout(ctx, writeTimeout)
	defer stop()
	for _, e := range batch {
		if e.Lease == 0 || w.liveLeases[e.Lease] {
			continue
		}
		if err := w.editor.EnsureLease(ctx, e.Lease, w.ttls[e.Lease]); err != nil {
			return fmt.Errorf("grant lease %x: %w", e.Lease, err)
		}
		w.liveLeases[e.Lease] = true
	}
	return w.editor.EditKeys(ctx, batch)
}
