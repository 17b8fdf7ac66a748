package archive

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/cozystack/etcd-operator/internal/etcd"
	"github.com/cozystack/etcd-operator/internal/snapshot/archive"
)

// fate is what happens to a key that differs from its past.
type fate int

const (
	created fate = iota
	overwritten
	deleted
	// With the other fates, the key stays as it is.
	notMissing
	leaseEnded
	changedSince
	tooLarge
	fates // their number
)

// groups has the keys of each fate, sorted.
type groups [fates][]etcd.Edit

// rules are the flags that decide on fates.
type rules struct {
	keys                     selection
	onlyMissing, renewLeases bool
	plannedAt                int64
}

// difference is what separates the present keys from their past.
type difference struct {
	revision int64          // at which the present was read
	living   map[int64]bool // leases
	groups   groups
	equal    int
	held     int // keys to overwrite or delete that have a lease now
}

// pending returns the edits to make. Deletions come last, so that an interruption leaves too many keys and not too few.
func (d *difference) pending() []etcd.Edit {
	return slices.Concat(d.groups[created], d.groups[overwritten], d.groups[deleted])
}

// compare reads the present keys, and keeps none of their values.
func (r rules) compare(ctx context.Context, from etcd.KeyEditor, past []archive.KeyValue) (d *difference, err error) {
	d = &difference{}
	if slices.ContainsFunc(past, func(kv archive.KeyValue) bool { return kv.Lease != 0 }) {
		if d.living, err = from.ActiveLeases(ctx); err != nil {
			return nil, fmt.Errorf("list the leases: %w", err)
		}
	}
	d.revision, err = from.ReadCurrent(ctx, r.keys.prefix, func(now etcd.KeyValue) {
		for ; len(past) > 0 && bytes.Compare(past[0].Key, now.Key) < 0; past = past[1:] {
			r.add(d, putOf(past[0]), etcd.KeyValue{})
		}
		if len(past) > 0 && bytes.Equal(past[0].Key, now.Key) {
			r.add(d, putOf(past[0]), now)
			past = past[1:]
		} else if r.keys.has(now.Key) {
			r.add(d, etcd.Edit{Key: now.Key, Delete: true}, now)
		}
	})
	for _, kv := range past {
		r.add(d, putOf(kv), etcd.KeyValue{})
	}
	return d, err
}

func putOf(kv archive.KeyValue) etcd.Edit {
	return etcd.Edit{Key: kv.Key, Value: kv.Value, Lease: kv.Lease}
}

// add sorts an edit into its group. now is empty if the key is missing.
func (r rules) add(d *difference, e etcd.Edit, now etcd.KeyValue) {
	if now.ModRevision != 0 && !e.Delete && e.Lease == now.Lease && bytes.Equal(e.Value, now.Value) {
		d.equal++
		return
	}
	e.ModRevision = now.ModRevision
	f := r.fateOf(e, d.living)
	d.groups[f] = append(d.groups[f], e)
	if now.Lease != 0 && (f == overwritten || f == deleted) {
		d.held++
	}
}

func (r rules) fateOf(e etcd.Edit, living map[int64]bool) fate {
	switch {
	case e.Lease != 0 && !living[e.Lease] && !r.renewLeases:
		return leaseEnded
	case e.ModRevision == 0:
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
