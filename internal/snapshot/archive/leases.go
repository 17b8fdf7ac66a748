package archive

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cozystack/etcd-operator/internal/snapshot/database"
)

// Lease is a lease with its granted TTL in seconds. TTL is not positive if the lease has ended.
type Lease struct{ ID, TTL int64 }

const leaseBucket = "lease"

// The numbers of the fields in etcd's encoding of a lease.
const (
	leaseID protowire.Number = iota + 1
	leaseTTL
)

func (l Lease) encode() []byte {
	return appendNumber(appendNumber(nil, leaseID, l.ID), leaseTTL, max(l.TTL, 0))
}

// Entry returns the lease as etcd stores it. etcd raises a missing TTL to its minimum TTL.
func (l Lease) Entry() database.Entry {
	return database.Entry{Key: binary.BigEndian.AppendUint64(nil, uint64(l.ID)), Value: l.encode()}
}

func decodeLease(data []byte) (l Lease, err error) {
	m := message{rest: data}
	for m.scan() {
		switch m.field {
		case leaseID:
			l.ID = m.number
		case leaseTTL:
			l.TTL = m.number
		default: // the remaining time: a restored lease starts again
		}
	}
	return l, m.err
}

// ReadLeases reads the leases of a snapshot file.
func ReadLeases(file string) (all []Lease, err error) {
	err = database.Read(file, func(db *database.Reader) (err error) {
		all, err = leasesOf(db)
		return err
	})
	return all, err
}

func leasesOf(db *database.Reader) (all []Lease, err error) {
	for _, entry := range db.Entries(leaseBucket) {
		l, err := decodeLease(entry.Value)
		if err != nil {
			return nil, fmt.Errorf("%w: decode a lease: %w", database.ErrDamaged, err)
		}
		all = append(all, l)
	}
	return all, nil
}

// maxExpiredLeases limits how many expired leases a merge remembers in case an older event refers to them.
const maxExpiredLeases = 100_000

// leaseTracker reconstructs the leases at the restore target. Samples must be added newest first.
type leaseTracker struct {
	used     map[int64]bool        // by the keys at the target
	sampled  map[int64]leaseSample // between the base and the target
	outside  map[int64]int64       // TTLs from before the base and after the target
	ended    map[int64]time.Time   // since the newest full list
	listedAt time.Time             // time of the newest full list; leases last seen earlier have expired
}

type leaseSample struct {
	ttl int64
	at  time.Time
}

func newLeaseTracker() *leaseTracker {
	return &leaseTracker{
		used: map[int64]bool{}, sampled: map[int64]leaseSample{}, outside: map[int64]int64{}, ended: map[int64]time.Time{},
	}
}

func (b *leaseTracker) add(s sample) {
	if s.isList && s.time.After(b.listedAt) {
		b.listedAt = s.time
	}
	hasEnded := s.time.Before(b.listedAt)
	for _, l := range s.leases {
		if l.TTL <= 0 && !hasEnded {
			b.ended[l.ID] = later(s.time, b.ended[l.ID])
		}
		matters := !hasEnded || b.used[l.ID] || len(b.sampled) < maxExpiredLeases
		if matters && l.TTL > 0 && s.time.After(b.sampled[l.ID].at) {
			b.sampled[l.ID] = leaseSample{l.TTL, s.time}
		}
	}
}

func (b *leaseTracker) addOutside(s sample) {
	for _, l := range s.leases {
		if l.TTL > 0 {
			b.outside[l.ID] = l.TTL
		}
	}
}

// hasEnded reports whether the end of a lease is its last sample. A client may grant the same ID again.
func (b *leaseTracker) hasEnded(id int64) bool {
	at, isEnded := b.ended[id]
	return isEnded && !at.Before(b.sampled[id].at)
}

// result returns the leases in bbolt key order. It includes every lease that a key refers to, or that key would never expire.
func (b *leaseTracker) result(ofBase []Lease) (all []Lease) {
	ttls := map[int64]int64{}
	for _, l := range ofBase {
		if b.listedAt.IsZero() || b.used[l.ID] {
			ttls[l.ID] = l.TTL
		}
	}
	for id, seen := range b.sampled {
		if !seen.at.Before(b.listedAt) || b.used[id] {
			ttls[id] = seen.ttl
		}
	}
	maps.DeleteFunc(ttls, func(id, _ int64) bool { return b.hasEnded(id) && !b.used[id] })
	for id := range b.used {
		ttls[id] = cmp.Or(ttls[id], b.outside[id])
	}
	for id, ttl := range ttls {
		all = append(all, Lease{id, ttl})
	}
	slices.SortFunc(all, func(x, y Lease) int { return cmp.Compare(uint64(x.ID), uint64(y.ID)) })
	return all
}
