package archive

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

// outcome is what "restore-keys" does with a key that differs from its archived state.
type outcome int

const (
	created outcome = iota
	overwritten
	deleted
	// The remaining values are reasons to skip the key.
	notMissing   // the key exists, and --only-missing is set
	leaseGone    // the key's lease has expired or was revoked
	changedSince // a client has written the key after the preview
	tooLarge     // the key exceeds etcd's request size limit
	numOutcomes
)

// groups holds the edits by outcome, sorted by key.
type groups [numOutcomes][]etcd.Edit

// rules are the flags that determine the outcome for each key.
type rules struct {
	keys                     selection
	onlyMissing, renewLeases bool
	plannedAt                int64 // the revision of the preview that the user has reviewed, or 0
}

// difference is the diff between the current keys and their archived state.
type difference struct {
	revision   int64          // at which the first of the current keys were read
	liveLeases map[int64]bool // the IDs of the leases that still exist
	groups     groups
	equal      int // the number of keys that need no edit
	leased     int // keys to overwrite or delete that have a lease now
}

// pending returns the edits to make. Deletions come last.
func (d *difference) pending() []etcd.Edit {
	return slices.Concat(d.groups[created], d.groups[overwritten], d.groups[deleted])
}

// compare merges two sorted sequences: the archived keys, and the current keys streamed from etcd. It retains no current values.
func (r rules) compare(
	ctx context.Context, from etcd.KeyEditor, archived []archive.KeyValue, progress func(keys, total int64),
) (d *difference, err error) {
	d = &difference{}
	if slices.ContainsFunc(archived, func(kv archive.KeyValue) bool { return kv.Lease != 0 }) {
		if d.liveLeases, err = from.ActiveLeases(ctx); err != nil {
			return nil, fmt.Errorf("list the leases: %w", err)
		}
	}
	merge := func(current etcd.KeyValue) {
		for ; len(archived) > 0 && bytes.Compare(archived[0].Key, current.Key) < 0; archived = archived[1:] {
			r.add(d, putOf(archived[0]), etcd.KeyValue{})
		}
		if len(archived) > 0 && bytes.Equal(archived[0].Key, current.Key) {
			r.add(d, putOf(archived[0]), current)
			archived = archived[1:]
		} else if r.keys.has(current.Key) {
			r.add(d, etcd.Edit{Key: current.Key, Delete: true}, current)
		}
	}
	for _, prefix := range r.keys.ranges() {
		revision, err := from.ReadKeys(ctx, etcd.KeyQuery{Prefix: prefix, Progress: progress}, merge)
		if err != nil {
			return nil, err
		}
		d.revision = cmp.Or(d.revision, revision)
	}
	for _, kv := range archived {
		r.add(d, putOf(kv), etcd.KeyValue{})
	}
	return d, nil
}

func putOf(kv archive.KeyValue) etcd.Edit {
	return etcd.Edit{Key: kv.Key, Value: kv.Value, Lease: kv.Lease}
}

// add sorts an edit into its group. current is empty if the key is missing.
func (r rules) add(d *difference, e etcd.Edit, current etcd.KeyValue) {
	if current.ModRevision != 0 && !e.Delete && e.Lease == current.Lease && bytes.Equal(e.Value, current.Value) {
		d.equal++
		return
	}
	e.ModRevision = current.ModRevision
	f := r.outcomeOf(e, d.liveLeases)
	d.groups[f] = append(d.groups[f], e)
	if current.Lease != 0 && (f == overwritten || f == deleted) {
		d.leased++
	}
}

func (r rules) outcomeOf(e etcd.Edit, liveLeases map[int64]bool) outcome {
	switch {
	case e.Lease != 0 && !liveLeases[e.Lease] && !r.renewLeases:
		return leaseGone
	case e.ModRevision == 0: // the key does not exist now
		return created
	case r.onlyMissing:
		return notMissing
	case r.plannedAt != 0 && e.ModRevision > r.plannedAt:
		return changedSince
	case e.Delete:
		return deleted
	}
	return overwritten
}
